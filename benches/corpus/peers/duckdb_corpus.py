# The fastest of what gives the right answers here. Lists that are taken apart side by side are phrases without a window
# function, and the places beside a word are found by equality, where a join on a range takes twice as long. A table of
# all words is made only where one is needed, and has numbers in place of names: so that of 1 GB stays in memory.
import json
import sys
import time

import duckdb

question, folder, word, spill = sys.argv[1:]
db = duckdb.connect()
db.execute("SET threads = 2; SET enable_progress_bar = false; SET preserve_insertion_order = false")
db.execute(f"SET memory_limit = '8GB'; SET temp_directory = '{spill}'")
begun, cpu_begun = time.perf_counter(), time.process_time()


def words_of(files):
    return f"""SELECT f, n, unnest(l) AS w, generate_subscripts(l, 1)::INTEGER AS i
        FROM (SELECT filename AS f, filename[-8:-5]::INTEGER AS n, string_split(lower(content), ' ') AS l
              FROM read_text({files}))"""


# In the order of their names, as files are listed.
files = [f"{folder}/*/*.txt"]
texts = f"(SELECT filename AS f, string_split(lower(content), ' ') AS l FROM read_text({files}))"


def rows(query):
    return [list(row) for row in db.execute(query).fetchall()]


def frequent(entries, columns):
    [[total, unique, top]] = rows(
        f"""WITH counted AS MATERIALIZED (SELECT {columns}, count(*) AS n FROM ({entries}) GROUP BY ALL)
        SELECT (SELECT sum(n)::BIGINT FROM counted), (SELECT count(*) FROM counted), list(entry)
        FROM (SELECT [{columns}] AS words, n, (words, n) AS entry FROM counted ORDER BY n DESC, {columns} LIMIT 20)"""
    )
    return {"total": total, "unique": unique, "top": [[" ".join(words), n] for words, n in top]}


G2 = """2 * list_sum(list_transform([
    [o11, (o11 + o12) * (o11 + o21)], [o12, (o11 + o12) * (o12 + o22)],
    [o21, (o21 + o22) * (o11 + o21)], [o22, (o21 + o22) * (o12 + o22)]],
    lambda cell: if(cell[1] > 0, cell[1] * ln(cell[1] * (o11 + o12 + o21 + o22) / cell[2]), 0)))"""

if question == "words":
    answer = frequent(f"SELECT unnest(l) AS w FROM {texts}", "w")
elif question == "phrases":
    answer = frequent(
        f"""SELECT a, b, c FROM (SELECT unnest(l) AS a, unnest(l[2:]) AS b, unnest(l[3:]) AS c FROM {texts})
        WHERE c IS NOT NULL""",
        "a, b, c",
    )
elif question == "hits":
    db.execute(f"CREATE TEMP TABLE k AS SELECT f, i FROM ({words_of(files)}) WHERE w = '{word}'")
    [[hits]] = rows("SELECT count(*) FROM k")
    db.execute("CREATE TEMP TABLE shown AS FROM k ORDER BY f, i LIMIT 50")
    # Only their texts are read again.
    files = [file for [file] in rows("SELECT DISTINCT f FROM shown")]
    lines = rows(
        f"""SELECT string_agg(t.w, ' ' ORDER BY t.i) FROM (SELECT f, i, i + unnest(range(-5, 6)) AS j FROM shown) k
        JOIN ({words_of(files)}) t ON t.f = k.f AND t.i = k.j GROUP BY k.f, k.i ORDER BY k.f, k.i"""
    )
    answer = {"hits": hits, "lines": [line for [line] in lines]}
elif question == "collocates":
    db.execute(f"CREATE TEMP TABLE t AS SELECT n, w, i FROM ({words_of(files)})")
    db.execute(
        f"""CREATE TEMP TABLE beside AS SELECT t.w, count(*) AS o
        FROM (SELECT n, i + unnest([-5, -4, -3, -2, -1, 1, 2, 3, 4, 5]) AS j FROM t WHERE w = '{word}') k
        JOIN t ON t.n = k.n AND t.i = k.j GROUP BY 1"""
    )
    answer = rows(
        f"""WITH counts AS (SELECT w, count(*) AS g FROM t WHERE w IN (SELECT w FROM beside WHERE o >= 3) GROUP BY 1),
        sums AS (SELECT (SELECT count(*) FROM t)::DOUBLE AS n, (SELECT sum(o) FROM beside)::DOUBLE AS windows,
            (SELECT count(*) FROM t WHERE w = '{word}')::DOUBLE AS f),
        -- A word between two hits counts for both, so there may be more of it in windows than in the texts.
        cells AS (SELECT *, o::DOUBLE AS o11, greatest(windows - o, 0) AS o12, greatest(g::DOUBLE - o, 0) AS o21,
            greatest(n - windows - g + o, 0) AS o22
            FROM beside JOIN counts USING (w), sums)
        SELECT w, o, g, 14 + log2(2 * o / (f + g)) AS dice, log2(o / (windows * g / n)) AS mi, {G2} AS g2
        FROM cells ORDER BY dice DESC, w LIMIT 20"""
    )
else:
    db.execute(
        f"""CREATE TEMP TABLE sides AS SELECT w, count(*) FILTER (side = 'a') AS a, count(*) FILTER (side = 'b') AS b
        FROM (SELECT f[-10:-10] AS side, unnest(l) AS w FROM {texts}) GROUP BY 1"""
    )
    db.execute(
        f"""CREATE TEMP TABLE keys AS WITH sums AS (SELECT sum(a)::DOUBLE AS c, sum(b)::DOUBLE AS d FROM sides),
        cells AS (SELECT *, a::DOUBLE AS o11, b::DOUBLE AS o12, c - a AS o21, d - b AS o22
            FROM sides, sums WHERE greatest(a, b) >= 2)
        SELECT w, a, b, {G2} AS g2, log2((if(a = 0, 0.5, a) / c) / (if(b = 0, 0.5, b) / d)) AS ratio,
               a / c > b / d AS is_of_a
        FROM cells"""
    )
    side = "SELECT w, a, b, if(is_of_a, g2, -g2), ratio FROM keys WHERE g2 >= 3.84 AND {} ORDER BY g2 DESC, w LIMIT 20"
    answer = [
        rows(side.format("is_of_a")),
        rows(side.format("a / (SELECT sum(a) FROM sides) < b / (SELECT sum(b) FROM sides)")),
    ]

seconds = [time.perf_counter() - begun, time.process_time() - cpu_begun]
print(json.dumps({"answer": answer, "seconds": seconds}))
