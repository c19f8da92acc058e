"""Frames, settings and wrappers that a data scientist uses every day."""

import io
import tempfile
import unittest
import warnings
from concurrent.futures import ThreadPoolExecutor
from contextlib import redirect_stdout
from pathlib import Path

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import xgboost
from catboost import CatBoostClassifier, CatBoostRegressor
from lightgbm import LGBMClassifier, LGBMRegressor
from sklearn import preprocessing
from sklearn.calibration import CalibratedClassifierCV
from sklearn.compose import make_column_transformer
from sklearn.ensemble import (
    HistGradientBoostingClassifier,
    HistGradientBoostingRegressor,
    RandomForestClassifier,
    VotingClassifier,
)
from sklearn.frozen import FrozenEstimator
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LinearRegression, LogisticRegression, PoissonRegressor, Ridge
from sklearn.model_selection import FixedThresholdClassifier, TunedThresholdClassifierCV
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, StandardScaler

import brains
import cerberus_host as cerberus

ROWS = 900
TRAIN, HELD_OUT, LATER = slice(500), slice(500, 800), slice(800, None)
NUMBERS = ["age", "visits"]


def customers(regions=("north", "south", "east", "west"), shares=None):
    """Return made-up customers, and whether each of them stays."""
    random = np.random.default_rng(0)
    region = random.choice(len(regions), ROWS, p=shares)
    X = pd.DataFrame({name: random.integers(18, 80, ROWS) * 1.0 for name in NUMBERS})
    X["region"] = [regions[i] for i in region]
    score = (X["age"] - X["visits"]) / 15 + np.linspace(-2, 2, len(regions))[region]
    return X, (random.random(ROWS) < 1 / (1 + np.exp(-score))) * 1


def encoded(last, **settings):
    """Return a pipeline that scales the numbers and encodes the region."""
    steps = (StandardScaler(), NUMBERS), (OneHotEncoder(**settings), ["region"])
    return make_pipeline(make_column_transformer(*steps), last)


class Exporting(unittest.TestCase):
    """A test with a directory for Brains."""

    def setUp(self):
        """Create the directory."""
        self.out = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def export(self, model, X, y, name="tried", **more):
        """Export a model with the held-out rows."""
        with redirect_stdout(io.StringIO()):
            return cerberus.export(model, X[HELD_OUT], y[HELD_OUT], name, out=self.out, **more)


class EverydayTest(Exporting):
    """Each Brain gives the trained model's labels and numbers for later rows."""

    def check(self, model, X, y, later=None):
        """Train and export a model, and compare."""
        with self.subTest(model), warnings.catch_warnings(action="ignore"):
            model.fit(X[TRAIN], y[TRAIN])
            self.compare(model, self.export(model, X, y), X[LATER] if later is None else later)

    def compare(self, model, module, later):
        """Compare a Brain with a model."""
        answers = brains.ask_clear(module, later)
        self.assertEqual([answer for answer in answers if isinstance(answer, str)], [])
        names = [number["name"] for number in brains.read_report(module)["same"]["numbers"]]
        want = getattr(model, "predict_proba", model.predict)(later).reshape(len(later), -1)
        got = [[answer[name] for name in names] for answer in answers]
        np.testing.assert_allclose(got, want, atol=1e-3 * np.abs(want).max(), rtol=0)
        if hasattr(model, "predict_proba"):
            labels = [str(label) for label in np.ravel(model.predict(later))]
            self.assertEqual([answer["label"] for answer in answers], labels)

    def test_zero_as_missing(self):
        """Zeros take the branch of missing values, although no held-out row has one."""
        X, y = customers()
        zero = (X.index % 10 == 0) & ((X.index < 500) | (X.index >= 800))
        X = X.assign(age=X["age"].mask(zero, 0)).astype({"region": "category"})
        later = X[LATER].assign(visits=X["visits"].mask(X.index % 7 == 0))
        for columns in NUMBERS, [*NUMBERS, "region"]:
            model = LGBMClassifier(n_estimators=10, zero_as_missing=True, verbose=-1)
            self.check(model, X[columns], y.mask(zero, 1), later[columns])

    def test_decimals_on_thresholds(self):
        """A number midway between two training values takes the branch that it takes in float64."""
        X = pd.DataFrame({"dose": np.arange(ROWS) % 40 / 10})
        later = pd.DataFrame({"dose": (np.arange(39) * 10 + 5) / 100})
        for model in (
            LGBMRegressor(min_child_samples=2, verbose=-1),
            HistGradientBoostingRegressor(),
        ):
            self.check(model, X, X["dose"] ** 2, later)

    def test_clip(self):
        """MaxAbsScaler clips the numbers beyond the range of training."""
        X, y = customers()
        model = make_pipeline(preprocessing.MaxAbsScaler(clip=True), LogisticRegression(C=100))
        self.check(model, X[NUMBERS], y, X[NUMBERS][LATER].assign(visits=180.0))

    def test_bins_and_splines(self):
        """Bins may be sparse, and splines are constant beyond their knots."""
        X, _ = customers()
        X, y = X[NUMBERS], X["age"] + (X["visits"] - 50) ** 2 / 20
        for step in [
            preprocessing.KBinsDiscretizer(10),
            preprocessing.SplineTransformer(),
            preprocessing.SplineTransformer(degree=1, knots="quantile", include_bias=False),
        ]:
            self.check(make_pipeline(step, PoissonRegressor(alpha=0.01)), X, y, X[LATER] * 1.1)
        bins = preprocessing.KBinsDiscretizer(10)
        self.check(make_pipeline(StandardScaler(), bins, Ridge()), X / 100, y)

    def test_calibration_around_a_pipeline(self):
        """Each fold has its own scaler and encoder."""
        X, y = customers()
        trained = encoded(LogisticRegression()).fit(X[TRAIN], y[TRAIN])
        for model in [
            CalibratedClassifierCV(encoded(LogisticRegression())),
            CalibratedClassifierCV(encoded(LogisticRegression()), method="isotonic", cv=2),
            CalibratedClassifierCV(encoded(RandomForestClassifier(9, max_depth=9)), ensemble=False),
            CalibratedClassifierCV(FrozenEstimator(trained)),
        ]:
            self.check(model, X, y)

    def test_calibration_of_boosted_trees(self):
        """A calibration reads logits if the classifier has them, and otherwise probabilities."""
        X, y = customers()
        X, three = X[NUMBERS], y.mask(X["age"] > 70, 2)
        for model in (
            HistGradientBoostingClassifier(max_iter=5),
            LGBMClassifier(n_estimators=5, verbose=-1),
        ):
            self.check(CalibratedClassifierCV(model, cv=2), X, y)
            self.check(CalibratedClassifierCV(model, cv=2), X, three)
        self.check(CalibratedClassifierCV(xgboost.XGBClassifier(n_estimators=5), cv=2), X, y)

    def test_soft_voting(self):
        """Voters of one kind may have weights."""
        X, y = customers()
        forest = RandomForestClassifier(9, max_depth=9, random_state=1)
        for voters in [
            [forest, xgboost.XGBClassifier(n_estimators=9), LGBMClassifier(verbose=-1)],
            [LogisticRegression(), LogisticRegression(C=0.01), LogisticRegression(C=0.1)],
        ]:
            named = [(str(i), voter) for i, voter in enumerate(voters)]
            self.check(encoded(VotingClassifier(named, voting="soft", weights=[1, 2, 4])), X, y)
        for other, labels, cause in [
            (LogisticRegression(), y, "mixes trees with other models"),
            (LGBMClassifier(verbose=-1), y.mask(X["age"] > 70, 2), "more than two classes"),
        ]:
            model = VotingClassifier([("a", forest), ("b", other)], voting="soft")
            with self.assertRaisesRegex(cerberus.ExportError, cause):
                self.export(model.fit(X[NUMBERS], labels), X[NUMBERS], labels)

    def test_histogram_boosting(self):
        """Categories may be missing or unknown, and a Poisson loss has a link."""
        X, y = customers(tuple("abcdefg"))
        X["region"] = X["region"].mask(X.index % 9 == 0)
        later = X[LATER].replace("g", "unknown").astype({"region": "category"})
        X = X.astype({"region": "category"})
        self.check(HistGradientBoostingClassifier(max_iter=20), X, y, later)
        three = y.map({0: "no", 1: "yes"}).mask(X["age"] > 70, "old")
        self.check(HistGradientBoostingClassifier(max_iter=20), X, three, later)
        self.check(HistGradientBoostingRegressor(loss="poisson"), X, X["age"] + 20 * y, later)

    def test_catboost(self):
        """CatBoost may have gaps, several classes, and steps before it."""
        X, y = customers()
        settings = {"iterations": 30, "verbose": 0, "allow_writing_files": False}
        self.check(encoded(CatBoostClassifier(**settings)), X, y)
        three = y.map({0: "no", 1: "yes"}).mask(X["age"] > 70, "old")
        X = X[NUMBERS].assign(visits=X["visits"].mask(X.index % 9 == 0))
        self.check(CatBoostClassifier(**settings), X, three)
        self.check(CatBoostRegressor(nan_mode="Max", **settings), X, X["age"] + 20 * y)
        chosen = CatBoostClassifier(**settings).fit(X[TRAIN], y[TRAIN])
        chosen.set_probability_threshold(0.7)
        self.compare(chosen, self.export(chosen, X, y), X[LATER])

    def test_rare_categories(self):
        """Infrequent categories share an output, which unknown ones may join."""
        X, y = customers(tuple("abcdef"), [0.32, 0.32, 0.3, 0.02, 0.02, 0.02])
        later = X[LATER].assign(region=list("abcdef?abc") * 10)
        for settings in [
            {"handle_unknown": "infrequent_if_exist"},
            {"handle_unknown": "infrequent_if_exist", "drop": "first"},
            {"handle_unknown": "ignore"},
        ]:
            self.check(encoded(LogisticRegression(), min_frequency=50, **settings), X, y, later)
        self.check(encoded(LogisticRegression(), min_frequency=50), X, y)
        answers = brains.ask_clear(self.out / "tried.wasm", later[5:7])
        self.assertEqual([isinstance(answer, str) for answer in answers], [False, True])
        ordinal = preprocessing.OrdinalEncoder(min_frequency=50)
        columns = make_column_transformer((ordinal, ["region"]), remainder="passthrough")
        self.check(make_pipeline(columns, RandomForestClassifier(9)), X, y)
        X = X.assign(size=np.where(X["age"] > 50, "large", "small"))
        columns = make_column_transformer((ordinal, ["size", "region"]), remainder="passthrough")
        self.check(make_pipeline(columns, RandomForestClassifier(9)), X, y)

    def test_numbers_as_categories(self):
        """A category may be a fraction, or a code that float32 cannot hold."""
        for codes in (1.0, 2.0, 2.5, 3.0), (40000001, 40000002, 40000003):
            for unknown in "error", "ignore":
                self.check(encoded(LogisticRegression(), handle_unknown=unknown), *customers(codes))

    def test_unix_times(self):
        """The rounding of large numbers in the file is not taken for a fault of the exporter."""
        X, _ = customers()
        X = X[NUMBERS].assign(time=1_790_000_000 + X.index * 7919 % 900 * 601)
        y = X["age"] + (X["time"] - 1_790_000_000) / 5000
        model = LinearRegression().fit(X[TRAIN], y[TRAIN])
        self.compare(model, self.export(model, X, y), X[LATER])

    def test_chosen_threshold(self):
        """The label follows the threshold, also where a forest's votes equal it."""
        X, y = customers()
        words = y.map({0: "leaves", 1: "stays"})
        forest = RandomForestClassifier(4, random_state=1)
        self.check(encoded(FixedThresholdClassifier(LogisticRegression(), threshold=0.2)), X, y)
        self.check(FixedThresholdClassifier(encoded(forest), threshold=0.25), X, words)
        first = FixedThresholdClassifier(LogisticRegression(), threshold=0.2, pos_label="leaves")
        self.check(encoded(first), X, words)
        self.check(TunedThresholdClassifierCV(encoded(LogisticRegression()), scoring="f1"), X, y)

    def test_xgboost_booster(self):
        """A Booster uses all its trees, as its own predict does after early stopping."""
        X, y = customers()
        X = X[NUMBERS]
        train, held_out = (xgboost.DMatrix(X[rows], y[rows]) for rows in (TRAIN, HELD_OUT))
        for objective, name in ("binary:logistic", "1"), ("reg:squarederror", "answer"):
            with self.subTest(objective), redirect_stdout(io.StringIO()):
                booster = xgboost.train(
                    {"objective": objective},
                    train,
                    50,
                    evals=[(held_out, "")],
                    early_stopping_rounds=3,
                )
                module = self.export(booster, X, y.rename("answer"))
                got = [answer[name] for answer in brains.ask_clear(module, X[LATER])]
                np.testing.assert_allclose(
                    got, booster.predict(xgboost.DMatrix(X[LATER])), atol=1e-3
                )


class ClientTest(Exporting):
    """These tests ask a node."""

    @classmethod
    def setUpClass(cls):
        """Start the node."""
        cls.node = cls.enterClassContext(cerberus.LocalNode(proofs=False))
        cls.client = cls.enterClassContext(cls.node.client())

    def deploy(self, name, model, X, y, **more):
        """Train, export and register a model."""
        model.fit(X[TRAIN], y[TRAIN])
        self.client.register(self.export(model, X, y, name, **more))
        return self.client.model(name)

    def test_frames_keep_their_names(self):
        """Polars and Arrow tables are matched by name, with gaps and categories."""
        X, y = customers()
        X["visits"] = X["visits"].mask(X.index % 9 == 0)
        later = X[-5:].assign(id=range(5))[["id", "region", "visits", "age"]]
        for name, convert in ("polars", pl.from_pandas), ("arrow", pa.Table.from_pandas):
            columns = make_column_transformer(
                (SimpleImputer(), NUMBERS), (OneHotEncoder(), ["region"])
            )
            trained = make_pipeline(columns, LogisticRegression())
            with self.subTest(name):
                model = self.deploy(name, trained, convert(X), y)
                want = trained.predict_proba(convert(X[-5:]))
                np.testing.assert_allclose(model.predict_proba(convert(later)), want, atol=1e-3)
                answers = self.client.ask(name, convert(X[-5:].reset_index(drop=True)))
                self.assertIs(type(answers), type(convert(X)))
                with self.assertRaisesRegex(cerberus.UsageError, "lacks columns"):
                    model.predict(convert(later.rename(columns=str.upper)))

    def test_names_for_a_model_without_them(self):
        """A frame is read by position only with a warning, and a regression has no label."""
        X, _ = customers()
        model = self.deploy("unnamed", Ridge(), X[NUMBERS].to_numpy(), X["age"], summary="Ages.")
        with self.assertWarnsRegex(UserWarning, "reads the columns 'visits', 'age' by position"):
            model.predict(X[NUMBERS[::-1]][:1])
        answers = self.client.ask("unnamed", pd.DataFrame({"x0": [30], "x1": [40]}))
        self.assertEqual(list(answers), ["label", "age", "proof"])
        self.assertEqual(model.description.summary, "Ages.")

    def test_class_names(self):
        """Predictions have the model's own classes, even if a Brain cannot have them as labels."""
        X, _ = customers()
        names = ["Diabetes ", "label", "confidence", "two\nlines", '"quoted"', "Diabetes"]
        y = pd.cut(X["age"], len(names), labels=names).astype(str)
        trained = make_pipeline(StandardScaler(), LogisticRegression(C=100))
        model, later = self.deploy("names", trained, X[NUMBERS], y), X[NUMBERS][-20:]
        np.testing.assert_equal(model.classes_, trained.classes_)
        np.testing.assert_equal(model.predict(later), trained.predict(later))
        given = self.client.model("names", classes=trained.classes_)
        np.testing.assert_allclose(
            given.predict_proba(later), trained.predict_proba(later), atol=1e-3
        )

    def test_concurrent_registration(self):
        """Processes that register at the same moment take different slots."""
        X, _ = customers()
        trained = Ridge().fit(X[NUMBERS], X["age"])
        modules = [self.export(trained, X[NUMBERS], X["age"], f"racer{i}") for i in range(3)]
        clients = [self.enterContext(self.node.client()) for _ in modules]
        with ThreadPoolExecutor(len(modules)) as pool:
            slots = {r.brain for r in pool.map(cerberus.Client.register, clients, modules)}
        self.assertEqual(len(slots), len(modules))


if __name__ == "__main__":
    unittest.main()
