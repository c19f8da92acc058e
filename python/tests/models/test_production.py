"""A saved model gives the scores of its training process, or the export says why it may not.

PIPELINES is the number of random models, and START the first seed.
"""

import re

import lightgbm
import numpy as np
import pandas as pd
import xgboost
from scipy.sparse import csr_matrix
from scipy.special import expit
from test_unseen import EXTREME, LIGHT, PIPELINES, START, UnseenCase, make_table

import brains
import cerberus_host as cerberus
import random_saved
from loans import export

HELD_OUT = slice(200)


def applicants():
    """Return rows, and whether each has defaulted."""
    X, y = make_table(np.random.default_rng(0))
    return X[["age", "code", "town"]], (y > y.quantile(0.7)).astype(int)


ROWS, BAD = applicants()
NUMBERS = ROWS[["age", "code"]]


class ProductionTest(UnseenCase):
    """Expected values come from the libraries, before the model is saved."""

    def export(self, model, X=NUMBERS, y=BAD, **options):
        """Export a model, and keep its report and warnings."""
        module = export(model, X[HELD_OUT], y[HELD_OUT], "production", **options)
        self.report = brains.read_report(module)
        self.warnings = "\n".join(self.report.get("warnings", ()))
        return module

    def refused(self, pattern, *arguments, **options):
        """Expect a refusal."""
        with self.assertRaisesRegex(cerberus.ExportError, re.compile(pattern, re.DOTALL)):
            self.export(*arguments, **options)

    def test_random_models(self):
        """Each seed is a subtest."""
        kinds = random_saved.KINDS[:3]
        for seed in range(START, START + PIPELINES // 2):
            with self.subTest(seed=seed):
                random_saved.check(self, seed, kinds[seed % len(kinds)], self.directory)

    def test_forms_of_scores(self):
        """Scores can be a column of X, have gaps and names, and be rounded."""
        model = lightgbm.LGBMClassifier(**LIGHT).fit(NUMBERS, BAD.map({0: "good", 1: "bad"}))
        y, risk = BAD.map({0: "good", 1: "bad"}), model.predict_proba(NUMBERS)[:, 0]

        X = NUMBERS.assign(pd=pd.Series(risk.round(3), dtype=np.float32).mask(BAD.index < 20))
        self.refused(r'180 supplied.* row .*scores=\{"bad": numbers\}', model, X, y, scores="pd")
        self.export(model, X, y, scores={"bad": "pd"})
        self.assertEqual((self.report["scores"]["rows"], self.warnings), (180, ""))
        self.refused("each of the 200 rows", model, NUMBERS, y, scores=risk)

        points = (600 + 20 * np.log2((1 / risk - 1) / 50)).round()[HELD_OUT]
        scale = {"y": y, "points": cerberus.Points(), "adverse": "bad"}
        self.refused("the scores are points.*Points", model, y=y, scores={"bad": points})
        self.export(model, scores=points, **scale)
        self.export(model, scores={"bad": risk[HELD_OUT]}, **scale)
        self.refused("opposite direction", model, scores=points, **scale | {"adverse": "good"})

    def test_reversed_labels(self):
        """A model that ranks its targets backwards is refused, with or without points."""
        booster = lightgbm.LGBMClassifier(**LIGHT).fit(NUMBERS, 1 - BAD).booster_
        swapped = {"y": BAD.map({0: "good", 1: "bad"}), "labels": ["good", "bad"]}

        self.refused("backwards.*labels=.*allow_reversed=True", booster, **swapped)
        self.refused("backwards", booster, points=cerberus.Points(), adverse="bad", **swapped)
        self.refused("backwards", booster, y=swapped["y"], points=cerberus.Points())
        self.refused("labels=", booster, y=swapped["y"], points=cerberus.Points(), adverse="bad")

        # The first class is the adverse one here, as its label shows.
        points = 600 + 20 * np.log2(np.exp(booster.predict(NUMBERS, raw_score=True)) / 50)
        right = swapped | {"labels": ["bad", "good"], "points": cerberus.Points()}
        self.export(booster, scores=points[HELD_OUT], **right)

        self.export(booster, allow_reversed=True, **swapped)
        self.assertIn("backwards", self.warnings)

    def test_unnamed_categories(self):
        """Rows that lack a category do not shift the codes of a model that stores no names."""
        X = ROWS.astype({"town": "category"})
        model = xgboost.XGBClassifier(enable_categorical=True, **EXTREME).fit(X, BAD)
        file = random_saved.without_names(model.get_booster(), self.directory)

        self.export(file, X)
        self.assertRegex(self.warnings, "no names for the categories of 'town'.*categories=")

        common = ROWS.town.isin(ROWS.town.value_counts().index[:3])
        given = ROWS[common].astype({"town": "category"})
        self.refused(r"at least \d categories of 'town'.* 3 were given", file, given, BAD[common])

        module = self.export(file, given, BAD[common], categories={"town": X.town.cat.categories})
        self.assertNotIn("categories=", self.warnings)
        self.assert_scores(module, X[-200:], model.predict_proba(X[-200:])[:, 1])

    def test_best_round_and_sparse_matrix(self):
        """R trains on sparse matrices, and stops at the best round."""
        train, test = (
            xgboost.DMatrix(csr_matrix(NUMBERS[rows]), BAD[rows], feature_names=list(NUMBERS))
            for rows in (slice(200, 500), HELD_OUT)
        )
        settings = {"objective": "binary:logistic", "max_depth": 3, "eta": 1, "nthread": 1}
        stopping = {"evals": [(test, "test")], "early_stopping_rounds": 5, "verbose_eval": False}
        booster = xgboost.train(settings, train, 50, **stopping)
        want = booster.predict(test, iteration_range=(0, booster.best_iteration + 1))

        self.export(booster)
        self.assertRegex(self.warnings, 'uses all rounds.*rounds="best"')
        self.assertIn("missing=0 if it was trained on a sparse matrix", self.warnings)

        self.refused("pass rounds='best', missing=0", booster, scores=want)
        module = self.export(booster, rounds="best", missing=0, offset=False)
        self.assertEqual(self.warnings, "")
        self.assert_scores(module, NUMBERS[HELD_OUT], want)

    def test_forgotten_init_score(self):
        """LightGBM shows that it may have had an offset, and so do the targets and the scores."""
        start = np.full(len(BAD), -1.5)
        model = lightgbm.LGBMClassifier(**LIGHT).fit(NUMBERS, BAD, init_score=start)
        want = expit(model.predict(NUMBERS, raw_score=True) + start)[HELD_OUT]

        self.export(model)
        self.assertRegex(self.warnings, "init_score, and the Brain has none")
        self.assertRegex(self.warnings, "mean probability .* offset=")
        self.refused("adds -1.5 to the log-odds", model, scores=want)

        self.export(model.fit(NUMBERS, BAD))
        self.assertEqual(self.warnings, "")
