"""Prints texts with the tokens that scikit-learn finds in them, as one JSON object a line.

Without arguments it writes the contents of tokens.jsonl. With --all it adds every character that
Python knows: between letters, beside a sigma, and beside a space.
"""

import json
import sys
import unicodedata

from sklearn.feature_extraction.text import CountVectorizer

TEXTS = [
    "",
    "It's a naïve CAFÉ_2, isn't it?\n\tOK",
    "Die STÖRUNG ist GRÖẞER, ½ m² — ﬁx",
    "Счёт НЕ оплачен, и я жду",
    "Η ΟΔΟΣ ΣΟΦΙΑΣ. ΑΣ'ΤΟ Σ",
    "İSTANBUL'da IŞIK ılık",
    "मेरा इंटरनेट काम नहीं कर रहा १२३",
    "الإنترنت لا يَعمل ١٢٣",
    "שָׁלוֹם עולם",
    "สวัสดีครับ ทุกคน",
    "ネットがつながらない、こまった。",
    "인터넷이 안 돼요",
    "Tiếng Việt, Tie\u0302\u0301ng",
    "ᲡᲐᲥᲐᲠᲗᲕᲔᲚᲝ ՀԱՅԵՐԵՆ ǅungla 𐐀𐐁",
    "a\u00a0b \u2003c\x1c\x1dd\re🙂f\u200dg  ",
]

texts = list(TEXTS)
if "--all" in sys.argv:
    known = [chr(c) for c in range(0x110000) if unicodedata.category(chr(c)) not in ("Cn", "Co", "Cs")]
    texts += [" ".join(f"a{c}b ΑΣ{c}Α ΑΣ{c} Α{c}Σ 1{c}Σ" for c in known[i : i + 500])
              for i in range(0, len(known), 500)]
    print(json.dumps({"unicode": unicodedata.unidata_version}))
words = CountVectorizer().build_analyzer()
latin = CountVectorizer(lowercase=False, token_pattern=r"\b[a-zA-Z]{3,}\b").build_analyzer()
characters = CountVectorizer(analyzer="char").build_analyzer()
for text in texts:
    print(json.dumps({"text": text, "words": words(text), "latin": latin(text),
                      "characters": "".join(characters(text))}, ensure_ascii=False))
