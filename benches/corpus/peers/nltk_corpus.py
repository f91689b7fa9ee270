# As NLTK and SciPy have it, text by text: NLTK's windows would go on from one text to the next.
import json
import math
import sys
import time
from collections import Counter
from pathlib import Path

from nltk import FreqDist, ngrams
from nltk.collocations import BigramCollocationFinder
from nltk.metrics import BigramAssocMeasures
from nltk.text import ConcordanceIndex
from scipy.stats import chi2_contingency

question, folder, word, _ = sys.argv[1:]
begun, cpu_begun = time.perf_counter(), time.process_time()
files = sorted(Path(folder).glob("*/*.txt"))
texts = [file.read_text().lower().split() for file in files]


def frequent(entries):
    counted = FreqDist(entries)
    top = sorted(counted.items(), key=lambda entry: (-entry[1], entry[0]))[:20]
    return {"total": counted.N(), "unique": counted.B(), "top": top}


def g2(*cells):
    return chi2_contingency(cells, correction=False, lambda_="log-likelihood").statistic


if question == "words":
    answer = frequent(word for text in texts for word in text)
elif question == "phrases":
    answer = frequent(" ".join(phrase) for text in texts for phrase in ngrams(text, 3))
elif question == "hits":
    found = [(text, at) for text in texts for at in ConcordanceIndex(text).offsets(word)]
    answer = {"hits": len(found), "lines": [" ".join(text[max(at - 5, 0) : at + 6]) for text, at in found[:50]]}
elif question == "collocates":
    counted, beside = Counter(), Counter()
    for text in texts:
        counted.update(text)
        # Pairs in the order in which they stand there, up to five words apart.
        pairs = BigramCollocationFinder.from_words(text, window_size=6).ngram_fd
        for (one, other), count in pairs.items():
            if one == word:
                beside[other] += count
            if other == word:
                beside[one] += count
    total, windows, answer = counted.total(), beside.total(), []
    for other, o in beside.items():
        if o >= 3:
            f, g = counted[word], counted[other]
            # NLTK has as many places as hits, we as many as their windows have.
            mi = BigramAssocMeasures.pmi(o, (windows, g), total)
            evidence = g2([o, max(windows - o, 0)], [max(g - o, 0), max(total - windows - g + o, 0)])
            answer.append([other, o, g, 14 + math.log2(2 * o / (f + g)), mi, evidence])
    answer = sorted(answer, key=lambda found: (-found[3], found[0]))[:20]
else:
    sides = [Counter(), Counter()]
    for file, text in zip(files, texts, strict=True):
        sides[file.parent.name == "b"].update(text)
    c, d = (side.total() for side in sides)
    typical = [[], []]
    for key in sides[0].keys() | sides[1].keys():
        a, b = (side[key] for side in sides)
        if max(a, b) >= 2 and a * d != b * c:
            evidence = g2([a, b], [c - a, d - b])
            if evidence >= 3.84:
                typical[a * d < b * c].append((evidence, key, a, b, math.log2((a or 0.5) / c / ((b or 0.5) / d))))
    answer = [
        [[key, a, b, -g if at else g, ratio] for g, key, a, b, ratio in sorted(side, key=lambda x: (-x[0], x[1]))[:20]]
        for at, side in enumerate(typical)
    ]

seconds = [time.perf_counter() - begun, time.process_time() - cpu_begun]
print(json.dumps({"answer": answer, "seconds": seconds}))
