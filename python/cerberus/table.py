"""Convert rows to the input formats of the ONNX file and of `cerberus brain import`."""

import json
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np

from cerberus.problem import ExportError


@dataclass(frozen=True)
class Table:
    """Named columns: the model's features and the targets."""

    inputs: dict[str, np.ndarray]
    answers: dict[str, np.ndarray]

    def write(self, path: Path) -> None:
        """Write the rows as JSON, whose number format is unambiguous."""
        columns = self.inputs | self.answers
        cells = zip(*(map(plain, c.tolist()) for c in columns.values()), strict=True)
        with path.open("w", encoding="utf-8") as file:
            json.dump([dict(zip(columns, row, strict=True)) for row in cells], file)


def read_table(X: Any, y: Any) -> Table:
    """Read the rows and their targets from pandas, arrays or lists."""
    inputs = read_columns(X, "x")
    answers = read_columns(y, "answer")
    while set(answers) & set(inputs):
        answers = {f"{name} (answer)": column for name, column in answers.items()}
    rows = {len(c) for c in [*inputs.values(), *answers.values()]}
    if len(rows) != 1:
        raise ExportError(f"X and y must have the same number of rows, but have {sorted(rows)}")
    return Table(inputs, answers)


def read_columns(data: Any, name: str) -> dict[str, np.ndarray]:
    """Return columns by name; unnamed columns are numbered."""
    if hasattr(data, "iloc"):
        frame = data if hasattr(data, "columns") else data.to_frame(data.name or name)
        names = [str(c) for c in frame.columns]
        columns = [read_series(frame.iloc[:, i], names[i]) for i in range(len(names))]
    else:
        array = np.asarray(data.detach().cpu() if hasattr(data, "detach") else data)
        if array.ndim == 0:
            raise ExportError("X and y must be arrays, DataFrames or lists of rows")
        flat = array.reshape(len(array), -1)
        names = [name] if array.ndim == 1 else [f"{name}{i}" for i in range(flat.shape[1])]
        columns = list(flat.T)
    if len(set(names)) != len(names):
        twice = next(n for n in names if names.count(n) > 1)
        raise ExportError(f"two columns are called {twice!r}; rename one")
    return dict(zip(names, columns, strict=True))


def read_series(series: Any, name: str) -> np.ndarray:
    """Return a DataFrame column as numbers or as strings; a missing string becomes empty."""
    kind = series.dtype.kind
    if kind in "mM":
        raise ExportError(f"column {name!r} contains times; convert them to numbers, such as days")
    if kind not in "iufb":
        cells = zip(series, series.isna(), strict=True)
        return np.array(["" if gone else str(v) for v, gone in cells], dtype=object)
    if series.isna().any():
        return np.asarray(series.to_numpy(dtype="float64", na_value=np.nan))
    return np.asarray(series.to_numpy(dtype=getattr(series.dtype, "numpy_dtype", series.dtype)))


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
