"""Find the names that a column can have, and warn of those that only the held-out rows supply."""

from collections import Counter
from typing import Any

from cerberus_host._export import facts
from cerberus_host._export.table import text_of


def vocabulary(column: str, kind: type) -> list[Any]:
    """Return the author's categories of a column whose cells have the given type."""
    names = facts.current().categories.get(column, ())
    return [str(name) if issubclass(kind, str) else name for name in names if text_of(name)]


def typed_categories(X: Any, position: int) -> list[Any]:
    """Return the categories of a column's CategoricalDtype, if it has one."""
    if not hasattr(X, "iloc"):
        return []
    dtype = X.dtypes.iloc[position] if X.ndim > 1 else X.dtype
    return list(getattr(dtype, "categories", ()))


def is_domain(typed: list[Any], counts: Counter[str]) -> bool:
    """Report whether the categories of a type can stand for all values of its column.

    astype("category") only copies the rows' values. The share of rows with a unique value then
    estimates the share of later rows with a new one.
    """
    unique = sum(count == 1 for count in counts.values())
    return bool(typed) and (len(typed) > len(counts) or unique <= 0.05 * counts.total())


def warn_of_cells(column: str, names: list[Any]) -> None:
    """Warn that some published names come from the held-out rows, if there are any."""
    if not names:
        return
    shown = ", ".join(f"{name!r:.40}" for name in names[:5])
    more = f" and {len(names) - 5} more" if len(names) > 5 else ""
    facts.current().warn(
        f"the module publishes names of {column!r} that come from X and not from the model "
        f"({shown}{more}), and lists a rare name only if it is special; choose the public "
        "vocabulary with categories="
    )
