"""Trains pipelines with steps before their first weights, on made-up customers.

    pip install scikit-learn skl2onnx pandas
    python train.py

Each pipeline gets a directory with model.onnx, with rows.csv for the import, and with later.csv.
The later rows have values that the others lack, and the probability that scikit-learn answers.
"""

from __future__ import annotations

from pathlib import Path

import numpy as np
import pandas as pd
from skl2onnx import to_onnx
from skl2onnx.common.data_types import FloatTensorType, StringTensorType
from sklearn import preprocessing as steps
from sklearn.compose import make_column_transformer
from sklearn.decomposition import PCA
from sklearn.ensemble import GradientBoostingClassifier
from sklearn.feature_selection import SelectKBest
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import Pipeline, make_pipeline

HERE = Path(__file__).parent
SEED = 7
TRAINED, IMPORTED, COUNT = 400, 490, 510
AGE, HEIGHT, INCOME, WEATHER = NUMBERS = ["age (years)", "Größe", "1st income", "погода"]
TEXTS = ["town", "sales-channel", "plan", "id"]


def customers() -> tuple[pd.DataFrame, pd.Series]:
    """Makes up customers, and whether each one stays."""
    random = np.random.default_rng(SEED)
    table = pd.DataFrame(
        {
            AGE: random.integers(18, 90, COUNT).astype(float),
            HEIGHT: random.normal(170, 10, COUNT).round(1),
            INCOME: np.exp(random.normal(3, 1, COUNT)).round(1),
            WEATHER: random.normal(0, 3, COUNT).round(2),
            "children": random.integers(0, 4, COUNT).astype(float),
            "town": random.choice(["York", "Bath", "NA", "Ely"], COUNT, p=[0.4, 0.3, 0.28, 0.02]),
            "sales-channel": random.choice(["web", "mail", "phone"], COUNT),
            "plan": random.choice(["small", "large"], COUNT),
            "id": [f"c{i}" for i in range(COUNT)],
        }
    )
    score = (table[AGE] - 50) / 20 + (table[HEIGHT] - 170) * table[WEATHER] / 30
    score += np.log(table[INCOME]) - 3 + (table["town"] == "York") - (table["children"] == 2)
    return table, pd.Series(np.where(score + random.normal(0, 1, COUNT) > 0, "yes", "no"))


def save(name: str, model: Pipeline, table: pd.DataFrame, stays: pd.Series) -> None:
    """Trains a pipeline and writes its directory."""
    model.fit(table[:TRAINED], stays[:TRAINED])
    types = [(c, (StringTensorType if c in TEXTS else FloatTensorType)([None, 1])) for c in table]
    exported = to_onnx(model, initial_types=types, target_opset={"": 18, "ai.onnx.ml": 3})
    directory = HERE / name
    directory.mkdir(exist_ok=True)
    (directory / "model.onnx").write_bytes(exported.SerializeToString())
    rows = table.assign(stays=stays)[TRAINED:IMPORTED]
    rows.to_csv(directory / "rows.csv", index=False, lineterminator="\n")
    later = table[IMPORTED:].assign(label=model.predict_proba(table[IMPORTED:])[:, 1].round(6))
    later.to_csv(directory / "later.csv", index=False, lineterminator="\n")


def numbers() -> None:
    """Has each step for numbers, and drops two columns."""
    table, stays = customers()
    scale = steps.StandardScaler
    columns = make_column_transformer(
        (steps.PowerTransformer(), [INCOME, WEATHER]),
        (make_pipeline(scale(), steps.PolynomialFeatures(2)), [HEIGHT, WEATHER]),
        (make_pipeline(scale(), PCA(2), steps.Normalizer()), [AGE, HEIGHT, WEATHER]),
        (steps.KBinsDiscretizer(4, encode="onehot-dense"), [AGE]),
        (steps.Binarizer(threshold=170.1), [HEIGHT]),
        (steps.QuantileTransformer(n_quantiles=6), [INCOME]),
        (steps.MinMaxScaler(clip=True), [AGE]),
        (SelectKBest(k=1), ["children", AGE]),
    )
    table.loc[IMPORTED, [AGE, HEIGHT, WEATHER]] = [150, 170.1, 0]
    model = make_pipeline(columns, LogisticRegression(max_iter=2000))
    save("numbers", model, table[[*NUMBERS, "children", "id"]], stays)


def categories() -> None:
    """Has each encoder and imputer. Only the later rows have gaps and unseen categories."""
    table, stays = customers()
    lenient = steps.OneHotEncoder(handle_unknown="ignore")
    grouping = steps.OneHotEncoder(handle_unknown="infrequent_if_exist", min_frequency=20)
    fill = SimpleImputer(missing_values="", strategy="most_frequent")
    columns = make_column_transformer(
        (grouping, ["town", "plan"]),
        (make_pipeline(fill, lenient), ["sales-channel"]),
        (steps.OrdinalEncoder(), ["plan"]),
        (steps.TargetEncoder(), ["id"]),
        (lenient, ["children"]),
        (make_pipeline(SimpleImputer(), steps.StandardScaler()), [AGE]),
        (SimpleImputer(missing_values=-99.9), [WEATHER]),
    )
    table["id"] = [f"c{i % 5}" for i in range(COUNT)]
    table.loc[::7, WEATHER] = -99.9
    unusual = [("town", "Hull"), ("sales-channel", ""), ("sales-channel", "fax"), ("id", "c9")]
    for i, (column, value) in enumerate([*unusual, ("children", 7), (AGE, np.nan), (AGE, 900)]):
        table.loc[IMPORTED + i, column] = value
    model = make_pipeline(columns, LogisticRegression(max_iter=2000))
    save("categories", model, table[[AGE, WEATHER, "children", *TEXTS]], stays)


def trees() -> None:
    """Has trees behind an imputer, a projection and an encoder."""
    table, stays = customers()
    columns = make_column_transformer(
        (make_pipeline(SimpleImputer(), steps.StandardScaler(), PCA(2)), NUMBERS),
        (steps.OneHotEncoder(handle_unknown="ignore"), ["town"]),
    )
    for i, (column, value) in enumerate([("town", "Hull"), (AGE, np.nan), (INCOME, 1e9)]):
        table.loc[IMPORTED + i, column] = value
    boosted = GradientBoostingClassifier(n_estimators=4, max_depth=3, random_state=SEED)
    save("trees", make_pipeline(columns, boosted), table[[*NUMBERS, "town"]], stays)


if __name__ == "__main__":
    for train_one in (numbers, categories, trees):
        train_one()
