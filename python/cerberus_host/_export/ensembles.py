"""Convert the boosted trees of HistGradientBoosting and CatBoost."""

import json
import tempfile
from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import numpy as np
from sklearn.ensemble import HistGradientBoostingClassifier, HistGradientBoostingRegressor
from sklearn.pipeline import Pipeline, make_pipeline

from cerberus_host._export.builder import Builder
from cerberus_host._export.nodes import at_most
from cerberus_host._export.problem import ExportError

HISTOGRAMS = (HistGradientBoostingClassifier, HistGradientBoostingRegressor)


class Trees:
    """The attributes of a TreeEnsembleRegressor. Node 0 of each tree is its root."""

    def __init__(self) -> None:
        """Start without trees."""
        self.attributes: dict[str, list[Any]] = defaultdict(list)

    def branch(
        self,
        at: tuple[int, int],
        mode: str,
        test: tuple[int, float],
        to: tuple[int, int],
        gap: bool,
    ) -> None:
        """Add a test of a feature against a number, with the nodes for true and for false.

        gap is the outcome for a missing value.
        """
        values = *at, mode, test[0], float(test[1]), *to, int(gap)
        names = "treeids nodeids modes featureids values truenodeids falsenodeids"
        for name, value in zip([*names.split(), "missing_value_tracks_true"], values, strict=True):
            self.attributes[f"nodes_{name}"].append(value)

    def leaf(self, at: tuple[int, int], values: Sequence[float], first: int = 0) -> None:
        """Add a leaf with a value for each score, from the score `first` on."""
        self.branch(at, "LEAF", (0, 0), (0, 0), False)
        for score, value in enumerate(values, first):
            for name, item in ("treeids", at[0]), ("nodeids", at[1]), ("ids", score):
                self.attributes[f"target_{name}"].append(item)
            self.attributes["target_weights"].append(float(value))

    def scores(self, builder: Builder, base: Any) -> str:
        """Add the node that sums the trees and a number for each score."""
        base = np.ravel(base).astype(float).tolist()
        features = builder.operator.inputs[0].full_name
        return builder.add(
            "TreeEnsembleRegressor",
            features,
            base_values=base,
            n_targets=len(base),
            **self.attributes,
        )


def wants_logits(builder: Builder) -> bool:
    """Report whether a calibration reads the classifier's decision_function."""
    model = builder.operator.raw_operator
    if not hasattr(model, "decision_function"):
        return False
    return bool(builder.container.get_options(model, {"raw_scores": False})["raw_scores"])


def finish_classifier(builder: Builder, scores: str, classes: np.ndarray) -> None:
    """Output the label and the probabilities for logits, of which two classes have only one."""
    if wants_logits(builder):
        shares = scores
        if len(classes) == 2:
            shares = builder.add("Concat", builder.add("Neg", scores), scores, axis=1)
    elif len(classes) == 2:
        positive = builder.add("Sigmoid", scores)
        shares = builder.add("Concat", builder.add("Sub", 1.0, positive), positive, axis=1)
    else:
        shares = builder.add("Softmax", scores, axis=1)
    best = builder.add("ArgMax", shares, axis=1, keepdims=0)
    classes = classes if classes.dtype.kind in "OU" else classes.astype(np.int64)
    builder.finish(builder.add("Gather", classes, best), shares)


def with_encoder(model: Any) -> Any:
    """Make the encoder inside a HistGradientBoosting with categories a step of a pipeline."""
    if isinstance(model, Pipeline):
        name, last = model.steps[-1]
        model.steps[-1] = name, with_encoder(last)
        return model
    if not isinstance(model, HISTOGRAMS) or model.is_categorical_ is None:
        return model
    encoder = model._preprocessor
    encoder.transformers_ = [
        (name, "passthrough" if name == "numerical" else step, columns)
        for name, step, columns in encoder.transformers_
    ]
    encoder.transformers = encoder.transformers_
    return make_pipeline(encoder, model)


def convert_histograms(scope: Any, operator: Any, container: Any) -> None:
    """Add the trees of a HistGradientBoosting; skl2onnx omits its categories and its link."""
    model, builder, trees = operator.raw_operator, Builder(scope, operator, container), Trees()
    predictors = [pair for stage in model._predictors for pair in enumerate(stage)]
    for tree, (score, predictor) in enumerate(predictors):
        add_histogram_tree(trees, tree, score, predictor)
    scores = trees.scores(builder, model._baseline_prediction)
    if len(operator.outputs) > 1:
        finish_classifier(builder, scores, model.classes_)
    elif type(model._loss.link).__name__ == "LogLink":
        builder.finish(builder.add("Exp", scores))
    else:
        builder.finish(scores)


def add_histogram_tree(trees: Trees, tree: int, score: int, predictor: Any) -> None:
    """Add one tree. A set of categories becomes a chain of tests for equality."""
    spare = len(predictor.nodes)
    edges = at_most(predictor.nodes["num_threshold"])
    for i, node in enumerate(predictor.nodes):
        feature, gap = int(node["feature_idx"]), bool(node["missing_go_to_left"])
        left, right = int(node["left"]), int(node["right"])
        if node["is_leaf"]:
            trees.leaf((tree, i), [node["value"]], score)
        elif not node["is_categorical"]:
            trees.branch((tree, i), "BRANCH_LEQ", (feature, edges[i]), (left, right), gap)
        else:
            words = predictor.raw_left_cat_bitsets[node["bitset_idx"]]
            codes = [c for c in range(32 * len(words)) if words[c // 32] >> c % 32 & 1] or [-1]
            chain = [i, *range(spare, spare + len(codes) - 1), right]
            spare += len(codes) - 1
            for k, code in enumerate(codes):
                to = left, chain[k + 1]
                trees.branch((tree, chain[k]), "BRANCH_EQ", (feature, code), to, gap and k == 0)


def read_catboost(model: Any) -> Any:
    """Return a CatBoost model in its JSON format, or raise ExportError if it is unsupported."""
    if model.get_cat_feature_indices() or model.get_text_feature_indices():
        raise ExportError(
            "CatBoost's cat_features and text_features cannot be exported, because it encodes them "
            "with hashes and target statistics; put a OneHotEncoder before it in a Pipeline"
        )
    with tempfile.TemporaryDirectory(prefix="cerberus-") as directory:
        path = Path(directory, "model.json")
        model.save_model(str(path), format="json")
        found = json.loads(path.read_bytes())
    if "oblivious_trees" not in found:
        raise ExportError("CatBoost's grow_policy must be 'SymmetricTree', which is the default")
    return found


def convert_catboost(scope: Any, operator: Any, container: Any) -> None:
    """Add the symmetric trees of CatBoost, in which all nodes of a level have the same test."""
    model, builder, trees = operator.raw_operator, Builder(scope, operator, container), Trees()
    found = read_catboost(model)
    scale, base = found["scale_and_bias"]
    features = {f["feature_index"]: f for f in found["features_info"]["float_features"]}
    for tree, given in enumerate(found["oblivious_trees"]):
        splits = (given["splits"] or [])[::-1]  # The last split is a leaf's highest bit.
        leaves = scale * np.reshape(given["leaf_values"], (2 ** len(splits), -1))
        for i in range(len(leaves) - 1):
            split = splits[(i + 1).bit_length() - 1]
            feature = features[split["float_feature_index"]]
            test = feature["flat_feature_index"], split["border"]
            gap = feature["nan_value_treatment"] != "AsTrue"
            trees.branch((tree, i), "BRANCH_LEQ", test, (2 * i + 1, 2 * i + 2), gap)
        for i, values in enumerate(leaves, len(leaves) - 1):
            trees.leaf((tree, i), values)
    scores = trees.scores(builder, np.broadcast_to(base, leaves.shape[1]))
    loss = model.get_all_params()["loss_function"].partition(":")[0]
    if len(operator.outputs) > 1:
        finish_classifier(builder, scores, np.asarray(model.classes_))
    else:
        builder.finish(builder.add("Exp", scores) if loss in ("Poisson", "Tweedie") else scores)
