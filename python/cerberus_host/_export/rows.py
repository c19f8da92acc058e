"""Make rows in the container and with the column types of X, as the trained model expects them."""

from collections.abc import Mapping, Sequence
from decimal import Decimal
from numbers import Real
from typing import Any

import numpy as np

from cerberus_host._export.problem import need
from cerberus_host._frames import column_values, is_arrow
from cerberus_host._tables import is_missing


def as_array(X: Any) -> np.ndarray:
    """Return a tensor, an array or a list of rows as an array."""
    return np.asarray(X.detach().cpu() if hasattr(X, "detach") else X)


def cells(X: Any, position: int) -> list[Any]:
    """Return the values of one column of X."""
    if hasattr(X, "columns"):
        return column_values(X, position)
    array = as_array(X)
    return list(array.reshape(len(array), -1)[:, position].tolist())


def is_number(value: Any) -> bool:
    """Report whether a value is a number of any type."""
    return isinstance(value, Real | Decimal | np.bool_)


def with_numbers(data: Any, categories: set[Any]) -> Any:
    """Return pandas' or NumPy's data with floats in place of Python's objects, such as Decimals.

    A column stays as it is if most of its values are among the categories of the model's encoders.
    """

    def converted(values: list[Any]) -> np.ndarray | None:
        given = [value for value in values if not is_missing(value)]
        if not all(map(is_number, given)) or 2 * len(categories & set(given)) >= len(set(given)):
            return None
        return np.array([np.nan if is_missing(value) else float(value) for value in values])

    if isinstance(data, np.ndarray) and data.dtype == object and data.ndim > 1:
        columns = [converted(column) for column in data.reshape(len(data), -1).T.tolist()]
        numeric = [column for column in columns if column is not None]
        return np.stack(numeric, 1).reshape(data.shape) if len(numeric) == len(columns) else data
    if not hasattr(data, "iloc"):
        return data
    frame = data.copy(deep=False) if data.ndim > 1 else data.to_frame()
    for position, kind in enumerate(frame.dtypes):
        if kind.kind == "O" and kind.name != "category":
            numbers = converted(column_values(frame, position))
            if numbers is not None:
                frame.isetitem(position, numbers)
    return frame if data.ndim > 1 else frame.iloc[:, 0].rename(data.name)


def changed_rows(X: Any, index: np.ndarray, columns: Mapping[int, Sequence[Any]]) -> Any:
    """Return the rows of X at an index, with new values in the columns at some positions.

    The values are an array of numbers, or a list of categories in which None and NaN are missing
    ones. A column of 32-bit floats keeps that type, with which scalers then compute.
    """
    if hasattr(X, "iloc"):
        return changed_pandas(X.iloc[index].reset_index(drop=True), columns)
    if is_arrow(X):
        return changed_arrow(X.take(index), columns)
    if hasattr(X, "columns"):
        return changed_polars(X[index], columns)
    rows = as_array(X)[index]
    kind = rows.dtype if rows.dtype.kind == "f" else float if rows.dtype.kind in "iub" else object
    flat = rows.reshape(len(rows), -1).astype(kind)
    for position, values in columns.items():
        flat[:, position] = values
    return flat.reshape(rows.shape)


def changed_pandas(rows: Any, columns: Mapping[int, Sequence[Any]]) -> Any:
    """Replace columns of a DataFrame or Series. A `category` column keeps its codes."""
    pandas = need("pandas")
    for position, values in columns.items():
        kind = rows.dtypes.iloc[position] if rows.ndim > 1 else rows.dtype
        new = values
        if kind.name == "category":
            known = [*kind.categories, *(v for v in values if not is_missing(v))]
            new = pandas.Categorical(values, list(dict.fromkeys(known)), kind.ordered)
        elif not isinstance(values, np.ndarray) or kind.name.lower() == "float32":
            new = pandas.Series(values, dtype=kind)
        if rows.ndim == 1:
            return pandas.Series(new, name=rows.name)
        rows.isetitem(position, new)
    return rows


def changed_arrow(rows: Any, columns: Mapping[int, Sequence[Any]]) -> Any:
    """Replace columns of an Arrow table."""
    for position, values in columns.items():
        kind = rows.schema.types[position]
        kind = None if isinstance(values, np.ndarray) and str(kind) != "float" else kind
        column = need("pyarrow").array(values, kind)
        rows = rows.set_column(position, rows.column_names[position], column)
    return rows


def changed_polars(rows: Any, columns: Mapping[int, Sequence[Any]]) -> Any:
    """Replace columns of a Polars frame."""
    for position, values in columns.items():
        kind = rows.dtypes[position]
        kind = None if isinstance(values, np.ndarray) and str(kind) != "Float32" else kind
        rows = rows.with_columns(need("polars").Series(rows.columns[position], values, kind))
    return rows
