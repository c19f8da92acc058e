"""Everyday pipelines become Brains that answer later rows as the trained models do."""

import io
import json
import pickle
import tempfile
import unittest
from contextlib import redirect_stdout
from pathlib import Path

import numpy as np
import pandas as pd
from lightgbm import LGBMClassifier, LGBMRegressor
from sklearn.calibration import CalibratedClassifierCV
from sklearn.compose import TransformedTargetRegressor, make_column_transformer
from sklearn.ensemble import RandomForestClassifier, RandomForestRegressor
from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LogisticRegression, Ridge
from sklearn.model_selection import GridSearchCV
from sklearn.neural_network import MLPRegressor
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import FunctionTransformer, OneHotEncoder, OrdinalEncoder, StandardScaler
from xgboost import XGBClassifier, XGBRegressor

import brains
import cerberus_host as cerberus

ROWS = 640
TRAIN, HELD_OUT, LATER = slice(300), slice(300, 600), slice(600, None)
TOWNS = ["Bern", "Kyōto", "Lima", "Oslo", "São Paulo", "Αθήνα", "Москва", "東京"]


class PipelineTest(unittest.TestCase):
    """The rows describe made-up people, whose rent follows from their town, age and income."""

    def setUp(self):
        """Make the rows."""
        self.out = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.random = random = np.random.default_rng(1)
        town = random.integers(len(TOWNS), size=ROWS)
        age, income = random.integers(18, 80, ROWS), random.normal(50, 12, ROWS)
        self.X = pd.DataFrame({"town": np.array(TOWNS)[town], "age": age, "income": income})
        self.rent = pd.Series(town % 3 * 20 + income - age + random.normal(0, 5, ROWS), name="rent")
        self.rents = (self.rent > 20).astype(int)

    def gaps(self, name):
        """Empty a fifth of a column."""
        self.X[name] = self.X[name].mask(self.random.random(ROWS) < 0.2)

    def check(self, model, X, y):
        """Train and export the model, and compare the Brain's numbers for later rows with its."""
        model.fit(X[TRAIN], y[TRAIN])
        self.check_trained(model, X, y)

    def check_trained(self, model, X, y):
        """Export a trained model, which must not change, and compare."""
        predict = getattr(model, "predict_proba", model.predict)
        want = predict(X[LATER]).reshape(len(X[LATER]), -1)
        before = pickle.dumps(model)
        with redirect_stdout(io.StringIO()):
            module = cerberus.export(model, X[HELD_OUT], y[HELD_OUT], "tried", out=self.out)
        self.assertEqual(pickle.dumps(model), before)
        report = brains.read_report(module)
        self.assertEqual(report["reference"], "original")
        answers = brains.ask_clear(module, X[LATER])
        self.assertEqual([answer for answer in answers if isinstance(answer, str)], [])
        got = [[answer[n["name"]] for n in report["same"]["numbers"]] for answer in answers]
        np.testing.assert_allclose(got, want, atol=1e-3 * np.abs(want).max(), rtol=0)

    def test_isotonic_calibration(self):
        """The Brain interpolates between the calibration's points, which the ONNX file does not."""
        model = CalibratedClassifierCV(LogisticRegression(), method="isotonic")
        self.check(model, self.X[["age", "income"]], self.rents)

    def test_boosters_in_pipelines(self):
        """XGBoost takes the zeros of a sparse matrix for missing values, and LightGBM does not."""
        for last, y in [
            (XGBClassifier(n_estimators=10), self.rents),
            (XGBRegressor(n_estimators=10), self.rent),
            (LGBMClassifier(n_estimators=10, verbose=-1), self.rents),
        ]:
            columns = make_column_transformer(
                (OneHotEncoder(), ["town"]), (StandardScaler(), ["age"]), sparse_threshold=1
            )
            with self.subTest(type(last).__name__):
                self.check(make_pipeline(columns, last), self.X, y)

    def test_category_columns(self):
        """Categories keep the codes of training, even if X lists them in another order."""
        self.gaps("town")
        self.X["decade"] = pd.Categorical(self.X.pop("age") // 10)
        X = self.X.astype({"town": "category"})
        reordered = X.assign(town=X["town"].cat.reorder_categories(TOWNS[::-1]))
        for model in [
            LGBMRegressor(n_estimators=10, min_data_per_group=5, verbose=-1),
            XGBRegressor(n_estimators=10, enable_categorical=True),
        ]:
            with self.subTest(type(model).__name__):
                self.check_trained(model.fit(X[TRAIN], self.rent[TRAIN]), reordered, self.rent)

    def test_missing_categories(self):
        """A missing category is imputed, is a category of its own, or stays missing."""
        self.gaps("town")
        for steps, last in [
            ([SimpleImputer(strategy="most_frequent"), OneHotEncoder()], Ridge()),
            ([SimpleImputer(strategy="constant"), OneHotEncoder()], Ridge()),
            ([OneHotEncoder()], Ridge()),
            ([OrdinalEncoder()], RandomForestRegressor(5, random_state=1)),
        ]:
            columns = make_column_transformer(
                (make_pipeline(*steps), ["town"]), remainder="passthrough"
            )
            with self.subTest(steps):
                self.check(make_pipeline(columns, last), self.X, self.rent)

    def test_dropped_columns(self):
        """Dropped columns may have any type, and X may lack them or be in another order."""
        X = self.X.assign(day=pd.Timestamp("2026-01-02"), tags=[["a"]] * ROWS, id=range(ROWS))
        columns = make_column_transformer((StandardScaler(), X.columns.isin(["age", "income"])))
        model = make_pipeline(columns, Ridge()).fit(X[TRAIN], self.rent[TRAIN])
        self.check_trained(model, X[["tags", "income", "day", "town", "age"]], self.rent)
        manifest = json.loads((self.out / "tried" / "manifest.json").read_text(encoding="utf-8"))
        self.assertEqual([f["keys"][""] for f in manifest["request"]], [["age", "income"]])

    def test_column_names(self):
        """Columns keep their names, even those that the exporter gives to other tensors."""
        X = self.X.set_axis(["città (IT)", "年齢", "probabilities"], axis=1)
        columns = make_column_transformer(
            (OneHotEncoder(), ["città (IT)"]), remainder=StandardScaler()
        )
        self.check(make_pipeline(columns, LogisticRegression()), X, self.rents)

    def test_texts(self):
        """Words are found in every script, with no need for a system locale."""
        words = np.array(["Störung", "ÜBEL", "ΟΔΟΣ", "Счёт", "注文", "the", "a", "İyi", "late"])
        chosen = self.random.integers(len(words), size=(ROWS, 6))
        X = pd.Series([" ".join(words[row]) for row in chosen], name="ticket")
        y = pd.Series((chosen < 4).sum(axis=1) > 2)
        for settings in [
            {},
            {"sublinear_tf": True},
            {"ngram_range": (1, 2), "stop_words": "english"},
        ]:
            with self.subTest(settings):
                self.check(make_pipeline(TfidfVectorizer(**settings), LogisticRegression()), X, y)

    def test_forest_with_gaps(self):
        """A missing value takes its branch, also in a column that had none in training."""
        self.gaps("income")
        X = self.X[["age", "income"]].astype(float)
        X.loc[620:, "age"] = np.nan
        self.check(RandomForestClassifier(11, random_state=1), X, self.rents)

    def test_forest_behind_scaler(self):
        """A scaled integer that lies on a threshold takes the same branch as in scikit-learn."""
        X = pd.DataFrame({"born": 2026 - self.X["age"], "income": self.X["income"].round()})
        model = make_pipeline(StandardScaler(), RandomForestRegressor(10, random_state=1))
        self.check(model, X, self.rent)

    def test_several_outputs(self):
        """Each target of a regression is a number of the answer."""
        X = self.X[["age", "income"]]
        y = pd.DataFrame({"rent": self.rent, "savings": X["income"] + X["age"]})
        for last in [
            Ridge(),
            RandomForestRegressor(5, random_state=1),
            XGBRegressor(n_estimators=5),
            MLPRegressor(hidden_layer_sizes=(), learning_rate_init=0.5, random_state=1),
        ]:
            with self.subTest(type(last).__name__):
                self.check(make_pipeline(StandardScaler(), last), X, y)

    def test_wrapped_regressors(self):
        """A search exports its best model, and the client computes NumPy's functions."""
        X, y = self.X[["age", "income"]], self.rent + 100
        for model in [
            GridSearchCV(XGBRegressor(n_estimators=5), {"max_depth": [1, 2]}, cv=2),
            TransformedTargetRegressor(Ridge(), func=np.log1p, inverse_func=np.expm1),
            TransformedTargetRegressor(Ridge(), transformer=StandardScaler()),
            make_pipeline(FunctionTransformer(np.log1p), Ridge()),
        ]:
            with self.subTest(model):
                self.check(model, X, y)


if __name__ == "__main__":
    unittest.main()
