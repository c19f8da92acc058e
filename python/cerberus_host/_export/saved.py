"""Load the files that XGBoost, LightGBM and CatBoost save."""

import json
import re
from pathlib import Path
from typing import Any

from cerberus_host._export.libraries import is_regressor
from cerberus_host._export.problem import ExportError, explained, need


def load(path: Path) -> Any:
    """Return the model in a file, whose first bytes show its format."""
    with explained(f"{path} cannot be loaded", "Save the model again with save_model."):
        data = path.read_bytes().removeprefix(b"\xef\xbb\xbf").lstrip()
        if re.match(rb"tree\r?\n", data):
            return load_lightgbm(data.decode())
        if re.match(rb'(?s)\{(\s*"|.{1,9})learner', data):
            return need("xgboost").Booster(model_file=bytearray(data))
        if re.match(rb'CBM1|\{\s*"(ctr_data|features_info)"', data):
            return load_catboost(path, "cbm" if data.startswith(b"CBM1") else "json")
    if data.startswith(b"\x80"):
        cause = "a Python pickle, which can run code; if you trust it, load it and pass the model"
    elif b"<PMML" in data[:4096]:
        cause = "a PMML file; run: cerberus brain import FILE --sealed"
    elif path.suffix.lower() in (".csv", ".tsv", ".xlsx"):
        cause = "a table; if it has bins and points, run: cerberus brain import FILE --sealed"
    elif re.match(rb"(?s)PK\x03\x04.{26}(model\.ini|domains/|trees/|experimental/)", data):
        cause = (
            "an H2O MOJO; write the coefficients of a GLM as a table of factors, as "
            "docs/offer/tariffs.md shows, and train trees with XGBoost or LightGBM"
        )
    elif re.match(rb"(?s)binf|.{100,200}\0{7}(gbtree|gblinear|dart)", data):
        cause = (
            "an XGBoost model in the old binary format; load it with XGBoost 1.0 to 3.0, and save "
            'it with save_model("model.json")'
        )
    elif data.startswith(b"\x08"):
        cause = "an ONNX file; run: cerberus brain import FILE --data ROWS.csv"
    else:
        cause = (
            "not a file from save_model of XGBoost (JSON or UBJSON), LightGBM or CatBoost; "
            "decompress it if necessary, or load the model and pass that"
        )
    raise ExportError(f"{path} is {cause}")


def load_lightgbm(text: str) -> Any:
    """Return a Booster. LightGBM aborts the process if the stated sizes of its trees are wrong."""
    if "\nend of trees" not in text:
        raise ValueError("the file is truncated")
    text = re.sub(r"(?m)^tree_sizes=.*\n", "", text.replace("\r\n", "\n"))
    return need("lightgbm").Booster(model_str=text)


def load_catboost(path: Path, kind: str) -> Any:
    """Return a classifier or a regressor, whose predictions are not raw scores."""
    catboost = need("catboost")
    model = catboost.CatBoost().load_model(str(path), format=kind)
    loss = catboost_loss(model).removeprefix("Multi")
    classifies = loss.startswith(("Logloss", "CrossEntropy", "Class", "Focal"))
    estimator = catboost.CatBoostClassifier if classifies else catboost.CatBoostRegressor
    return estimator(loss_function=catboost_loss(model)).load_model(str(path), format=kind)


def catboost_loss(model: Any, default: str = "RMSE") -> str:
    """Return the name of a model's loss function. A sum of models has no other settings."""
    stored = dict(model.get_metadata())
    loss = json.loads(stored.get("params", "{}")).get("loss_function")
    return str((loss or json.loads(stored.get("loss_function", "{}"))).get("type", default))


def catboost_link(model: Any) -> str:
    """Return the ONNX operator that follows the sum of a model's trees."""
    loss = catboost_loss(model)
    if not is_regressor(model):
        return "Softmax" if loss == "MultiClass" else "Sigmoid"
    # The class CatBoost predicts raw scores.
    if loss in ("Poisson", "Tweedie") and isinstance(model, need("catboost").CatBoostRegressor):
        return "Exp"
    return "Identity"
