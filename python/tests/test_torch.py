"""Models of PyTorch become Brains."""

import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

import torch

import cerberus_host as cerberus


class NetworkTest(unittest.TestCase):
    """A small network that is trained here."""

    def setUp(self) -> None:
        """Make rows with two labels."""
        torch.manual_seed(1)
        self.X = torch.rand(900, 6)
        self.y = (self.X[:, 0] + self.X[:, 1] > self.X[:, 2] + self.X[:, 3]).long()

    def export(self, model: Any, X: Any, y: Any) -> None:
        """Make a Brain, which is all that is written."""
        with tempfile.TemporaryDirectory() as folder:
            module = cerberus.export(model, X, y, "net", out=folder, options=["--agree=0.95"])
            self.assertTrue(module.is_file())
            self.assertEqual(len(list(Path(folder).iterdir())), 3)

    def test_torch(self) -> None:
        """A module stays in the mode that it is in."""
        model = torch.nn.Sequential(
            torch.nn.Linear(6, 8), torch.nn.ReLU(), torch.nn.Dropout(0.1), torch.nn.Linear(8, 2)
        )
        optimiser = torch.optim.Adam(model.parameters(), 0.02)
        for _ in range(200):
            optimiser.zero_grad()
            loss = torch.nn.functional.cross_entropy(model(self.X[:300]), self.y[:300])
            torch.autograd.backward(loss)
            optimiser.step()
        self.export(model, self.X[300:], self.y[300:])
        self.assertTrue(model.training)

    def test_older_exporter(self) -> None:
        """Without onnxscript, which PyTorch's default exporter needs, the older one is used."""
        model = torch.nn.Linear(6, 1)
        with mock.patch.dict(sys.modules, {"onnxscript": None}):
            self.export(model, self.X, model(self.X))


if __name__ == "__main__":
    unittest.main()
