"""Garbled rows from a real node are within their stated errors of each library's own scores."""

import io
import json
import shutil
import tempfile
import unittest
from contextlib import redirect_stdout
from pathlib import Path

import catboost
import lightgbm
import numpy as np
import pandas as pd
import xgboost
from sklearn.calibration import CalibratedClassifierCV
from sklearn.ensemble import RandomForestClassifier

import cerberus_host as cerberus
from test_exact import thresholds

DATA = Path(__file__).resolve().parents[3] / "shared/data"
TRAIN, IMPORT = slice(2400), slice(2400, 2700)
SMALL = {"n_estimators": 10, "max_depth": 3, "n_jobs": 1}

needs_data = unittest.skipUnless(DATA.is_dir(), "no data sets in ../shared/data")


def read(file, **options):
    """Return the shuffled rows of a data set, and the codes of its last column."""
    table = pd.read_csv(DATA / file, **options).sample(frac=1, random_state=1, ignore_index=True)
    table = table.astype(dict.fromkeys(table.select_dtypes(exclude="number"), "category"))
    return table.iloc[:, :-1], table.iloc[:, -1].astype("category").cat.codes.astype(int)


def spambase():
    """Return UCI's spambase, in which every fifth row lacks a tenth of its values."""
    X, y = read("spambase-train.csv", header=None)
    gaps = np.random.default_rng(0).random(X.shape) < 0.1
    gaps[X.index % 5 != 0] = False
    return X.add_prefix("c").astype(float).mask(gaps), y


def with_thresholds(model, rows):
    """Put half of the values of 100 rows on thresholds, and those of 50 one float32 beside them."""
    random = np.random.default_rng(0)
    rows = rows.reset_index(drop=True)
    splits = pd.DataFrame(thresholds(model, rows), columns=["column", "threshold"])

    for column, own in splits[splits.threshold.abs() < 1e30].groupby("column"):
        values = random.choice(own.threshold.to_numpy(float), 150)
        sides = random.choice([-np.inf, np.inf], 50)
        values[100:] = np.nextafter(values[100:].astype(np.float32), sides.astype(np.float32))

        chosen = np.flatnonzero(random.random(150) < 0.5)
        rows.loc[chosen, column] = values[chosen]
    return rows


def some_rows(X):
    """Return unseen rows, half of which have missing values if the data set has any."""
    later = X[IMPORT.stop :]
    return pd.concat([later.dropna()[:15], later[later.isna().any(axis=1)][:15]])


class Case(unittest.TestCase):
    """The tests of a class share a node, whose client accepts only garbled rows."""

    @classmethod
    def setUpClass(cls):
        """Start the node."""
        cls.directory = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        node = cerberus.LocalNode(proofs=False)
        cls.node = cls.enterClassContext(node)
        cls.client = node.client(garbled="always")

    def seal(self, name, model, X, y, **options):
        """Export a trained model with the consent, and publish it."""
        options |= {"out": self.directory, "sealed": True, "garbled": True}
        with redirect_stdout(io.StringIO()):
            module = cerberus.export(model, X[IMPORT], y[IMPORT], name, **options)
        self.client.publish_seal(module)

    def check(self, name, rows, want):
        """Compare the answers to rows with a library's numbers, and print the largest error."""
        answers = self.client.rows(name, rows)
        self.assertEqual({answer.raw["protocol"] for answer in answers}, {"garbled"})
        self.assertFalse(json.loads(self.node.run("keys", "list", "--json")), "CKKS was used")

        want = want.reshape(len(rows), -1)
        keys = list(answers[0].numbers)[: want.shape[1]]
        errors = np.abs([[a.numbers[key] for key in keys] for a in answers] - want)
        stated = np.array([[a.stated_errors[key] for key in keys] for a in answers])

        # A stated error does not cover the rounding of the library's own result.
        limits = stated + 2 * np.finfo(want.dtype).eps * np.maximum(1, np.abs(want))
        print(
            f"\n{name}: {len(rows)} rows; "
            f"largest error {errors.max():.2g}, largest stated error {stated.max():.2g}, "
            f"at most {(errors / limits).max():.1%} of a row's limit"
        )
        np.testing.assert_array_less(errors, limits)
        return answers


@needs_data
class DefaultModelsTest(Case):
    """Each model has its library's default settings, and answers 500 unseen rows."""

    def compare(self, name, model):
        """Train, seal and ask a model."""
        X, y = spambase()
        self.seal(name, model.fit(X[TRAIN], y[TRAIN]), X, y)

        rows = with_thresholds(model, X[-500:])
        self.check(name, rows, model.predict_proba(rows))

    def test_xgboost(self):
        """Its thresholds are training values."""
        self.compare("xgboost", xgboost.XGBClassifier(n_jobs=1))

    def test_lightgbm(self):
        """Its thresholds have 64 bits."""
        self.compare("lightgbm", lightgbm.LGBMClassifier(n_jobs=1, verbose=-1))

    def test_catboost(self):
        """It has a thousand symmetric trees."""
        model = catboost.CatBoostClassifier(thread_count=1, verbose=0, allow_writing_files=False)
        self.compare("catboost", model)

    def test_random_forest(self):
        """Its trees are deep and uneven, and each answer takes several parts."""
        self.compare("forest", RandomForestClassifier(random_state=0))


@needs_data
class FeaturesTest(Case):
    """Small models cover the other features of exact trees."""

    def test_categories_and_classes(self):
        """The trees test sets of categories, and have four scores."""
        # These are M. Kuhn and K. Johnson's jobs: hpc_data of the R package modeldata.
        X, y = read("tables/hpc.csv")
        model = lightgbm.LGBMClassifier(verbose=-1, **SMALL).fit(X[TRAIN], y[TRAIN])
        self.seal("classes", model, X, y)

        rows = some_rows(X)
        self.check("classes", rows, model.predict_proba(rows))

    def test_offset(self):
        """The client adds a column to the score."""
        X, _ = read("tables/credit.csv")
        y = X.pop("Amount")
        exposure = np.log(X.pop("Price"))
        model = lightgbm.LGBMRegressor(objective="poisson", verbose=-1, **SMALL)
        model.fit(X[TRAIN], y[TRAIN], init_score=exposure[TRAIN])
        self.seal("offset", model, X.assign(exposure=exposure), y, offset="exposure")

        rows = some_rows(X.assign(exposure=exposure))
        want = model.predict(rows[list(X)]) * np.exp(rows.exposure.to_numpy())
        self.check("offset", rows, want)

    def test_calibration(self):
        """A sigmoid calibrates the scores."""
        X, y = read("tables/credit.csv")
        trees = lightgbm.LGBMClassifier(verbose=-1, **SMALL)
        model = CalibratedClassifierCV(trees, ensemble=False, cv=2).fit(X[TRAIN], y[TRAIN])
        self.seal("calibrated", model, X, y)

        rows = some_rows(X)
        self.check("calibrated", rows, model.predict_proba(rows))

    def test_reasons(self):
        """No tree mixes the groups, so their effects are sums of XGBoost's own contributions."""
        X, y = read("tables/credit.csv")
        groups = {"work": ["Seniority", "Job"], "means": ["Income", "Assets"], "past": ["Records"]}
        X = X[[column for group in groups.values() for column in group]]
        model = xgboost.XGBClassifier(
            enable_categorical=True, interaction_constraints=list(groups.values()), **SMALL
        )
        self.seal("reasons", model.fit(X[TRAIN], y[TRAIN]), X, y, reasons=groups)

        rows = some_rows(X)
        answers = self.check("reasons", rows, model.predict_proba(rows))

        matrix = xgboost.DMatrix(rows, enable_categorical=True)
        shap = model.get_booster().predict(matrix, pred_contribs=True)[:, :-1]
        shap = pd.DataFrame(shap, columns=X.columns)
        got = pd.DataFrame([{r.input: r.effect for r in a.why.reasons} for a in answers])
        for name, columns in groups.items():
            np.testing.assert_allclose(got[name], shap[columns].sum(axis=1), atol=0.002)


@unittest.skipUnless(shutil.which("go"), "go is not installed")
class RulesTest(Case):
    """The tariff of `brain new` has its own code and a rules file."""

    def test_tariff(self):
        """The rows lie on both sides of each band's edge."""
        source = self.directory / "tariff"
        self.node.run("brain", "new", source, "--sealed")
        self.node.run("brain", "build", source, "--garbled", "--out", self.directory)
        self.client.publish_seal(source.with_suffix(".wasm"))

        ages = {18: 2.4, 24: 2.4, 25: 1.3, 29: 1.3, 30: 1, 69: 1, 70: 1.35, 99: 1.35}
        fuels = {"diesel": 1.1, "electric": 0.9, "petrol": 1}
        claims = {0: 0.7, 1: 1.1, 2: 1.8, np.nan: 1.2}
        values = {
            "age": list(ages),
            "fuel": list(fuels),
            "claims": list(claims),
            "power": [99, 100],
        }
        rows = pd.MultiIndex.from_product(values.values(), names=list(values)).to_frame(index=False)

        rate = 0.025 * rows.age.map(ages) * rows.fuel.map(fuels) * rows.claims.map(claims)
        rate *= np.select([rows.power < 100, rows.age < 25], [1, 1.9], 1.25)
        self.check("tariff", rows.assign(weight=1000, sum_insured=20_000), 20_000 * rate.to_numpy())
