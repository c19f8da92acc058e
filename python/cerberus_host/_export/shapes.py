"""Write a summand of an additive model as the tree that the import reads.

The tree has a branch for each column with cells. Its leaves are constants, or lines and curves in
the summand's continuous column. Package additive of the Go module defines the nodes.
"""

import itertools
import math
from collections.abc import Iterator, Mapping
from typing import Any

import numpy as np

from cerberus_host._export.problem import ExportError
from cerberus_host._export.rows import cells
from cerberus_host._export.summands import SAMPLES, UNDEFINED, Examiner, Summand, below
from cerberus_host._export.tabulate import FORMULAS
from cerberus_host._frames import column_names

Node = dict[str, Any] | None

# The error of a line or a polyline, as a share of the function's variation.
TOLERANCE = 1e-8
# The rounding error of a function, as a share of its constant part. Terms that overlap can make
# that part far larger than the variation.
ROUNDING = 1e-13
# The limits on the cells of a summand, the points of a curve, and its jumps.
CELLS_MAX, POINTS_MAX, JUMPS_MAX = 1 << 16, 200_000, 200


class Tree:
    """The conversion of one summand. fields has the names of all columns that the model reads."""

    def __init__(self, examiner: Examiner, summand: Summand, fields: list[str]) -> None:
        """Divide the columns of a summand, and list the combinations of their cells."""
        self.examiner, self.summand, self.fields = examiner, summand, fields
        self.continuous = [c for c in summand.columns if examiner.is_continuous(summand, c)]
        self.axes = {c: examiner.cells[c] for c in summand.columns if c not in self.continuous}

        defined = [
            [value for value in [own.missing, *own.values] if value is not UNDEFINED]
            for own in self.axes.values()
        ]
        if math.prod(map(len, defined)) > CELLS_MAX:
            raise self.refusal(f"has more than {CELLS_MAX} cells", "merge some categories or bands")
        self.combinations = list(itertools.product(*defined))

    def refusal(self, cause: str, fix: str) -> ExportError:
        """Return the error for this summand."""
        return ExportError(f"the term {self.summand.name} {cause}; {fix}")

    def at(self, numbers: Mapping[str, Any]) -> np.ndarray:
        """Return the summand with a row for each combination, and a column for some numbers."""
        count = len(next(iter(numbers.values()), [0]))
        values: dict[str, Any] = {
            name: list(x) * len(self.combinations) for name, x in numbers.items()
        }
        for position, name in enumerate(self.axes):
            values[name] = [own[position] for own in self.combinations for _ in range(count)]
        return self.examiner.at(self.summand, values).reshape(len(self.combinations), count)

    def root(self) -> Node:
        """Return the summand's tree."""
        if not self.continuous:
            leaves: list[Node] = [constant(v) for v in self.at({})[:, 0]]
            self.check_cells()
        elif len(self.continuous) == 1:
            leaves = self.functions(self.continuous[0])
        else:
            leaves = self.products()
        return self.branch(list(self.axes), iter(leaves))

    def branch(self, columns: list[str], leaves: Iterator[Node]) -> Node:
        """Return the branches on some columns, which take their leaves in order."""
        if not columns:
            return next(leaves)

        own = self.axes[columns[0]]
        missing, *children = [
            None if value is UNDEFINED else self.branch(columns[1:], leaves)
            for value in [own.missing, *own.values]
        ]
        field = self.fields.index(columns[0])
        return {"field": field, "cuts": own.cuts, "children": children, "missing": missing}

    def check_cells(self) -> None:
        """Raise ExportError if the summand varies within a cell, as a test of a sum does."""
        examiner, names = self.examiner, column_names(self.examiner.X)
        given = {name: cells(examiner.X, names.index(name)) for name in self.axes}
        moved = dict(given)
        for name, own in self.axes.items():
            if own.categories is None and own.codes is None:
                places = np.searchsorted(own.cuts, given[name])
                moved[name] = [
                    x if math.isnan(x) else own.values[at]
                    for x, at in zip(given[name], places, strict=True)
                ]

        if not np.allclose(examiner.at(self.summand, given), examiner.at(self.summand, moved)):
            raise self.refusal(
                "compares numbers with each other, and not with fixed edges", FORMULAS
            )

    def products(self) -> list[Node]:
        """Return a line in the product or the quotient of two columns for each combination."""
        first, second, *others = self.continuous
        random = np.random.default_rng(0)
        x = {name: random.choice(self.examiner.seen[name], SAMPLES) for name in self.continuous}
        x = {
            name: np.where(own == 0, self.examiner.seen[name].max(), own) for name, own in x.items()
        }
        y = self.at(x)

        for a, operator, b in (
            (first, "times", second),
            (first, "over", second),
            (second, "over", first),
        ):
            lines = [fit(x[a] * x[b] if operator == "times" else x[a] / x[b], own) for own in y]
            if not others and all(lines):
                operands = {"field": self.fields.index(a), operator: self.fields.index(b)}
                return [line | operands for line in lines if line]
        raise self.refusal(f"combines {first!r} and {second!r} without bands", FORMULAS)

    def functions(self, column: str) -> list[Node]:
        """Return a line or a curve in a column for each combination."""
        examiner, field = self.examiner, self.fields.index(column)
        low, high = examiner.domain(column) or (0, 0)
        known = np.unique(examiner.seen[column])

        # Far numbers expose a cap or a jump beyond the known ones.
        far = (np.abs(known).max() + 1) * np.array([1.5, 2, 10, 1e3])
        x = np.concatenate([known[:: 1 + len(known) // SAMPLES], far, -far, [0]])
        x = np.unique(np.concatenate([x, np.linspace(known[0], known[-1], SAMPLES)]))
        x = x[(x >= low) & (x <= high)]

        y = self.at({column: x})
        nodes = [line_through(field, x, own) for own in y]
        if all(nodes):
            nodes = [bounded(field, node, low, high) for node in nodes]
        else:
            nodes = self.curves(column, *self.range_of(column))

        try:
            gaps = self.at({column: [math.nan]})[:, 0]
        except Exception:  # The model rejects a missing number.
            gaps = np.full(len(nodes), np.nan)
        return [
            {"field": field, "cuts": [], "children": [node], "missing": constant(gap)}
            for node, gap in zip(nodes, gaps, strict=True)
        ]

    def range_of(self, column: str) -> tuple[float, float]:
        """Return the stated range of a curve, or else round numbers just beyond the known ones."""
        known = self.examiner.seen[column]
        low, high = self.examiner.domain(column) or (0, 0)
        if column in self.examiner.ranges:
            first, last = self.examiner.ranges[column]
            return max(first, low), min(last, high)

        span = float(np.ptp(known))
        digits = 1 - math.floor(math.log10(span))
        first, last = round(known.min() - span / 10, digits), round(known.max() + span / 10, digits)

        # The range keeps the sign of the numbers, and stays clear of a pole at 0.
        if known.min() >= 0 >= first:
            first = 0.0
            if low > 0 or not np.isfinite(self.at({column: [0.0]})).all():
                first = float(f"{known.min() / 2:.0e}")
        return float(max(first, low)), float(min(last, high))

    def curves(self, column: str, low: float, high: float) -> list[Node]:
        """Return a polyline for each combination, with a branch at each of its jumps.

        An interval is halved until the function is close to its chord in the middle. At a jump that
        goes on until its ends are adjacent floats.
        """

        def at(numbers: np.ndarray) -> np.ndarray:
            return self.at({column: numbers}).T

        x = np.linspace(low, high, 1 + 4 * SAMPLES)
        y = at(x)
        limit = TOLERANCE * np.ptp(y, axis=0) + ROUNDING * np.abs(y).max(axis=0)
        if not np.isfinite(y).all():
            raise self.refusal(f"is not finite from {low} to {high}", f"set ranges= for {column!r}")

        open_ = np.arange(len(x) - 1)
        while len(open_) and len(x) < POINTS_MAX:
            middles = x[open_] / 2 + x[open_ + 1] / 2
            inner = (x[open_] < middles) & (middles < x[open_ + 1])
            open_, middles = open_[inner], middles[inner]
            if not len(open_):
                break

            values = at(middles)
            bent = ~(np.abs(values - (y[open_] + y[open_ + 1]) / 2) <= limit).all(axis=1)
            open_ = open_[bent]
            x, y = (
                np.insert(x, open_ + 1, middles[bent]),
                np.insert(y, open_ + 1, values[bent], axis=0),
            )
            open_ = open_ + np.arange(len(open_))
            open_ = np.sort(np.concatenate([open_, open_ + 1]))

        adjacent = np.nextafter(x[:-1], np.inf) == x[1:]
        jumps = np.flatnonzero(adjacent & (np.abs(np.diff(y, axis=0)) > limit).any(axis=1))
        if len(x) >= POINTS_MAX or len(jumps) > JUMPS_MAX or not np.isfinite(y).all():
            raise self.refusal(f"has too many bends, jumps or poles in {column!r}", FORMULAS)

        field, pieces = self.fields.index(column), np.split(np.arange(len(x)), jumps + 1)
        return [
            {
                "field": field,
                "cuts": [below(low), *x[jumps].tolist(), high],
                "children": [None, *(piece(field, x[own], row[own]) for own in pieces), None],
            }
            for row in y.T
        ]


def constant(value: float) -> Node:
    """Return the leaf with a value, or None if that is no number."""
    return {"value": float(value)} if math.isfinite(value) else None


def fit(x: np.ndarray, y: np.ndarray) -> dict[str, Any] | None:
    """Return the leaf with the line through some points, or None if they lie on none."""
    near, far = np.abs(x).argmin(), np.abs(x).argmax()
    slope = (y[far] - y[near]) / (x[far] - x[near]) if x[far] != x[near] else 0.0
    value = y[near] - slope * x[near]

    size = np.abs(slope * x) + np.median(np.abs(y - value))
    if not (np.abs(slope * x + value - y) <= TOLERANCE * size + ROUNDING * abs(value)).all():
        return None
    return {"value": float(value), "slope": float(slope)}


def line_through(field: int, x: np.ndarray, y: np.ndarray) -> Node:
    """Return the leaf with a line in a field or in its logarithm, or None if neither fits."""
    if line := fit(x, y):
        return line | {"field": field}
    if x.min() > 0 and (line := fit(np.log(x), y)):
        return line | {"field": field, "log": True}
    return None


def piece(field: int, x: np.ndarray, y: np.ndarray) -> Node:
    """Return the leaf with a line or a polyline through some points."""
    return line_through(field, x, y) or {"field": field, "x": x.tolist(), "y": y.tolist()}


def bounded(field: int, node: Node, low: float, high: float) -> Node:
    """Return a node that is undefined beyond some ends, which may be infinite."""
    if math.isfinite(low):
        node = {"field": field, "cuts": [below(low)], "children": [None, node]}
    if math.isfinite(high):
        node = {"field": field, "cuts": [high], "children": [node, None]}
    return node
