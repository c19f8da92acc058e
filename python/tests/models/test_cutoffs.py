"""Encrypted answers on a cut-off or a threshold are the model's, or are flagged."""

import importlib.util
import io
import unittest

import numpy as np
import pandas as pd
from sklearn.ensemble import RandomForestClassifier
from sklearn.linear_model import LinearRegression, LogisticRegression
from sklearn.model_selection import FixedThresholdClassifier
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import KBinsDiscretizer, OneHotEncoder

import cerberus_host as cerberus
from loans import export
from support import Case, shared_client, shared_node

NOTICE = "may have changed the label"
RANDOM = np.random.default_rng(0)
X = pd.DataFrame(RANDOM.integers(8, size=(200, 2)), columns=["grade", "years"])
Y = (X.grade + X.years + RANDOM.logistic(size=len(X)) > 7).astype(int)


def publish(name, model, rows=X, **options):
    """Seal a model on the shared node, and return its Brain."""
    shared_client().publish_seal(export(model, rows, None, name, sealed=True, **options))
    return shared_client().model(name)


def around(threshold, positive=1):
    """Return a classifier whose grade 4 is on a threshold, and whose others are close to it."""
    inner = make_pipeline(KBinsDiscretizer(8, strategy="uniform"), LogisticRegression()).fit(X, Y)
    sign = 1 if positive else -1
    inner[-1].coef_[0] = sign * np.array([-3, -1, -0.01, -0.005, 1e-7, 0.005, 0.01, 2, *[0] * 8])
    inner[-1].intercept_[0] = sign * np.log(threshold / (1 - threshold))
    return FixedThresholdClassifier(inner, threshold=threshold, pos_label=positive)


class Integers(Case):
    """A model of integers answers them without an error."""

    def assert_exact(self, brain, rows, want):
        """Check the numbers and their stated errors."""
        answers = brain.answers(rows)
        self.assertEqual([v for a in answers for v in a.numbers.values()], list(want))
        self.assertEqual({v for a in answers for v in a.stated_errors.values()}, {0})

    def test_weights_of_categories(self):
        """The model is linear, so its client projects each row."""
        rows = X.map("class {}".format)
        model = make_pipeline(OneHotEncoder(), LinearRegression()).fit(rows, 90 * Y)
        model[-1].coef_ = model[-1].coef_.round()
        model[-1].intercept_ = 560.0
        self.assert_exact(publish("weights", model, rows), rows, model.predict(rows))

    @unittest.skipUnless(importlib.util.find_spec("optbinning"), "needs optbinning")
    def test_rounded_scorecard(self):
        """The points of optbinning stay integers beside reasons."""
        from optbinning import BinningProcess, Scorecard

        limits = {"min": 300, "max": 850}
        card = Scorecard(
            BinningProcess(list(X)), LogisticRegression(), "min_max", limits, rounding=True
        ).fit(X, Y)
        brain = publish("rounded", card, points=True, reasons={"Grade": ["grade"]})
        self.assert_exact(brain, X, card.score(X))


class Thresholds(Case):
    """A label is the model's, or is open."""

    def test_extreme_thresholds(self):
        """Only the rows on the threshold are open."""
        for i, (threshold, positive) in enumerate([(0.0005, 1), (1e-6, 0), (0.999, 1)]):
            with self.subTest(threshold):
                model = around(threshold, positive)
                answers = publish(f"extreme{i}", model).answers(X)
                flagged = np.array([NOTICE in "".join(a.notices) for a in answers])
                labels = np.array([int(a.label) for a in answers])
                np.testing.assert_array_equal(labels, model.predict(X))
                np.testing.assert_array_equal(flagged, X.grade == 4)

    def test_votes_on_the_threshold(self):
        """The rows get the model's label, and every output flags them."""
        forest = RandomForestClassifier(4, max_depth=2, random_state=0).fit(X, Y)
        shares = forest.predict_proba(X)[:, 1]
        threshold = np.sort(shares)[70]
        model = FixedThresholdClassifier(forest, threshold=threshold)
        brain = publish("votes", model)
        tied = shares == threshold

        with self.assertWarnsRegex(UserWarning, f"not settled in {tied.sum()} of them"):
            np.testing.assert_array_equal(brain.predict(X), model.predict(X))

        rows, out = self.directory / "rows.csv", self.directory / "scores.parquet"
        X.to_csv(rows, index=False)
        shared_node().run("ask", "votes", f"@{rows}", f"--out={out}")
        printed = io.StringIO(shared_node().run("ask", "votes", f"@{rows}", "--csv", "--quiet"))
        for table in brain.scorer()(X), pd.read_parquet(out), pd.read_csv(printed):
            np.testing.assert_array_equal(table.notices.fillna("").str.contains(NOTICE), tied)

    def test_floor_of_points(self):
        """The stated error of a certain default covers the lowest points, however low they are."""
        forest = RandomForestClassifier(1, random_state=0).fit(X, X.grade > 3)
        options = {"adverse": True, "public_last_steps": True, "options": ["--max-error=300"]}
        brain = publish("floor", forest, points=cerberus.Points(low=0), **options)
        answers = brain.answers(X[X.grade > 3])
        self.assertLess(max(a.numbers["points"] - a.stated_errors["points"] for a in answers), 1e-3)
