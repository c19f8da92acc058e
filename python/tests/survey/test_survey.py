"""Default models on ordinary tables get long blocks, or advice that leads to them."""

import io
import json
import os
import re
import tempfile
import unittest
from contextlib import redirect_stdout
from pathlib import Path

import cerberus_host as cerberus
import survey

DATA = Path(os.environ["DATA"])
TOO_LARGE = ["ames-forest", "floats30-forest"]


def export(name, settings, **options):
    """Train and import a model of the survey, and return the report and its unwrapped text."""
    trained = survey.train(DATA, name, **settings)
    with tempfile.TemporaryDirectory() as out, redirect_stdout(io.StringIO()) as text:
        cerberus.export(*trained[:3], "m", sealed=True, out=out, **options)
        report = json.loads(Path(out, "m", "report.json").read_text())
    return report, " ".join(text.getvalue().split())


class SurveyTest(unittest.TestCase):
    """The imports take about twenty minutes."""

    def assert_long(self, name, report):
        """Check that a client would answer a million rows in long blocks."""
        million = report["sealed"]["estimates"][-1]
        self.assertEqual(million["plan"], "long")
        print(f"\n{name}: {million['upload_bytes'] / 1e9:.1f} KB for a row", flush=True)

    def test_default_models(self):
        """Twenty of the 22 models get exact long blocks without a flag."""
        for name in survey.MODELS:
            if name not in TOO_LARGE:
                with self.subTest(name):
                    report, _ = export(name, {})
                    self.assert_long(name, report)
                    self.assertTrue(report["sealed"]["exact"])

    def test_advised_flag(self):
        """A forest with too many thresholds gets long blocks with the flag that it is told."""
        report, text = export("floats30-forest", {})
        self.assertNotIn("long", report["plans"])

        [cuts] = re.findall(r"cheapest change .* import with round_cuts=(\d+)", text)
        self.assertEqual(report["sealed"]["long_remedy"], {"round_cuts": int(cuts)})
        report, _ = export("floats30-forest", {}, round_cuts=int(cuts))
        self.assert_long("floats30-forest with round cuts", report)

    def test_advised_size(self):
        """A forest that is refused gets long blocks with the number of trees that it is told."""
        with self.assertRaises(cerberus.ExportError) as refusal:
            export("ames-forest", {})

        [trees] = re.findall(r"train at most (\d+) trees", str(refusal.exception))
        report, _ = export("ames-forest", {"n_estimators": int(trees)})
        self.assert_long(f"ames-forest with {trees} trees", report)
