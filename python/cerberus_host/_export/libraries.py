"""Tell which library a model belongs to and what kind of model it is, without importing any."""

import os
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from cerberus_host._export.problem import ExportError, explained, need

# The newest opset that both the exporters and the importer support.
OPSET = 17

# The exporter of each library. The boosting libraries come first, because their models can derive
# from scikit-learn's classes.
EXPORTERS = {
    "xgboost": "cerberus_host",
    "lightgbm": "cerberus_host",
    "catboost": "cerberus_host",
    "torch": "torch.onnx",
    "keras": "Keras",
    "sklearn": "skl2onnx",
}

# The flavours of MLflow that hold a model of these libraries.
FLAVOURS = (
    "sklearn",
    "xgboost",
    "lightgbm",
    "catboost",
    "statsmodels",
    "pytorch",
    "keras",
    "tensorflow",
)

# The objectives of XGBoost with which a classifier has no probabilities, and the score above which
# it predicts the second class.
MARGINS = {"binary:hinge": 0.0, "binary:logitraw": 0.5}


def libraries_of(model: Any) -> set[str]:
    """Return the packages that define a model's class and its base classes."""
    return {c.__module__.split(".")[0] for c in type(model).__mro__}


def library_of(model: Any) -> str:
    """Return the name of the library that a model belongs to."""
    for name in EXPORTERS:
        if name in libraries_of(model):
            return name
    raise ExportError(
        f"{type(model).__name__} is not a scikit-learn, PyTorch, Keras, XGBoost, LightGBM or "
        "CatBoost model; export it as ONNX yourself, or a GLM as PMML or as a table of factors, "
        "and run: cerberus brain import"
    )


def booster_library(model: Any) -> str | None:
    """Return "xgboost" or "lightgbm" for an estimator of that library, or with its Booster."""
    found = libraries_of(getattr(model, "booster_", model)) | libraries_of(model)
    return next((name for name in ("xgboost", "lightgbm") if name in found), None)


def last_step(model: Any) -> Any:
    """Return the final estimator of a pipeline, or the model itself."""
    if type(model).__name__ == "WithOffset":
        return last_step(model.model)
    return last_step(model.steps[-1][1]) if hasattr(model, "named_steps") else model


def parts(value: Any) -> Iterator[Any]:
    """Yield an estimator and the estimators in its public attributes."""
    if isinstance(value, (list, tuple)):
        for element in value:
            yield from parts(element)
    elif hasattr(value, "get_params") and not isinstance(value, type):
        yield value
        yield from parts([v for name, v in vars(value).items() if not name.startswith("_")])


def is_regressor(model: Any) -> bool:
    """Report whether a model with scikit-learn's interface predicts numbers, as a ranker does."""
    model = last_step(model)
    if any(c.__name__ == "Adapter" for c in type(model).__mro__):
        return not hasattr(model, "classes_")
    if booster_library(model) or "catboost" in libraries_of(model):
        return not hasattr(model, "predict_proba")
    return bool(need("sklearn.base").is_regressor(model))


def is_ranking(model: Any) -> bool:
    """Report whether a model's numbers only order the rows, and do not estimate its targets."""
    last = last_step(model)
    settings = getattr(getattr(last, "booster_", None), "params", {})
    objective = str(getattr(last, "objective", None) or settings.get("objective"))
    return type(last).__name__.endswith("Ranker") or "rank" in objective or "survival" in objective


def has_probabilities(model: Any) -> bool:
    """Report whether a classifier's predict_proba exists and deserves its name."""
    last = last_step(getattr(model, "best_estimator_", model))
    return hasattr(model, "predict_proba") and str(getattr(last, "objective", "")) not in MARGINS


def from_mlflow(model: Any) -> Any:
    """Return the model inside a loaded MLflow model or its directory, and any other as it is."""
    if isinstance(model, str | os.PathLike):
        uri = os.fspath(model)
        if ":/" not in uri and not Path(uri).exists():
            raise ExportError(f"there is no file or directory {uri}; pass a model or its path")
        mlflow = need("mlflow")
        with explained(f"{uri} cannot be loaded", "Pass a model, or an MLflow model's directory."):
            flavours = mlflow.models.Model.load(uri).flavors
            name = next((name for name in FLAVOURS if name in flavours), None)
            if name:
                return need(f"mlflow.{name}").load_model(uri)
    elif "mlflow" not in libraries_of(model):
        return model
    elif (flavours := model.metadata.flavors).keys() & set(FLAVOURS):
        return model.get_raw_model()
    raise ExportError(
        f"an MLflow model with the flavours {', '.join(flavours)} cannot be exported; pass the "
        f"model inside it, or save that with one of {', '.join(FLAVOURS)}"
    )
