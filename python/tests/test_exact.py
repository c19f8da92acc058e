"""Sealed models give the trained model's own answer, also beside thresholds and far from rows."""

import io
import json
import unittest
import warnings
from contextlib import redirect_stdout

import catboost
import lightgbm
import numpy as np
import pandas as pd
import xgboost
from sklearn import ensemble, impute, linear_model, neural_network, pipeline, preprocessing

import brains
import cerberus_host as cerberus
from test_boosters import LIGHT, SMALL, TRAIN, Case, ledger


def table():
    """Return amounts with cents, counts, ratios and gaps, and a label that depends on them."""
    random = np.random.default_rng(0)
    X = pd.DataFrame(
        {
            "amount": random.integers(-5000, 5000, 900) / 100,
            "count": random.integers(-2, 6, 900).astype(float),
            "ratio": random.normal(size=900),
            "age": np.where(random.random(900) < 0.2, np.nan, random.integers(18, 90, 900)),
        }
    )
    signal = X.amount / 30 + (X["count"] == 0) + X.ratio + X.age.fillna(70) / 30 - 2
    return X, (signal + random.normal(0, 0.3, 900) > 0).astype(int)


def thresholds(model, X):
    """Return the pairs of a column and a threshold, as the model's own library lists them."""
    if isinstance(model, xgboost.XGBModel):
        splits = model.get_booster().trees_to_dataframe().dropna(subset="Split")
        return zip(splits.Feature, splits.Split, strict=True)
    if isinstance(model, lightgbm.LGBMModel):
        splits = model.booster_.trees_to_dataframe().dropna(subset="threshold")
        return zip(splits.split_feature, splits.threshold, strict=True)
    if isinstance(model, catboost.CatBoost):
        return [(X.columns[i], b) for i, borders in model.get_borders().items() for b in borders]
    if hasattr(model, "_predictors"):
        nodes = np.concatenate([tree.nodes for stage in model._predictors for tree in stage])
        nodes = nodes[nodes["is_leaf"] == 0]
        return zip(X.columns[nodes["feature_idx"]], nodes["num_threshold"], strict=True)
    trees = [estimator.tree_ for estimator in model.estimators_]
    pairs = [pair for t in trees for pair in zip(t.feature, t.threshold, strict=True)]
    return [(X.columns[feature], threshold) for feature, threshold in pairs if feature >= 0]


def hard_rows(model, X):
    """Return rows on thresholds and one float beside them, and rows with extreme numbers."""
    changes = [
        (name, float(np.nextafter(kind(t), kind(to))))
        for name, t in sorted(set(thresholds(model, X)))
        if abs(t) < 1e30
        for kind in (np.float32, np.float64)
        for to in (-np.inf, t, np.inf)
    ]
    changes += [(name, v) for name in X for v in (0.0, -0.0, 1e-45, -1e-45, 3e38, -3e38, 0.123)]
    rows = X.sample(len(changes), replace=True, random_state=0).astype(float)
    rows = rows.reset_index(drop=True)
    for i, (name, value) in enumerate(changes):
        rows.loc[i, name] = value
    return rows


def assert_stated(case, answers, model, rows, kind):
    """Check that the answers are of a kind, and within their stated errors of the model's."""
    want = getattr(model, "predict_proba", model.predict)(rows).reshape(len(rows), -1)
    for answer, numbers in zip(answers, want, strict=True):
        case.assertEqual(answer.raw["precision"]["model"], kind)
        for (key, got), number in zip(answer.numbers.items(), numbers, strict=False):
            limit = answer.stated_errors[key] + 1e-6 * max(1, abs(number))
            case.assertLessEqual(abs(got - number), limit, json.dumps(answer.raw))


class ExactTest(Case):
    """Each library is compared in the clear on all hard rows, and under encryption on some."""

    def check(self, client, name, model, X, y):
        """Seal a model, and ask it single rows, a short table and a long block."""
        module = self.export(model.fit(X[TRAIN], y[TRAIN]), X, y, sealed=True)
        report, rows = brains.read_report(module), hard_rows(model, X)
        self.assertTrue(report["sealed"]["exact"])
        self.assertEqual(report["plans"], ["row", "block", "long"])
        self.assert_answers(module, model, rows, 2e-6)
        client.publish_seal(module, options=[f"--name={name}"])
        for size in (2, 300, max(301, report["sealed"]["long_rows_min"])):
            some = rows.sample(size, replace=True, random_state=size)
            assert_stated(self, client.rows(name, some), model, some, "exact")

    def test_libraries(self):
        """All five libraries, and LightGBM on dates, cents, Unix times and identifiers."""
        small = SMALL | {"random_state": 0}
        cases = {
            "xgboost": (xgboost.XGBClassifier(**SMALL), *table()),
            "lightgbm": (lightgbm.LGBMClassifier(**LIGHT), *table()),
            "histograms": (ensemble.HistGradientBoostingClassifier(max_iter=8), *table()),
            "forest": (ensemble.RandomForestClassifier(**small), *table()),
            "catboost": (
                catboost.CatBoostClassifier(verbose=0, allow_writing_files=False, **SMALL),
                *table(),
            ),
            "ledger": (lightgbm.LGBMRegressor(**LIGHT), *ledger(0)),
        }
        with cerberus.LocalNode() as node, node.client() as client:
            for name, case in cases.items():
                with self.subTest(name), warnings.catch_warnings(action="ignore"):
                    self.check(client, name, *case)


def lists_of(module):
    """Return the cuts of each column that has a list."""
    lines = (module.with_suffix("") / "recipe.txt").read_text(encoding="utf-8").splitlines()
    return [[float(w) for w in line.split()[6:]] for line in lines if line.startswith("cuts ")]


class ListsTest(Case):
    """Lists of cuts shorten the keys, and keep each library's branches."""

    def check(self, module, model, rows, longest):
        """Check that all columns have short lists, and that the answers are the model's."""
        lengths = [len(cuts) for cuts in lists_of(module)]
        self.assertEqual(len(lengths), rows.shape[1])
        self.assertLessEqual(max(lengths), longest)
        self.assertTrue(brains.read_report(module)["sealed"]["exact"])
        self.assert_answers(module, model, rows, 2e-6)

    def test_libraries(self):
        """Public cuts, and columns that were rounded to about 25 steps."""
        X, y = table()
        X = X.drop(columns="count")
        binned = (X / [4, 0.25, 5]).round() * [4, 0.25, 5]
        for model in (
            xgboost.XGBClassifier(**SMALL),
            lightgbm.LGBMClassifier(**LIGHT),
            ensemble.HistGradientBoostingClassifier(max_iter=8),
            ensemble.RandomForestClassifier(random_state=0, **SMALL),
            catboost.CatBoostClassifier(verbose=0, allow_writing_files=False, **SMALL),
        ):
            for rows, public in ((X, True), (binned, False)):
                with self.subTest(type(model).__name__, public=public):
                    model.fit(rows[TRAIN], y[TRAIN])
                    module = self.export(model, rows, y, sealed=True, public_cuts=public)
                    self.check(module, model, hard_rows(model, rows), 62)

    def test_binning_step(self):
        """Round edges give a list, and trained ones do not."""
        X, y = table()
        X = X[["ratio"]]
        bins = preprocessing.KBinsDiscretizer(16, encode="ordinal", strategy="uniform")
        model = pipeline.make_pipeline(bins, lightgbm.LGBMRegressor(**LIGHT))
        model.fit(X[TRAIN].clip(-2, 2), y[TRAIN])
        edges = [np.nextafter(e, to) for e in bins.bin_edges_[0] for to in (-9, e, 9)]
        self.check(self.export(model, X, y, sealed=True), model, pd.DataFrame({"ratio": edges}), 30)
        model.fit(X[TRAIN], y[TRAIN])
        self.assertEqual(lists_of(self.export(model, X, y, sealed=True)), [])

    def test_round_cuts(self):
        """Moved thresholds are approximate, and the two options exclude each other."""
        X, y = table()
        model = lightgbm.LGBMRegressor(**LIGHT).fit(X[TRAIN], y[TRAIN])
        options = {"out": self.directory, "sealed": True, "round_cuts": 256}
        with redirect_stdout(io.StringIO()) as report:
            cerberus.export(model, X[600:], None, "model", **options)
        self.assertRegex(report.getvalue(), r"answers +approximate; largest error of ")
        self.assertRegex(report.getvalue(), r"warning +approximate: round_cuts has moved")
        self.assertIn('for more, pass options=["--verbose"]\n', report.getvalue())
        self.assertNotRegex(report.getvalue().partition("next:")[0], r".{101}")
        with self.assertRaisesRegex(cerberus.ExportError, "public_cuts=True .* round_cuts"):
            cerberus.export(model, X[600:], None, "model", public_cuts=True, **options)
        for name, value in {"public_cuts": "false", "round_cuts": True}.items():
            with self.assertRaisesRegex(cerberus.ExportError, f"{name} must be"):
                cerberus.export(model, X[600:], None, "model", sealed=True, **{name: value})


class ProjectedTest(Case):
    """Linear models and networks answer ordinary and distant rows within each row's error."""

    def test_models(self):
        """One score and three, probabilities and prices, as single rows and in a block."""
        X, y = table()
        grades, prices = y + (X.amount > 20), 2e5 + 900 * X.amount + 3e4 * y
        cases = {
            "logistic": (linear_model.LogisticRegression(), grades),
            "ridge": (linear_model.Ridge(), prices),
            "network": (neural_network.MLPClassifier((8,), max_iter=400, random_state=0), grades),
        }
        rows = pd.concat([X[850:], X[850:860] * 10, X[850:855] * -20])
        with cerberus.LocalNode() as node, node.client() as client:
            for name, (last, target) in cases.items():
                with self.subTest(name), warnings.catch_warnings(action="ignore"):
                    steps = impute.SimpleImputer(), preprocessing.StandardScaler(), last
                    model = pipeline.make_pipeline(*steps).fit(X[TRAIN], target[TRAIN])
                    module = self.export(model, X, target, sealed=True)
                    client.publish_seal(module, options=[f"--name={name}"])
                    for some in (rows[-2:], rows):
                        assert_stated(self, client.rows(name, some), model, some, "bounded")
            stated = client.ask("ridge", rows)["stated error"].to_numpy()
            self.assertGreater(stated[-1], 5 * stated[0])
            with self.assertRaisesRegex(cerberus.UsageError, "too far.* amount is 1.*usual range"):
                client.ask("ridge", {"amount": 1e6, "count": 1, "ratio": 0, "age": 40})

    def test_nearly_constant_column(self):
        """A column whose spread is lost in 32 bits is named."""
        X, y = table()
        X = X[["amount"]].assign(rate=1234.5 + X.ratio / 1000)
        steps = preprocessing.StandardScaler(), linear_model.LogisticRegression()
        with self.assertRaisesRegex(cerberus.ExportError, "'rate' varies too little"):
            self.export(pipeline.make_pipeline(*steps).fit(X, y), X, y, sealed=True)


if __name__ == "__main__":
    unittest.main()
