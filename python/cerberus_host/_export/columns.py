"""Match the columns of X with those that a model was trained on."""

from collections.abc import Sequence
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
