"""Check the types of options, so that a wrong one raises UsageError."""

import logging
import os
import re
from collections.abc import Sequence
from contextlib import suppress
from decimal import ROUND_DOWN, Decimal, InvalidOperation
from numbers import Real
from pathlib import Path

from cerberus_host._errors import UsageError

# The number of decimals of an amount.
DECIMALS = 6


def amount(name: str, value: object) -> Decimal:
    """Return a number of units as it is written. A float is rounded down to whole millionths."""
    try:
        # Fifteen digits drop the error of float arithmetic, as in 0.1 + 0.7.
        units = Decimal(f"{value:.15g}" if isinstance(value, float) else str(value))
    except InvalidOperation:
        units = Decimal("NaN")
    if not units.is_finite() or units.is_signed():
        raise UsageError(f'{name} must be an amount such as "0.05", not {value!r}')
    if isinstance(value, float):
        # An amount that would become 0 is left for the program to refuse.
        millionths = units.scaleb(DECIMALS).to_integral_value(ROUND_DOWN)
        return millionths.scaleb(-DECIMALS).normalize() if millionths else units
    return units


def seconds(name: str, value: object) -> float | None:
    """Return a duration, or None for None."""
    if value is None:
        return None
    if not isinstance(value, Real | Decimal) or not float(value) >= 0:
        raise UsageError(f"{name} must be a number of seconds such as 30, not {value!r}")
    return float(value)


def switch(name: str, value: object) -> bool:
    """Return a boolean. A string such as "false" must not count as consent."""
    if not isinstance(value, bool):
        raise UsageError(f"{name} must be True or False, not {value!r}")
    return value


def together_field(value: object) -> dict[str, bool]:
    """Return the field of a call for the option together, whose None is left to the program."""
    return {} if value is None else {"together": switch("together", value)}


def garbled_mode(value: object) -> str:
    """Return a value of the option garbled. True is refused, since it could mean two modes."""
    if value not in ("auto", "always", "never"):
        raise UsageError(f'garbled must be "auto", "always" or "never", not {value!r}')
    return str(value)


def addresses(name: str, value: object) -> str:
    """Join one or more addresses. An empty list must not drop a requirement."""
    items = [value] if isinstance(value, str) else value
    if not isinstance(items, Sequence) or not items or not all(isinstance(a, str) for a in items):
        raise UsageError(f"{name} must be an address or a list of addresses, not {value!r}")
    return ",".join(items)


def path(name: str, value: object, advice: str = "") -> Path:
    """Return the absolute path of a file or a directory."""
    if not isinstance(value, str | os.PathLike):
        raise UsageError(f"{name} must be a path, not {type(value).__name__}{advice}")
    return Path(value).expanduser().absolute()


def shared_directory(name: str, value: object) -> Path:
    """Return the absolute path of a directory that workers share, and try to create it."""
    text = os.fspath(value) if isinstance(value, os.PathLike) else value
    if isinstance(text, str) and (not text or re.match(r"[A-Za-z][A-Za-z0-9+.-]+:/", text)):
        raise UsageError(f"{name} must be the path of a mounted directory, not {text!r}")

    directory = path(name, value)
    # Only the workers need the directory, and they report it if it is missing.
    with suppress(OSError):
        directory.mkdir(parents=True)
        logging.getLogger("cerberus_host").warning(
            "created the empty %s %s; if it should already exist, check that its volume is mounted",
            name,
            directory,
        )
    return directory
