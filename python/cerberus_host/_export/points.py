"""The scale of a credit score."""

import math
from dataclasses import astuple, dataclass

from cerberus_host._export.problem import ExportError


@dataclass(frozen=True)
class Points:
    """A scale for `export`: `score` points stand for `odds` good rows to each adverse one.

    Each `pdo` further points double the odds. Points are limited to the range from `low` to `high`.
    """

    score: float = 600
    odds: float = 50
    pdo: float = 20
    low: float = 300
    high: float = 850

    def __post_init__(self) -> None:
        """Reject a scale that does not rise with the odds."""
        finite = all(map(math.isfinite, astuple(self)))
        if not (finite and self.odds > 0 and self.pdo > 0 and self.low < self.high):
            raise ExportError("Points needs finite numbers, positive odds and pdo, and low < high")
