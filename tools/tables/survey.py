"""The survey: 22 models with their libraries' default settings, on ordinary tables."""

import functools
import gzip
import json
from pathlib import Path
from typing import Any, NamedTuple

import catboost
import lightgbm
import numpy as np
import pandas as pd
import xgboost
from sklearn import ensemble

EXPORT_ROWS = 600
LIBRARIES = ("xgboost", "lightgbm", "catboost", "forest")
MODELS = [
    f"{table}-{library}"
    for table in ("spambase", "credit", "ratios", "ames", "floats30")
    for library in LIBRARIES
] + ["floats100-xgboost", "floats100-lightgbm"]

RATIOS = [("Amount", "Price"), ("Expenses", "Income"), ("Amount", "Time"), ("Amount", "Income")]


class Part(NamedTuple):
    """Some rows of a table, and their targets."""

    x: pd.DataFrame
    y: Any


class Trained(NamedTuple):
    """A model, the rows and targets for its export, and rows that it has not seen."""

    model: Any
    known: pd.DataFrame
    targets: Any
    unseen: pd.DataFrame


@functools.cache
def components(directory: Path) -> pd.DataFrame:
    """Return 100 principal components of MNIST, and a label of which a tenth is wrong."""
    digits = []
    for digit in range(10):
        with gzip.open(directory / f"mnist/train10k-{digit}.json.gz") as file:
            digits.append(np.reshape(json.load(file)["data"], (-1, 28 * 28)))

    pixels = np.concatenate(digits).astype(float)
    pixels -= pixels.mean(axis=0)
    _, vectors = np.linalg.eigh(pixels.T @ pixels)
    table = pd.DataFrame(pixels @ vectors[:, ::-1][:, :100]).add_prefix("c")

    high = np.repeat(np.arange(10) >= 5, [len(images) for images in digits])
    flipped = np.random.default_rng(0).random(len(table)) < 0.1
    return table.assign(label=(high != flipped).astype(int))


def read(directory: Path, name: str) -> pd.DataFrame:
    """Return a table of numbers whose last column is the target. Categories become their codes."""
    if name.startswith("floats"):
        columns = int(name.removeprefix("floats"))
        return components(directory).iloc[:, [*range(columns), -1]]
    if name == "spambase":
        return pd.read_csv(directory / "spambase-train.csv", header=None).add_prefix("c")

    table = pd.read_csv(directory / "tables" / ("ames.csv" if name == "ames" else "credit.csv"))
    if name == "ratios":
        for above, below in RATIOS:
            table.insert(0, f"{above}_per_{below}", table[above] / table[below])
    for column in table.select_dtypes(exclude="number"):
        table[column] = table[column].astype("category").cat.codes
    return table


def untrained(library: str, *, regression: bool, **settings: Any) -> Any:
    """Return a model with default settings, apart from the given ones and its seed."""
    module, prefix, quiet = {
        "xgboost": (xgboost, "XGB", {"n_jobs": 1, "random_state": 3}),
        "lightgbm": (lightgbm, "LGBM", {"n_jobs": 1, "random_state": 3, "verbose": -1}),
        "catboost": (catboost, "CatBoost", {"verbose": 0, "allow_writing_files": False}),
        "forest": (ensemble, "RandomForest", {"random_state": 3}),
    }[library]
    kind = "Regressor" if regression else "Classifier"
    return getattr(module, prefix + kind)(**quiet, **settings)


def split(directory: Path, name: str) -> list[Part]:
    """Return a table's rows for training, for the export, and the rest.

    Training gets three fifths of them, or 2,400 rows of spambase.
    """
    table = read(directory, name).sample(frac=1, random_state=1, ignore_index=True)
    x, y = table.iloc[:, :-1].astype(float), table.iloc[:, -1].to_numpy()

    count = 2400 if name == "spambase" else len(table) * 3 // 5
    parts = slice(count), slice(count, count + EXPORT_ROWS), slice(count + EXPORT_ROWS, None)
    return [Part(x[part], y[part]) for part in parts]


def train(directory: Path, name: str, **settings: Any) -> Trained:
    """Train one of MODELS."""
    data, library = name.split("-")
    training, known, unseen = split(directory, data)
    model = untrained(library, regression=data == "ames", **settings).fit(*training)
    return Trained(model, known.x, known.y, unseen.x)
