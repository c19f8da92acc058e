"""Pass known rows and their earlier scores to the program, which hides them among other rows."""

from collections.abc import Callable
from typing import Any, TypeAlias

from cerberus_host._errors import UsageError
from cerberus_host._tables import Table, read_table

Controls: TypeAlias = tuple[Any, Any]

# The program draws from no more rows than these.
ROWS_MAX = 2048


def control_fields(
    controls: Controls | None, read: Callable[[Any], Table] = read_table
) -> dict[str, str]:
    """Return the fields of a call for known rows and the DataFrame of their scores."""
    if controls is None:
        return {}
    pair = isinstance(controls, tuple | list) and len(controls) == len(("rows", "scores"))
    if not pair or not hasattr(controls[1], "columns"):
        raise UsageError("pass controls=(rows, scores), with the DataFrame that ask has returned")
    rows, scores = read(controls[0]), read_table(controls[1])
    if not rows.index or len(rows.index) != len(scores.index):
        raise UsageError(f"the controls have {len(rows.index)} rows and {len(scores.index)} scores")
    if list(rows.index) != list(scores.index) and set(rows.index) == set(scores.index):
        raise UsageError("the rows and the scores of the controls have their index in other orders")
    if module := getattr(controls[1], "attrs", {}).get("module"):
        scores.columns.setdefault("module", [module] * len(scores.index))
    return {
        "controls": rows.part(0, ROWS_MAX).text(),
        "control_scores": scores.part(0, ROWS_MAX).text(),
    }
