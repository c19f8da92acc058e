"""Models of scikit-learn, XGBoost and LightGBM become Brains."""

import tempfile
import unittest
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
from lightgbm import LGBMClassifier
from sklearn.compose import make_column_transformer
from sklearn.datasets import load_breast_cancer, load_diabetes
from sklearn.linear_model import LogisticRegression, Ridge
from sklearn.neural_network import MLPClassifier
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, StandardScaler
from xgboost import XGBClassifier

import cerberus_host as cerberus


class ImportTest(unittest.TestCase):
    """Each test makes a Brain in a folder of its own."""

    def setUp(self) -> None:
        """Make the folder."""
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.out = Path(folder.name)

    def export(self, model: Any, X: Any, y: Any, **more: Any) -> str:
        """Make a Brain, and return its manifest."""
        module = cerberus.export(model, X, y, "tried", out=self.out, **more)
        self.assertTrue(module.is_file())
        written = {path.name for path in self.out.iterdir()}
        self.assertEqual(written, {"tried", "tried.wasm", "tried.model"})
        return (self.out / "tried" / "manifest.json").read_text(encoding="utf-8")

    def test_scaled_classifier(self) -> None:
        """A pipeline on a DataFrame keeps the names of the columns."""
        X, y = load_breast_cancer(return_X_y=True, as_frame=True)
        model = make_pipeline(StandardScaler(), LogisticRegression()).fit(X[:300], y[:300])
        self.assertIn("mean concavity", self.export(model, X[300:], y[300:]))

    def test_regression(self) -> None:
        """Numbers without names are taken too."""
        X, y = load_diabetes(return_X_y=True)
        self.export(Ridge(0.01).fit(X[:200], y[:200]), X[200:], y[200:])

    def test_network(self) -> None:
        """A small network has its curve replaced."""
        X, y = load_breast_cancer(return_X_y=True)
        model = make_pipeline(StandardScaler(), MLPClassifier((8,), max_iter=400, random_state=1))
        self.export(model.fit(X[:300], y[:300]), X[300:], y[300:], options=["--agree=0.95"])

    def test_categories(self) -> None:
        """Texts stay what the client answers with."""
        X, y = people(700)
        columns = make_column_transformer(
            (OneHotEncoder(), ["town"]), (StandardScaler(), ["age", "income"])
        )
        model = make_pipeline(columns, LogisticRegression()).fit(X[:300], y[:300])
        manifest = self.export(model, X[300:], y[300:])
        for name in ("town", "Kyōto", "age"):
            self.assertIn(name, manifest)

    def test_xgboost(self) -> None:
        """Trees of XGBoost, trained with named columns, which stay."""
        X, y = load_breast_cancer(return_X_y=True, as_frame=True)
        model = XGBClassifier(n_estimators=10, max_depth=3, n_jobs=1).fit(X[:300], y[:300])
        self.export(model, X[300:], y[300:], options=["--edges=model"])
        self.assertEqual(model.get_booster().feature_names, list(X.columns))

    def test_lightgbm(self) -> None:
        """Trees of LightGBM."""
        X, y = load_breast_cancer(return_X_y=True)
        model = LGBMClassifier(n_estimators=10, max_depth=3, n_jobs=1, verbose=-1)
        self.export(model.fit(X[:300], y[:300]), X[300:], y[300:], options=["--edges=model"])


def people(count: int) -> tuple[pd.DataFrame, pd.Series]:
    """Return made-up people, and whether they rent."""
    random = np.random.default_rng(3)
    towns = np.array(["Kyōto", "Bern", "Lima"])[random.integers(0, 3, count)]
    age, income = random.integers(18, 80, count), random.normal(50, 12, count)
    rents = (towns == "Bern") * 20 + income - age > 5
    frame = pd.DataFrame({"town": pd.Categorical(towns), "age": age, "income": income})
    return frame, pd.Series(np.where(rents, "rents", "owns"), name="home")


if __name__ == "__main__":
    unittest.main()
