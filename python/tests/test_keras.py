"""Models of Keras become Brains, on the backend that KERAS_BACKEND names."""

import importlib.util
import os
import tempfile
import unittest
from pathlib import Path

import numpy as np

import cerberus_host as cerberus

BACKEND = os.environ.setdefault("KERAS_BACKEND", "torch")


@unittest.skipUnless(importlib.util.find_spec("keras"), "Keras is not installed")
@unittest.skipUnless(importlib.util.find_spec(BACKEND), f"{BACKEND} is not installed")
class KerasTest(unittest.TestCase):
    """A small network that is trained here."""

    def test_export(self) -> None:
        """Keras exports by itself, with a package for each backend."""
        import keras

        keras.utils.set_random_seed(1)
        X = np.random.default_rng(1).random((900, 6), dtype="float32")
        y = (X[:, 0] + X[:, 1] > X[:, 2] + X[:, 3]).astype(int)
        layers = [keras.layers.Dense(8, "relu"), keras.layers.Dense(2, "softmax")]
        model = keras.Sequential([keras.Input((6,)), *layers])
        model.compile(keras.optimizers.Adam(0.02), "sparse_categorical_crossentropy")
        model.fit(X[:300], y[:300], epochs=20, verbose=0)
        with tempfile.TemporaryDirectory() as folder:
            module = cerberus.export(
                model, X[300:], y[300:], "net", out=folder, options=["--agree=0.95"]
            )
            self.assertTrue(module.is_file())
            self.assertEqual(len(list(Path(folder).iterdir())), 3)


if __name__ == "__main__":
    unittest.main()
