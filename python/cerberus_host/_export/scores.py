"""Read the scores of an author's production system, and explain why a model misses them."""

from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

import numpy as np

from cerberus_host._export import facts
from cerberus_host._export.columns import select
from cerberus_host._export.problem import ExportError, explained
from cerberus_host._export.rows import with_numbers
from cerberus_host._export.table import Table, is_text, plain, read_columns
from cerberus_host._frames import column_names
from cerberus_host._labels import quote


@dataclass(frozen=True)
class Scores:
    """Columns of scores, with NaN for a row that has none."""

    columns: dict[str, np.ndarray]
    # Whether the author has named each column after a class or a target.
    named: bool

    def rows(self) -> list[int]:
        """Return the positions of the rows that have a score."""
        return list(np.flatnonzero(~np.isnan(list(self.columns.values())).all(axis=0)))

    def are_probabilities(self) -> bool:
        """Report whether all scores are from 0 to 1."""
        return not any(((c < 0) | (c > 1)).any() for c in self.columns.values())

    def outputs(self, known: Mapping[str, str]) -> list[str]:
        """Return the Brain's output for each column, or no outputs if the position decides."""
        if self.named or all(name in known for name in self.columns):
            return [known.get(name, quote(name)) for name in self.columns]
        return []

    def distance(self, numbers: np.ndarray) -> float:
        """Return the largest difference of the last column from the nearest one of a matrix."""
        last = list(self.columns.values())[-1]
        return float(np.nanmax(np.abs(numbers - last[:, None]), axis=0).min())


def read(scores: Any, X: Any) -> tuple[Scores, Any]:
    """Return the scores, and X without the columns that hold them."""
    if isinstance(scores, str):
        values, X = take_column(X, scores)
        return Scores(numbers_in(values, len(X)), named=False), X
    if not isinstance(scores, Mapping):
        return Scores(numbers_in(scores, len(X)), named=False), X

    columns = {}
    for key, given in scores.items():
        own, X = read(given, X)
        if len(own.columns) != 1:
            raise ExportError(f"scores[{key!r}] must be one column, with a number for each row")
        name = plain(key.item() if isinstance(key, np.generic) else key)
        [columns[str(name)]] = own.columns.values()
    if not columns:
        raise ExportError("scores is empty; pass a number for each row of X, or omit it")
    return Scores(columns, named=True), X


def take_column(X: Any, name: str) -> tuple[Any, Any]:
    """Return one column of X, and the others."""
    names = column_names(X) if hasattr(X, "columns") else []
    if name not in names:
        raise ExportError(f"X has no column {name!r}; set scores to a column's name, or to numbers")
    return select(X, [name]), select(X, [other for other in names if other != name])


def numbers_in(scores: Any, rows: int) -> dict[str, np.ndarray]:
    """Return the columns of an array or a table as 64-bit floats."""
    if not hasattr(scores, "__len__") or len(scores) != rows:
        raise ExportError(f"scores must have a number for each of the {rows} rows of X, or NaN")

    with explained("scores cannot be read", "Pass a number for each row of X, or NaN."):
        given = scores if hasattr(scores, "shape") else np.array(scores, dtype=float)
        columns = read_columns(with_numbers(given, set()), "score")
        columns = {name: column.astype(float) for name, column in columns.items()}

    if any(np.isinf(column).any() for column in columns.values()):
        raise ExportError("scores has an infinite number; pass NaN for a row without a score")
    return columns


def better_setting(
    scores: Scores, table: Table, predict: Callable[[Mapping[str, Any]], np.ndarray]
) -> str:
    """Return the arguments of export that explain most of a mismatch, or the empty string.

    predict returns the model's numbers with some settings replaced.
    """
    found = ""
    with facts.recording(facts.Facts(facts.current().categories)):
        numbers = predict({})
        if numbers is None:  # The estimator predicts only labels.
            return ""

        least = scores.distance(numbers)
        for settings in alternatives(table):
            with suppress(ExportError):  # The model has no such setting.
                distance = scores.distance(predict(settings))
                if distance < least / 10:
                    least = distance
                    found = ", ".join(f"{name}={value!r}" for name, value in settings.items())
    return found


def alternatives(table: Table) -> Iterator[dict[str, Any]]:
    """Yield the settings in which a production system often differs from a saved model."""
    yield {"points": True}
    yield {"rounds": "best"}
    yield {"rounds": "all"}
    yield {"missing": 0}
    yield {"rounds": "best", "missing": 0}

    # A sentinel such as -999 is the smallest or the largest of all numbers.
    numbers = [c[np.isfinite(c)] for c in table.inputs.values() if not is_text(c)]
    values = np.concatenate([*numbers, [0.0]])
    for sentinel in sorted({-1.0, float(values.min()), float(values.max())} - {0}):
        yield {"missing": sentinel}
