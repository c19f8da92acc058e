"""Read the tables of pandas, Polars and Arrow in one way, without importing those libraries."""

from typing import Any


def is_arrow(data: Any) -> bool:
    """Report whether data is an Arrow Table or RecordBatch, whose `columns` are not its names."""
    return hasattr(data, "column_names") and hasattr(data, "schema")


def collect_advice(data: Any) -> str:
    """Say how to get the rows of a lazy table. Return the empty string for any other value."""
    methods = {"duckdb": "df()", "dask": "compute()", "pyspark": "toPandas()"}
    library = type(data).__module__.split(".")[0].strip("_").removesuffix("_expr")
    method = "collect()" if type(data).__name__ == "LazyFrame" else methods.get(library)
    if not method:
        return ""
    return f"a {type(data).__name__} has not computed its rows; collect them with .{method}"


def column_names(frame: Any) -> list[str]:
    """Return the names of a table's columns."""
    return [str(name) for name in (frame.column_names if is_arrow(frame) else frame.columns)]


def column_values(frame: Any, position: int) -> list[Any]:
    """Return a column as Python values."""
    if is_arrow(frame):
        return list(frame.column(position).to_pylist())
    if hasattr(frame, "iloc"):
        return list(frame.iloc[:, position].to_list())
    return list(frame[frame.columns[position]].to_list())


def frame_like(columns: dict[str, list[Any]], like: Any) -> Any:
    """Return columns as a table of the same library, and with the same index, as `like`."""
    if hasattr(like, "iloc"):
        import pandas

        return pandas.DataFrame(columns, index=like.index)
    return type(like).from_pydict(columns) if is_arrow(like) else type(like)(columns)
