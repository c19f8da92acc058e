"""Compare the predictions of the exported ONNX file with those of the model."""

from pathlib import Path
from typing import Any

import numpy as np

from cerberus.exporters import library_of
from cerberus.problem import ExportError, need
from cerberus.table import Table, is_text

# ONNX files compute in float32, while models may use float64.
NEAR = 1e-4


def check(model: Any, X: Any, table: Table, path: Path, exporter: str) -> None:
    """Raise ExportError if the file's prediction for any row differs from the model's."""
    label, numbers = answers_of_file(path, table)
    answer, shares = answers_of_model(model, X)
    pairs = [(answer, numbers)] if label is None else [(answer, label), (shares, numbers)]
    for want, got in pairs:
        if want is None or got is None:
            continue
        row = first_difference(np.asarray(want), got)
        if row is not None:
            raise ExportError(
                f"row {row} of X: the model predicts {show(want[row])}, but the file from "
                f"{exporter} predicts {show(got[row])}; "
                f"try another version of {exporter} or of onnxruntime"
            )


def answers_of_model(model: Any, X: Any) -> tuple[Any, Any]:
    """Return the model's predictions, and its probabilities if it provides them."""
    library = library_of(model)
    if library == "torch":
        torch = need("torch")
        was_training = model.training
        model.eval()
        with torch.no_grad():
            out = model(torch.as_tensor(np.asarray(X), dtype=torch.float32)).cpu().numpy()
        model.train(was_training)
        return out, None
    if library == "keras":
        return model.predict(X, verbose=0), None
    return model.predict(X), model.predict_proba(X) if hasattr(model, "predict_proba") else None


def answers_of_file(path: Path, table: Table) -> tuple[np.ndarray | None, np.ndarray | None]:
    """Return the labels and the numbers that the ONNX file predicts."""
    runtime = need("onnxruntime")
    quiet = runtime.SessionOptions()
    quiet.log_severity_level = 3  # errors only; exporters declare some shapes incorrectly
    session = runtime.InferenceSession(str(path), quiet, providers=["CPUExecutionProvider"])
    inputs = session.get_inputs()
    given = {}
    for i in inputs:
        columns = list(table.inputs.values()) if len(inputs) == 1 else [table.inputs[i.name]]
        kind = {"tensor(string)": object, "tensor(double)": np.float64}.get(i.type, np.float32)
        values = np.stack([c.astype(kind) for c in columns], axis=1)
        given[i.name] = values.reshape(len(values), *i.shape[1:])
    label = numbers = None
    for out in map(np.asarray, session.run(None, given)):
        if is_text(out) or out.dtype.kind == "i":
            label = out if label is None else label
        elif numbers is None:
            numbers = out
    return label, numbers


def first_difference(want: np.ndarray, got: np.ndarray) -> int | None:
    """Return the first row in which answers differ by more than rounding."""
    rows = len(want)
    if len(got) != rows or want.size != got.size:
        return 0
    want, got = want.reshape(rows, -1), got.reshape(rows, -1)
    if is_text(want) or is_text(got):
        same = want.astype(str) == got.astype(str)
    else:
        scale = np.abs(want).max(initial=0) or 1
        same = np.abs(want.astype(float) - got) <= NEAR * scale
    wrong = np.flatnonzero(~same.all(axis=1))
    return int(wrong[0]) if len(wrong) else None


def show(answer: Any) -> str:
    """Format a prediction for an error message."""
    return np.array2string(np.asarray(answer), precision=6, threshold=8)
