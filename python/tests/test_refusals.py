"""Invalid input is rejected with a reason, and no files are left behind."""

import dataclasses
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

import numpy as np
import pandas as pd
from lightgbm import LGBMRegressor
from sklearn.ensemble import RandomForestRegressor, VotingClassifier
from sklearn.impute import KNNImputer
from sklearn.kernel_approximation import SkewedChi2Sampler
from sklearn.linear_model import LogisticRegression, Ridge
from sklearn.neighbors import KNeighborsRegressor
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import (
    FunctionTransformer,
    MaxAbsScaler,
    OneHotEncoder,
    SplineTransformer,
)
from sklearn.tree import DecisionTreeClassifier, DecisionTreeRegressor

import cerberus_host as cerberus
from cerberus_host._export import ensembles, exporters, nodes, repairs
from cerberus_host._export.table import read_table


class RefusalTest(unittest.TestCase):
    """Each test has a directory for results, and one for all temporary files."""

    def setUp(self) -> None:
        """Create the directories, rows and a model."""
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.out, scratch = Path(folder.name, "out"), Path(folder.name, "scratch")
        self.out.mkdir()
        scratch.mkdir()
        self.scratch = scratch
        self.enterContext(mock.patch.object(tempfile, "tempdir", str(scratch)))
        self.X = np.random.default_rng(1).random((60, 3))
        self.y = self.X @ [1.0, 2.0, 3.0]
        self.model = Ridge(0.01).fit(self.X, self.y)

    def refused(self, reason: str, model: Any, X: Any, y: Any, **more: Any) -> None:
        """Expect an ExportError that matches the reason."""
        with self.assertRaisesRegex(cerberus.ExportError, reason):
            cerberus.export(model, X, y, "refused", out=self.out, **more)
        self.assertEqual([*self.out.iterdir(), *self.scratch.iterdir()], [])

    def test_wrong_file(self) -> None:
        """If the file's prediction differs for a row, the error names that row."""
        convert = exporters.from_sklearn
        wrong = Ridge(0.01).fit(self.X, self.y)
        wrong.coef_[2] += 0.5
        X = self.X.copy()
        X[:7, 2] = 0
        with mock.patch.object(exporters, "from_sklearn", lambda _, *a: convert(wrong, *a)):
            self.refused("row 7 of X: the model predicts", self.model, X, self.y)

    def test_wrong_label(self) -> None:
        """Labels are compared too."""
        y = np.where(self.y > 3, "high", "low")
        model = LogisticRegression().fit(self.X, y)
        convert = exporters.from_sklearn
        wrong = LogisticRegression().fit(self.X, y[::-1])
        with mock.patch.object(exporters, "from_sklearn", lambda _, *a: convert(wrong, *a)):
            self.refused("row [0-9]+ of X: the model predicts '?(high|low)", model, self.X, y)

    def test_missing(self) -> None:
        """The error for a missing dependency says how to provide it."""
        with mock.patch.dict(sys.modules, {"skl2onnx": None}):
            self.refused("pip install skl2onnx", self.model, self.X, self.y)
        self.refused("executable .* not found", self.model, self.X, self.y, program="no-cerberus")

    def test_rows(self) -> None:
        """Invalid rows are rejected."""
        self.refused("the same number of rows", self.model, self.X, self.y[:50])
        frame = pd.DataFrame(self.X, columns=["a", "b", "a"])
        self.refused("two columns are called 'a'", self.model, frame, self.y)
        frame = pd.DataFrame({"day": pd.to_datetime(["2026-01-02"] * 60)})
        self.refused("column 'day' contains times", self.model, frame, self.y)
        self.refused("cannot be read: ValueError", self.model, [[1, 2], [3]], self.y)
        self.refused("at least 30", self.model, self.X[:20], self.y[:20])
        self.refused("is not a scikit-learn", object(), self.X, self.y)
        self.refused("there is no file or directory model", "model", self.X, self.y)

    def test_failures_of_libraries(self) -> None:
        """The exceptions of the model, the exporter and onnxruntime come with a fix."""
        self.refused("cannot predict X: NotFittedError.*\nPass a trained", Ridge(), self.X, self.y)
        self.refused("cannot predict X: ValueError", self.model, self.X[:, :2], self.y)
        model = make_pipeline(FunctionTransformer(np.sin), Ridge()).fit(self.X, self.y)
        self.refused("function sin cannot be exported; apply it", model, self.X, self.y)
        model = make_pipeline(SkewedChi2Sampler(), Ridge()).fit(self.X, self.y)
        self.refused("^SkewedChi2Sampler cannot be exported.*; replace it", model, self.X, self.y)
        made = exporters.from_sklearn(self.model, self.X, read_table(self.X, self.y))
        made.graph.node[0].op_type = "Unknown"
        with mock.patch.object(exporters, "from_sklearn", lambda *_: made):
            self.refused("onnxruntime cannot run.*\nUpgrade both", self.model, self.X, self.y)

    def test_wrong_trees(self) -> None:
        """Only rows on a threshold are excused when a file with trees differs."""
        X = np.where(self.X < 0.2, np.nan, self.X)
        model = RandomForestRegressor(5, random_state=1).fit(X, self.y)
        with mock.patch.dict(repairs.CONVERTERS, clear=True):
            self.refused("row [0-9]+ of X: the model predicts", model, X, self.y)

    def test_probes(self) -> None:
        """A file that is right on all held-out rows is refused if it is wrong on other values."""
        X = pd.DataFrame(1 + (self.X * 10).round(), columns=["a", "b", "c"])
        zeros = X.mask(self.X < 0.3, 0)
        clipped = make_pipeline(MaxAbsScaler(clip=True), Ridge()).fit(X, self.y)
        forest = RandomForestRegressor(5, random_state=1).fit(X.mask(self.X < 0.3), self.y)
        for model, reason in (clipped, "with [-0-9.]+ in column"), (forest, "with a missing value"):
            with mock.patch.dict(repairs.CONVERTERS, clear=True):
                self.refused(reason, model, X, self.y)
        model = LGBMRegressor(zero_as_missing=True, min_child_samples=3, verbose=-1).fit(
            zeros, self.y
        )
        read = ensembles.read_lightgbm
        with mock.patch.object(
            ensembles, "read_lightgbm", lambda m: dataclasses.replace(read(m), sentinel=np.nan)
        ):
            self.refused("with 0.0 in column", model, X, self.y)

        def strict(*arguments):
            made = convert(*arguments)
            (node,) = nodes.tree_nodes(made.graph)
            modes = nodes.attribute(node, "nodes_modes")
            nodes.set_attribute(node, "nodes_modes", [m.replace(b"LEQ", b"LT") for m in modes])
            return made

        convert, model = exporters.from_sklearn, DecisionTreeRegressor(max_depth=2).fit(X, self.y)
        with mock.patch.object(exporters, "from_sklearn", strict):
            self.refused(r"with [0-9]+\.5 in column", model, X, self.y)

    def test_probes_of_categories(self) -> None:
        """The categories that the held-out rows lack are compared too."""
        X = pd.DataFrame({"kind": ["a", "b", "rare"] * 20})
        model, wrong = (make_pipeline(OneHotEncoder(), Ridge()).fit(X, self.y) for _ in range(2))
        wrong[-1].coef_[2] += 1
        convert, common = exporters.from_sklearn, X["kind"] != "rare"
        with mock.patch.object(exporters, "from_sklearn", lambda _, *a: convert(wrong, *a)):
            self.refused("with 'rare' in column 'kind'", model, X[common], self.y[common])

    def test_settings(self) -> None:
        """Settings that no file can express are named."""
        for model, reason in [
            (make_pipeline(SplineTransformer(extrapolation="linear"), Ridge()), "extrapolation="),
            (make_pipeline(KNNImputer(), Ridge()), "training rows.*use a SimpleImputer"),
            (KNeighborsRegressor(), "KNeighborsRegressor .* training rows"),
        ]:
            self.refused(reason, model.fit(self.X, self.y), self.X, self.y)
        model = VotingClassifier([("a", LogisticRegression())]).fit(self.X, self.y > 3)
        self.refused('with voting="soft"', model, self.X, self.y > 3)
        model = DecisionTreeClassifier().fit(self.X, self.X > 0.5)
        self.refused("one classifier for each target", model, self.X, self.X > 0.5)


if __name__ == "__main__":
    unittest.main()
