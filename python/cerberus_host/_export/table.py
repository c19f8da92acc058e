"""Convert rows to the input formats of the ONNX file and of `cerberus brain import`."""

import datetime
import json
import unicodedata
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from decimal import Decimal
from numbers import Real
from pathlib import Path
from typing import Any

import numpy as np

from cerberus_host._export.problem import ExportError, explained
from cerberus_host._export.rows import as_array, cells
from cerberus_host._frames import column_names, column_values
from cerberus_host._labels import quote
from cerberus_host._tables import is_missing

# A category that is encoded like an unknown one is published only if it has so many held-out rows.
COMMON = 5

# The words that clients read as Booleans.
TRUE = "true wahr vrai verdadero verdadeiro vero waar истина"
FALSE = "false falsch faux falso onwaar ложь"


@dataclass(frozen=True)
class Table:
    """Named columns: the model's features, the targets, and the model's own predictions."""

    inputs: dict[str, np.ndarray]
    answers: dict[str, np.ndarray]
    original: dict[str, np.ndarray] = field(default_factory=dict)
    # The columns with which the import checks the model, such as production scores.
    checks: dict[str, np.ndarray] = field(default_factory=dict)

    def __len__(self) -> int:
        """Return the number of rows."""
        return len(next(iter(self.inputs.values())))

    def only(self, names: Iterable[str]) -> "Table":
        """Return the table without the features that the model does not read."""
        return replace(self, inputs={name: self.inputs[name] for name in names})

    def without_infinities(self) -> "Table":
        """Return the rows whose features are finite or missing, which alone show a usual range."""
        infinite = [np.isinf(c) for c in self.inputs.values() if c.dtype.kind == "f"]
        kept = ~np.any([*infinite, np.zeros(len(self), dtype=bool)], axis=0)
        groups = self.inputs, self.answers, self.original, self.checks
        return Table(*({name: c[kept] for name, c in group.items()} for group in groups))

    def reject_times(self) -> None:
        """Raise ExportError if a feature contains times, which a Brain cannot read."""
        for name, column in self.inputs.items():
            if column.dtype.kind in "mM":
                raise ExportError(
                    f"column {name!r} contains times; convert them to numbers, such as days"
                )

    def with_original(self, columns: Iterable[np.ndarray]) -> "Table":
        """Return the table with the model's predictions."""
        named = {f"prediction {i}": column for i, column in enumerate(columns)}
        return replace(self, original=distinct(named, self.inputs | self.answers, "model"))

    def with_quoted_labels(self) -> "Table":
        """Return the table with class names spelled as the labels of a Brain."""

        def spelled(columns: dict[str, np.ndarray]) -> dict[str, np.ndarray]:
            return {
                name: np.array([quote(str(v)) for v in c], dtype=object) if is_text(c) else c
                for name, c in columns.items()
            }

        return replace(self, answers=spelled(self.answers), original=spelled(self.original))

    def write(self, path: Path) -> None:
        """Write the rows as JSON, whose number format is unambiguous."""
        columns = self.inputs | self.answers | self.original | self.checks
        rows = zip(*(map(plain, c.tolist()) for c in columns.values()), strict=True)
        with path.open("w", encoding="utf-8") as file:
            json.dump([dict(zip(columns, row, strict=True)) for row in rows], file)


def read_table(X: Any, y: Any) -> Table:
    """Read the rows and their targets from tables, arrays or lists."""
    with explained("X and y cannot be read", "Pass arrays, DataFrames or lists of equal rows."):
        inputs = read_columns(X, "x")
        answers = {} if y is None else distinct(read_columns(y, "answer"), inputs, "answer")
    rows = {len(c) for c in [*inputs.values(), *answers.values()]}
    if len(rows) != 1:
        raise ExportError(f"X and y must have the same number of rows, but have {sorted(rows)}")
    return Table(inputs, answers)


def distinct(
    columns: dict[str, np.ndarray], others: Iterable[str], suffix: str
) -> dict[str, np.ndarray]:
    """Add a suffix to the names of columns until none is the name of another column."""
    while set(columns) & set(others):
        columns = {f"{name} ({suffix})": column for name, column in columns.items()}
    return columns


def read_columns(data: Any, name: str) -> dict[str, np.ndarray]:
    """Return columns by name; unnamed columns are numbered."""
    if hasattr(data, "iloc"):
        frame = data if hasattr(data, "columns") else data.to_frame(data.name or name)
        names = [str(c) for c in frame.columns]
        columns = [read_series(frame.iloc[:, i]) for i in range(len(names))]
    elif hasattr(data, "columns"):
        names = column_names(data)
        columns = [read_values(column_values(data, i)) for i in range(len(names))]
    else:
        array = as_array(data)
        if array.ndim == 0 or array.size == 0:
            raise ExportError(
                "X and y must be arrays, DataFrames or lists of rows, and not empty; "
                "convert a sparse matrix with toarray()"
            )
        flat = array.reshape(len(array), -1)
        names = [name] if array.ndim == 1 else [f"{name}{i}" for i in range(flat.shape[1])]
        columns = [read_objects(c) if c.dtype == object else c for c in flat.T]
    if len(set(names)) != len(names):
        twice = next(n for n in names if names.count(n) > 1)
        raise ExportError(f"two columns are called {twice!r}; rename one")
    return dict(zip(names, columns, strict=True))


def read_series(series: Any) -> np.ndarray:
    """Return a DataFrame column as numbers, times or strings; a missing string becomes empty."""
    kind = series.dtype.kind
    if kind in "mM":
        return np.asarray(series.values)
    if kind not in "iufb":
        return np.array([text_of(v) for v in series], dtype=object)
    if series.isna().any():
        return np.asarray(series.to_numpy(dtype="float64", na_value=np.nan))
    return np.asarray(series.to_numpy(dtype=getattr(series.dtype, "numpy_dtype", series.dtype)))


def read_values(values: list[Any]) -> np.ndarray:
    """Return a column of Polars or Arrow as numbers, times or strings. None is a missing value."""
    present = [v for v in values if v is not None]
    if present and all(isinstance(v, datetime.date | datetime.timedelta) for v in present):
        return np.zeros(len(values), dtype="datetime64[s]")  # A Brain never reads them.
    if all(isinstance(v, Real | Decimal) for v in present):
        exact = len(present) == len(values) and not isinstance(values[0], Decimal)
        return np.array(values, dtype=None if exact else float)
    return np.array([text_of(v) for v in values], dtype=object)


def read_objects(column: np.ndarray) -> np.ndarray:
    """Return a column of an object array as numbers if it contains only numbers, or as strings."""
    if all(isinstance(v, Real) for v in column):
        return np.array(column.tolist())
    if all(v is None or isinstance(v, float | Decimal) for v in column):
        return np.array(column.tolist(), dtype=float)
    return np.array([text_of(v) for v in column], dtype=object)


def text_of(value: Any) -> str:
    """Return a category as a string. A missing category is the empty string."""
    return "" if is_missing(value) else str(value)


def likeness(value: Any) -> str:
    """Return a text that is equal for the categories that a client may take for each other.

    A client reads an unlisted "true" as a listed "1", so such a pair must be listed together.
    """
    text = "".join(unicodedata.normalize("NFKC", str(value)).casefold().split())
    text = "1" if text in TRUE.split() else "0" if text in FALSE.split() else text
    try:
        return f"{float(text.replace(',', '.')):.6g}"
    except ValueError:
        return text


def gaps_of(X: Any, table: Table) -> set[str]:
    """Return the ways in which X writes a missing text, such as "None" and "nan"."""
    texts = [i for i, column in enumerate(table.inputs.values()) if is_text(column)]
    return {str(value) for i in texts for value in cells(X, i) if is_missing(value)}


def reject_empty_texts(X: Any, table: Table) -> None:
    """Raise ExportError if X has an empty text, which a Brain reads as a missing value."""
    for i, (name, column) in enumerate(table.inputs.items()):
        if column.dtype.kind in "OU" and any(isinstance(v, str) and not v for v in cells(X, i)):
            raise ExportError(
                f"column {name!r} has empty texts, which a Brain cannot tell from missing values; "
                'replace them with a word such as "blank" before training'
            )


def is_text(column: np.ndarray) -> bool:
    """Report whether a column contains strings."""
    return column.dtype.kind not in "iufb"


def plain(value: Any) -> str | int | float:
    """Convert a cell for JSON: a missing value becomes an empty string, and True becomes 1."""
    if isinstance(value, bool):
        return int(value)
    if isinstance(value, float) and not np.isfinite(value):
        return ""
    return value if isinstance(value, (int, float)) else str(value)


def listed(values: Iterable[Any]) -> str:
    """Join values into the quoted, comma-separated list that the command's flags accept."""
    return ",".join('"' + str(v).replace('"', '""') + '"' for v in values)
