"""Pass known rows and their earlier scores to the program, which hides them among other rows."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any, TypeAlias

from cerberus_host._errors import RowError, UsageError
from cerberus_host._results import Answer
from cerberus_host._tables import Table, read_table

Controls: TypeAlias = tuple[Any, Any]

# The program draws from no more rows than these.
ROWS_MAX = 2048


def paired(
    table: Any, result: Any, what: str, read: Callable[[Any], Table] = read_table
) -> tuple[Table, Table]:
    """Read rows and the DataFrame of their scores, and check that they belong together."""
    rows, scores = read(table), read_table(result)
    if not rows.index or len(rows.index) != len(scores.index):
        raise UsageError(f"{what} have {len(rows.index)} rows and {len(scores.index)} scores")
    if list(rows.index) != list(scores.index) and set(rows.index) == set(scores.index):
        raise UsageError(f"the rows and the scores of {what} have their index in other orders")
    if module := getattr(result, "attrs", {}).get("module"):
        scores.columns.setdefault("module", [module] * len(scores.index))
    return rows, scores


def control_fields(
    controls: Controls | None, read: Callable[[Any], Table] = read_table
) -> dict[str, str]:
    """Return the fields of a call for known rows and the DataFrame of their scores."""
    if controls is None:
        return {}
    pair = isinstance(controls, tuple | list) and len(controls) == len(("rows", "scores"))
    if not pair or not hasattr(controls[1], "columns"):
        raise UsageError("pass controls=(rows, scores), with the DataFrame that ask has returned")
    rows, scores = paired(controls[0], controls[1], "the controls", read)
    return {
        "controls": rows.part(0, ROWS_MAX).text(),
        "control_scores": scores.part(0, ROWS_MAX).text(),
    }


def with_control_counts(answers: list[Answer | RowError], checked: int) -> list[Answer | RowError]:
    """Give the answers from several calls the counts of their whole table.

    The calls draw from the same known rows, so their distinct controls cannot be added.
    """
    distinct = max(a.distinct_controls for a in answers if isinstance(a, Answer))
    return [
        replace(a, controls=checked, distinct_controls=distinct) if isinstance(a, Answer) else a
        for a in answers
    ]
