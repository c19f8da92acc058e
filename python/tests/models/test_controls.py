"""Controls notice a member that runs 99 of a model's 100 trees, and keys are replaced."""

import json
import pickle
import subprocess
from pathlib import Path

import lightgbm
import numpy as np
import pandas as pd
from sklearn.linear_model import LinearRegression

import cerberus_host as cerberus
from cerberus_host._process import find_program
from loans import applicants, check_scores, export, sell_linear
from support import Case, shared_client, shared_node


class ControlsTest(Case):
    """Tables with known rows hidden in them."""

    def program(self, *arguments):
        """Run a command as the shared node's admin."""
        node = shared_node()
        command = [find_program(), f"--node={node.url}", f"--home={node.home}", *arguments]
        return subprocess.run(
            command, cwd=self.directory, capture_output=True, text=True, check=False
        )

    def test_missing_tree(self):
        """The scores of all 100 trees let no block through, and the member's own scores do."""
        X, known, rows = (applicants(n, n).drop(columns="id") for n in (900, 64, 100))
        y = X.debt * X.years
        full, cheap = (
            lightgbm.LGBMRegressor(n_estimators=n, num_leaves=3, verbose=-1).fit(X[:600], y[:600])
            for n in (100, 99)
        )
        shared_node().run("seal", "publish", export(cheap, X[600:], y[600:], "cheap", sealed=True))
        scores = shared_client().ask("cheap", known)
        got = shared_client().ask("cheap", rows, controls=(known, scores))
        np.testing.assert_allclose(got["answer"], cheap.predict(rows), atol=0.02)
        self.assertEqual(got.attrs["controls"], 32)
        self.assertEqual(got.attrs["distinct_controls"], 32)
        self.assertIs(got.attrs["renews_keys"], True)

        scores["answer"] += full.predict(known) - cheap.predict(known)
        for name, frame in {"known": known, "scores": scores, "rows": rows}.items():
            frame.to_csv(self.directory / f"{name}.csv", index=False)
        flags = ["--out=out.csv", "--controls=known.csv,scores.csv"]
        done = self.program("ask", "cheap", "@rows.csv", *flags)
        self.assertEqual(done.returncode, 4, done.stderr)
        self.assertIn("controls differ", done.stderr)
        self.assertIn("not yet in the output or its cost: 132 questions", done.stderr)
        self.assertTrue(pd.read_csv(self.directory / "out.csv").empty)

        before = json.loads(shared_node().run("keys", "list", "--json"))
        deleted = json.loads(shared_node().run("keys", "replace", "cheap", "--json"))
        after = json.loads(shared_node().run("keys", "list", "--json"))
        self.assertEqual((len(deleted), after), (1, [key for key in before if key not in deleted]))

    def test_short_answers(self):
        """A client that keeps a linear model's factor has it for rows and controls alike."""
        X, known, rows = (applicants(n, n)[["debt", "years"]] for n in (400, 40, 50))
        y = 3 * X.debt - X.years
        model = LinearRegression().fit(X, y)
        module = export(model, X, y, "short", sealed=True, short_answers=True)
        shared_node().run("seal", "publish", module)

        scores = shared_client().ask("short", known)
        got = shared_client().ask("short", rows, controls=(known, scores))
        errors = np.abs(got["answer"] - model.predict(rows))
        self.assertTrue((errors <= got["stated error"]).all())
        self.assertLess(errors.max(), 0.01)
        manifest = json.loads((Path(module).with_suffix("") / "manifest.json").read_text())
        self.assertEqual([output["name"] for output in manifest["outputs"]], ["score"])

    def test_cost(self):
        """The cost and the result include the controls, and disclosed rows do not serve."""
        model, known, rows = sell_linear().model("risk"), applicants(40, 7), applicants(50, 8)
        known.to_parquet(self.directory / "known.parquet")
        rows.to_csv(self.directory / "rows.csv", index=False)
        ask = ["ask", "risk", "--max-price=1", "--json"]
        self.program(*ask, "@known.parquet", "--out=scores.parquet")
        ask += ["@rows.csv", "--controls=known.parquet,scores.parquet"]
        done = self.program(*ask, "--out=out.csv")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("0.082 units, for 82 questions at 0.001, of which 32 are", done.stderr)
        report = json.loads(done.stdout)
        self.assertEqual((report["controls"], report["price"]), (32, "0.082"))
        check_scores(pd.read_csv(self.directory / "out.csv"), rows)

        scores = pd.read_parquet(self.directory / "scores.parquet")
        checked = model.with_controls(known, scores.assign(confidence=scores.confidence - 0.02))
        self.assertEqual(checked.estimate(rows).rows, 82)
        with self.assertRaises(cerberus.VerificationError):
            pickle.loads(pickle.dumps(checked.scorer(budget=1)))(rows)

        known[["years", "debt"]][:9].to_csv(self.directory / "disputed.csv", index=False)
        self.program("seal", "disclose", "risk", "disputed.csv")
        self.assertIn("only 31 controls", self.program(*ask, "--out=other.csv").stderr)
