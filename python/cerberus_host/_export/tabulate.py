"""Recover the function of fitted steps from their `transform`, whatever their library.

Each output must depend on one column. For a column of categories it is then a table. For a column
of numbers it must be a step function or a line. The steps are called on copies of one row in which
that column varies. The candidates for its categories and edges are the values of the held-out rows
and all constants that the steps hold, and a search finds each edge between them to the last bit.
"""

import re
import warnings
from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from numbers import Real
from types import CellType, CodeType, FunctionType, MethodType, ModuleType
from typing import Any

import numpy as np
from scipy.sparse import issparse
from sklearn.base import BaseEstimator

from cerberus_host._export import facts, strangers, wrappers
from cerberus_host._export.problem import ExportError
from cerberus_host._export.rows import cells, changed_rows
from cerberus_host._export.table import COMMON, is_text, likeness, read_table, text_of
from cerberus_host._export.vocabularies import (
    is_domain,
    typed_categories,
    vocabulary,
    warn_of_cells,
)

# A function with more edges is no step function.
EDGES_MAX = 20_000

# The number of rows on which each feature must depend on one column.
MIXTURES = 1000

# The number of unknown values that a step must treat alike. A step that rejects them takes a call
# for each, and gets fewer.
STRANGERS, STRANGERS_IF_STRICT = 4000, 90

# A line is an affine function of the column, or of one of these.
CURVES = (None, np.log, np.log1p, np.sqrt, np.square, np.abs)

FORMULAS = "compute that feature as a column of X before training, and declare it with formulas="
EXTRACT = (
    "make that part, such as the domain of an address, a column of X before training, so that "
    "clients send it; or apply the step to X, and export the steps after it"
)


class NotTabulable(ExportError):
    """Some steps are more than functions of single columns."""


@dataclass
class Axis:
    """The cells into which a column is divided.

    With keys, cell 0 has all unknown values, and each key has the next cell. Otherwise cell 0 has
    the missing value, and each edge begins the next cell; the first edge is minus infinity.
    """

    column: str
    keys: list[Any] = field(default_factory=list)
    edges: list[float] = field(default_factory=list)
    # Whether the model rejects the values of cell 0.
    strict: bool = False


@dataclass
class Line:
    """The feature clip(slope * curve(x) + offset, low, high), which is fill if x is missing."""

    column: str
    curve: Any
    slope: float
    offset: float
    low: float
    high: float
    # Whether the feature equals the column to the last bit.
    copies: bool
    fill: float = np.nan


def constants(value: Any, seen: dict[int, Any]) -> Iterator[list[Any]]:
    """Yield the texts and numbers in each container that a value or the code of its class holds."""
    if id(value) in seen or isinstance(value, type | ModuleType):
        return
    seen[id(value)] = value
    items: list[Any] = []
    if isinstance(value, Mapping):
        items = [list(value), list(value.values())]
    elif hasattr(value, "iloc"):
        items = [value.index, value.to_numpy()]
    elif hasattr(value, "tolist") or isinstance(value, list | tuple | set | frozenset):
        items = np.ravel(value).tolist() if hasattr(value, "tolist") else list(value)
    elif isinstance(value, re.Pattern):
        items = [value.pattern]
    elif isinstance(value, CodeType):
        items = list(value.co_consts)
    elif isinstance(value, FunctionType):
        named = map(value.__globals__.get, value.__code__.co_names)
        items = [v for v in named if not callable(v) or v.__class__ is FunctionType]
        items = [v for v in items if not callable(v) or v.__module__ == value.__module__]
        items += [value.__code__, value.__defaults__, value.__closure__, vars(value)]
    elif isinstance(value, CellType):
        with suppress(ValueError):  # It is empty.
            items = [value.cell_contents]
    elif isinstance(value, partial | MethodType | staticmethod | classmethod):
        items = [getattr(value, name, None) for name in ("func", "args", "keywords", "__func__")]
    elif hasattr(value, "__dict__"):
        classes = [c for c in type(value).__mro__[:-1] if not c.__module__.startswith("sklearn.")]
        items = [item for owner in (value, *classes) for item in vars(owner).values()]
    yield [item for item in items if isinstance(item, str | Real)]
    for item in items:
        if not isinstance(item, str | Real | np.generic):
            yield from constants(item, seen)


def differ(a: np.ndarray, b: np.ndarray) -> Any:
    """Report for each element whether two arrays differ. NaN equals itself."""
    return (a != b) & ((a == a) | (b == b))


class Tabulated(BaseEstimator):  # type: ignore[misc]
    """Fitted steps with their tables and lines. Private attributes hide the steps from `parts`."""

    def __init__(self, steps: list[Any], X: Any, names: list[str]) -> None:
        """Examine steps that read X, whose columns have the given names in the whole table."""
        self._steps, self._X, self.names = steps, X, names
        self._table, self._constants = read_table(X, None), list(constants(steps, {}))
        # Each table has its axis, its features, and a row of their values for each cell.
        self.tables: list[tuple[Axis, np.ndarray, np.ndarray]] = []
        self.lines: dict[int, Line] = {}
        self.base_ = self.transform(X)[0]
        # The candidates of each column that the steps accept.
        self._tried: dict[int, Any] = {}
        # Values of each column that reach all its cells, and all bins of the steps.
        self.candidates: dict[int, Any] = {}
        with warnings.catch_warnings(), np.errstate(all="ignore"):
            warnings.simplefilter("ignore")
            own = {
                position: self.categories(position) if is_text(c) else self.numbers(position, c)
                for position, c in enumerate(self._table.inputs.values())
                if c.dtype.kind not in "mM"
            }
            if not hasattr(steps[-1], "additive"):
                self.check_separate(own)

    def check_separate(self, own: dict[int, Any]) -> None:
        """Raise NotTabulable if a feature reads two columns. own has each one's known features.

        Each column in turn moves by one row, in the held-out rows and in mixtures of candidates.
        """
        random, count = np.random.default_rng(0), min(len(self._table), MIXTURES)
        index, columns = np.arange(count + MIXTURES) % count, {}
        for position, column in enumerate(self._table.inputs.values()):
            numeric = isinstance(self._tried.get(position), np.ndarray)
            given = list(column) if numeric else cells(self._X, position)
            tried = self._tried.get(position, given)
            values = given[:count] + [tried[i] for i in random.integers(len(tried), size=MIXTURES)]
            columns[position] = np.array(values, float) if numeric else values
        rows = changed_rows(self._X, index, {position: columns[position] for position in own})
        features, owners = self.transform(rows), dict[int, str]()
        for position, known in own.items():
            name, old = self.names[position], columns[position]
            moved = np.roll(old, 1) if isinstance(old, np.ndarray) else [old[-1], *old[:-1]]
            others = self.transform(changed_rows(rows, np.arange(len(index)), {position: moved}))
            for feature in np.flatnonzero(known | differ(others, features).any(axis=0)).tolist():
                if owners.setdefault(feature, name) != name:
                    raise self.refusal(f"combines {owners[feature]!r} and {name!r}", FORMULAS)

    def __deepcopy__(self, memo: Any) -> "Tabulated":
        """Return the same steps, which no converter changes."""
        return self

    def __repr__(self) -> str:
        """Name the steps."""
        steps = [step for step in self._steps if step != "passthrough"]
        return ", ".join(getattr(step, "description", type(step).__name__) for step in steps)

    def refusal(self, cause: str, fix: str) -> NotTabulable:
        """Return the error for these steps."""
        return NotTabulable(f"{self} cannot be exported, because it {cause}; {fix}")

    def fit(self, X: Any, y: Any = None) -> "Tabulated":
        """Do nothing. scikit-learn's pipelines require the method."""
        return self

    def transform(self, X: Any) -> np.ndarray:
        """Return the steps' features as a matrix."""
        X = wrappers.transform(self._steps, X)
        X = X.toarray() if issparse(X) else X.astype(float) if hasattr(X, "iloc") else X
        return np.asarray(X, dtype=float).reshape(len(X), -1)

    def rows_with(self, position: int, values: Any) -> Any:
        """Return the first row with each of some values in one column."""
        return changed_rows(self._X, np.zeros(len(values), int), {position: values})

    def at(self, position: int, values: Any) -> np.ndarray:
        """Return the features of the first row with each of some values in one column."""
        return self.transform(self.rows_with(position, values))

    def accepted(self, position: int, values: Any) -> dict[str, np.ndarray]:
        """Return the features for the values that the steps accept, by their texts."""
        with suppress(Exception):
            return dict(zip(map(text_of, values), self.at(position, values), strict=True))
        if not (half := len(values) // 2):
            return {}
        return self.accepted(position, values[:half]) | self.accepted(position, values[half:])

    def categories(self, position: int) -> Any:
        """Tabulate a column of categories, and report for each feature whether it varies."""
        name = self.names[position]
        given = [value for value in cells(self._X, position) if text_of(value)]
        kind = type(given[0]) if given else str
        odd = ["~", "~~"] if issubclass(kind, str) else [-987654, 987653]
        unknown = list(self.accepted(position, odd).values())

        # Each rejected candidate takes a call, so a strict encoder gets only the likely ones.
        seen = set(given)
        groups = (group for group in self._constants if unknown or seen.intersection(group))
        stored = [v for group in groups for v in group if isinstance(v, kind) and text_of(v)]
        stored = [v for v in stored if kind is not int or not isinstance(v, bool)]
        stored += vocabulary(name, kind)
        typed = typed_categories(self._X, position)
        candidates = {str(value): value for value in [*given, *typed, *stored]}
        found = self.accepted(position, list(candidates.values()))
        special = {k for k, row in found.items() if not unknown or differ(row, unknown[0]).any()}
        self.check_whole(position, candidates, found, unknown)

        gap = self.gap(position, unknown[:1])
        self.candidates[position] = [candidates[key] for key in found] + list(gap)

        # The importer adds the rest of a vocabulary. Without one, common names avoid notices.
        counts = Counter(map(str, given))
        common = {key for key, count in counts.items() if count >= COMMON}
        kept = set(
            map(likeness, special if name in facts.current().categories else special | common)
        )
        found = {key: row for key, row in found.items() if likeness(key) in kept}
        self._tried[position] = [*given, *map(candidates.get, found)] or [None]
        unstored = set(found).difference(map(str, stored))

        if gap:
            [found[""]] = gap.values()
        axis = Axis(name, sorted(found), strict=not unknown)
        own = self.add(axis, np.array([(unknown or [self.base_])[0], *map(found.get, axis.keys)]))
        if own.any():
            if special & unstored and not is_domain(typed, counts):
                raise self.refusal(
                    f"does not store the categories of {name!r}, and X may lack some",
                    "list them all with categories=, which publishes them; or, if the step reads "
                    f"a part or a hash of the text, {EXTRACT}",
                )
            warn_of_cells(name, sorted(unstored))
        return own

    def check_whole(
        self,
        position: int,
        candidates: dict[str, Any],
        found: dict[str, np.ndarray],
        unknown: list[np.ndarray],
    ) -> None:
        """Raise NotTabulable unless the steps treat all unknown values of a column alike.

        found has the features of the accepted candidates, and unknown those of two unknown values.
        """
        # Rare features come early, because each distinct row of features takes its turn.
        alike: dict[bytes, list[Any]] = {}
        for key, row in found.items():
            alike.setdefault(row.tobytes(), []).append(candidates[key])
        most = STRANGERS if unknown else STRANGERS_IF_STRICT
        names = list(strangers.interleave(map(iter, alike.values())))[: most // 30]

        held = [value for group in self._constants for value in group]
        fragments = sorted({value for value in held if isinstance(value, str)})
        # One list of whole names may serve several columns.
        texts = [text for c in self._table.inputs.values() if c.dtype.kind in "OU" for text in c]
        values = strangers.invent(names, fragments, [*held, *texts, *candidates.values()], most)
        rows = list(self.accepted(position, values).values())

        # A strict table rejects all unknown values, unless the features ignore the column.
        rows += unknown or (list(found.values()) if rows else [])
        if any(differ(row, rows[0]).any() for row in rows):
            raise self.refusal(
                f"tells unknown values of {self.names[position]!r} apart, so it reads part of a "
                "text or cleans it",
                f"{EXTRACT}. If it only looks up whole names in a file, list them with categories=",
            )

    def gap(self, position: int, unknown: list[np.ndarray]) -> dict[Any, np.ndarray]:
        """Return a missing category with its features, if the steps accept one.

        An encoder may know None or NaN, and take the other for unknown. A gap in X decides.
        """
        gaps = [v for v in cells(self._X, position) if not (isinstance(v, str) or text_of(v))][:1]
        found = [
            (value, row)
            for value in gaps or [np.nan, None]
            for row in self.accepted(position, [value]).values()
        ]
        found.sort(key=lambda item: any(not differ(item[1], other).any() for other in unknown))
        return dict(found[:1])

    def add(self, axis: Axis, values: np.ndarray, allowed: Any = True) -> Any:
        """Record the table of the features that vary, and report for each whether it does."""
        own = differ(values, self.base_).any(axis=0) & allowed
        if own.any():
            self.tables.append((axis, np.flatnonzero(own), values[:, own]))
        return own

    def numbers(self, position: int, column: np.ndarray) -> Any:
        """Tabulate a column of numbers, and report for each feature whether it varies."""
        name = self.names[position]
        if column.dtype.kind == "b":
            axis = Axis(name, [0.0, 1.0], strict=True)
            self.candidates[position] = [False, True]
            return self.add(axis, self.at(position, [False, False, True]))
        given = np.append(column[np.isfinite(column)], 0).astype(float)
        held = [v for group in self._constants for v in group if not isinstance(v, str)]
        held += [v for v in vocabulary(name, float) if isinstance(v, Real)]
        far = (np.abs(given).max() + 1) * np.array([2, 10, 1e3, 1e6])
        between = np.linspace(given.min() - 0.01, given.max() + 0.01, 63)
        x = np.concatenate([given, [v for v in held if abs(v) < 1e18], far, -far, between])
        x = np.unique(x.astype(column.dtype if column.dtype.kind == "f" else float)).astype(float)
        gap = self.accepted(position, np.array([np.nan])).get("")
        try:
            y = self.at(position, x)
        except Exception as err:
            return self.codes(position, given[:-1], gap, err)
        unusual = np.concatenate([far, -far, [np.nan] * 4 * (gap is not None)])
        self._tried[position] = np.append(x, np.resize(unusual, len(x)))
        straight = np.zeros(y.shape[1], dtype=bool)
        for feature in np.flatnonzero(differ(y, y[0]).any(axis=0)).tolist():
            if line := fit_line(name, x, y[:, feature]):
                line.fill = np.nan if gap is None else gap[feature]
                self.lines[feature], straight[feature] = line, True
        x, y = self.edges(position, x, y, ~straight)
        self.check_digits(position, given[:-1], x, y, ~straight)
        self.candidates[position] = np.append(self._tried[position], x[1:])

        single = np.flatnonzero(np.nextafter(x[:-1], np.inf) == x[1:])
        if (
            np.isin(given, x[single]).mean() > 0.5
            and (x[single].astype(np.float32) == x[single]).all()
            and not differ(np.delete(y, single, axis=0), y[0])[:, ~straight].any()
        ):
            warn_of_cells(name, sorted(set(x[single].tolist()).difference(held, [0])))
            axis = Axis(name, [*x[single].tolist(), np.nan])
            values = np.array([y[0], *y[single], y[0] if gap is None else gap])
        else:
            axis = Axis(name, edges=x.tolist(), strict=gap is None)
            values = np.array([y[0] if gap is None else gap, *y])
        return self.add(axis, values, ~straight) | straight

    def check_digits(self, position: int, given: np.ndarray, x: Any, y: Any, features: Any) -> None:
        """Raise NotTabulable unless a result of `edges` holds for further integers.

        A rule on some digits of a code has more steps than the search finds.
        """
        if not len(given) or (given != given.round()).any():
            return
        tried = np.random.default_rng(0).uniform(given.min(), given.max(), MIXTURES).round()
        tried = np.concatenate([tried, tried // 10, tried * 10])
        want = y[np.searchsorted(x, tried, side="right") - 1]
        if differ(self.at(position, tried), want)[:, features].any():
            raise self.refusal(
                f"reads part of the codes in {self.names[position]!r}, or singles out some that it "
                "does not store",
                "list those with categories=, or apply the step to X and export the steps after it",
            )

    def codes(self, position: int, given: np.ndarray, gap: Any, cause: Exception) -> Any:
        """Tabulate a column in which the steps reject all numbers but their codes."""
        name, seen = self.names[position], set(given.tolist())
        groups = (group for group in self._constants if seen <= set(group))
        x = np.unique([float(v) for group in groups for v in group if not isinstance(v, str)])
        found = self.accepted(position, x[x.astype(np.float32) == x])
        if not seen <= set(map(float, found)) or self.accepted(position, given[:1] + 0.375):
            fix = f"convert codes to text, or {FORMULAS}"
            raise self.refusal(f"rejects some numbers in {name!r} ({str(cause)[:100]})", fix)
        found |= {} if gap is None else {"nan": gap}
        axis = Axis(name, list(map(float, found)), strict=True)
        self.candidates[position] = np.array(axis.keys)
        return self.add(axis, np.array([self.base_, *found.values()]))

    def edges(self, position: int, x: Any, y: Any, features: Any) -> tuple[np.ndarray, np.ndarray]:
        """Return the first number of each step of some features, and the features there.

        An interval whose ends differ is divided into 16 with equally many floats, until its ends
        are adjacent. The floats beside its ends are tried too, since edges are often candidates.
        """
        while True:
            changes = np.flatnonzero(differ(y[:-1], y[1:])[:, features].any(axis=1))
            if len(changes) > EDGES_MAX:
                cause = f"is neither a line nor a step function in {self.names[position]!r}"
                raise self.refusal(cause, FORMULAS)
            wide = changes[np.nextafter(x[changes], np.inf) < x[changes + 1]]
            if not len(wide):
                return np.append(-np.inf, x[changes + 1]), y[np.append(0, changes + 1)]
            low, high = np.sort(np.abs([x[wide], x[wide + 1]]), axis=0).view(np.int64)
            ranks = np.array(
                [low + 1, high - 1, *(low + (high - low) // 16 * k for k in range(16))]
            )
            new = np.unique(np.copysign(ranks.view(float), x[wide] + x[wide + 1]))
            x, order = np.unique(np.append(x, new), return_index=True)
            y = np.concatenate([y, self.at(position, new)])[order]


def fit_line(column: str, x: np.ndarray, y: np.ndarray) -> Line | None:
    """Return the line through all samples of a feature, if there is one."""
    known = y[np.isfinite(y)]
    if len(np.unique(known)) < 10:
        return None
    inner = np.flatnonzero((y > known.min()) & (y < known.max()))
    for curve in CURVES:
        g = curve(x) if curve else x
        near, far = inner[np.abs(g[inner]).argsort()[[0, -1]]]
        slope = (y[far] - y[near]) / (g[far] - g[near])
        offset = y[near] - slope * g[near]
        line, error = slope * g + offset, 1e-6 * np.nan_to_num(np.abs(slope * g) + abs(offset))
        low = known.min() if (line + error < y).any() else -np.inf
        high = known.max() if (line - error > y).any() else np.inf
        if np.isclose(np.clip(line, low, high), y, rtol=0, atol=error, equal_nan=True).all():
            return Line(column, curve, slope, offset, low, high, bool((x == y).all()))
    return None
