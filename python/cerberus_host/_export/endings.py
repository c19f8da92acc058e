"""Append a calibration or a scale of points to the file of a classifier.

Both begin at the classifier's logits if they can. An affine step there becomes part of the last
weights, and so stays secret.
"""

from typing import Any

import numpy as np
import onnx
from scipy.special import expit

from cerberus_host._export import wrappers
from cerberus_host._export.adapters import WithPoints
from cerberus_host._export.nodes import IMPRECISE, append_node, set_attribute
from cerberus_host._export.problem import ExportError

# The odds of a logit up to this size are a normal 32-bit float.
LOGIT_MAX = 80


def apply(graph: Any, tensor: str, *steps: tuple[Any, ...]) -> str:
    """Apply operators in turn. Each step is an operator's name and its constant operands."""
    for kind, *constants in steps:
        tensor = append_node(graph, kind, tensor, *map(np.float32, constants))
    return tensor


def column(graph: Any, tensor: str, index: int) -> str:
    """Return one column of a matrix."""
    return append_node(graph, "Gather", tensor, [index], axis=1)


def logits(graph: Any, classes: int, *, raw: bool = False) -> str | None:
    """Return the input of a classifier's sigmoid or softmax, which has one column for two classes.

    With raw, it is the decision function, which a booster may scale. The outputs become invalid.
    """
    makers = {name: node for node in graph.node for name in node.output}
    node = makers[graph.output[1].name]
    while node.op_type in ("Identity", "Cast", "Normalizer") or (
        node.op_type == "Concat" and classes == 2
    ):
        node = makers[node.input[-1]]
    if node.op_type == "LinearClassifier":
        set_attribute(node, "post_transform", "NONE")
        return column(graph, node.output[1], 1) if classes == 2 else str(node.output[1])
    if node.op_type != ("Sigmoid" if classes == 2 else "Softmax"):
        return None
    scaled = raw and makers[node.input[0]].op_type == "Mul"
    return str((makers[node.input[0]] if scaled else node).input[0])


def calibrate(graph: Any, fold: wrappers.Fold) -> None:
    """Apply a calibrator, which reads the decision function or else the probabilities."""
    classes, calibrator = np.asarray(fold.model.classes_), fold.calibrator
    binary, decides = len(classes) == 2, hasattr(fold.model, "decision_function")
    tempered = hasattr(calibrator, "beta_")
    x = logits(graph, len(classes), raw=decides) if decides or tempered else None
    if x is None and (decides or tempered):
        name = type(wrappers.split(fold.model)[1]).__name__
        raise ExportError(f'{name} has no logits for a temperature; use method="sigmoid"')
    x = x or column(graph, graph.output[1].name, 1)
    if tempered:  # A decision function s stands for the two logits -s and s.
        factor = calibrator.beta_ * (2 if binary and decides else 1)
        shares = apply(graph, x, ("Mul", factor), ("Sigmoid" if binary else "Softmax",))
    elif hasattr(calibrator, "a_"):
        shares = apply(graph, x, ("Mul", -calibrator.a_), ("Add", -calibrator.b_), ("Sigmoid",))
    else:  # This is skl2onnx's search for the nearest point, for which the importer interpolates.
        points, first = np.unique(np.float32(calibrator.X_thresholds_), return_index=True)
        graph.initializer.append(onnx.numpy_helper.from_array(points, f"{x}/calibrator_x"))
        distances = apply(graph, append_node(graph, "Sub", x, f"{x}/calibrator_x"), ("Abs",))
        inputs = (
            np.float32(calibrator.y_thresholds_[first]),
            append_node(graph, "ArgMin", distances, axis=1),
        )
        found = append_node(graph, "ArrayFeatureExtractor", *inputs, domain="ai.onnx.ml")
        shares = append_node(graph, "Reshape", found, [-1, 1])
    wrappers.set_outputs(graph, wrappers.both(graph, shares) if binary else shares, classes)


def to_points(graph: Any, model: WithPoints) -> None:
    """Replace a classifier's outputs with its points."""
    ends, factor = (model.points.low, model.points.high), model.factor
    if odds := logits(graph, 2):
        factor *= -1 if model.adverse else 1
    else:  # The logarithm of the odds needs a probability that is neither 0 nor 1.
        graph.doc_string = IMPRECISE
        # The odds get their own floor, because 32 bits cannot hold a limit just below 1.
        lowest, highest = np.clip((np.array(ends) - model.offset) / factor, -LOGIT_MAX, LOGIT_MAX)
        steps = (
            ("Clip", expit(-highest), 1),
            ("Reciprocal",),
            ("Sub", 1),
            ("Max", np.exp(lowest)),
            ("Log",),
        )
        odds = apply(graph, column(graph, graph.output[1].name, model.adverse), *steps)
    points = apply(graph, odds, ("Mul", factor), ("Add", model.offset), ("Clip", *ends))
    wrappers.set_numbers(graph, points, "points")
