"""Compare the predictions of the exported ONNX file with those of the model."""

import copy
import re
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np

from cerberus_host._export.exporters import as_tensor, evaluating
from cerberus_host._export.libraries import has_probabilities, is_regressor, last_step, library_of
from cerberus_host._export.nodes import (
    IMPRECISE,
    LABEL_BIAS,
    append_node,
    attribute,
    is_wide,
    set_thresholds,
    thresholds_of,
    tree_nodes,
)
from cerberus_host._export.problem import ExportError, MismatchError, explained, need
from cerberus_host._export.table import Table, is_text

UNKNOWN_CAUSE = (
    "The cause is unknown. To find the step or setting that the file does not reproduce, export "
    "the model without each in turn."
)

# ONNX files compute in float32, while models may use float64.
NEAR = 1e-4
# Distances are differences of large squares, which lose further digits.
DISTANCE_SLACK = 100

# The file's sensitivity to a column is measured with a relative step. The step is so large that a
# jump, as at a category, counts for little once it is scaled to a few roundings of float32.
STEP, ROUNDINGS = 2.0**-12, 2.0**-21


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

    def scale(self) -> Any:
        """Return the size of the numbers: one for probabilities, and one for each target."""
        if self.numbers is None:
            return 1.0
        scale = np.abs(self.numbers).max(axis=0 if self.labels is None else None)
        return np.where(scale > 0, scale, 1)

    def finite(self) -> np.ndarray:
        """Report for each row whether all its numbers are finite."""
        numbers = np.zeros((len(self.columns()[0]), 0)) if self.numbers is None else self.numbers
        return np.asarray(np.isfinite(numbers).all(axis=1))

    def differ(self, other: "Answers", near: Any = None, bias: Any = 0) -> np.ndarray:
        """Report for each row whether the predictions differ by more than `near`.

        The label is that of the largest number after the bias is added.
        """
        near = NEAR * self.scale() if near is None else near
        wrong = np.zeros(len(self.columns()[0]), dtype=bool)
        if self.labels is not None and other.labels is not None:
            text = is_text(self.labels) or is_text(other.labels)
            kind = str if text else float
            wrong |= self.labels.astype(kind) != other.labels.astype(kind)
        if self.numbers is not None and other.numbers is not None:
            if self.numbers.shape != other.numbers.shape:
                return np.ones_like(wrong)
            if self.labels is not None:  # Rounding decides a tie.
                merits = self.numbers + bias
                wrong &= (merits >= merits.max(axis=1, keepdims=True) - near).sum(axis=1) == 1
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
        "the model cannot predict X",
        "Pass a trained model, and rows in the format of training. If a column is a booster's "
        "base_margin or init_score, name it with offset=.",
    ):
        if library == "torch":
            with evaluating(model), need("torch").no_grad():
                return Answers(None, matrix(model(as_tensor(X)).cpu().numpy(), rows))
        if library == "keras":
            return Answers(None, matrix(model.predict(X, verbose=0), rows))
        predicted = np.asarray(model.predict(X))
        if not hasattr(model, "get_params") or is_regressor(model):
            return Answers(None, matrix(predicted, rows))
        if predicted.ndim == 2 and getattr(last_step(model), "objective", "") == "multi:softprob":
            predicted = predicted.argmax(axis=1)  # XGBoost takes two classes for two targets.
        if predicted.size != rows:
            raise ExportError("a Brain answers one label; export one classifier for each target")
        if has_probabilities(model):
            return Answers(predicted.ravel(), matrix(model.predict_proba(X), rows))
        distances = matrix(model.transform(X), rows) if hasattr(model, "transform") else None
        return Answers(predicted.ravel(), None, distances)


def matrix(numbers: Any, rows: int) -> np.ndarray:
    """Return numbers as a matrix with the given number of rows."""
    return np.asarray(numbers, dtype=np.float64).reshape(rows, -1)


def check(want: Answers, table: Table, path: Path, exporter: str) -> Table:
    """Raise ExportError if the file's prediction for a row differs from the model's.

    Return the columns that the file reads, with the model's predictions. A row on the threshold of
    a feature that the file computes may differ, because float32 decides its branch; the import
    counts such rows.
    """
    advice = large_integers(table) or narrow(table) or UNKNOWN_CAUSE
    with explained(f"onnxruntime cannot run the file from {exporter}", "Upgrade both packages."):
        file = File(path, table)
        got = file.answers()
        wrong = file.wrong(want, table, want.scale(), 1, file.direct_features())
        wrong &= not file.unchecked
    if wrong.any():
        row = int(wrong.argmax())
        raise MismatchError(
            f"row {row} of X: the model predicts {want.show(row)}, but the file from {exporter} "
            f"predicts {got.show(row)}\n{advice.strip()}"
        )
    return file.table.with_original(want.columns())


def large_integers(table: Table) -> str:
    """Return advice on the first column with integers that float32 rounds, or the empty string."""
    for name, column in table.inputs.items():
        if column.dtype.kind in "iu" and (column.astype(np.float32) != column).any():
            return (
                f"Column {name!r} has integers that the file's 32-bit floats cannot tell apart: "
                "convert codes to text, and subtract an offset from other numbers. "
            )
    return ""


def narrow(table: Table) -> str:
    """Return advice on the first column whose spread float32 blurs, or the empty string."""
    for name, column in table.inputs.items():
        for values in column.reshape(len(column), -1).T if column.dtype.kind == "f" else ():
            known = values[np.isfinite(values)].astype(np.float64)
            if known.size and 0 < np.ptp(known) < 1e-4 * np.abs(known).max():
                return (
                    f"Column {name!r} varies too little for the file's 32-bit floats: subtract its "
                    "typical value before training, or drop it."
                )
    return ""


class File:
    """An ONNX file in onnxruntime, with the columns that it reads."""

    def __init__(
        self, path: Path, table: Table, shift: float = 0, fixed: Sequence[dict[int, str]] = ()
    ) -> None:
        """Load the file, and move its trees' thresholds by a share of their feature's size.

        fixed has the features of each tree node whose thresholds stay.
        """
        model = need("onnx").load(str(path))
        self.path, self.model, self.graph = path, model, model.graph
        self.text_steps = take_text_steps(model.graph)
        constants = {t.name: t for t in model.graph.initializer}
        # skl2onnx takes the nearest point of an isotonic calibration. The importer interpolates as
        # scikit-learn does, so only the import can compare such a file with the model.
        self.unchecked = any("calibrator_x" in name for name in constants)
        self.unchecked |= model.graph.doc_string == IMPRECISE
        bias = constants.get(LABEL_BIAS)
        self.bias = 0 if bias is None else need("onnx").numpy_helper.to_array(bias)
        for i, node in enumerate(tree_nodes(model.graph) if shift else []):
            features, thresholds = thresholds_of(node)
            for feature in set(features[features >= 0]) - set(fixed[i] if fixed else ()):
                at = (features == feature) & np.isfinite(thresholds)
                thresholds[at] += shift * np.abs(thresholds[at]).max(initial=0)
            set_thresholds(node, thresholds.astype(float if is_wide(node) else np.float32))
        replace_wide_imputers(model.graph)
        inputs = [value for value in model.graph.input if value.name not in constants]
        single = all(
            len(s := i.type.tensor_type.shape.dim) == 2 and s[1].dim_value == 1 for i in inputs
        )
        self.by_name = single and all(i.name in table.inputs for i in inputs)
        self.table = table.only([i.name for i in inputs] if self.by_name else table.inputs)
        self.table.reject_times()
        self.session = open_session(model)

    def wrong(
        self,
        want: Answers,
        table: Table,
        scale: Any,
        slack: float = 1,
        fixed: Sequence[dict[int, str]] = (),
    ) -> np.ndarray:
        """Report for each row whether the file differs from the model by more than rounding."""
        got = self.answers(table)
        both = want.numbers is not None and got.numbers is not None
        if both and np.shape(want.numbers) != np.shape(got.numbers):
            return want.differ(got)
        near = slack * NEAR * np.maximum(scale, 0 if want.numbers is None else np.abs(want.numbers))
        wrong = want.differ(got, near, self.bias)
        if wrong.any() and not self.unchecked:
            wrong &= want.differ(got, near + self.rounding(table, got), self.bias)
        if wrong.any() and want.numbers is None and got.numbers is not None:
            wrong &= ~tied(got.numbers, slack * (1 if want.distances is None else DISTANCE_SLACK))
        for shift in (NEAR, -NEAR) if tree_nodes(self.graph) else ():
            if wrong.any():
                shifted = File(self.path, self.table, shift, fixed).answers(table)
                wrong &= ~got.differ(shifted, NEAR * scale)
        return wrong

    def rounding(self, table: Table, got: Answers) -> Any:
        """Return the error that float32 can cause in the file's numbers, as for Unix times."""
        if got.numbers is None:
            return 0.0
        total = np.zeros_like(got.numbers)
        for name in self.table.inputs:
            column = table.inputs[name]
            if column.dtype.kind in "iuf":
                moved = replace(table, inputs=table.inputs | {name: column * (1 + STEP)})
                with suppress(Exception):  # An encoder rejects the new number.
                    changed = np.asarray(self.answers(moved).numbers)
                    total += np.nan_to_num(np.abs(changed - got.numbers))
        return total * ROUNDINGS / STEP

    def direct_features(self) -> list[dict[int, str]]:
        """Return, for each tree node, the columns that its features equal, apart from imputing."""
        inputs = [node.input[0] for node in tree_nodes(self.graph)]
        if not inputs:
            return []
        model = copy.deepcopy(self.model)
        del model.graph.output[:]
        model.graph.output.extend(
            map(need("onnx").helper.make_empty_tensor_value_info, set(inputs))
        )
        # A feature that was rounded on its way to 64-bit trees lacks the bits that are added here.
        columns = {
            name: column.astype(float) * (1 + 2.0**-40)
            for name, column in self.table.inputs.items()
            if not is_text(column)
        }
        table, found = replace(self.table, inputs=self.table.inputs | columns), []
        for features in open_session(model).run(inputs, self.feed(table)):
            direct: dict[int, str] = {}
            for name, column in columns.items():
                if (at := np.isfinite(column) & (column != 0)).any():
                    same = (features[at] == column[at, None].astype(features.dtype)).all(axis=0)
                    direct |= dict.fromkeys(np.flatnonzero(same).tolist(), name)
            found.append(direct)
        return found

    def feed(self, table: Table) -> dict[str, np.ndarray]:
        """Return the file's inputs for the rows of a table."""
        given, columns = {}, table.only(self.table.inputs).inputs
        for i in self.session.get_inputs():
            values = np.stack([columns[i.name]] if self.by_name else list(columns.values()), axis=1)
            if i.type == "tensor(string)":
                for step in [str, *self.text_steps.get(i.name, [])]:
                    values = np.vectorize(step, otypes=[object])(values)
            else:
                values = values.astype(np.float64 if i.type == "tensor(double)" else np.float32)
            given[i.name] = values.reshape(len(values), *i.shape[1:])
        return given

    def answers(self, table: Table | None = None) -> Answers:
        """Return the predictions for the rows of a table, by default the file's own."""
        table = self.table if table is None else table
        labels = numbers = None
        for out in map(np.asarray, self.session.run(None, self.feed(table))):
            if is_text(out) or out.dtype.kind == "i":
                labels = out.ravel() if labels is None else labels
            elif numbers is None:
                numbers = matrix(out, len(table))
        return Answers(labels, numbers)


def open_session(model: Any) -> Any:
    """Load a model into onnxruntime."""
    runtime = need("onnxruntime", "onnx")
    quiet = runtime.SessionOptions()
    quiet.log_severity_level = 4  # Errors are raised; exporters declare some shapes wrongly.
    return runtime.InferenceSession(
        model.SerializeToString(), quiet, providers=["CPUExecutionProvider"]
    )


def replace_wide_imputers(graph: Any) -> None:
    """Replace the imputers before 64-bit trees, which onnxruntime has only for 32 bits."""
    inputs = {node.input[0] for node in tree_nodes(graph) if is_wide(node)}
    inputs |= {n.input[2] for n in graph.node if n.op_type == "Where" and n.output[0] in inputs}
    for node in [n for n in graph.node if n.op_type == "Imputer" and n.output[0] in inputs]:
        given, fills = node.input[0], attribute(node, "imputed_value_floats")
        missing = append_node(graph, "Equal", given, attribute(node, "replaced_value_float"))
        filled = append_node(graph, "Where", missing, fills, given)
        node.CopyFrom(need("onnx").helper.make_node("Identity", [filled], node.output))


def tied(scores: np.ndarray, slack: float) -> np.ndarray:
    """Report for each row whether its two largest or two smallest scores are nearly equal."""
    if scores.shape[1] < 2:
        return np.zeros(len(scores), dtype=bool)
    gaps = np.diff(np.sort(scores), axis=1)[:, [0, -1]].min(axis=1)
    return np.asarray(gaps <= slack * NEAR * np.abs(scores).max(axis=1))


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
