"""Replace the program's advice where it does not apply to a caller in Python."""

import re
from collections.abc import Mapping
from typing import Any

from cerberus_host._errors import CerberusError, read_error

# Patterns of the program's messages, and their replacements.
ADVICE = {
    r"accept it by asking once with `cerberus ask .*": (
        "accept it by asking once with a Client(accept_new=True) that has the same home and node"
    ),
    r"read its description again, and check the request against it": (
        "call client.model(name) again, and check its columns and classes"
    ),
    r"set the decimal separator with --decimal, a point or a comma": (
        "pass a number instead of a text"
    ),
    r"Choose one with --column .*=COLUMN, or add the name to the header": "Rename or add a column",
    r"Use it with --column .*, or skip it with --ignore \"(\\.|[^\"\\])*\"": "Rename or drop it",
    r"Use it with --column \"(\\.|[^\"\\])*\"": "Rename it",
    r"(field \".*\" has \d+ bytes, more than) (\d+)": r"\1 this Brain's limit of \2",
}

ANSWERED_ROWS = (
    "{} other rows were answered and are in this error's partial; asking about them again would "
    'repeat any charge. With errors="coerce", a refused row raises no error'
)
PARTIAL_ROWS = (
    "The answers to {} rows are in this error's partial; asking about them again would repeat any "
    "charge"
)
BUDGET_OF_COPY = (
    "the call has a price, but a client that was copied by fork or pickle has no budget; use "
    "threads or model.scorer(budget=...), or create a Client(budget=...) in this process"
)


def call_error(data: Mapping[str, Any]) -> CerberusError:
    """Return the exception for the error of a call or of a row."""
    text = data["text"]
    for pattern, replacement in ADVICE.items():
        text = re.sub(pattern, replacement, text)
    return read_error({**data, "text": text})
