"""Present the answers to a table: as a DataFrame, and as warnings."""

import inspect
import warnings
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

from cerberus_host._frames import frame_like
from cerberus_host._results import Answer, flat_numbers

# The version of an imported model whose author names none. Programs expect its DataFrames to have
# no columns for the model.
VERSION_DEFAULT = "1.0.0"

REASONS = ("reason 1", "reason 2", "reason 3", "reason 4")


def main_reasons(answer: Answer | None) -> dict[str, str]:
    """Return the main reasons of a sealed Brain's answer by the names of their columns."""
    return dict(zip(REASONS, answer.why.main if answer and answer.why else (), strict=False))


def frame_of(answers: Sequence[Answer | Exception], like: Any, *, coerced: bool) -> Any:
    """Return answers as a DataFrame that resembles `like`.

    A number keeps its name unless that is "proof", or "error" in a call that can report errors. The
    names therefore do not depend on which rows have failed.
    """
    results = [a if isinstance(a, Answer) else None for a in answers]
    columns: dict[str, list[Any]] = {}
    if any(a and "label" in a.raw["answer"] for a in results):
        columns["label"] = [a and (a.label or "") for a in results]  # A regression's are empty.
    rows = [flat_numbers(a) if a else {} for a in results]
    numbers = dict.fromkeys(name for row in rows for name in row)
    reserved = {"proof", "error"} if coerced else {"proof"}
    for name in numbers:
        column = unused(name, {*numbers, *columns}) if name in reserved else name
        columns[column] = [row.get(name) for row in rows]
    for name in REASONS if any(a and a.why for a in results) else ():
        columns[unused(name, set(columns))] = [main_reasons(a).get(name) for a in results]
    if any(results):
        columns["proof"] = [a and a.proof.state for a in results]
    if not all(results):
        columns["error"] = [None if isinstance(a, Answer) else str(a) for a in answers]
    notices = ["; ".join(a.notices) if a and a.notices else None for a in results]
    if any(notices):
        columns[unused("notices", set(columns))] = notices
    precisions = [a.raw.get("precision") or {} for a in results if a]
    if any(p.get("model") == "bounded" or p.get("formula") for p in precisions):
        stated = [a and max(a.stated_errors.values(), default=None) for a in results]
        columns[unused("stated error", set(columns))] = stated
    parts = dict.fromkeys(name for a in results if a for name in (*a.numbers, *a.vectors))
    if len(parts) > 1 and any(p.get("formula") for p in precisions):
        for name in parts:  # They can differ in their units.
            errors = [a and a.stated_errors.get(name) for a in results]
            columns[unused(f"stated error of {name}", set(columns))] = errors
    first = next((a for a in results if a), None)
    model = {"version": first.version, "module": first.module} if first else {}
    sealed = first and first.proof.state in ("member", "members")
    if sealed and model["version"] not in ("", VERSION_DEFAULT):
        for name, value in model.items():
            columns[unused(name, set(columns))] = [a and value for a in results]
    frame = frame_like(columns, like)
    if first and hasattr(frame, "iloc"):
        frame.attrs.update(brain=first.brain, **model)
        if first.renews_keys is not None:
            frame.attrs["renews_keys"] = first.renews_keys
        if first.protocol:
            # It has no counts, because pandas.concat drops all attributes if any of them differ.
            frame.attrs["protocol"] = ", ".join(sorted({a.protocol for a in results if a}))
        if first.controls:
            frame.attrs["controls"] = first.controls
            frame.attrs["distinct_controls"] = first.distinct_controls
    return frame


def answered(answers: Sequence[Answer | Exception]) -> dict[int, Answer]:
    """Return the rows that have an answer, by their position."""
    return {i: answer for i, answer in enumerate(answers) if isinstance(answer, Answer)}


def unused(name: str, taken: set[str]) -> str:
    """Return a name, with the first suffix such as " (2)" that makes it a new one."""
    candidates = (f"{name} ({i})" if i > 1 else name for i in range(1, len(taken) + 2))
    return next(candidate for candidate in candidates if candidate not in taken)


def warn(texts: Iterable[str]) -> None:
    """Issue a UserWarning for each text, at the line that has called this package."""
    level, frame, package = 1, inspect.currentframe(), Path(__file__).parent
    while frame and Path(frame.f_code.co_filename).is_relative_to(package):
        level, frame = level + 1, frame.f_back
    for text in texts:
        warnings.warn(text, stacklevel=level)
