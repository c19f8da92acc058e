"""Match the columns of X with those that a model was trained on."""

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from cerberus_host._export.libraries import parts
from cerberus_host._export.problem import ExportError
from cerberus_host._frames import column_names


def select(X: Any, names: Sequence[str]) -> Any:
    """Return some columns of a DataFrame or an Arrow table, in the given order."""
    if hasattr(X, "iloc"):
        return X.iloc[:, list(map(column_names(X).index, names))]
    return X.select(list(names))


def trained_names(model: Any) -> list[str]:
    """Return the names of a model's columns, or an empty list if it has recorded none."""
    if hasattr(model, "named_steps"):
        steps = [step for _, step in model.steps if step is not None and step != "passthrough"]
        return trained_names(steps[0])
    if hasattr(getattr(model, "booster_", None), "feature_name"):
        return list(model.booster_.feature_name())
    for attribute in "feature_names_in_", "feature_names_":
        if (names := getattr(model, attribute, None)) is not None:
            return list(map(str, names))
    return next(filter(None, map(trained_names, list(parts(model))[1:])), [])


def in_training_order(model: Any, X: Any) -> Any:
    """Return X with its columns in the order of training.

    LightGBM predicts by position, whatever the names are, and a Brain takes its names from X.
    """
    if not hasattr(X, "columns") or not (trained := trained_names(model)):
        return X
    given = column_names(X)
    # LightGBM records a space as an underscore.
    spelled = [name if name in trained else name.replace(" ", "_") for name in given]
    if sorted(spelled) == sorted(trained) and len(set(spelled)) == len(spelled):
        return select(X, [given[spelled.index(name)] for name in trained])
    by_name = any(type(part).__name__ == "ColumnTransformer" for part in parts(model))
    for position, name in enumerate(spelled if len(given) == len(trained) and not by_name else ()):
        if name in trained and trained[position] != name:
            raise ExportError(
                f"column {position + 1} of X is {given[position]!r}, but the model was trained "
                f"with {trained[position]!r} there; pass the columns of training in their order"
            )
    return X


def without_operands(model: Any, X: Any, formulas: Mapping[str, str], offset: Any) -> Any:
    """Return X without the columns that only formulas read."""
    if not formulas:
        return X
    names = column_names(X) if hasattr(X, "columns") else []
    if lacking := [name for name in formulas if name not in names]:
        raise ExportError(
            f"X lacks the column {lacking[0]!r}, with which its formula is checked; pass a "
            "DataFrame with the raw columns and the engineered ones, as computed for training"
        )
    trained = {name.replace(" ", "_") for name in [*(trained_names(model) or names), str(offset)]}
    operands = {n for n in named_in(formulas, names) if n.replace(" ", "_") not in trained}
    return select(X, [name for name in names if name not in operands])


def named_in(formulas: Mapping[str, str], names: Iterable[str]) -> list[str]:
    """Return the names that occur in the expressions of some formulas."""
    words = {w.strip("`") for text in formulas.values() for w in re.findall(r"`[^`]*`|\w+", text)}
    return [name for name in names if name in words]
