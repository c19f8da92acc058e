"""Convert keys for a sealed list, and its answers to a DataFrame."""

import math
from collections.abc import Iterable, Mapping
from datetime import datetime, time
from typing import Any

from cerberus_host._errors import UsageError
from cerberus_host._frames import frame_like
from cerberus_host._results import Screening
from cerberus_host._tables import is_missing, native, read_table


def read_keys(keys: Any) -> list[Any]:
    """Return the keys in a DataFrame, a Series, an array or an iterable, as the pipe takes them."""
    if hasattr(keys, "columns") and not hasattr(keys, "to_frame"):
        columns = read_table(keys).columns
        keys = [dict(zip(columns, row, strict=True)) for row in zip(*columns.values(), strict=True)]
    if isinstance(keys, str | bytes | Mapping) or not isinstance(keys, Iterable):
        raise UsageError(
            "screen takes many keys; put a single key into a list, or use ask", "input"
        )
    return [read_key(key) for key in keys]


def read_key(key: Any) -> Any:
    """Convert one key: a value, a sequence of values, or a dict by column."""
    if hasattr(key, "items"):
        return {str(column): key_cell(value) for column, value in key.items()}
    if is_sequence(key):
        return [key_cell(value) for value in key]
    return [key_cell(key)]


def has_time(request: Any) -> bool:
    """Report whether a request has a datetime, which a list reads differently from a Brain."""
    return any(isinstance(native(value), datetime) for value in dict(request.items()).values())


def is_sequence(value: Any) -> bool:
    """Report whether a value is a list, a tuple or an array."""
    dimensions: int = getattr(value, "ndim", 0)
    return isinstance(value, list | tuple) or dimensions > 0


def key_cell(value: Any) -> str | float | dict[str, str]:
    """Return a value as a spreadsheet writes it. A missing or compound one is empty."""
    value = native(value)
    if (
        isinstance(value, bytes | bytearray | Mapping | set)
        or is_sequence(value)
        or is_missing(value)
    ):
        return ""
    if isinstance(value, datetime):
        # The program refuses a time of day, unless the list compares the column as a date.
        return value.date().isoformat() if value.time() == time() else {"$time": str(value)}
    if isinstance(value, float) and math.isfinite(value):
        return value  # The program writes 1970.0 as 1970, and refuses numbers that lost digits.
    return str(value)


def frame_of_screening(screening: Screening, like: Any) -> Any:
    """Return a row for each key, with the values of its nearest entry.

    There is no boolean column, because a key that was not asked is neither listed nor unlisted.
    """
    nearest = [answer.entries[0] if answer.entries else None for answer in screening]
    columns: dict[str, list[Any]] = {
        "status": [answer.status for answer in screening],
        "entries": [None if a.status == "not asked" else len(a.entries) for a in screening],
        "cause": [answer.cause or None for answer in screening],
    }
    rules = {key["rule"] for key in screening.raw["keys"]}
    tolerant = rules & {"alike", "party", "phone", "domain"}
    if tolerant:
        columns["listed_name"] = [entry and entry.name for entry in nearest]
    for name in screening.raw.get("values") or ():
        column = name
        while column in columns:
            column = f"value_{column}"
        columns[column] = [entry and entry.values.get(name, "") for entry in nearest]
    if tolerant:
        columns.setdefault("similarity", [entry and entry.similarity for entry in nearest])
    if "date" in rules:
        columns.setdefault("listed_date", [entry and entry.date for entry in nearest])
    if rules & {"party", "date", "account"} or screening.raw.get("threshold"):
        columns.setdefault("caveat", [answer.caveat or None for answer in screening])
    return frame_like(columns, like)
