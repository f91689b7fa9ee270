# The fastest of what gives the right table here: split and streaming; regular expressions take twice as long.
import json
import sys

import polars as pl

words = pl.first().str.to_lowercase().str.split(" ").list.explode().alias("word")
table = pl.scan_lines(sys.argv[1]).select(words).filter(pl.col("word") != "").group_by("word").len()
table = table.collect(engine="streaming")
print(json.dumps({"total": table["len"].sum(), "unique": table.height}))
