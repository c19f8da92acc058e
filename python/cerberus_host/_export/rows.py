"""Make rows in the container and with the column types of X, as the trained model expects them."""

from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np

from cerberus_host._export.problem import need
from cerberus_host._frames import column_values, is_arrow


def as_array(X: Any) -> np.ndarray:
    """Return a tensor, an array or a list of rows as an array."""
    return np.asarray(X.detach().cpu() if hasattr(X, "detach") else X)


def cells(X: Any, position: int) -> list[Any]:
    """Return the values of one column of X."""
    if hasattr(X, "columns"):
        return column_values(X, position)
    array = as_array(X)
    return list(array.reshape(len(array), -1)[:, position].tolist())


def changed_rows(X: Any, index: np.ndarray, columns: Mapping[int, Sequence[Any]]) -> Any:
    """Return the rows of X at an index, with new values in the columns at some positions.

    The values are an array of numbers, or a list of categories in which None is a missing one.
    """
    if hasattr(X, "iloc"):
        return changed_pandas(X.iloc[index].reset_index(drop=True), columns)
    if is_arrow(X):
        return changed_arrow(X.take(index), columns)
    if hasattr(X, "columns"):
        return changed_polars(X[index], columns)
    rows = as_array(X)[index]
    flat = rows.reshape(len(rows), -1).astype(float if rows.dtype.kind in "iufb" else object)
    for position, values in columns.items():
        flat[:, position] = [np.nan if v is None else v for v in values]
    return flat.reshape(rows.shape)


def changed_pandas(rows: Any, columns: Mapping[int, Sequence[Any]]) -> Any:
    """Replace columns of a DataFrame or Series. A `category` column keeps its codes."""
    pandas = need("pandas")
    for position, values in columns.items():
        kind = rows.dtypes.iloc[position] if rows.ndim > 1 else rows.dtype
        new = values
        if kind.name == "category":
            unseen = [
                v for v in dict.fromkeys(values) if v is not None and v not in kind.categories
            ]
            new = pandas.Categorical(values, [*kind.categories, *unseen], kind.ordered)
        elif not isinstance(values, np.ndarray):
            new = pandas.Series([np.nan if v is None else v for v in values], dtype=kind)
        if rows.ndim == 1:
            return pandas.Series(new, name=rows.name)
        rows.isetitem(position, new)
    return rows


def changed_arrow(rows: Any, columns: Mapping[int, Sequence[Any]]) -> Any:
    """Replace columns of an Arrow table."""
    for position, values in columns.items():
        kind = None if isinstance(values, np.ndarray) else rows.schema.types[position]
        column = need("pyarrow").array(values, kind)
        rows = rows.set_column(position, rows.column_names[position], column)
    return rows


def changed_polars(rows: Any, columns: Mapping[int, Sequence[Any]]) -> Any:
    """Replace columns of a Polars frame."""
    for position, values in columns.items():
        kind = None if isinstance(values, np.ndarray) else rows.dtypes[position]
        rows = rows.with_columns(need("polars").Series(rows.columns[position], values, kind))
    return rows
