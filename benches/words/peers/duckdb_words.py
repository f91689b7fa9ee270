# The fastest of what gives the right table here: regular expressions take three times as long. A line is one
# column: no text holds the byte that would end it.
import json
import sys

import duckdb

duckdb.execute("SET threads = 1; SET enable_progress_bar = false")
total, unique = duckdb.execute(
    """
    SELECT sum(n), count(*) FROM (
        SELECT word, count(*) AS n FROM (
            SELECT unnest(string_split(lower(line), ' ')) AS word FROM read_csv(
                ?, columns = {'line': 'VARCHAR'}, header = false, auto_detect = false, delim = '\x01',
                quote = '', escape = '', strict_mode = false, max_line_size = 16777216)
        ) WHERE word <> '' GROUP BY word)
    """,
    [sys.argv[1]],
).fetchone()
print(json.dumps({"total": int(total), "unique": unique}))
