"""Export a model to an ONNX file with its library's exporter."""

from pathlib import Path
from typing import Any

import numpy as np

from cerberus.problem import ExportError, need
from cerberus.table import Table, is_text

# The newest opset that both the exporters and the importer support.
OPSET = 17


def library_of(model: Any) -> str:
    """Return the name of the library that a model belongs to."""
    bases = {c.__module__.split(".")[0] for c in type(model).__mro__}
    for name in ("xgboost", "lightgbm", "torch", "keras", "sklearn"):
        if name in bases:
            return name
    raise ExportError(
        f"{type(model).__name__} is not a scikit-learn, PyTorch, Keras, XGBoost or LightGBM "
        "model; export it as ONNX yourself and run: cerberus brain import"
    )


def write_onnx(model: Any, X: Any, table: Table, path: Path) -> str:
    """Write the model to a file, and return the exporter's name."""
    library = library_of(model)
    if library == "torch":
        write_torch(model, X, path)
        return "torch.onnx"
    if library == "keras":
        write_keras(model, path)
        return "Keras"
    exporter = "skl2onnx" if library == "sklearn" else "onnxmltools"
    convert = {"sklearn": from_sklearn, "xgboost": from_xgboost, "lightgbm": from_lightgbm}[library]
    try:
        made = convert(model, table)
    except (RuntimeError, ValueError, NotImplementedError, TypeError) as err:
        raise ExportError(f"{exporter} cannot export this model: {err}") from err
    path.write_bytes(made.SerializeToString())
    return exporter


def from_sklearn(model: Any, table: Table) -> Any:
    """Export a scikit-learn model or pipeline."""
    skl2onnx = need("skl2onnx")
    types = need("skl2onnx.common.data_types")
    parts = model.get_params(deep=True).values()
    by_name = any(type(p).__name__ == "ColumnTransformer" for p in [model, *parts])
    if by_name or any(map(is_text, table.inputs.values())):
        text, number = types.StringTensorType([None, 1]), types.FloatTensorType([None, 1])
        inputs = [(name, text if is_text(c) else number) for name, c in table.inputs.items()]
    else:
        inputs = [("x", types.FloatTensorType([None, len(table.inputs)]))]
    shares = need("sklearn.base").is_classifier(model) and hasattr(model, "predict_proba")
    return skl2onnx.convert_sklearn(
        model,
        initial_types=inputs,
        target_opset={"": OPSET, "ai.onnx.ml": 3},
        options={"zipmap": False} if shares else None,
    )


def from_xgboost(model: Any, table: Table) -> Any:
    """Export an XGBoost model. The exporter rejects feature names, so they are unset meanwhile."""
    onnxmltools = need("onnxmltools", "skl2onnx")
    types = need("onnxmltools.convert.common.data_types")
    booster = model.get_booster()
    names = booster.feature_names
    booster.feature_names = None
    try:
        return onnxmltools.convert_xgboost(
            model,
            initial_types=[("x", types.FloatTensorType([None, len(table.inputs)]))],
        )
    finally:
        booster.feature_names = names


def from_lightgbm(model: Any, table: Table) -> Any:
    """Export a LightGBM model."""
    onnxmltools = need("onnxmltools", "skl2onnx")
    types = need("onnxmltools.convert.common.data_types")
    return onnxmltools.convert_lightgbm(
        model,
        initial_types=[("x", types.FloatTensorType([None, len(table.inputs)]))],
        zipmap=False,
    )


def write_torch(model: Any, X: Any, path: Path) -> None:
    """Export a PyTorch module with a dynamic batch size."""
    torch = need("torch", "onnx")
    row = torch.as_tensor(np.asarray(X)[:1], dtype=torch.float32)
    was_training = model.training
    model.eval()
    try:
        torch.onnx.export(
            model,
            (row,),
            str(path),
            input_names=["x"],
            output_names=["scores"],
            dynamic_axes={"x": {0: "rows"}, "scores": {0: "rows"}},
            opset_version=OPSET,
            dynamo=False,
        )
    finally:
        model.train(was_training)


def write_keras(model: Any, path: Path) -> None:
    """Export a Keras 3 model with the exporter for its backend."""
    torch = need("keras").config.backend() == "torch"
    need("onnxscript" if torch else "tf2onnx")
    model.export(str(path), format="onnx", verbose=False)
