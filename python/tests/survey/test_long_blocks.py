"""Long blocks through a node, for the deepest trees and for an upload of gigabytes."""

import os
import unittest
from pathlib import Path

import lightgbm
import long_blocks
import numpy as np
import pandas as pd
from sklearn.ensemble import RandomForestClassifier

import survey


def chains(model, depth):
    """Train a model on alternating labels, which makes every tree a chain of that depth."""
    x = pd.DataFrame({"ratio": np.arange(1, depth + 2).repeat(10) * np.pi})
    y = np.arange(depth + 1).repeat(10) % 2

    known = x.sample(survey.EXPORT_ROWS, replace=True, random_state=0)
    known += np.random.default_rng(0).random(known.shape)
    return survey.Trained(model.fit(x, y), known, model.predict(known), known)


class LongBlockTest(unittest.TestCase):
    """Each model is asked about rows on and beside its thresholds."""

    def check(self, model, trained, report):
        """Score one long block, and compare it with the library."""
        figures = long_blocks.score(model, trained, max(2000, report["sealed"]["long_rows_min"]))
        self.assertEqual((figures["outside_stated_error"], figures["same_labels"]), (0, 1))

    def test_doubles_at_depth_31(self):
        """LightGBM compares keys of 64 bits."""
        settings = {"n_estimators": 1, "num_leaves": 32, "min_child_samples": 1, "verbose": -1}
        trained = chains(lightgbm.LGBMClassifier(**settings), 31)
        self.assertEqual(trained.model.booster_.trees_to_dataframe().node_depth.max() - 1, 31)
        with long_blocks.sealed(trained) as (model, report):
            self.assertEqual(report["long"]["levels"], 9)
            self.check(model, trained, report)

    def test_floats_at_depth_63(self):
        """A random forest compares keys of 32 bits."""
        trained = chains(RandomForestClassifier(1, bootstrap=False, random_state=0), 63)
        self.assertEqual(trained.model.estimators_[0].get_depth(), 63)
        with long_blocks.sealed(trained) as (model, report):
            self.assertEqual(report["long"]["levels"], 9)
            self.check(model, trained, report)

    def test_memory(self):
        """A block of 7,200 ciphertexts uploads 5 GB, which neither side may hold."""
        deep = {"n_estimators": 1, "num_leaves": 400, "min_child_samples": 2}
        trained = survey.train(Path(os.environ["DATA"]), "floats30-lightgbm", **deep)

        # Without --memory-bytes, a node's garbage may grow as large as all Plans that it keeps.
        with long_blocks.sealed(trained, GOGC="10") as (model, report):
            self.assertGreater(report["long"]["upload_bytes"], 5e9)

            # The first call makes the member prepare the Plan for one row, which it keeps.
            long_blocks.score(model, trained, 1)
            before = long_blocks.reset_peak("dev")

            figures = long_blocks.score(model, trained, 16_384)
            client, node = long_blocks.peak_bytes("pipe"), long_blocks.peak_bytes("dev") - before

        stated = report["long"]["memory_bytes"]
        print(f"\nclient {client / 1e6:.0f} MB; node {node / 1e6:.0f} of {stated / 1e6:.0f} MB")
        self.assertEqual(figures["outside_stated_error"], 0)
        self.assertEqual((client < 2e9, node < stated), (True, True))
