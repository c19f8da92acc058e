"""Track the facts about a model that its author has stated, and those that an export assumes.

skl2onnx calls our converters without any arguments of ours, so the facts of the running export are
a context variable.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any


@dataclass
class Facts:
    """The facts of one export."""

    # All categories of some columns, in the order of their codes in training.
    categories: Mapping[str, Sequence[Any]] = field(default_factory=dict)
    # The positions of the rows of X that have a production score.
    scored: Sequence[int] = ()
    # Whether those scores are points, and so show which class is the adverse one.
    scored_in_points: bool = False
    warnings: list[str] = field(default_factory=list)
    assumptions: list[str] = field(default_factory=list)

    def warn(self, text: str) -> None:
        """Add a warning to the report."""
        if text not in self.warnings:
            self.warnings.append(text)

    def assume(self, text: str, *, covered: bool = True) -> None:
        """Record a guess, whose text names the argument that settles it.

        Production scores that cover the guess either confirm it or stop the import. Any other guess
        becomes a warning.
        """
        if text not in self.assumptions:
            self.assumptions.append(text)
        if not (self.scored and covered):
            self.warn(text)


_RUNNING: ContextVar[Facts] = ContextVar("facts")


def current() -> Facts:
    """Return the facts of the running export, or empty ones if none is running."""
    return _RUNNING.get(Facts())


@contextmanager
def recording(facts: Facts) -> Iterator[Facts]:
    """Make some facts the current ones."""
    token = _RUNNING.set(facts)
    try:
        yield facts
    finally:
        _RUNNING.reset(token)
