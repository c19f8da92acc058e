"""The reasons of scorecards use the weights of training, and their names can be a vocabulary."""

import io
import tempfile
import unittest
from contextlib import redirect_stdout

import numpy as np
import optbinning
import pandas as pd
import statsmodels.api as sm
from interpret.glassbox import ExplainableBoostingClassifier
from sklearn.compose import make_column_transformer
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler

import brains
import cerberus_host as cerberus
from test_lending import BAD, FULL, GAPS, TEXTS, Cat

REASONS = {"job": ["job"]}


class ScorecardTest(unittest.TestCase):
    """Each model is imported with defaulters alone."""

    def seal(self, model, X, **options):
        """Return the sealed module."""
        out = self.enterContext(tempfile.TemporaryDirectory())
        rows = X[BAD[X.index] == 1][:150]
        with redirect_stdout(io.StringIO()):
            return cerberus.export(model, rows, None, "m", out=out, sealed=True, **options)

    def effects(self, model, X, **options):
        """Return the effects on the training rows, whose weights must come from the model."""
        module = self.seal(model, X, reasons=REASONS, **options)
        report = brains.read_report(module)["sealed"]["reasons"]
        self.assertEqual((report["weights"], report["same_list"]), ("model", 1))
        self.assertNotIn("fit_error", report)
        return pd.DataFrame(brains.effects_clear(module, X))

    def test_table_of_card(self):
        """An effect is the distance from the mean points of the card's own table."""
        X = GAPS.astype(dict.fromkeys(TEXTS, object))
        X.loc[1500:1600, "debt"] = 21.5
        process = optbinning.BinningProcess(list(X), special_codes=[21.5], max_n_prebins=8)
        scale = {"pdo": 4, "odds": 30, "scorecard_points": 200}  # Some bins get equal points.
        card = optbinning.Scorecard(process, LogisticRegression(), "pdo_odds", scale, rounding=True)
        card.fit(X, BAD, metric_missing="empirical")

        effects = self.effects(card, X, points=True)
        bins = card.binning_process_.transform(X, "indices", "empirical", "empirical")
        table = card.table("detailed")
        for name in effects:
            own = table[table.Variable == name]
            want = np.average(own.Points, weights=own.Count) - own.Points.to_numpy()[bins[name]]
            np.testing.assert_allclose(effects[name], want, atol=1e-4)
        np.testing.assert_allclose(self.effects(card, X).mean(), 0, atol=1e-5)

    def test_bins_in_pipeline(self):
        """Bins are found behind other steps."""
        X = FULL[["debt", "age", "job"]].astype({"job": object})
        process = optbinning.BinningProcess(["debt", "age"])
        scaled = make_pipeline(StandardScaler(), process, StandardScaler())
        first = make_column_transformer(
            (scaled, ["debt", "age"]), (optbinning.BinningProcess(["job"]), ["job"])
        )
        model = make_pipeline(first, LogisticRegression()).fit(X, BAD)
        np.testing.assert_allclose(self.effects(model, X).mean(), 0, atol=1e-5)

    def test_glm(self):
        """A GLM has its weighted rows until they are removed."""
        rows = FULL.assign(bad=BAD)
        counts = 1 + 3 * (FULL.job == "free")
        model = sm.GLM.from_formula(
            "bad ~ job + C(age > 25)", rows, family=sm.families.Binomial(), freq_weights=counts
        ).fit()
        means = np.average(self.effects(model, FULL), axis=0, weights=counts)
        np.testing.assert_allclose(means, 0, atol=1e-5)

        model.remove_data()
        report = brains.read_report(self.seal(model, FULL, reasons=REASONS))
        self.assertIn("no training weights", str(report["warnings"]))

    def test_vocabularies(self):
        """A vocabulary supplies the names that CatBoost hashes, and pads those of any model."""
        X = FULL[TEXTS]
        names = sorted({*X.job, "pilot"})
        for model in (
            Cat(cat_features=TEXTS, max_ctr_complexity=1),
            ExplainableBoostingClassifier(outer_bags=1, n_jobs=1, max_rounds=20, interactions=0),
        ):
            with self.subTest(type(model).__name__):
                module = self.seal(model.fit(X, BAD), X[X.job != "free"], categories={"job": names})
                published = brains.read_report(module)["names"]
                self.assertIn({"column": "job", "names": names}, published)

                later = X[: len(names)].assign(job=names)
                got = [answer["1"] for answer in brains.ask_clear(module, later)]
                np.testing.assert_allclose(got, model.predict_proba(later)[:, 1], atol=1e-4)
