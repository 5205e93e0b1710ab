"""The job of with_pandas.py with Polars."""

import json
import sys

import polars

values = polars.col("temperature")
summary = polars.scan_csv(sys.argv[1], try_parse_dates=True).select(
    rows=polars.len(),
    least=values.min(),
    greatest=values.max(),
    seconds_outside=polars.col("time").diff().filter(~values.is_between(2, 8)).sum().dt.total_seconds(),
)
print(json.dumps(summary.collect().row(0, named=True)))
