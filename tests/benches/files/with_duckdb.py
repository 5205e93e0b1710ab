"""The job of with_pandas.py with DuckDB."""

import json
import sys

import duckdb

QUERY = """
SELECT count(*), min(temperature), max(temperature), sum(seconds) FILTER (temperature NOT BETWEEN 2 AND 8)
FROM (SELECT temperature, (epoch_us(time) - lag(epoch_us(time)) OVER ()) / 1e6 AS seconds FROM read_csv(?))
"""
duckdb.execute("SET enable_progress_bar = false")
rows, least, greatest, outside = duckdb.execute(QUERY, [sys.argv[1]]).fetchone()
print(json.dumps({"rows": rows, "least": least, "greatest": greatest, "seconds_outside": outside}))
