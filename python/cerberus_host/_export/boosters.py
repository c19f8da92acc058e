"""Make the models of XGBoost and LightGBM steps that skl2onnx can export."""

import copy
import json
from itertools import pairwise
from typing import Any

import numpy as np
import skl2onnx
from scipy.sparse import issparse
from skl2onnx.common.shape_calculator import (
    calculate_linear_classifier_output_shapes,
    calculate_linear_regressor_output_shapes,
)
from sklearn.base import is_classifier
from sklearn.compose import make_column_transformer
from sklearn.pipeline import Pipeline, make_pipeline
from sklearn.preprocessing import OrdinalEncoder

from cerberus_host._export.exporters import libraries_of
from cerberus_host._export.nodes import attribute, set_attribute
from cerberus_host._export.problem import need
from cerberus_host._export.table import Table, is_text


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
    """Register the converter of an XGBoost or LightGBM model with skl2onnx; ignore others."""
    library = booster_library(model)
    if not library:
        return
    need("onnxmltools", "skl2onnx")
    convert = convert_xgboost if library == "xgboost" else convert_lightgbm
    shapes, options = calculate_linear_regressor_output_shapes, None
    if is_classifier(model):
        shapes = calculate_linear_classifier_output_shapes
        options = {"nocl": [True, False], "zipmap": [True, False, "columns"]}
    name = type(model).__name__
    skl2onnx.update_registered_converter(type(model), name, shapes, convert, options=options)


def convert_lightgbm(scope: Any, operator: Any, container: Any) -> None:
    """Add the nodes of a LightGBM model."""
    converter = need("onnxmltools.convert.lightgbm.operator_converters.LightGbm")
    converter.convert_lightgbm(scope, operator, container)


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
