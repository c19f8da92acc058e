"""Compare the predictions of the exported ONNX file with those of the model."""

import re
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np

from cerberus_host._export.exporters import as_tensor, evaluating, library_of
from cerberus_host._export.nodes import set_attribute, thresholds_of, tree_nodes
from cerberus_host._export.problem import ExportError, explained, need
from cerberus_host._export.table import Table, is_text

# ONNX files compute in float32, while models may use float64.
NEAR = 1e-4


@dataclass(frozen=True)
class Answers:
    """The predictions for all rows: labels, a matrix of numbers, or both."""

    labels: np.ndarray | None
    numbers: np.ndarray | None
    # A clustering's distances to its centres. onnxruntime's are too inexact to compare with.
    distances: np.ndarray | None = None

    def columns(self) -> list[np.ndarray]:
        """Return the labels and each number as a column."""
        labels = [] if self.labels is None else [self.labels]
        numbers = self.distances if self.numbers is None else self.numbers
        return labels + ([] if numbers is None else list(numbers.T))

    def differ(self, other: "Answers") -> np.ndarray:
        """Report for each row whether the predictions differ by more than rounding."""
        wrong = np.zeros(len(self.columns()[0]), dtype=bool)
        if self.labels is not None and other.labels is not None:
            text = is_text(self.labels) or is_text(other.labels)
            kind = str if text else float
            wrong |= self.labels.astype(kind) != other.labels.astype(kind)
        if self.numbers is not None and other.numbers is not None:
            if self.numbers.shape != other.numbers.shape:
                return np.ones_like(wrong)
            # Probabilities share a scale, while each target of a regression has its own.
            scale = np.abs(self.numbers).max(axis=0 if self.labels is None else None)
            near = NEAR * np.where(scale > 0, scale, 1)
            if self.labels is not None:  # Rounding decides a tie.
                best = self.numbers.max(axis=1, keepdims=True)
                wrong &= (self.numbers >= best - near).sum(axis=1) == 1
            wrong |= ~(np.abs(self.numbers - other.numbers) <= near).all(axis=1)
        return wrong

    def show(self, row: int) -> str:
        """Format one prediction for an error message."""
        parts = [np.asarray(p[row]) for p in (self.labels, self.numbers) if p is not None]
        return " ".join(np.array2string(p, precision=6, threshold=8) for p in parts)


def of_model(model: Any, X: Any, table: Table) -> Answers:
    """Return the model's predictions, with its probabilities or distances if it has any."""
    library, rows = library_of(model), len(table)
    with explained(
        "the model cannot predict X", "Pass a trained model, and rows in the format of training."
    ):
        if library == "torch":
            with evaluating(model), need("torch").no_grad():
                return Answers(None, matrix(model(as_tensor(X)).cpu().numpy(), rows))
        if library == "keras":
            return Answers(None, matrix(model.predict(X, verbose=0), rows))
        predicted = np.asarray(model.predict(X))
        if not hasattr(model, "get_params") or need("sklearn.base").is_regressor(model):
            return Answers(None, matrix(predicted, rows))
        if predicted.size != rows:
            raise ExportError("a Brain answers one label; export one classifier for each target")
        if hasattr(model, "predict_proba"):
            return Answers(predicted.ravel(), matrix(model.predict_proba(X), rows))
        distances = matrix(model.transform(X), rows) if hasattr(model, "transform") else None
        return Answers(predicted.ravel(), None, distances)


def matrix(numbers: Any, rows: int) -> np.ndarray:
    """Return numbers as a matrix with the given number of rows."""
    return np.asarray(numbers, dtype=np.float64).reshape(rows, -1)


def check(want: Answers, table: Table, path: Path, exporter: str) -> Table:
    """Raise ExportError if the file's prediction for a row differs from the model's.

    Return the columns that the file reads, with the model's predictions. A row on a tree's
    threshold may differ, because float32 decides its branch; the import counts such rows.
    """
    advice = f"Try another version of {exporter} or of onnxruntime."
    with explained(f"onnxruntime cannot run the file from {exporter}", advice):
        file = File(path, table)
        got = file.answers()
        wrong = want.differ(got) & (not file.isotonic)
        for shift in (NEAR, -NEAR):
            if wrong.any():
                wrong &= ~got.differ(File(path, table, shift).answers())
    if wrong.any():
        row = int(wrong.argmax())
        raise ExportError(
            f"row {row} of X: the model predicts {want.show(row)}, but the file from {exporter} "
            f"predicts {got.show(row)}\n{advice} Otherwise train with default settings."
        )
    return file.table.with_original(want.columns())


class File:
    """An ONNX file in onnxruntime, with the columns that it reads."""

    def __init__(self, path: Path, table: Table, shift: float = 0) -> None:
        """Load the file, and move its trees' thresholds by a share of their feature's size."""
        runtime = need("onnxruntime", "onnx")
        model = need("onnx").load(str(path))
        self.text_steps = take_text_steps(model.graph)
        # skl2onnx takes the nearest point of an isotonic calibration. The importer interpolates as
        # scikit-learn does, so only the import can compare such a file with the model.
        self.isotonic = any("calibrator_x" in t.name for t in model.graph.initializer)
        for node in tree_nodes(model.graph) if shift else []:
            features, thresholds = thresholds_of(node)
            for feature in np.unique(features[features >= 0]):
                at = (features == feature) & np.isfinite(thresholds)
                thresholds[at] += shift * np.abs(thresholds[at]).max(initial=0)
            set_attribute(node, "nodes_values", thresholds.tolist())
        quiet = runtime.SessionOptions()
        quiet.log_severity_level = 4  # Errors are raised; exporters declare some shapes wrongly.
        self.session = runtime.InferenceSession(
            model.SerializeToString(), quiet, providers=["CPUExecutionProvider"]
        )
        inputs = self.session.get_inputs()
        self.by_name = all(i.name in table.inputs and i.shape[1:] == [1] for i in inputs)
        self.table = table.only([i.name for i in inputs] if self.by_name else table.inputs)
        self.table.reject_times()

    def answers(self) -> Answers:
        """Return the predictions for all rows."""
        given, columns = {}, self.table.inputs
        for i in self.session.get_inputs():
            values = np.stack([columns[i.name]] if self.by_name else list(columns.values()), axis=1)
            if i.type == "tensor(string)":
                for step in [str, *self.text_steps.get(i.name, [])]:
                    values = np.vectorize(step, otypes=[object])(values)
            else:
                values = values.astype(np.float64 if i.type == "tensor(double)" else np.float32)
            given[i.name] = values.reshape(len(values), *i.shape[1:])
        labels = numbers = None
        for out in map(np.asarray, self.session.run(None, given)):
            if is_text(out) or out.dtype.kind == "i":
                labels = out.ravel() if labels is None else labels
            elif numbers is None:
                numbers = matrix(out, len(self.table))
        return Answers(labels, numbers)


def take_text_steps(graph: Any) -> dict[str, list[Callable[[str], str]]]:
    """Return, for each tensor, the steps before tokenising that Python must do for onnxruntime.

    onnxruntime lowercases with a system locale, which may not be installed and differs from
    Python's rules, so those nodes are removed. It cannot drop a tokenizer's stop words at all.
    """
    steps: dict[str, list[Callable[[str], str]]] = {}
    for node in reversed(graph.node):
        later = [step for name in node.output for step in steps.get(name, [])]
        if node.op_type == "Tokenizer":
            later = [partial(without, set(node.doc_string.split()))]
        elif node.op_type == "StringNormalizer":
            node.op_type, later = "Identity", [str.lower, *later]
            del node.attribute[:]
        if later:
            steps.update(dict.fromkeys(node.input, later))
    return steps


def without(words: set[str], text: str) -> str:
    """Return a text without the given words."""
    return re.sub(r"\w+", lambda word: "" if word[0] in words else word[0], text)
