"""Tables under encryption: the rows of a shared task or a sealed block get their own answers."""

import io
import tempfile
import unittest
from contextlib import redirect_stderr
from unittest import mock

import numpy as np
from lightgbm import LGBMClassifier
from sklearn.ensemble import RandomForestClassifier
from sklearn.linear_model import LogisticRegression
from sklearn.neural_network import MLPClassifier
from xgboost import XGBClassifier

import brains
import cerberus_host as cerberus
from test_everyday import TRAIN, Exporting, customers, encoded

SIZES = 1, 15, 16, 143, 144, 256, 257


def gappy():
    """Return customers with gaps and a category, and three classes."""
    X, y = customers()
    X.loc[X.index % 9 == 0, "visits"] = np.nan
    return X.astype({"region": "category"}), y + (X["age"] > 60)


class TableTest(Exporting):
    """Each test compares encrypted answers with those of the same Brain in the clear."""

    @classmethod
    def setUpClass(cls):
        """Start a node."""
        cls.node = cls.enterClassContext(cerberus.LocalNode(proofs=False))

    def check(self, client, module, X, sizes=SIZES):
        """Ask about tables of each size. The fourth row is refused."""
        X = X[-max(sizes) :].astype({"region": object, X.columns[0]: object})
        X.iloc[3, 0] = "much"
        want = brains.ask_clear(module, X)
        self.assertIsInstance(want[3], str)
        for size in sizes:
            answers = client.rows(module.stem, X[:size], errors="coerce")
            self.assertEqual(len(answers), size)
            for row, (got, clear) in enumerate(zip(answers, want, strict=False)):
                self.assertEqual(isinstance(got, cerberus.RowError), isinstance(clear, str), row)
                for name, value in getattr(got, "numbers", {}).items():
                    limit = got.raw.get("precision", {}).get("numbers", {}).get(name, 0) + 1e-3
                    self.assertAlmostEqual(value, clear[name], delta=limit, msg=f"{size}, {row}")
        return answers

    def check_sealed(self, name, model, X, y, options=()):
        """Seal a model, and ask it from another account."""
        module = self.export(
            model.fit(X[TRAIN], y[TRAIN]), X, y, name, sealed=True, options=options
        )
        asker = self.node.client(home=self.enterContext(tempfile.TemporaryDirectory()))
        self.node.client().publish_seal(
            module, allow={asker.address(): 1000}, options=["--allow-copy"]
        )
        answer = self.check(asker, module, X)[0]
        self.assertEqual("near a threshold" in (answer.not_for or ""), bool(options))
        kinds = {"sealed-xgboost": "exact", "sealed-linear": "bounded"}
        self.assertEqual(answer.raw["precision"]["model"], kinds.get(name, "approximate"))
        return brains.read_report(module)

    def test_public_linear(self):
        """All rows share one task, and a notebook shows the progress."""
        X, y = customers()
        module = self.export(encoded(LogisticRegression()).fit(X[TRAIN], y[TRAIN]), X, y, "linear")
        client, shown = self.node.client(), io.StringIO()
        client.register(module)
        with (
            mock.patch.dict("sys.modules", ipykernel=None),
            mock.patch("cerberus_host._progress.DELAY", 0),
            redirect_stderr(shown),
        ):
            answers = self.check(client, module, X)
        self.assertEqual(len({a.raw["task"] for a in answers if hasattr(a, "raw")}), 1)
        self.assertIn("257 of 257 rows", shown.getvalue())
        far = X[:20].assign(age=[40] * 19 + [1e30])
        with self.assertRaisesRegex(cerberus.RowError, "19 other rows were answered"):
            client.rows("linear", far)

    def test_sealed_linear(self):
        """Three classes."""
        X, y = customers()
        self.check_sealed("sealed-linear", encoded(LogisticRegression()), X, y + (X["age"] > 60))

    def test_sealed_network(self):
        """One hidden layer."""
        model = encoded(MLPClassifier((40,), "tanh", max_iter=400, random_state=0))
        self.check_sealed("sealed-network", model, *customers())

    def test_sealed_xgboost(self):
        """Gaps, a category and three classes."""
        model = XGBClassifier(n_estimators=8, max_depth=4, enable_categorical=True)
        report = self.check_sealed("sealed-xgboost", model, *gappy())
        self.assertEqual((report["plans"][:2], report["block"]["rows"]), (["row", "block"], 4096))

    def test_sealed_lightgbm(self):
        """A grid of the author's choice."""
        X, y = gappy()
        model = LGBMClassifier(n_estimators=8, verbose=-1)
        self.check_sealed("sealed-lightgbm", model, X, y % 2, ["--grid=160"])

    def test_forest_out_of_reach(self):
        """The refusal of a grid names settings that fit, and an exact Brain needs none."""
        X, y = customers()
        X = X.drop(columns="region")
        forest = RandomForestClassifier(random_state=0).fit(X[TRAIN], y[TRAIN])
        with self.assertRaisesRegex(cerberus.ExportError, "max_leaf_nodes=81 .* max_depth=15"):
            self.export(forest, X, y, sealed=True, options=["--edges=data"])
        self.assertTrue(
            brains.read_report(self.export(forest, X, y, sealed=True))["sealed"]["exact"]
        )
        forest.set_params(max_leaf_nodes=81, max_depth=15).fit(X[TRAIN], y[TRAIN])
        self.export(forest, X, y, sealed=True, options=["--edges=data"])


if __name__ == "__main__":
    unittest.main()
