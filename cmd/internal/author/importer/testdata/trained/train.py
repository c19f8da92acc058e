"""Trains the models of this folder and exports them as people do.

    pip install scikit-learn skl2onnx onnxmltools xgboost
    python train.py

Each model gets a folder with model.onnx, with rows.csv, which it was not trained with, and with
answers.txt, which has what it answers to each of these rows, as the library computes it.
"""

from __future__ import annotations

import itertools
from pathlib import Path

import numpy as np
import pandas as pd
from onnx import ModelProto
from onnxmltools.convert.xgboost.operator_converters.XGBoost import convert_xgboost
from skl2onnx import to_onnx, update_registered_converter
from skl2onnx.common.data_types import FloatTensorType, StringTensorType
from skl2onnx.common.shape_calculator import calculate_linear_classifier_output_shapes
from sklearn.compose import ColumnTransformer
from sklearn.datasets import load_breast_cancer, load_iris, load_wine
from sklearn.ensemble import RandomForestClassifier
from sklearn.feature_extraction.text import CountVectorizer, TfidfVectorizer
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LinearRegression, LogisticRegression
from sklearn.model_selection import train_test_split
from sklearn.neural_network import MLPClassifier
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, OrdinalEncoder, StandardScaler
from xgboost import XGBClassifier

HERE = Path(__file__).parent
SEED = 7


def save(name: str, model: ModelProto, rows: pd.DataFrame, answers: np.ndarray) -> None:
    """Writes the folder of a model."""
    folder = HERE / name
    folder.mkdir(exist_ok=True)
    (folder / "model.onnx").write_bytes(model.SerializeToString())
    rows.to_csv(folder / "rows.csv", index=False, lineterminator="\n")
    (folder / "answers.txt").write_text("".join(f"{a}\n" for a in answers), encoding="utf-8")


def numbers(columns: int) -> list[tuple[str, FloatTensorType]]:
    """Returns the one input of a model that takes numbers alone."""
    return [("X", FloatTensorType([None, columns]))]


def wine() -> None:
    """Tells three cultivars apart: a scaler and a logistic regression."""
    data = load_wine(as_frame=True)
    labels = data.target.map(dict(enumerate(["first", "second", "third"])))
    x, held, y, truth = train_test_split(
        data.data, labels, test_size=89, random_state=SEED, stratify=labels
    )
    model = make_pipeline(StandardScaler(), LogisticRegression(C=0.1)).fit(x.values, y)
    exported = to_onnx(model, initial_types=numbers(x.shape[1]), options={"zipmap": False})
    save("wine", exported, held.assign(cultivar=truth), model.predict(held.values))


def tumour() -> None:
    """Tells harmless tumours from others: a scaler and a network with one hidden layer."""
    data = load_breast_cancer(as_frame=True)
    columns = [c for c in data.data.columns if c.startswith("mean")]
    labels = data.target.map({0: "malignant", 1: "benign"})
    x, held, y, truth = train_test_split(
        data.data[columns], labels, test_size=150, random_state=SEED, stratify=labels
    )
    network = MLPClassifier((6,), activation="tanh", alpha=1, max_iter=3000, random_state=SEED)
    model = make_pipeline(StandardScaler(), network).fit(x.values, y)
    exported = to_onnx(model, initial_types=numbers(len(columns)), options={"zipmap": False})
    save("tumour", exported, held.assign(tumour=truth), model.predict(held.values))


def iris() -> None:
    """Tells three species apart: boosted trees."""
    data = load_iris(as_frame=True)
    x, held, y, truth = train_test_split(
        data.data, data.target, test_size=75, random_state=SEED, stratify=data.target
    )
    model = XGBClassifier(n_estimators=6, max_depth=2, random_state=SEED).fit(x.values, y)
    update_registered_converter(
        XGBClassifier,
        "XGBClassifier",
        calculate_linear_classifier_output_shapes,
        convert_xgboost,
        options={"nocl": [True, False], "zipmap": [True, False, "columns"]},
    )
    exported = to_onnx(
        model,
        initial_types=numbers(4),
        options={"zipmap": False},
        target_opset={"": 17, "ai.onnx.ml": 3},
    )
    save("iris", exported, held.assign(species=truth), model.predict(held.values))


def petal() -> None:
    """Answers how long a petal is: a regression on numbers and on the species, a category."""
    data = load_iris(as_frame=True)
    table = pd.DataFrame(
        {
            "species": data.target.map(dict(enumerate(data.target_names))),
            "sepal_length": data.data["sepal length (cm)"],
            "petal_width": data.data["petal width (cm)"],
            "petal_length": data.data["petal length (cm)"],
        }
    )
    train, held = train_test_split(
        table, test_size=75, random_state=SEED, stratify=table["species"]
    )
    columns = ColumnTransformer(
        [
            ("category", OneHotEncoder(), ["species"]),
            ("number", StandardScaler(), ["sepal_length", "petal_width"]),
        ]
    )
    inputs = list(table.columns[:3])
    model = make_pipeline(columns, LinearRegression()).fit(train[inputs], train["petal_length"])
    kinds = [StringTensorType([None, 1]), FloatTensorType([None, 1]), FloatTensorType([None, 1])]
    exported = to_onnx(model, initial_types=list(zip(inputs, kinds, strict=True)))
    save("petal", exported, held, model.predict(held[inputs]))


def letters() -> None:
    """Tells whom a letter to a shop is for: counted words and a logistic regression."""
    wishes = {
        "repair": [
            "the lamp does not light up",
            "the clock stopped last night",
            "a wheel of the cart is broken",
            "the radio makes a strange noise",
            "the kettle leaks from below",
        ],
        "billing": [
            "you charged me twice",
            "the invoice has a wrong address",
            "i paid more than the price",
            "my refund has not come",
            "please send the receipt again",
        ],
    }
    begin = ["hello", "good morning", "dear shop", "sorry to write again", "hi there"]
    end = ["thank you", "what can i do", "please answer soon", "i need help", "kind regards", "bye"]
    table = pd.DataFrame(
        [
            (f"{b}, {wish}, {e}", who)
            for who, all_wishes in wishes.items()
            for b, wish, e in itertools.product(begin, all_wishes, end)
        ],
        columns=["letter", "desk"],
    )
    train, held = train_test_split(table, test_size=100, random_state=SEED, stratify=table["desk"])
    model = make_pipeline(CountVectorizer(), LogisticRegression())
    model.fit(train["letter"], train["desk"])
    exported = to_onnx(
        model,
        initial_types=[("letter", StringTensorType([None, 1]))],
        options={"zipmap": False},
    )
    save("letters", exported, held, model.predict(held["letter"]))


def orders() -> pd.DataFrame:
    """Makes up orders of 80 shops, and whether somebody complained. Some cells are empty."""
    random = np.random.default_rng(SEED)
    count = 700
    shop = random.integers(0, 80, count)
    days = random.integers(1, 30, count).astype(float)
    words = "lamp cable door late broken late thanks great soon price bill works".split()
    notes = [" ".join(random.choice(words, random.integers(2, 9))) for _ in range(count)]
    table = pd.DataFrame({"note": notes, "shop": [f"shop {i}" for i in shop], "days": days})
    anger = table["note"].str.count("broken|late") - table["note"].str.count("great|thanks")
    anger = anger + (days - 15) / 6 + shop % 4 - 1.5
    table["complained"] = np.where(anger > 0, "yes", "no")
    table.loc[random.random(count) < 0.1, "days"] = np.nan
    return table


def complaint() -> None:
    """Tells who complains by words, the shop and a number: a logistic regression."""
    table = orders()
    train, held = table[:600], table[600:]
    columns = ColumnTransformer(
        [
            ("words", TfidfVectorizer(sublinear_tf=True), "note"),
            ("category", OneHotEncoder(), ["shop"]),
            ("number", make_pipeline(SimpleImputer(), StandardScaler()), ["days"]),
        ]
    )
    inputs = ["note", "shop", "days"]
    model = make_pipeline(columns, LogisticRegression()).fit(train[inputs], train["complained"])
    texts, number = StringTensorType([None, 1]), FloatTensorType([None, 1])
    exported = to_onnx(
        model,
        initial_types=list(zip(inputs, (texts, texts, number), strict=True)),
        options={"zipmap": False},
    )
    save("complaint", exported, held, model.predict(held[inputs]))


def shop() -> None:
    """Tells who complains by the shop and a number: trees."""
    table = orders()[["shop", "days", "complained"]]
    train, held = table[:600], table[600:]
    columns = ColumnTransformer(
        [("category", OrdinalEncoder(), ["shop"]), ("number", SimpleImputer(), ["days"])]
    )
    inputs = ["shop", "days"]
    trees = RandomForestClassifier(5, max_depth=4, random_state=SEED)
    model = make_pipeline(columns, trees).fit(train[inputs], train["complained"])
    exported = to_onnx(
        model,
        initial_types=[("shop", StringTensorType([None, 1])), ("days", FloatTensorType([None, 1]))],
        options={"zipmap": False},
    )
    save("shop", exported, held, model.predict(held[inputs]))


if __name__ == "__main__":
    for train_one in (wine, tumour, iris, petal, letters, complaint, shop):
        train_one()
