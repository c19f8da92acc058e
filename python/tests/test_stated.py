"""Facts that statsmodels, CatBoost and boosting machines store unexpectedly, or not at all."""

import io
import tempfile
import unittest
from contextlib import redirect_stdout
from pathlib import Path

import catboost
import numpy as np
import optbinning
import pandas as pd
import statsmodels.api as sm
from interpret import glassbox
from sklearn import ensemble
from sklearn.linear_model import LogisticRegression

import brains
import cerberus_host as cerberus
from test_lending import BAD, CAT, FULL, HELD_OUT, LATER, TEXTS


def binomial(target, formula="bad ~ job + home"):
    """Return a fitted GLM of a target of any type."""
    rows = FULL.assign(bad=target)
    return sm.GLM.from_formula(formula, rows, family=sm.families.Binomial()).fit()


class StatedTest(unittest.TestCase):
    """Expected values come from the libraries."""

    def setUp(self):
        """Create a directory."""
        self.out = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def export(self, model, X, y=None, **options):
        """Seal a model, and keep its warnings."""
        y = None if y is None else y[HELD_OUT]
        with redirect_stdout(io.StringIO()):
            module = cerberus.export(
                model, X[HELD_OUT], y, "m", out=self.out, sealed=True, **options
            )
        self.warnings = "\n".join(brains.read_report(module).get("warnings", ()))
        return module

    def assert_numbers(self, module, X, name, want):
        """Compare one number of the answers to later rows."""
        got = [answer[name] for answer in brains.ask_clear(module, X[LATER])]
        np.testing.assert_allclose(got, np.asarray(want)[LATER], rtol=1e-4)

    def test_classes_of_a_glm(self):
        """The classes follow the target, although statsmodels predicts its first level."""
        X, risk = FULL[TEXTS], binomial(BAD).predict(FULL)
        words = BAD.map({0: "No", 1: "Yes"})
        for y, label in [
            (BAD == 1, "1"),
            (words, "Yes"),
            (words.astype(pd.CategoricalDtype(["Yes", "No"])), "Yes"),
            (BAD.map({0: "good", 1: "bad"}), "bad"),
            (BAD.astype("category"), "1"),
        ]:
            with self.subTest(dtype=y.dtype, label=label):
                # One combination of categories has a probability of nearly one half.
                module = self.export(binomial(y), X, y, options=["--answer-bits=16"])
                self.assert_numbers(module, X, label, risk)

                module = self.export(binomial(y), X, y, points=cerberus.Points())
                self.assert_numbers(module, X, "points", 600 + 20 * np.log2((1 / risk - 1) / 50))
                self.assertIn("adverse=", self.warnings)

        y = BAD.map({0: "current", 1: "late"})
        with self.assertRaisesRegex(cerberus.ExportError, "adverse to one of .*current.*late"):
            self.export(binomial(y), X, y, points=cerberus.Points())

    def test_removed_exposure(self):
        """A GLM without its data still shows whether it had an exposure."""
        X, poisson = FULL[TEXTS].assign(log_age=np.log(FULL.age)), sm.families.Poisson()
        for exposure in None, FULL.age:
            rows = X.assign(bad=BAD)
            model = sm.GLM.from_formula("bad ~ job", rows, family=poisson, exposure=exposure).fit()
            want = model.predict(X, exposure=exposure)
            model.remove_data()
            if exposure is None:
                self.assert_numbers(self.export(model, X), X, "mean", want)
                continue
            with self.assertRaisesRegex(cerberus.ExportError, "pass offset="):
                self.export(model, X)
            self.export(model, X, offset="log_age", scores=want[HELD_OUT])

    def test_baseline(self):
        """CatBoost's baseline is added to its score."""
        X, features = FULL.assign(start=np.log(FULL.age / 40)), FULL
        pool = catboost.Pool(features, BAD, cat_features=TEXTS, baseline=X.start.to_numpy())
        counts = catboost.CatBoostRegressor(loss_function="Poisson", **CAT).fit(pool)
        risks = catboost.CatBoostClassifier(**CAT).fit(pool)

        self.assert_numbers(
            self.export(counts, X, BAD, offset="start"), X, "bad", counts.predict(pool)
        )
        want = risks.predict_proba(pool)[:, 1]
        self.assert_numbers(self.export(risks, X, BAD, offset="start"), X, "1", want)
        self.export(risks, features)
        self.assertRegex(self.warnings, "baseline.*offset=")

    def test_init_score_of_a_machine(self):
        """A boosting machine keeps its intercept beside the offset."""
        X = FULL.assign(start=np.log(FULL.age / 40))
        sizes = {"max_bins": 16, "max_rounds": 20, "interactions": 0, "outer_bags": 1, "n_jobs": 1}
        model = glassbox.ExplainableBoostingClassifier(**sizes).fit(FULL, BAD, init_score=X.start)

        want = model.predict_proba(FULL, init_score=X.start)[:, 1]
        self.assert_numbers(self.export(model, X, BAD, offset="start"), X, "1", want)
        self.export(model, FULL)
        self.assertRegex(self.warnings, "init_score.*offset=")

    def test_offset_of_scikit_learn(self):
        """An offset multiplies the predicted counts or odds."""
        features = FULL[["debt", "income"]]
        factor = FULL.age / 40
        X = features.assign(start=np.log(factor))

        counts = ensemble.HistGradientBoostingRegressor(loss="poisson", max_iter=4, max_depth=3)
        want = counts.fit(features, BAD).predict(features) * factor
        self.assert_numbers(self.export(counts, X, want.rename("n"), offset="start"), X, "n", want)

        risks = ensemble.GradientBoostingClassifier(n_estimators=4).fit(features, BAD)
        good, bad = risks.predict_proba(features).T
        want = bad * factor / (good + bad * factor)
        self.assert_numbers(self.export(risks, X, offset="start"), X, "1", want)

    def test_direction_of_a_scorecard(self):
        """A card's points may rise with the risk, but its targets must be those of training."""
        X = FULL[["debt", "income"]]
        for reverse in False, True:
            process, scale = optbinning.BinningProcess(list(X)), {"min": 300, "max": 850}
            card = optbinning.Scorecard(
                process, LogisticRegression(), "min_max", scale, reverse_scorecard=reverse
            ).fit(X, BAD)
            scores = card.score(X).round() if reverse else card.predict_proba(X)[:, 1]
            self.export(card, X, BAD, points=True, scores=scores[HELD_OUT])
            with self.assertRaisesRegex(cerberus.ExportError, "backwards"):
                self.export(card, X, 1 - BAD, points=True)
            with self.assertRaisesRegex(cerberus.ExportError, "pass points=True"):
                self.export(card, X, BAD, scores=card.score(X)[HELD_OUT])
