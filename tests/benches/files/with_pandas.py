"""The job of `inquisitor check FILE --min 2 --max 8` with pandas: the extremes, and the time out of range."""

import json
import sys

import pandas

rows = pandas.read_csv(sys.argv[1], parse_dates=["time"], date_format="ISO8601")
values = rows["temperature"]
outside = rows["time"].diff()[~values.between(2, 8)].sum()
print(json.dumps({"rows": len(rows), "least": values.min(), "greatest": values.max(), "seconds_outside": outside.total_seconds()}))
