"""Read DataFrames, arrays and lists as columns, and write them as the pipe's tables."""

import json
import math
from collections.abc import Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from numbers import Real
from operator import add
from typing import Any

from cerberus_host._errors import UsageError
from cerberus_host._frames import collect_advice, column_names, column_values

LONG_BLOCK_ROWS = 1 << 14
# The most cells of one call, and those of each call for a longer table.
CELLS_MAX, PART_CELLS = 4 << 20, 1 << 19
# The most long blocks of one call, and the most cells if it has several.
PART_BLOCKS, PART_BLOCKS_CELLS = 4, 5 << 20


@dataclass(frozen=True)
class Table:
    """Columns of equal length. Those of an array are not named, and are called x0, x1 and so on."""

    columns: dict[str, list[Any]]
    index: Sequence[Hashable]
    named: bool

    def part(self, start: int, stop: int) -> "Table":
        """Return a range of the rows."""
        columns = {name: column[start:stop] for name, column in self.columns.items()}
        return Table(columns, self.index[start:stop], self.named)

    def exceeds_call(self) -> bool:
        """Report whether the table may have to be asked in parts."""
        return len(self.index) * len(self.columns) > CELLS_MAX

    def part_rows(self, block: int, *, refused: bool = False) -> int:
        """Return the rows of each call, given those of a long block or 0.

        If the table was refused as too large, the result is below its length.
        """
        rows, width = len(self.index), len(self.columns)
        if not block:
            return max(1, min(rows // 2, PART_CELLS // width))
        if refused:
            return block if rows > block else (rows + 1) // 2
        return block * max(1, min(PART_BLOCKS, PART_BLOCKS_CELLS // (block * width)))

    def text(self) -> str:
        """Return the rows as JSON Lines, in which no separator or decimal mark is guessed."""
        encode = json.JSONEncoder(ensure_ascii=False).encode

        def literal(value: Any) -> str:
            if type(value) is int or (type(value) is float and math.isfinite(value)):
                return repr(value)  # The encoder returns the same, many times more slowly.
            # A Decimal keeps its digits, with which the exporter has recorded a category.
            exact = isinstance(value, Decimal) and value.is_finite()
            return str(value) if exact else encode(cell(value))

        keys = [f"{encode(name)}: " for name in self.columns]
        rows = zip(*self.columns.values(), strict=True)
        return "\n".join("{" + ", ".join(map(add, keys, map(literal, row))) + "}" for row in rows)


def join(tables: Sequence[Table]) -> Table:
    """Return the rows of named tables, of which all but the empty ones have the same columns."""
    columns: dict[str, list[Any]] = {}
    for table in tables:
        for name, column in table.columns.items() if table.index else ():
            columns.setdefault(name, []).extend(column)
    return Table(columns, [label for table in tables for label in table.index], named=True)


def read_table(data: Any, wanted: Sequence[str] = ()) -> Table:
    """Read a DataFrame, an Arrow table, a Series, an array, or a list of rows or values.

    Of a DataFrame that has all the wanted columns, only those are read.
    """
    if isinstance(data, Table):
        return data
    reject_lazy(data)
    if hasattr(data, "columns"):
        names = column_names(data)
        if len(set(names)) != len(names):
            twice = next(name for name in names if names.count(name) > 1)
            raise UsageError(f"two columns are called {twice!r}; rename one", "input")
        read = set(wanted) if wanted and set(wanted) <= set(names) else set(names)
        columns = {name: column_values(data, i) for i, name in enumerate(names) if name in read}
        return Table(columns, index_of(data), named=True)
    if hasattr(data, "to_pylist"):
        data = data.to_pylist()
    if hasattr(data, "toarray"):
        data = data.toarray()
    if isinstance(data, str | bytes | Mapping) or not isinstance(data, Iterable):
        raise UsageError(
            f"expected a DataFrame, an array or a list of rows, not {type(data).__name__}; "
            "put a single row into a list",
            "input",
        )
    rows = native(data) if hasattr(data, "tolist") else list(data)
    index = index_of(data) if hasattr(data, "iloc") else range(len(rows))
    if rows and all(isinstance(row, Mapping) for row in rows):
        keys = dict.fromkeys(key for row in rows for key in row)
        return Table({str(k): [row.get(k) for row in rows] for k in keys}, index, named=True)
    rows = [flatten(row) for row in rows]
    if len(widths := {len(row) for row in rows}) > 1:
        raise UsageError(f"the rows have different lengths: {sorted(widths)}", "input")
    columns = {f"x{i}": list(column) for i, column in enumerate(zip(*rows, strict=True))}
    return Table(columns, index, named=False)


def reject_lazy(data: Any) -> None:
    """Raise UsageError for a table that describes a query instead of holding rows."""
    if advice := collect_advice(data):
        raise UsageError(advice, "input")


def index_of(data: Any) -> Sequence[Hashable]:
    """Return the labels of the rows of a pandas object, or else their positions."""
    return list(data.index) if hasattr(data, "iloc") else range(len(data))


def native(value: Any) -> Any:
    """Convert a scalar or an array of NumPy, Arrow or Polars to Python's types."""
    if type(value).__module__ == "numpy" and value.dtype.kind in "Mm":
        # tolist would turn a month into its first day, and nanoseconds into an integer.
        coarse = value.dtype.name.endswith(("[Y]", "[M]")) and not (value != value).all()
        value = value.astype(str if coarse else f"{value.dtype.kind}8[us]")
    if hasattr(value, "as_py"):
        return value.as_py()
    if hasattr(value, "to_list") and not hasattr(value, "tolist"):
        return value.to_list()
    return value.tolist() if hasattr(value, "tolist") else value


def flatten(row: Any) -> list[Any]:
    """Return the values of a row, which may be a picture or a single value."""
    row = native(row)
    if not isinstance(row, list | tuple):
        return [row]
    return [value for part in row for value in flatten(part)]


def is_missing(value: Any) -> bool:
    """Report whether a value is None, NaN, or pandas' NA or NaT."""
    return value is None or type(value).__name__ == "NAType" or bool(value != value)


def cell(value: Any) -> str | int | float:
    """Convert a value for JSON. The program matches it with a number or a category."""
    value = native(value)
    if is_missing(value):
        return ""
    if isinstance(value, bool):
        return str(value)
    if isinstance(value, int):
        return int(value)
    if isinstance(value, Decimal) and value.is_finite() and 2**53 <= abs(value) < 2**128:
        return int(value)  # A float would round an identifier.
    if isinstance(value, Real | Decimal) and math.isfinite(value):
        return float(value)
    return str(value)


def plain(value: Any) -> Any:
    """Convert a request for JSON. It may hold NumPy's and pandas' values, and missing ones."""
    if hasattr(value, "items"):
        return {str(key): plain(item) for key, item in value.items()}
    value = native(value)
    if isinstance(value, list | tuple):
        return [plain(item) for item in value]
    return None if is_missing(value) else cell(value)
