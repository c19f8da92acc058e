"""Export a model to an ONNX file with its library's exporter."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np

from cerberus_host._export.problem import ExportError, explained, need
from cerberus_host._export.table import Table
from cerberus_host._labels import quote

# The newest opset that both the exporters and the importer support.
OPSET = 17

# The exporter of each library. The boosting libraries come first, because their models can derive
# from scikit-learn's classes.
EXPORTERS = {
    "xgboost": "onnxmltools",
    "lightgbm": "onnxmltools",
    "catboost": "skl2onnx",
    "torch": "torch.onnx",
    "keras": "Keras",
    "sklearn": "skl2onnx",
}


def libraries_of(model: Any) -> set[str]:
    """Return the packages that define a model's class and its base classes."""
    return {c.__module__.split(".")[0] for c in type(model).__mro__}


def library_of(model: Any) -> str:
    """Return the name of the library that a model belongs to."""
    for name in EXPORTERS:
        if name in libraries_of(model):
            return name
    raise ExportError(
        f"{type(model).__name__} is not a scikit-learn, PyTorch, Keras, XGBoost, LightGBM or "
        "CatBoost model; export it as ONNX yourself and run: cerberus brain import"
    )


def is_regressor(model: Any) -> bool:
    """Report whether a model with scikit-learn's interface predicts numbers."""
    while type(model).__name__ == "Pipeline":
        model = model[-1]
    if "catboost" in libraries_of(model):  # It lacks scikit-learn's tags.
        return not hasattr(model, "predict_proba")
    return bool(need("sklearn.base").is_regressor(model))


def as_estimator(model: Any) -> Any:
    """Return a Booster of XGBoost's own interface as an estimator, and any other model as it is."""
    if library_of(model) != "xgboost" or hasattr(model, "get_params"):
        return model
    booster, xgboost = model.copy(), need("xgboost")
    booster.set_attr(best_iteration=None, scikit_learn=None)  # Booster.predict uses all trees.
    objective = json.loads(booster.save_config())["learner"]["objective"]["name"]
    classifies = objective in ("binary:logistic", "multi:softprob", "multi:softmax")
    estimator = (xgboost.XGBClassifier if classifies else xgboost.XGBRegressor)()
    estimator.load_model(bytearray(booster.save_raw()))
    return estimator.set_params(enable_categorical="c" in (booster.feature_types or ()))


def can_drop_columns(model: Any) -> bool:
    """Report whether a model contains a ColumnTransformer."""
    parts = model.get_params().values() if hasattr(model, "get_params") else []
    return any(type(part).__name__ == "ColumnTransformer" for part in [model, *parts])


def write_onnx(model: Any, X: Any, table: Table, path: Path) -> str:
    """Write the model to a file, and return the exporter's name."""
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
        elif hasattr(model, "get_params"):
            path.write_bytes(from_sklearn(model, X, table).SerializeToString())
        else:
            path.write_bytes(from_booster(model, table).SerializeToString())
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


def from_sklearn(model: Any, X: Any, table: Table) -> Any:
    """Export a model or pipeline that has scikit-learn's interface."""
    need("skl2onnx")
    from cerberus_host._export import pipelines

    return pipelines.convert(model, X, table)


def from_booster(model: Any, table: Table) -> Any:
    """Export a Booster of LightGBM's own interface."""
    onnxmltools = need("onnxmltools", "skl2onnx")
    types = need("onnxmltools.convert.common.data_types")
    inputs = [("x", types.FloatTensorType([None, len(table.inputs)]))]
    made = onnxmltools.convert_lightgbm(model, initial_types=inputs, zipmap=False)
    from cerberus_host._export import boosters

    for i, node in enumerate(boosters.repair_lightgbm(made.graph.node, model)):
        made.graph.node.insert(i, node)
    return made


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
