"""Boosted trees export with every objective, and keep their library's thresholds.

With UPDATE=1, test_objectives rewrites the table in docs/reference/models.md.
"""

import io
import json
import os
import re
import tempfile
import unittest
from contextlib import redirect_stdout
from decimal import Decimal
from pathlib import Path

import catboost
import lightgbm
import mlflow
import numpy as np
import onnxmltools
import pandas as pd
import polars as pl
import xgboost
from onnxmltools.convert.common.data_types import FloatTensorType
from sklearn import ensemble
from sklearn.compose import make_column_transformer
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LogisticRegression, Ridge
from sklearn.naive_bayes import GaussianNB
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, StandardScaler

import brains
import cerberus_host as cerberus
import objectives

ROOT = Path(__file__).resolve().parents[2]
LIGHT = {"n_estimators": 20, "num_leaves": 8, "learning_rate": 0.3, "verbose": -1}
SMALL = {"n_estimators": 8, "max_depth": 3}
TRAIN, HELD_OUT, LATER = slice(600), slice(600, 850), slice(850, None)


def drivers(seed=0):
    """Return 900 rows of small integers, and a signal."""
    random = np.random.default_rng(seed)
    X = pd.DataFrame({"age": random.integers(18, 80, 900), "claims": random.integers(0, 9, 900)})
    return X, (X.claims / 4 - X.age / 30 + random.normal(0, 0.2, 900)).to_numpy()


def ledger(seed):
    """Return columns that 32-bit floats round, and a target that depends on their last digits."""
    random = np.random.default_rng(seed)
    steps = {name: random.integers(0, 24, 900) for name in ("day", "cents", "time", "id")}
    X = pd.DataFrame(
        {
            "day": 20261201 + steps["day"],
            "cents": (123456700 + steps["cents"]) / 100,
            "time": 1798569795 + steps["time"],
            "id": 400000000000 + steps["id"],
        }
    )
    return X, sum(10.0 * (step % 5) for step in steps.values())


class Case(unittest.TestCase):
    """A test that exports into a directory of its own."""

    def setUp(self):
        """Create the directory."""
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def export(self, model, X, y, **options):
        """Export a model with its held-out rows, and return the module."""
        out = tempfile.mkdtemp(dir=self.directory)
        with redirect_stdout(io.StringIO()):
            return cerberus.export(model, X[HELD_OUT], y[HELD_OUT], "model", out=out, **options)

    def assert_answers(self, module, model, rows, tolerance=1e-3):
        """Check that a Brain gives a model's numbers, and its labels where they are not tied."""
        answers = brains.ask_clear(module, pd.DataFrame(rows).rename(columns=column_name))
        self.assertEqual([a for a in answers if isinstance(a, str)], [])
        want = np.asarray(model.predict(rows)).reshape(len(rows), -1)
        if classes := [str(c) for c in getattr(model, "classes_", ())]:
            labels, want = want.ravel().astype(str), model.predict_proba(rows)
            clear = np.diff(np.sort(want))[:, -1] > 2 * tolerance
            np.testing.assert_equal(np.array([a["label"] for a in answers])[clear], labels[clear])
            if getattr(model, "objective", "") in ("binary:hinge", "binary:logitraw"):
                return
        names = classes or [name for name in answers[0] if name != "label"]
        got = [[answer[name] for name in names] for answer in answers]
        np.testing.assert_allclose(got, want, atol=tolerance * max(1, np.abs(want).max()))


def column_name(name):
    """Return the name that a Brain has for a column of an array."""
    return f"x{name}" if isinstance(name, int) else name


class ObjectiveTest(Case):
    """Each entry of module objectives."""

    def test_objectives(self):
        """An entry exports, public and sealed, or is refused by its setting, as the table says."""
        X, signal = drivers()
        listed = {}
        for estimator, kind, settings, *refusal in objectives.ENTRIES:
            y = objectives.target(kind, signal)
            model = objectives.make(estimator, settings, 6)
            name, value = next(iter(settings.items()), ("", ""))
            cells = listed.setdefault(estimator.__name__, [[], []])
            shown = (
                f"`{value}`"
                if name in ("objective", "loss", "loss_function")
                else f"`{name}={value}`"
            )
            cells[len(refusal)].append(shown if name else "default")
            with self.subTest(estimator=estimator.__name__, settings=settings):
                objectives.fit(model, X[TRAIN], y[TRAIN])
                if refusal:
                    with self.assertRaisesRegex(cerberus.ExportError, refusal[0]):
                        self.export(model, X, y)
                    continue
                self.assert_answers(self.export(model, X, y), model, X[LATER])
                self.assert_answers(self.export(model, X, y, sealed=True), model, X[LATER])
        rows = [
            f"| `{name}` | {', '.join(a)} | {', '.join(b)} |\n" for name, (a, b) in listed.items()
        ]
        table = "| estimator | exported | refused |\n| --- | --- | --- |\n" + "".join(rows)
        page = ROOT / "docs/reference/models.md"
        text = page.read_text(encoding="utf-8")
        want = re.sub(r"(?s)(?<=<!-- objectives -->\n).*(?=<!-- /objectives -->)", table, text)
        if os.environ.get("UPDATE"):
            page.write_text(text := want, encoding="utf-8")
        self.assertEqual(text, want, "run this test with UPDATE=1")

    def test_unsuitable_objectives(self):
        """A classifier without probabilities, and a regressor of classes, name their objective."""
        X, signal = drivers()
        y = objectives.target(2, signal)
        for model, message in [
            (lightgbm.LGBMClassifier(objective="huber", **LIGHT), "'huber' gives no probabilities"),
            (xgboost.XGBRegressor(objective="binary:hinge", **SMALL), "'binary:hinge' predicts"),
        ]:
            with self.assertRaisesRegex(cerberus.ExportError, message):
                self.export(model.fit(X[TRAIN], y[TRAIN]), X, y)

    def test_boosters(self):
        """The Boosters of lightgbm.train export with two classes, and with categories."""
        X, signal = drivers()
        X = X.assign(use=pd.Categorical(np.where(signal > -0.5, "work", "private")))
        for objective, kind in (("binary", 2), ("multiclass", 3), ("regression", "amount")):
            y = objectives.target(kind, signal)
            settings = {"objective": objective, "num_class": 3 if kind == 3 else 1, "verbose": -1}
            booster = lightgbm.train(settings, lightgbm.Dataset(X[TRAIN], y[TRAIN]), 8)
            answers = brains.ask_clear(self.export(booster, X, y), X[LATER])
            want = booster.predict(X[LATER]).reshape(len(answers), -1)
            name = {2: "1", 3: "2"}.get(kind, "answer")
            np.testing.assert_allclose([a[name] for a in answers], want[:, -1], atol=0.01)

    def test_early_stopping(self):
        """The trees after the best round are left out."""
        X, signal = drivers()
        noise = {"eval_set": [(X[HELD_OUT], signal[HELD_OUT] / 3)]}
        for model, more in [
            (xgboost.XGBRegressor(early_stopping_rounds=5), {"verbose": False}),
            (lightgbm.LGBMRegressor(early_stopping_rounds=5, verbose=-1), {}),
        ]:
            model.fit(X[TRAIN], signal[TRAIN], **noise, **more)
            module = self.export(model, X, model.predict(X))
            self.assert_answers(module, model, X[LATER])


class ThresholdTest(Case):
    """Dates, cents, Unix times and identifiers take the model's branches."""

    def test_libraries(self):
        """So they do in each library, behind a scaler and an imputer, and beside a category."""
        for seed, model in enumerate(
            [
                lightgbm.LGBMRegressor(**LIGHT),
                ensemble.HistGradientBoostingRegressor(max_iter=20, max_leaf_nodes=8),
                xgboost.XGBRegressor(**SMALL),
                catboost.CatBoostRegressor(iterations=20, verbose=0, allow_writing_files=False),
                ensemble.RandomForestRegressor(5, max_depth=5, random_state=0),
                ensemble.GradientBoostingRegressor(random_state=0, **SMALL),
            ]
        ):
            X, y = ledger(seed)
            numbers, mixed = list(X), X.assign(shop=np.where(y > 80, "north", "south"))
            mixed.loc[::7, "cents"] = np.nan
            for name, step, rows in [
                ("alone", None, X),
                ("scaled", make_pipeline(SimpleImputer(), StandardScaler()), mixed),
                ("passed", SimpleImputer(strategy="median"), mixed),
            ]:
                columns = make_column_transformer((step, numbers), (OneHotEncoder(), ["shop"]))
                trained = (make_pipeline(columns, model) if step else model).fit(
                    rows[TRAIN], y[TRAIN]
                )
                with self.subTest(model=type(model).__name__, steps=name):
                    module = self.export(trained, rows, trained.predict(rows), offset=False)
                    self.assert_answers(module, trained, rows)
                    self.assertNotIn("warnings", brains.read_report(module))

    def test_beside_thresholds(self):
        """Rows on a threshold and one float beside it are exact, whoever finds the leaves."""
        X, y = ledger(1)
        model = lightgbm.LGBMRegressor(**LIGHT | {"n_estimators": 6}).fit(X[TRAIN], y[TRAIN])
        splits = model.booster_.trees_to_dataframe().dropna(subset="threshold")
        rows = pd.concat(
            X[:8].astype(float).assign(**{name: np.nextafter(threshold, threshold + direction)})
            for name, threshold in zip(splits.split_feature, splits.threshold, strict=True)
            for direction in (-1, 0, 1)
        )
        for edges in ("walk", "model"):
            self.assert_answers(self.export(model, X, y, options=[f"--edges={edges}"]), model, rows)

    def test_features_that_stay_in_the_file(self):
        """Tenths behind an imputer of -1 keep their branch beside a column that is folded."""
        X, signal = drivers()
        X = X.assign(age=np.where(X.age % 11, X.age / 10, -1))
        steps = make_column_transformer(
            (SimpleImputer(missing_values=-1), ["age"]), (StandardScaler(), ["claims"])
        )
        for last, y in [
            (xgboost.XGBRegressor(n_estimators=20), signal),
            (lightgbm.LGBMRegressor(**LIGHT), signal),
            (ensemble.RandomForestClassifier(5, random_state=0), signal > -0.6),
        ]:
            model = make_pipeline(steps, last).fit(X[TRAIN], y[TRAIN] * 1)
            self.assert_answers(self.export(model, X, y * 1, options=["--edges=walk"]), model, X)

    def test_array_of_integers(self):
        """LightGBM rounds an array of integers to 32 bits, and so does its Brain."""
        X, y = ledger(2)
        X = X[["day"]].to_numpy()
        model = lightgbm.LGBMRegressor(**LIGHT).fit(X[TRAIN], y[TRAIN])
        self.assert_answers(self.export(model, X, model.predict(X)), model, X)

    def test_short_decimals(self):
        """Zero as a missing value, and thresholds such as 25.5, hold for sealed trees too."""
        X, signal = drivers()
        X = X.assign(age=X.age / 10, claims=X.claims - 2)
        for settings in ({}, {"zero_as_missing": True}):
            model = lightgbm.LGBMRegressor(**LIGHT, **settings).fit(X[TRAIN], signal[TRAIN])
            self.assert_answers(self.export(model, X, signal), model, X + np.array([0.05, 0.5]))
            self.assert_answers(self.export(model, X, signal, sealed=True), model, X[LATER])

    def test_bare_file(self):
        """A file with 32-bit thresholds is imported with a warning that names the columns."""
        X, y = ledger(3)
        X = X[["day", "cents"]].assign(age=drivers()[0].age)
        model = lightgbm.LGBMRegressor(**LIGHT).fit(X, y + X.age)
        file = onnxmltools.convert_lightgbm(
            model, initial_types=[("x", FloatTensorType([None, 3]))]
        )
        (self.directory / "model.onnx").write_bytes(file.SerializeToString())
        X.assign(price=model.predict(X)).to_csv(self.directory / "rows.csv", index=False)
        flags = [f"--data={self.directory}/rows.csv", f"--out={self.directory}", "--name=bare"]
        output = brains.command(
            "cerberus", "brain", "import", self.directory / "model.onnx", *flags, "--json"
        )
        self.assertRegex(json.dumps(json.loads(output)), "values apart in day(, | and )cents, so")


class DataTest(Case):
    """Tables as databases deliver them."""

    def test_category_west(self):
        """XGBoost exports whatever its categories are called, and an unknown one is missing."""
        X, signal = drivers()
        regions = np.random.default_rng(1).choice(["north", "south", "east", "west"], 900)
        X, y = X.assign(region=pd.Categorical(regions)), signal + (regions == "east")
        model = xgboost.XGBRegressor(enable_categorical=True, **SMALL).fit(X[TRAIN], y[TRAIN])
        module = self.export(model, X, y)
        self.assert_answers(module, model, X[LATER])
        gaps = X[LATER].assign(region=pd.Categorical([None] * 50, X.region.cat.categories))
        answers = brains.ask_clear(module, gaps.assign(region="up"))
        np.testing.assert_allclose([a["answer"] for a in answers], model.predict(gaps), atol=1e-3)

    def test_none(self):
        """A gap gets the answer of None, also without held-out gaps and behind an imputer."""
        X, signal = drivers()
        uses = np.random.default_rng(2).choice(["work", "private", None], 900)
        y = np.where(pd.isna(uses), 1, signal > -0.6)
        X = X.assign(use=pd.Series(uses, dtype=object))
        complete = X.assign(use=X.use.where(X.use.notna(), "work").astype(object))
        for rows, before in [(X, []), (complete, []), (X, [SimpleImputer(strategy="constant")])]:
            encoder = make_pipeline(*before, OneHotEncoder(handle_unknown="ignore"))
            steps = make_column_transformer((encoder, ["use"]), remainder=StandardScaler())
            model = make_pipeline(steps, LogisticRegression()).fit(X[TRAIN], y[TRAIN])
            self.assert_answers(self.export(model, rows, y), model, X[LATER])

    def test_types(self):
        """Decimals, Python's objects and nullable types are numbers, except as categories."""
        X, signal = drivers()
        rate = [Decimal(f"{n % 3}.10") for n in X.claims]
        money = [None if age % 9 == 0 else Decimal(f"{age}.25") for age in X.age]
        rows = X.assign(age=pd.Series(money, dtype=object), claims=X.claims.astype(object))
        y = pd.Series([Decimal(f"{value:.2f}") for value in signal], name="cost")
        linear = make_pipeline(SimpleImputer(), StandardScaler(), Ridge())
        encoded = make_column_transformer((OneHotEncoder(), ["rate"]), remainder=SimpleImputer())
        nullable = rows.astype(float).convert_dtypes().assign(new=pd.array(X.age < 30, "boolean"))
        for name, model, table in [
            ("linear", linear, rows),
            ("array", linear, rows.to_numpy()),
            ("trees", ensemble.HistGradientBoostingRegressor(max_iter=8), rows),
            ("category", make_pipeline(encoded, Ridge()), rows.assign(rate=rate)),
            ("nullable", lightgbm.LGBMRegressor(**LIGHT), nullable),
            ("nullable", xgboost.XGBRegressor(**SMALL), nullable),
        ]:
            with self.subTest(name):
                model.fit(table[TRAIN], signal[TRAIN])
                self.assert_answers(self.export(model, table, y), model, table[LATER])

    def test_infinite_ratios(self):
        """Trees answer an infinite number as their model does. A linear model names it."""
        X, signal = drivers()
        X = X.assign(ratio=(X.age - 40) / X.claims).dropna()
        y = (signal[X.index] + 3 * np.sign(X.ratio) * np.isinf(X.ratio)).to_numpy()
        model = lightgbm.LGBMRegressor(**LIGHT).fit(X[TRAIN], y[TRAIN])
        self.assert_answers(self.export(model, X, y), model, X)
        finite = X.assign(ratio=X.ratio.clip(-50, 50))
        module = self.export(Ridge().fit(finite, y), finite, y)
        [answer] = brains.ask_clear(module, X[np.isinf(X.ratio)][:1])
        self.assertRegex(answer, "ratio")

    def test_lazy_tables(self):
        """A query is refused with the call that runs it."""
        X, signal = drivers()
        with self.assertRaisesRegex(cerberus.ExportError, r"collect them with \.collect\(\)"):
            cerberus.export(Ridge().fit(X, signal), pl.from_pandas(X).lazy(), signal, "model")

    def test_voting_with_naive_bayes(self):
        """The refusal names the voter."""
        X, signal = drivers()
        voters = [("bayes", GaussianNB()), ("linear", LogisticRegression())]
        model = ensemble.VotingClassifier(voters, voting="soft").fit(X, signal > -0.6)
        with self.assertRaisesRegex(cerberus.ExportError, "GaussianNB.*leave that voter out"):
            self.export(model, X, signal > -0.6)


class Custom(mlflow.pyfunc.PythonModel):
    """A model that is only Python code."""

    def predict(self, context, model_input, params=None):
        """Return the rows."""
        return model_input


class MLflowTest(Case):
    """Models that MLflow has saved."""

    def test_flavours(self):
        """A directory and a loaded model export through their flavour."""
        X, signal = drivers()
        for flavour, model in [
            (mlflow.sklearn, make_pipeline(StandardScaler(), Ridge())),
            (mlflow.xgboost, xgboost.XGBRegressor(**SMALL)),
            (mlflow.lightgbm, lightgbm.LGBMRegressor(**LIGHT)),
        ]:
            path = self.directory / flavour.FLAVOR_NAME
            model.fit(X[TRAIN], signal[TRAIN])
            saved = model.booster_ if flavour is mlflow.lightgbm else model
            flavour.save_model(saved, path, pip_requirements=[])
            for given in (path, mlflow.pyfunc.load_model(str(path))):
                with self.subTest(given=given):
                    self.assert_answers(self.export(given, X, signal), model, X[LATER])

    def test_python_code(self):
        """A model without a library's flavour is refused."""
        X, signal = drivers()
        path = self.directory / "custom"
        mlflow.pyfunc.save_model(path, python_model=Custom(), pip_requirements=[])
        for given in (path, mlflow.pyfunc.load_model(str(path))):
            with self.assertRaisesRegex(cerberus.ExportError, "flavours python_function cannot"):
                self.export(given, X, signal)


if __name__ == "__main__":
    unittest.main()
