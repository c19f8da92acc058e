"""Make the models of XGBoost, LightGBM and CatBoost steps that skl2onnx can export."""

import copy
import json
from collections.abc import Sequence
from itertools import pairwise
from typing import Any

import numpy as np
import onnx
import skl2onnx
from scipy.sparse import issparse
from skl2onnx.common.data_types import FloatTensorType, Int64TensorType
from skl2onnx.common.shape_calculator import (
    calculate_linear_classifier_output_shapes,
    calculate_linear_regressor_output_shapes,
)
from sklearn.compose import make_column_transformer
from sklearn.pipeline import Pipeline, make_pipeline
from sklearn.preprocessing import OrdinalEncoder

from cerberus_host._export.builder import Builder
from cerberus_host._export.ensembles import convert_catboost, finish_classifier, wants_logits
from cerberus_host._export.exporters import is_regressor, libraries_of
from cerberus_host._export.nodes import at_most, attribute, set_attribute, thresholds_of
from cerberus_host._export.problem import ExportError, need
from cerberus_host._export.table import Table, is_text

FLOAT_MAX = float(np.finfo(np.float32).max)


def last_step(model: Any) -> Any:
    """Return the final estimator of a pipeline, or the model itself."""
    return last_step(model[-1]) if isinstance(model, Pipeline) else model


def booster_library(model: Any) -> str | None:
    """Return "xgboost" or "lightgbm" for a model of that library."""
    return next((name for name in ("xgboost", "lightgbm") if name in libraries_of(model)), None)


def prepare(model: Any, X: Any, table: Table) -> Any:
    """Return a model that states how its booster reads sparse matrices and `category` columns."""
    last = last_step(model)
    library = booster_library(last)
    if not library:
        return model
    if isinstance(model, Pipeline) and len(model) > 1:
        # XGBoost takes the zeros of a sparse matrix for missing values.
        if library == "xgboost" and issparse(model[:-1].transform(X)):
            last.missing = 0.0
        return model
    if not any(map(is_text, table.inputs.values())):
        return last
    known = (
        xgboost_categories(last, X) if library == "xgboost" else last.booster_.pandas_categorical
    )
    return make_pipeline(category_codes(table, known), last)


def category_codes(table: Table, known: list[list[Any]]) -> Any:
    """Return a step that replaces categories with their positions, and unknown ones with NaN."""
    remaining = iter(known)
    steps = []
    for i, column in enumerate(table.inputs.values()):
        step = "passthrough"
        if is_text(column):
            categories = [[str(c) for c in next(remaining)]]
            step = OrdinalEncoder(
                categories=categories, handle_unknown="use_encoded_value", unknown_value=np.nan
            )
        steps.append((step, [i]))
    rows = np.stack([c.astype(object) for c in table.inputs.values()], axis=1)
    return make_column_transformer(*steps).fit(rows)


def xgboost_categories(model: Any, X: Any) -> list[list[Any]]:
    """Return the categories of each `category` column, in the order of their codes in training."""
    given = [list(kind.categories) for kind in X.dtypes if kind.name == "category"]
    booster = model.get_booster()
    trees = json.loads(booster.save_raw("json"))["learner"]["gradient_booster"]
    stored = trees.get("gbtree", trees)["model"].get("cats", {}).get("enc")
    if not stored:
        return given  # Before version 3.1, XGBoost uses the codes of X.
    known = []
    for kind, column in zip(booster.feature_types, stored, strict=True):
        if kind == "c" and "offsets" in column:
            text = bytes(v % 256 for v in column["values"])
            known.append([text[a:b].decode() for a, b in pairwise(column["offsets"])])
        elif kind == "c":
            known.append(column["values"])
    return known


def register(model: Any) -> None:
    """Register the converter of an XGBoost, LightGBM or CatBoost model; ignore others."""
    if library := booster_library(model):
        need("onnxmltools", "skl2onnx")
        convert = convert_xgboost if library == "xgboost" else convert_lightgbm
    elif "catboost" in libraries_of(model):
        convert = convert_catboost
    else:
        return
    shapes, options = calculate_linear_regressor_output_shapes, None
    if not is_regressor(model):
        shapes = calculate_linear_classifier_output_shapes
        options = {"nocl": [True, False], "zipmap": [True, False, "columns"]}
        options["raw_scores"] = [True, False]
    name, parser = type(model).__name__, None if library else parse_catboost
    skl2onnx.update_registered_converter(
        type(model), name, shapes, convert, options=options, parser=parser
    )


def parse_catboost(scope: Any, model: Any, inputs: Any, custom_parsers: Any = None) -> Any:
    """Declare the outputs of CatBoost, whose classifier skl2onnx does not recognise as one."""
    operator = scope.declare_local_operator(type(model).__name__, model)
    operator.inputs = inputs
    names = ["variable"] if is_regressor(model) else ["label", "probabilities"]
    for name in names:
        kind = Int64TensorType() if name == "label" else FloatTensorType()
        operator.outputs.append(scope.declare_local_variable(name, kind))
    return operator.outputs


def convert_lightgbm(scope: Any, operator: Any, container: Any) -> None:
    """Add the nodes of a LightGBM model."""
    converter = need("onnxmltools.convert.lightgbm.operator_converters.LightGbm")
    first = len(container.nodes)
    if operator.raw_operator.booster_.params.get("reg_sqrt"):
        raise ExportError("a Brain cannot undo LightGBM's reg_sqrt=True; train without it")
    converter.convert_lightgbm(scope, operator, container)
    container.nodes[first:first] = repair_lightgbm(
        container.nodes[first:], operator.raw_operator.booster_
    )
    builder = Builder(scope, operator, container)
    if not is_regressor(operator.raw_operator) and wants_logits(builder):
        output_logits(builder, first)


def output_logits(builder: Builder, first: int) -> None:
    """Replace a classifier's trees, and the nodes after them, with the sums of their leaves."""
    nodes, classes = builder.container.nodes, builder.operator.raw_operator.classes_
    at = next(i for i in range(first, len(nodes)) if nodes[i].op_type == "TreeEnsembleClassifier")
    trees = nodes[at]
    del nodes[at:]
    builder.container._added_names_ -= set(builder.operator.output_full_names)
    attributes = {
        a.name.replace("class_", "target_"): attribute(trees, a.name)
        for a in trees.attribute
        if a.name.startswith(("nodes_", "class_"))
    }
    count = 1 if len(classes) == 2 else len(classes)
    scores = builder.add("TreeEnsembleRegressor", trees.input[0], n_targets=count, **attributes)
    finish_classifier(builder, scores, classes)


def repair_lightgbm(nodes: Sequence[Any], booster: Any) -> list[Any]:
    """Correct the thresholds of LightGBM's trees, and return the nodes that must precede them."""
    splits, waiting = [], [tree["tree_structure"] for tree in booster.dump_model()["tree_info"]]
    while waiting:
        if "split_feature" in (split := waiting.pop()):
            waiting += [split["left_child"], split["right_child"]]
            splits += [split] if split["decision_type"] == "<=" else []
    exact = np.array([split["threshold"] for split in splits], dtype=float).clip(
        -FLOAT_MAX, FLOAT_MAX
    )
    keys = zip((split["split_feature"] for split in splits), exact.astype(np.float32), strict=True)
    rounded = dict(zip(keys, at_most(exact), strict=True))
    zeros = {split["split_feature"] for split in splits if split["missing_type"] == "Zero"}
    before = []
    for node in (node for node in nodes if attribute(node, "nodes_featureids")):
        features, thresholds = thresholds_of(node)
        pairs = zip(features.tolist(), thresholds.astype(np.float32), strict=True)
        set_attribute(node, "nodes_values", [float(rounded.get(pair, pair[1])) for pair in pairs])
        if zeros:  # zero_as_missing=True
            given, node.input[0] = node.input[0], f"{node.output[0]}/present"
            fills = [np.nan if i in zeros else 0.0 for i in range(booster.num_feature())]
            before.append(
                onnx.helper.make_node(
                    "Imputer",
                    [given],
                    node.input[:1],
                    domain="ai.onnx.ml",
                    replaced_value_float=0.0,
                    imputed_value_floats=fills,
                )
            )
    return before


def convert_xgboost(scope: Any, operator: Any, container: Any) -> None:
    """Add the nodes of an XGBoost model."""
    converter = need("onnxmltools.convert.xgboost.operator_converters.XGBoost")
    # The registration outlasts an export, so this may be a model that its owner still uses.
    model = operator.raw_operator = copy.deepcopy(operator.raw_operator)
    booster = model.get_booster()
    # The converter reads XGBoost's dump, in which it understands neither the names of features
    # nor the conditions on integers and booleans.
    booster.feature_names = None
    booster.feature_types = [t if t == "c" else "q" for t in booster.feature_types or []] or None
    missing, model.missing = model.missing, np.nan
    first = len(container.nodes)
    converter.convert_xgboost(scope, operator, container)
    trees = container.nodes[first]
    if trees.op_type == "TreeEnsembleRegressor":
        # The trees take turns among the targets, but the converter adds all to the first.
        targets = attribute(trees, "n_targets")
        set_attribute(
            trees, "target_ids", [t % targets for t in attribute(trees, "target_treeids")]
        )
    if not np.isnan(missing):
        given, trees.input[0] = trees.input[0], scope.get_unique_variable_name("present")
        container.add_node(
            "Imputer",
            given,
            trees.input[0],
            op_domain="ai.onnx.ml",
            replaced_value_float=float(missing),
            imputed_value_floats=[np.nan],
        )
