"""Make boosted trees steps that skl2onnx can export, with the way they read their features."""

import json
from typing import Any

import numpy as np
import skl2onnx
from scipy.sparse import issparse
from skl2onnx.common.data_types import FloatTensorType, Int64TensorType
from skl2onnx.common.shape_calculator import (
    calculate_linear_classifier_output_shapes,
    calculate_linear_regressor_output_shapes,
)
from sklearn.base import BaseEstimator, ClassifierMixin, RegressorMixin
from sklearn.compose import make_column_transformer
from sklearn.pipeline import Pipeline, make_pipeline
from sklearn.preprocessing import OrdinalEncoder

from cerberus_host._export import catboosts, encoders, ensembles, wrappers
from cerberus_host._export.builder import Builder
from cerberus_host._export.codes import check_codes, unnamed_features
from cerberus_host._export.libraries import (
    booster_library,
    is_regressor,
    libraries_of,
    parts,
)
from cerberus_host._export.nodes import append_node, attribute, is_wide, sort_nodes, tree_nodes
from cerberus_host._export.problem import need
from cerberus_host._export.table import Table, is_text


class BoosterRegressor(RegressorMixin, BaseEstimator):  # type: ignore[misc]
    """A Booster from lightgbm.train, as an estimator."""

    def __init__(self, booster_: Any) -> None:
        """Hold the Booster under the name that LightGBM's estimators use."""
        self.booster_ = booster_

    def predict(self, X: Any) -> Any:
        """Return the Booster's numbers."""
        return self.booster_.predict(X)


class BoosterClassifier(ClassifierMixin, BaseEstimator):  # type: ignore[misc]
    """A Booster from lightgbm.train whose numbers are probabilities of classes."""

    def __init__(self, booster_: Any) -> None:
        """Hold the Booster, whose classes are numbered."""
        self.booster_, self.classes_ = (
            booster_,
            np.arange(max(2, booster_.num_model_per_iteration())),
        )

    def predict_proba(self, X: Any) -> Any:
        """Return a column for each class."""
        shares = self.booster_.predict(X)
        return shares if shares.ndim > 1 else np.stack([1 - shares, shares], axis=1)

    def predict(self, X: Any) -> Any:
        """Return the most likely classes."""
        return self.predict_proba(X).argmax(axis=1)


def estimator_of(booster: Any) -> Any:
    """Return a Booster from xgboost.train or lightgbm.train as an estimator."""
    if booster_library(booster) == "lightgbm":
        objective = ensembles.lightgbm_dump(booster).get("objective", "")
        classifies = objective.startswith(("binary", "multiclass"))
        return (BoosterClassifier if classifies else BoosterRegressor)(booster)
    booster, xgboost = booster.copy(), need("xgboost")
    booster.set_attr(scikit_learn=None)
    objective = json.loads(booster.save_config())["learner"]["objective"]["name"]
    classifies = objective.startswith(("binary:logistic", "binary:hinge", "multi:"))
    estimator = (xgboost.XGBClassifier if classifies else xgboost.XGBRegressor)()
    estimator.load_model(bytearray(booster.save_raw()))
    return estimator.set_params(enable_categorical="c" in (booster.feature_types or ()))


def prepare(model: Any, X: Any, table: Table) -> Any:
    """Return a model that states how its booster reads sparse matrices, integers and categories."""
    steps, last = wrappers.split(model)
    library = booster_library(last)
    hashed = "catboost" in libraries_of(last) and last.get_cat_feature_indices()
    if not (library or hashed):
        return model
    features = wrappers.transform(steps, X)
    if hashed:
        codes = encoders.Categories(catboosts.find_categories(last, features))
        return wrappers.joined([*steps, codes], last)
    if library == "xgboost" and issparse(features):
        last.missing = 0.0  # XGBoost takes the zeros of a sparse matrix for missing values.
    # LightGBM converts an array of integers to 32-bit floats, but not a DataFrame of them.
    last.reads_integers_ = isinstance(features, np.ndarray) and features.dtype.kind in "iu"
    kinds = features.dtypes if hasattr(features, "iloc") else ()
    positions = [i for i, kind in enumerate(kinds) if kind.name == "category"]
    if not (positions if steps else any(map(is_text, table.inputs.values()))):
        return model if steps else last
    if library == "xgboost":
        check_codes(unnamed_features(last), features)
        known = ensembles.xgboost_categories(last, features)
    else:
        known = last.booster_.pandas_categorical
    if steps:
        codes = encoders.Categories(dict(zip(positions, known, strict=True)))
        return wrappers.joined([*steps, codes], last)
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


def truncate_codes(graph: Any, last: Any, width: int) -> None:
    """Round the features that trees test for equality, as the library does with a category's code.

    LightGBM rounds toward zero. XGBoost does too, but rejects every negative code, so it rounds
    down.
    """
    libraries = set(filter(None, map(booster_library, parts(last))))
    for node in tree_nodes(graph) if libraries else ():
        tests = zip(
            attribute(node, "nodes_modes"), attribute(node, "nodes_featureids"), strict=True
        )
        if not (coded := [feature for mode, feature in tests if mode == b"BRANCH_EQ"]):
            continue
        features, zero = node.input[0], np.zeros(1, float if is_wide(node) else np.float32)
        rounded = append_node(graph, "Floor", features)
        if "lightgbm" in libraries:
            negative = append_node(graph, "Less", features, zero)
            raised = append_node(graph, "Ceil", features)
            rounded = append_node(graph, "Where", negative, raised, rounded)
        mask = np.isin(np.arange(width), coded)
        node.input[0] = append_node(graph, "Where", mask, rounded, features)
        sort_nodes(graph)


def with_encoder(model: Any) -> Any:
    """Make the encoder inside a HistGradientBoosting with categories a step of a pipeline."""
    if isinstance(model, Pipeline):
        name, last = model.steps[-1]
        model.steps[-1] = name, with_encoder(last)
        return model
    if not isinstance(model, ensembles.HISTOGRAMS) or model.is_categorical_ is None:
        return model
    encoder = model._preprocessor
    encoder.transformers_ = [
        (name, "passthrough" if name == "numerical" else step, columns)
        for name, step, columns in encoder.transformers_
    ]
    encoder.transformers = encoder.transformers_
    return make_pipeline(encoder, model)


def convert(scope: Any, operator: Any, container: Any) -> None:
    """Add the nodes of a boosted model."""
    model = operator.raw_operator
    ensembles.reader_of(model)(model).write(Builder(scope, operator, container))


def register(model: Any) -> None:
    """Register the converter of an XGBoost, LightGBM or CatBoost model; ignore others."""
    catboost = "catboost" in libraries_of(model)
    if not (catboost or booster_library(model)):
        return
    shapes, options = calculate_linear_regressor_output_shapes, None
    if not is_regressor(model):
        shapes = calculate_linear_classifier_output_shapes
        options = {"nocl": [True, False], "zipmap": [True, False, "columns"]}
        options["raw_scores"] = [True, False]
    name, parser = type(model).__name__, parse_catboost if catboost else None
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
