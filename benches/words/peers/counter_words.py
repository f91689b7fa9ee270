import json
import sys
from collections import Counter

table = Counter()
with open(sys.argv[1], "rb") as text:
    while lines := text.readlines(1 << 20):
        table.update(b"".join(lines).lower().split())
print(json.dumps({"total": table.total(), "unique": len(table)}))
