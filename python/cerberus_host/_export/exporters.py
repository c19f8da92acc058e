"""Export a model to an ONNX file with its library's exporter."""

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np

from cerberus_host._export import columns, saved, unstored
from cerberus_host._export.libraries import (
    EXPORTERS,
    OPSET,
    from_mlflow,
    is_ranking,
    libraries_of,
    library_of,
    parts,
)
from cerberus_host._export.problem import ExportError, explained, need
from cerberus_host._export.rows import is_number, with_numbers
from cerberus_host._export.table import Table
from cerberus_host._frames import collect_advice, column_names
from cerberus_host._labels import quote


def adapters() -> Any:
    """Return the module of that name, which PyTorch and Keras models can do without."""
    need("skl2onnx")
    return need("cerberus_host._export.adapters")


def adapted(model: Any, X: Any, settings: Mapping[str, Any]) -> tuple[Any, Any]:
    """Return the estimator that `export` converts, and the columns that it reads."""
    offset, points = settings["offset"], settings["points"]
    labels = settings.get("labels", ())
    if advice := collect_advice(X):
        raise ExportError(advice)

    if not isinstance(model, str | os.PathLike) or not Path(model).is_file():
        model = from_mlflow(model)
    if "statsmodels" in libraries_of(model):
        share = settings.get("share", False) and not points
        need("skl2onnx")
        model = need("cerberus_host._export.glms").GLM(model, X, offset, labels, share)
        offset = None
    elif "optbinning" in libraries_of(model) and hasattr(model, "binning_process_"):
        model = adapters().from_scorecard(model, points is True)
        points = points is not True and points

    model = as_estimator(model, settings.get("rounds"))
    X = columns.without_operands(model, X, settings["formulas"], offset)
    with explained("the model cannot be read", "Pass a trained model."):
        model, X = as_trained(model, X, offset, settings["missing"])

    if points:
        model = adapters().WithPoints(model, points, settings["adverse"], labels)
    return model, X


def as_estimator(model: Any, rounds: int | str | None = None) -> Any:
    """Return a file, folds, a Booster or an MLflow model as an estimator; others are unchanged."""
    from_file = isinstance(model, str | os.PathLike) and Path(model).is_file()
    if from_file:
        model = saved.load(Path(model))
    model = model.boosters if type(model).__name__ == "CVBooster" else from_mlflow(model)
    if isinstance(model, list | tuple):
        return adapters().Mean([as_estimator(fold, rounds) for fold in model])

    is_booster = library_of(model) in ("xgboost", "lightgbm") and not hasattr(model, "get_params")
    if rounds is None and is_booster and library_of(model) == "xgboost":
        from_estimator = from_file and bool(model.attr("scikit_learn"))
        rounds = unstored.default_rounds(model, from_estimator=from_estimator)
    if rounds is not None:
        model = unstored.with_rounds(getattr(model, "best_estimator_", model), rounds)
    if not is_booster:
        return model

    need("skl2onnx")
    from cerberus_host._export import boosters

    return boosters.estimator_of(model)


def as_trained(
    model: Any, X: Any, offset: str | float | None, missing: float | None
) -> tuple[Any, Any]:
    """Return the model with the settings that it does not store, and X in the order of training."""
    if library_of(model) in ("torch", "keras") and offset is None and missing is None:
        unstored.assume_column_order(model, X)
        return model, X
    need("skl2onnx")
    from cerberus_host._export import codes, offsets

    if isinstance(model, adapters().Mean):
        folds = [as_trained(fold, X, offset, missing) for fold in model.models]
        return adapters().Mean([fold for fold, _ in folds]), folds[0][1]
    model = getattr(model, "best_estimator_", model)

    unstored.assume_column_order(model, X)
    unstored.assume_raw_scores(model)
    if missing is None:
        unstored.assume_no_sentinel(model)
    else:
        model = offsets.with_missing(model, missing)
    if offset is None:
        unstored.assume_no_offset(model)
    if offset is None or offset is False:
        return codes.named(model, columns.in_training_order(model, X))

    shifted = offsets.WithOffset(model, offset)
    shifted.check(X)
    features = columns.in_training_order(model, shifted.features(X))
    if isinstance(offset, str):
        features = columns.select(X, list(dict.fromkeys([*column_names(features), offset])))
    shifted.model, features = codes.named(model, features)
    return shifted, features


def as_numbers(model: Any, X: Any, y: Any) -> tuple[Any, Any]:
    """Return rows and targets in which numbers have a numeric type, unless they are categories."""
    for data in (X, y):
        if advice := collect_advice(data):
            raise ExportError(advice)
    categories = {
        category
        for part in parts(model)
        for known in getattr(part, "categories_", ())
        if known.dtype == object
        for category in known
        if is_number(category)
    }
    if not hasattr(model, "classes_"):
        y = None if is_ranking(model) else with_numbers(y, set())
    return with_numbers(X, categories), y


def can_drop_columns(model: Any) -> bool:
    """Report whether a model selects its columns by name."""
    return any(
        type(part).__name__ in ("ColumnTransformer", "GLM", "Scorecard", "ScorecardPoints")
        for part in parts(model)
    )


def write_onnx(model: Any, X: Any, table: Table, path: Path, *wishes: bool) -> str:
    """Write the model to a file, and return the exporter's name. `from_sklearn` has the wishes."""
    library = library_of(model)
    exporter = EXPORTERS[library]
    with explained(
        f"{exporter} cannot export this model",
        "Replace the step or layer that it names, or apply that step to X and export the rest.",
    ):
        if library == "torch":
            write_torch(model, X, path)
        elif library == "keras":
            write_keras(model, path)
        else:
            path.write_bytes(
                from_sklearn(as_estimator(model), X, table, *wishes).SerializeToString()
            )
    return exporter


def quote_classes(path: Path, classes: Any) -> None:
    """Spell the class names in a file as the labels of a Brain."""
    names, labels = ([f(str(c)).encode() for c in classes] for f in (str, quote))
    if names == labels:
        return
    model = need("onnx").load(str(path))
    lists = [tensor.string_data for tensor in model.graph.initializer]
    lists += [a.strings for node in model.graph.node for a in node.attribute if "label" in a.name]
    for strings in lists:
        if list(strings) == names:
            strings[:] = labels
    path.write_bytes(model.SerializeToString())


def from_sklearn(
    model: Any, X: Any, table: Table, sealed: bool = False, reasons: bool = False
) -> Any:
    """Export a model or pipeline that has scikit-learn's interface.

    Bins before a linear model become trees if it is sealed, and any encoder if it gives reasons.
    """
    need("skl2onnx")
    from cerberus_host._export import pipelines

    steps = need("sklearn.preprocessing")
    binners = (object,) if reasons else (steps.KBinsDiscretizer, steps.Binarizer) * sealed
    return pipelines.convert(model, X, table, binners=binners)


def write_torch(model: Any, X: Any, path: Path) -> None:
    """Export a PyTorch module with a dynamic batch size.

    PyTorch's default exporter needs onnxscript and rejects some modules, such as scripted ones.
    The older TorchScript exporter is the fallback.
    """
    torch = need("torch", "onnx")
    # The default exporter takes a dimension of size 1 for a constant.
    rows = (as_tensor(X)[:2],)
    export = partial(
        torch.onnx.export, model, rows, str(path), input_names=["x"], output_names=["scores"]
    )
    with evaluating(model):
        try:
            need("onnxscript")
            export(dynamo=True, dynamic_shapes=({0: "rows"},), external_data=False, verbose=False)
        except Exception:
            axes = {"x": {0: "rows"}, "scores": {0: "rows"}}
            export(dynamo=False, dynamic_axes=axes, opset_version=OPSET)


def as_tensor(X: Any) -> Any:
    """Return rows as the input of a PyTorch module."""
    array = X.detach().cpu().numpy() if hasattr(X, "detach") else X
    return need("torch").from_numpy(np.array(array, dtype=np.float32))


@contextmanager
def evaluating(module: Any) -> Iterator[None]:
    """Put a PyTorch module in evaluation mode, and restore the mode of each layer afterwards."""
    modes = [(layer, layer.training) for layer in module.modules()]
    module.eval()
    try:
        yield
    finally:
        for layer, training in modes:
            layer.training = training


def write_keras(model: Any, path: Path) -> None:
    """Export a Keras 3 model with the exporter for its backend."""
    torch = need("keras").config.backend() == "torch"
    need("onnxscript" if torch else "tf2onnx")
    model.export(str(path), format="onnx", verbose=False)
