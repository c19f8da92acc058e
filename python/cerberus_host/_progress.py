"""The progress bar of a table."""

import sys
import time
from typing import Self

WIDTH = 20
# A table that takes fewer seconds than this shows no bar.
DELAY = 1.0


def is_watched() -> bool:
    """Report whether standard error is a terminal or a notebook's output."""
    isatty = getattr(sys.stderr, "isatty", None)
    return "ipykernel" in sys.modules or bool(isatty and isatty())


class Bar:
    """One line on standard error, which is overwritten and finally erased."""

    def __init__(self, name: str) -> None:
        """Start the clock."""
        self._name, self._began, self._shown = name, time.monotonic(), 0

    def __enter__(self) -> Self:
        """Return the bar, which is erased at the end of the block."""
        return self

    def __exit__(self, *_: object) -> None:
        """Erase the bar."""
        if self._shown:
            print(f"\r{' ' * self._shown}\r", end="", file=sys.stderr, flush=True)

    def show(self, done: int, total: int, status: str = "") -> None:
        """Draw the bar for the rows that are done, with the status of any long blocks."""
        if time.monotonic() - self._began < DELAY:
            return
        filled = WIDTH * done // total
        line = f"{self._name} [{'#' * filled}{'.' * (WIDTH - filled)}] {done} of {total} rows"
        if status:  # It displaces the bar, because a line that wraps cannot be overwritten.
            line = f"{self._name} {done} of {total} rows; {status}"
        line = line.ljust(self._shown)
        self._shown = len(line)
        print(f"\r{line}", end="", file=sys.stderr, flush=True)
