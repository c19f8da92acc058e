"""Reasons follow the libraries' own attributions and the weights of training."""

import unittest

import numpy as np
import pandas as pd
import xgboost
from sklearn import ensemble
from sklearn.linear_model import LinearRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import KBinsDiscretizer

import brains
from loans import export

X = pd.DataFrame(np.random.default_rng(0).integers(20, size=(1200, 5)), columns=list("abcde"))
RISK = X.a * X.b / 60 + (X.c > X.d) + X.e / 20 + np.random.default_rng(1).logistic(size=len(X))

# The rows of an import, whose average is not that of training.
SKEWED = X[X.a > 10][:150]


def seal(model, **options):
    """Return the report of a model with reasons, and their effects on all rows."""
    module = export(model, SKEWED, None, "reasons", sealed=True, reasons={"a": ["a"]}, **options)
    return brains.read_report(module), pd.DataFrame(brains.effects_clear(module, X))


class ReasonsTest(unittest.TestCase):
    """The effects are computed without encryption."""

    def test_signs(self):
        """An effect beyond the error of the fit is adverse for XGBoost too."""
        model = xgboost.XGBClassifier(n_estimators=8, max_depth=4, n_jobs=1).fit(X, RISK > 3)
        module = export(model, X[:600], None, "reasons", sealed=True, reasons={"a": ["a"]})
        margin = brains.read_report(module)["sealed"]["reasons"]["fit_error"]
        self.assertIn(f'"fit_error":{margin}'.encode(), module.read_bytes())

        effects = pd.DataFrame(brains.effects_clear(module, X[600:]))[list(X)].to_numpy()
        shap = model.get_booster().predict(xgboost.DMatrix(X[600:]), pred_contribs=True)[:, :-1]
        self.assertGreater((shap[effects > 0] < 0).mean(), 0.01)
        self.assertLess((shap[effects > margin] < 0).mean(), 0.002)
        self.assertLess((np.abs(effects - shap) > margin).mean(), 0.02)

    def test_recorded_weights(self):
        """The effects of trees add up to the difference from the mean of training."""
        model = ensemble.ExtraTreesRegressor(2, random_state=0)  # Each leaf has one row.
        report, effects = seal(model.fit(X[:16], RISK[:16]))
        want = model.predict(X) - RISK[:16].mean()
        np.testing.assert_allclose(effects.sum(axis=1), want, atol=1e-4)
        self.assertEqual(report["sealed"]["reasons"]["weights"], "model")

    def test_training_rows(self):
        """A model without weights gets a warning, whose advice works."""
        bins = KBinsDiscretizer(4, strategy="uniform")
        model = make_pipeline(bins, LinearRegression()).fit(X, RISK)
        report, _ = seal(model)
        self.assertIn("no training weights", str(report.get("warnings")))

        report, effects = seal(model, training_rows=X.assign(risk=RISK).iloc[:, ::-1])
        self.assertNotIn("no training weights", str(report.get("warnings")))
        np.testing.assert_allclose(effects.mean(), 0, atol=1e-5)
