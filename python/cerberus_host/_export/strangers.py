"""Invent values that a table of whole names cannot tell apart, but a rule on their parts can.

A step that reads a suffix, a length or a hash has no finite table. Its output on the held-out rows
does not show that, but it gives different features to values that it has never seen.
"""

import re
from collections.abc import Iterable, Iterator
from itertools import chain, islice, zip_longest
from numbers import Integral, Real
from typing import Any

# The characters of a text that are changed one by one, and the longest constant that is inserted.
LENGTH_MAX = 64

# Encoders spell a missing value in these ways.
GAPS = {"", "nan", "NaN", "None", "<NA>"}

# A client reads these as missing values, in any case, unless they are known categories.
MARKS = {"na", "n/a", "#n/a", "nan", "null"}


def invent(names: list[Any], fragments: list[str], known: Iterable[Any], most: int) -> list[Any]:
    """Return up to `most` unknown values that resemble some names, or contain some fragments."""
    if names and not isinstance(names[0], str):
        sources = [neighbours(name) for name in names]
    else:
        texts = [name for name in names if isinstance(name, str)]
        hosts = texts[:1] + texts[-1:]
        sources = [
            # The first few texts are edited throughout, and the others only near their ends.
            interleave(edits(text) for text in texts[:6]),
            interleave(edits(text) for text in texts[6:]),
            interleave(insertions(text, hosts) for text in fragments if len(text) <= LENGTH_MAX),
            shapes(),
        ]

    excluded = GAPS.union(known)
    unknown = (
        value
        for value in interleave(sources)
        if value not in excluded and str(value).strip().lower() not in MARKS
    )
    return list(dict.fromkeys(islice(unknown, most)))


def interleave(sources: Iterable[Iterator[Any]]) -> Iterator[Any]:
    """Yield the first value of each source, then the second of each, and so on."""
    return (value for value in chain.from_iterable(zip_longest(*sources)) if value is not None)


def neighbours(code: Any) -> Iterator[Any]:
    """Yield numbers that share digits with a code."""
    if isinstance(code, Real) and not isinstance(code, bool):
        number = int(code) if isinstance(code, Integral) else float(code)
        for step in 1, 10, 100, 1000, 10_000:
            yield from (number + step, number - step)


def edits(text: str) -> Iterator[str]:
    """Yield texts that differ from a text in one place, beginning with its ends."""
    yield from (f"{text} ~", f"~ {text}", f"  {text}  ", text.swapcase())

    places = sorted(range(len(text)), key=lambda i: min(i, len(text) - 1 - i))
    for i in places[:LENGTH_MAX]:
        head, old, tail = text[:i], text[i], text[i + 1 :]
        # A character of the same class keeps a format valid.
        for new in "37" if old.isdigit() else "QZ" if old.isupper() else "qz":
            yield head + new + tail
        yield head + old + old + tail


def insertions(fragment: str, hosts: list[str]) -> Iterator[str]:
    """Yield texts that contain a constant, or the literal parts of a regular expression."""
    literal = re.sub(r"\\b|\(\?[a-z]*[:)]|\.[*+]|[\\^$()]", "", fragment)
    for part in dict.fromkeys([fragment, *literal.split("|")]):
        yield from (f"{part} ~", f"~ {part}")
        for host in hosts:
            for word in re.finditer(r"[^\W_]+", host[:LENGTH_MAX]):
                yield host[: word.start()] + part
                yield host[: word.start()] + part + host[word.end() :]
            for i in range(min(len(host), LENGTH_MAX) - len(part) + 1):
                yield host[:i] + part + host[i + len(part) :]


def shapes() -> Iterator[str]:
    """Yield texts of many lengths and classes of characters, and enough of them to meet a hash."""
    yield "q" * 1000
    for length in range(1, LENGTH_MAX):
        yield from (character * length for character in "qQ7é")
    yield from (f"q{i}" for i in range(1000))
