"""Find the domains and the bands of an additive model's columns by evaluating its terms.

A summand is a black box that reads a few columns. It is either continuous in a column, or constant
on each of some cells, which are categories or bands.
"""

import math
import warnings
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

import numpy as np

from cerberus_host._export.columns import select
from cerberus_host._export.problem import ExportError
from cerberus_host._export.rows import cells, changed_rows
from cerberus_host._export.table import is_text, read_table, text_of
from cerberus_host._export.tabulate import Tabulated
from cerberus_host._frames import column_names

# The values of some columns in each of some rows.
Values = Mapping[str, Sequence[Any]]

# The number of combinations of the other columns in which a column is examined.
CONTEXTS = 12
# The number of random values at which a function is examined.
SAMPLES = 256
# No summand is examined beyond this magnitude.
FAR = 1e15
# The most that a summand may vary, as a multiple of the whole score's variation.
CANCELLATION_MAX = 1e4


@dataclass(frozen=True)
class Summand:
    """A part of a linear score: some features of some columns, times their weights."""

    name: str
    columns: list[str]
    features: Callable[[Any], np.ndarray]
    weights: np.ndarray


@dataclass
class Cells:
    """The division of a column, with a value from each cell, or UNDEFINED for a refused one."""

    values: list[Any]
    missing: Any
    # A column has either categories, whose first cell is for unknown ones, or cuts.
    categories: list[str] | None = None
    cuts: list[float] = field(default_factory=list)
    codes: list[float] | None = None


UNDEFINED = object()


def below(x: float) -> float:
    """Return the largest float below a number."""
    return float(np.nextafter(x, -np.inf))


def above(x: float) -> float:
    """Return the smallest float above a number."""
    return float(np.nextafter(x, np.inf))


class Examiner:
    """The summands of a model, and rows that it accepts."""

    # Without a __dict__, `tabulate.constants` cannot mistake the rows for constants of the model.
    __slots__ = ("X", "cells", "domains", "ranges", "seen", "source", "summands", "table")

    def __init__(
        self,
        summands: list[Summand],
        source: Any,
        X: Any,
        seen: Mapping[str, np.ndarray],
        ranges: Mapping[str, Sequence[float]],
    ) -> None:
        """Hold the summands of source. seen has the known numbers of each numeric column."""
        self.summands, self.source, self.X, self.seen, self.ranges = (
            summands,
            source,
            X,
            seen,
            ranges,
        )
        self.table = read_table(X, None)
        self.domains: dict[str, tuple[float, float] | None] = {}
        self.cells: dict[str, Cells] = {}

    def rows(self, values: Values) -> Any:
        """Return copies of the first row of X with other values in some columns."""
        names, columns = column_names(self.X), {}
        for name, own in values.items():
            column = self.table.inputs[name]
            numeric = not is_text(column) and column.dtype.kind != "b"
            columns[names.index(name)] = np.array(own, float) if numeric else list(own)
        count = len(next(iter(values.values())))
        return changed_rows(self.X, np.zeros(count, int), columns)

    def at(self, summand: Summand, values: Values, weights: Any = None) -> np.ndarray:
        """Return a summand for some rows, with its own weights or others."""
        with warnings.catch_warnings(), np.errstate(all="ignore"):
            warnings.simplefilter("ignore")
            features = summand.features(self.rows(values))
            # Unlike a matrix product, this sum is the same for equal rows in any position.
            weighted = np.ascontiguousarray(
                features * (summand.weights if weights is None else weights)
            )
            return np.asarray(weighted.sum(axis=1))

    def contexts(self, summand: Summand, column: str) -> dict[str, list[Any]]:
        """Return values of a summand's other columns, preferring those for which it is not 0."""
        names = column_names(self.X)
        others = {
            name: cells(self.X, names.index(name)) for name in summand.columns if name != column
        }
        with np.errstate(all="ignore"):
            active = np.abs(summand.features(self.X)).sum(axis=1) > 0

        chosen: dict[str, int] = {}
        for row in np.argsort(~active, kind="stable"):
            chosen.setdefault(str([values[row] for values in others.values()]), int(row))
        rows = list(chosen.values())[:CONTEXTS]
        return {name: [values[row] for row in rows] for name, values in others.items()}

    def profile(self, summand: Summand, column: str) -> Callable[[Sequence[Any]], np.ndarray]:
        """Return a function of a column that changes wherever one of a summand's features does."""
        contexts = self.contexts(summand, column)
        count = len(next(iter(contexts.values()), [0]))
        weights = np.random.default_rng(0).uniform(1, 2, len(summand.weights))

        def at(values: Sequence[Any]) -> np.ndarray:
            rows = {name: own * len(values) for name, own in contexts.items()}
            rows[column] = [value for value in values for _ in range(count)]
            return self.at(summand, rows, weights).reshape(len(values), count)

        return at

    def reading(self, column: str) -> list[Summand]:
        """Return the summands that read a column."""
        return [summand for summand in self.summands if column in summand.columns]

    def domain(self, column: str) -> tuple[float, float] | None:
        """Return the ends of the numbers that the model accepts, or None if it has categories."""
        if column not in self.domains:
            self.domains[column] = self.find_domain(column) if column in self.seen else None
        return self.domains[column]

    def acceptor(self, column: str) -> Callable[[float], bool]:
        """Return the test whether the model has a result for a number in a column."""
        profiles = [self.profile(summand, column) for summand in self.reading(column)]

        def accepts(x: float) -> bool:
            try:
                return all(np.isfinite(at([x])).all() for at in profiles)
            except Exception:  # Each library has its own errors.
                return False

        return accepts

    def find_domain(self, column: str) -> tuple[float, float] | None:
        """Bisect the floats between the known numbers and far ones."""
        accepts = self.acceptor(column)
        known = np.unique(self.seen[column])
        if len(known) > 1 and not accepts(known[0] + 0.375 * (known[1] - known[0])):
            return None

        def end(inside: float, outside: float) -> float:
            if accepts(outside):
                return math.copysign(math.inf, outside)
            middle = float(np.nextafter(inside, outside))
            while middle not in (inside, outside):
                inside, outside = (middle, outside) if accepts(middle) else (inside, middle)
                middle = between(inside, outside)
            return inside

        return end(float(known[0]), -FAR), end(float(known[-1]), FAR)

    def is_continuous(self, summand: Summand, column: str) -> bool:
        """Report whether a summand has a line or a curve in a column, rather than a few steps."""
        if self.domain(column) is None:
            return False

        # Half of the numbers lie beside known ones, in case the column is skewed.
        known, random = np.unique(self.seen[column]), np.random.default_rng(0)
        places = random.uniform(0, len(known) - 1, SAMPLES)
        x = np.interp(places, np.arange(len(known)), known)
        x = np.concatenate([x, random.uniform(known[0], known[-1], SAMPLES)])

        at = self.profile(summand, column)
        nearby = np.minimum(x + 1e-9 * (known[-1] - known[0]), known[-1])
        return bool((at(x) != at(nearby)).any(axis=1).sum() > 4)

    def check_cancellation(self) -> None:
        """Raise ExportError if the score is a small difference of huge summands.

        A fit of collinear terms can end that way, and rounding the summands would ruin it.
        """
        with np.errstate(all="ignore"):
            parts = np.array([s.features(self.X) @ s.weights for s in self.summands], ndmin=2)
        parts = parts[:, np.isfinite(parts).all(axis=0)]
        if not parts.size:
            return

        limit = CANCELLATION_MAX * np.ptp(parts.sum(axis=0))
        huge = [s.name for s, own in zip(self.summands, parts, strict=True) if np.ptp(own) > limit]
        if len(huge) > 1:
            raise ExportError(
                f"the terms {' and '.join(huge)} are collinear, and their coefficients cancel; "
                "remove one of them, and fit the model again"
            )

    def divide(self) -> float:
        """Find the cells of all columns, and return the sum of the summands that are constant.

        Those summands are removed, and so are the columns that have no effect on a summand.
        """
        for column in dict.fromkeys(c for summand in self.summands for c in summand.columns):
            if stepped := [s for s in self.reading(column) if not self.is_continuous(s, column)]:
                probe = Probe(self, column, stepped)
                found = Tabulated([probe], select(self.X, [column]), [column])
                if found.tables or found.lines:
                    self.cells[column] = cells_of(found, probe)

        constant, varying = 0.0, []
        for summand in self.summands:
            own = [c for c in summand.columns if c in self.cells or self.is_continuous(summand, c)]
            if own:
                varying.append(replace(summand, columns=own))
            else:
                constant += float(summand.features(self.X[:1])[0] @ summand.weights)

        self.summands = varying
        return constant


def between(a: float, b: float) -> float:
    """Return the float that has equally many others between itself and each of two numbers."""
    ranks = [int(np.float64(abs(x)).view(np.int64)) * (-1 if x < 0 else 1) for x in (a, b)]
    middle = sum(ranks) // 2
    return math.copysign(float(np.int64(abs(middle)).view(np.float64)), middle)


class Probe:
    """A step for `Tabulated`, whose features change wherever some summands do in one column."""

    __slots__ = ("__dict__", "description", "domain", "profiles")
    # The features read a single column, which Tabulated therefore need not check.
    additive = True

    def __init__(self, examiner: Examiner, column: str, summands: list[Summand]) -> None:
        """Show only the model's own constants to Tabulated, and not the slots."""
        self.source = examiner.source
        self.domain = examiner.domain(column)
        self.description = "the term " + " + ".join(summand.name for summand in summands)
        self.profiles = [examiner.profile(summand, column) for summand in summands]

    def transform(self, X: Any) -> np.ndarray:
        """Return the features. A number beyond the model's domain counts as the nearer end."""
        values: Any = cells(X, 0)
        if self.domain:
            values = np.clip(np.array(values, float), *self.domain)

        features = np.hstack([at(values) for at in self.profiles])
        if not np.isfinite(features).all():
            raise ValueError("the result is not a number")
        return features


def cells_of(found: Tabulated, probe: Probe) -> Cells:
    """Return the cells that Tabulated has found."""
    if found.lines:
        raise ExportError(
            f"{probe.description} has a slope only beyond the rows; pass rows that reach it"
        )
    candidates = list(found.candidates[0])
    axis = found.tables[0][0]

    if axis.keys and isinstance(axis.keys[0], str):
        values = {text_of(value): value for value in candidates}
        names = [key for key in axis.keys if key]
        unknown = "~" if isinstance(values[names[0]], str) else -987654
        first = UNDEFINED if axis.strict else unknown
        return Cells([first, *map(values.get, names)], values.get("", UNDEFINED), categories=names)

    keys = sorted(key for key in axis.keys if not math.isnan(key))
    missing = math.nan if found.accepted(0, np.array([np.nan])) else UNDEFINED
    if isinstance(candidates[0], bool):
        return Cells([False, True], UNDEFINED, cuts=[below(1)], codes=keys)
    if keys and axis.strict:
        return Cells(list(keys), missing, cuts=list(map(below, keys[1:])), codes=keys)

    low, high = probe.domain or (-math.inf, math.inf)
    edges = {*axis.edges, *keys, *map(above, keys), low, above(high)}
    starts = sorted(x for x in edges if math.isfinite(x))
    first = below(starts[0]) if starts else 0.0
    inside = [x if low <= x <= high else UNDEFINED for x in [first, *starts]]
    return Cells(inside, missing, cuts=list(map(below, starts)))
