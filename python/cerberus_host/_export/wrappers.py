"""Convert the classifiers that wrap others: soft voting, calibration and chosen thresholds."""

import copy
import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np
import onnx
from sklearn.calibration import CalibratedClassifierCV
from sklearn.ensemble import StackingClassifier, VotingClassifier, VotingRegressor
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import Pipeline, make_pipeline

from cerberus_host._export.adapters import Mean
from cerberus_host._export.ensembles import reader_of
from cerberus_host._export.nodes import LABEL_BIAS, PRODUCER, append_node, sort_nodes, widen_inputs
from cerberus_host._export.problem import ExportError


def split(model: Any) -> tuple[list[Any], Any]:
    """Return the steps before the final estimator, and that estimator.

    The samplers of imbalanced-learn are left out, because they act only in training.
    """
    if type(model).__name__ == "FrozenEstimator":
        return split(model.estimator)
    if not isinstance(model, Pipeline):
        return [], model
    steps, last = split(model[-1])
    return [
        *(step for _, step in model.steps[:-1] if not hasattr(step, "fit_resample")),
        *steps,
    ], last


def transform(steps: Sequence[Any], X: Any) -> Any:
    """Apply the steps of a pipeline."""
    for step in steps:
        X = X if step is None or step == "passthrough" else step.transform(X)
    return X


@dataclass
class Fold:
    """A classifier and its only calibrator."""

    model: Any
    calibrator: Any


def joined(steps: Sequence[Any], last: Any) -> Any:
    """Return the pipeline of some steps and an estimator, which may be a pipeline itself."""
    more, last = split(last)
    return make_pipeline(*steps, *more, last) if steps or more else last


def members(model: Any) -> list[tuple[Any, float]]:
    """Return the pipelines and folds that a model averages, with weights that add up to 1.

    The list is empty for a model that skl2onnx converts as a whole.
    """
    direct = direct_members(*split(model))
    total = sum(weight for _, weight in direct)
    return [
        (inner, weight / total * share)
        for member, weight in direct
        for inner, share in members(member) or [(member, 1)]
    ]


def is_boosted(model: Any) -> bool:
    """Report whether a model ends in boosted trees or an explainable boosting machine."""
    return bool(reader_of(split(model)[1]) or hasattr(split(model)[1], "term_scores_"))


def direct_members(steps: list[Any], last: Any) -> list[tuple[Any, float]]:
    """Return the models that an estimator averages, which may be means themselves."""
    if isinstance(last, Mean):
        return [(model, 1) for model in last.models]
    if isinstance(last, StackingClassifier) and any(
        is_boosted(e) and method == "predict_proba"
        for e, method in zip(last.estimators_, last.stack_method_, strict=False)
    ):
        raise ExportError(
            "a StackingClassifier cannot be exported, because it applies a second model to the "
            'probabilities of boosted trees; use a VotingClassifier with voting="soft"'
        )
    if isinstance(last, VotingClassifier):
        if last.voting != "soft":
            raise ExportError(
                'a VotingClassifier with voting="hard" has no probabilities to export; train it '
                'with voting="soft"'
            )
        check_voters(last)
    if isinstance(last, VotingClassifier | VotingRegressor):
        weights = last._weights_not_none or [1] * len(last.estimators_)
        return [(joined(steps, e), w) for e, w in zip(last.estimators_, weights, strict=True) if w]
    return folds(steps, last) if isinstance(last, CalibratedClassifierCV) else []


def folds(steps: list[Any], last: Any) -> list[tuple[Any, float]]:
    """Return the calibrated classifiers, unless skl2onnx can convert them together."""
    found: list[tuple[Any, float]] = []
    nested = False
    for calibrated in last.calibrated_classifiers_:
        fold, alone = copy.copy(calibrated), copy.copy(last)
        estimator = fold.estimator
        if type(estimator).__name__ == "FrozenEstimator":
            estimator, nested = estimator.estimator, True
        inner, fold.estimator = split(getattr(estimator, "best_estimator_", estimator))
        boosted = is_boosted(fold.estimator)
        own = boosted or isinstance(fold.estimator, LogisticRegression | VotingClassifier)
        if last.method == "temperature" or (own and len(last.classes_) == 2):
            found.append((Fold(joined([*steps, *inner], fold.estimator), *fold.calibrators), 1))
            nested = True
            continue
        if boosted and not hasattr(fold.estimator, "decision_function"):
            raise ExportError(
                f"{type(fold.estimator).__name__} with more than two classes is calibrated after "
                'its softmax, which cannot be exported; use method="temperature"'
            )
        alone.calibrated_classifiers_, alone.estimator = [fold], fold.estimator
        found.append((joined([*steps, *inner], alone), 1.0))
        nested |= isinstance(estimator, Pipeline)
    return found if nested else []


def check_voters(voting: Any) -> None:
    """Reject the combinations of voters that the import cannot evaluate together."""
    names = [type(split(voter)[1]).__name__ for voter in voting.estimators_]
    forests = [bool(re.search("Forest|Tree", name)) for name in names]
    boosted = [bool(re.search("Boost|^XGB|^LGBM", name)) for name in names]
    trees, weights = sum(forests) + sum(boosted), voting._weights_not_none or ()
    if "GaussianNB" in names:
        raise ExportError(
            "a VotingClassifier with a GaussianNB cannot be exported; leave that voter out, or "
            "export each voter and average their probabilities"
        )
    if 0 < trees < len(names) and not any(name.startswith("Calibrated") for name in names):
        problem = "mixes trees with other models"
    elif len(voting.classes_) > 2 and any(boosted) and (any(forests) or len(set(weights)) > 1):
        problem = "has more than two classes, and boosted trees with weights or beside forests"
    else:
        return
    raise ExportError(
        f"a VotingClassifier of {', '.join(names)} cannot be exported, because it {problem}; "
        "export each voter, and average their probabilities"
    )


def average(files: Sequence[Any], weights: Sequence[float], classes: Any) -> Any:
    """Return the mean of files with the same inputs. classes is None for a regression."""
    made = onnx.helper.make_model(onnx.helper.make_graph([], "average", [], []))
    made.ir_version, graph = files[0].ir_version, made.graph
    made.producer_name = PRODUCER if all(f.producer_name == PRODUCER for f in files) else ""
    versions: dict[str, int] = {"": 13}
    shares = []
    types = {value.type.tensor_type.elem_type for file in files for value in file.graph.input}
    for i, file in enumerate(files):
        if onnx.TensorProto.DOUBLE in types:
            widen_inputs(file.graph)
        member = onnx.compose.add_prefix_graph(file.graph, f"member{i}/", rename_inputs=False)
        graph.input.extend(v for v in member.input if v.name not in {w.name for w in graph.input})
        graph.node.extend(member.node)
        graph.initializer.extend(member.initializer)
        shares.append(member.output[-1].name)
        for opset in file.opset_import:
            versions[opset.domain] = max(opset.version, versions.get(opset.domain, 0))
    del made.opset_import[:]
    made.opset_import.extend(onnx.helper.make_opsetid(*item) for item in versions.items())
    factors = np.array(weights, np.float32)
    weighted = [append_node(graph, "Mul", *pair) for pair in zip(shares, factors, strict=True)]
    mean = append_node(graph, "Sum", *weighted)
    if classes is None:
        first = files[0].graph.output[0]
        set_numbers(graph, mean, first.name, first.type.tensor_type.shape.dim[-1].dim_value)
    else:
        set_outputs(graph, mean, np.asarray(classes))
    return made


@dataclass(frozen=True)
class Threshold:
    """The probability of the second of two classes above which it is the label."""

    value: float
    # Whether the second class also gets a probability that equals the value.
    inclusive: bool


def without_threshold(model: Any) -> tuple[Any, Threshold] | None:
    """Return the classifier inside one with a threshold, and that threshold."""
    steps, last = split(model)
    if hasattr(last, "get_probability_threshold") and len(last.classes_) == 2:  # CatBoost
        if (threshold := last.get_probability_threshold()) == 0.5:
            return None
        inner = last.copy()
        inner.set_probability_threshold(None)
        return joined(steps, inner), Threshold(threshold, inclusive=False)
    if type(last).__name__ not in ("FixedThresholdClassifier", "TunedThresholdClassifierCV"):
        return None
    inner = getattr(last, "estimator_", last.estimator)
    inner = inner.estimator if type(inner).__name__ == "FrozenEstimator" else inner
    if last.response_method == "decision_function" or not hasattr(inner, "predict_proba"):
        raise ExportError(
            f"{type(last).__name__} can be exported only with a threshold on predict_proba; "
            "use a classifier with probabilities, such as a CalibratedClassifierCV"
        )
    if hasattr(last, "best_threshold_"):
        threshold, positive = last.best_threshold_, last._curve_scorer._get_pos_label()
    else:
        threshold, positive = 0.5 if last.threshold == "auto" else last.threshold, last.pos_label
    if positive is not None and positive == inner.classes_[0]:
        return joined(steps, inner), Threshold(1 - float(threshold), inclusive=False)
    return joined(steps, inner), Threshold(float(threshold), inclusive=True)


def set_outputs(
    graph: Any, shares: str, classes: np.ndarray, threshold: Threshold | None = None
) -> None:
    """Output probabilities, and the class of the largest one or the one that a threshold picks."""
    merits = shares
    ties: dict[str, Any] = {}
    if threshold:
        # In 32 bits, the complement of a small threshold would lose most of its digits.
        bias = np.array([threshold.value, 1 - threshold.value], np.float64)
        graph.initializer.append(onnx.numpy_helper.from_array(bias, LABEL_BIAS))
        wide = append_node(graph, "Cast", shares, to=onnx.TensorProto.DOUBLE)
        merits = append_node(graph, "Add", wide, LABEL_BIAS)
        ties["select_last_index"] = int(threshold.inclusive)

    classes = classes.astype(object if classes.dtype.kind in "OU" else np.int64)
    best = append_node(graph, "ArgMax", merits, axis=1, keepdims=0, **ties)
    kind = onnx.TensorProto.STRING if classes.dtype == object else onnx.TensorProto.INT64
    describe = onnx.helper.make_tensor_value_info
    label = describe(append_node(graph, "Gather", classes, best), kind, [None])
    del graph.output[:]
    graph.output.extend([label, describe(shares, onnx.TensorProto.FLOAT, [None, len(classes)])])
    sort_nodes(graph)


def both(graph: Any, second: str) -> str:
    """Return the probabilities of two classes, given that of the second."""
    first = append_node(graph, "Sub", np.float32(1), second)
    return append_node(graph, "Concat", first, second, axis=1)


def set_numbers(graph: Any, numbers: str, name: str, width: int = 1) -> None:
    """Output the numbers of a regression, which a Brain calls by the name unless it has targets."""
    name += " (2)" * any(value.name == name for value in graph.input)
    graph.node.append(onnx.helper.make_node("Identity", [numbers], [name]))
    del graph.output[:]
    graph.output.append(
        onnx.helper.make_tensor_value_info(name, onnx.TensorProto.FLOAT, [None, width])
    )
    sort_nodes(graph)
