"""Models predict under encryption as scikit-learn does in plaintext."""

import contextlib
import io
import json
import pickle
import warnings
from importlib import import_module

import numpy as np
import pandas as pd
from sklearn.compose import make_column_transformer
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LogisticRegression, Ridge
from sklearn.metrics import get_scorer
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder
from sklearn.svm import LinearSVC
from sklearn.tree import DecisionTreeClassifier

import cerberus_host as cerberus
from support import JOY, Case, shared_client, shared_node

assert_equal, assert_close = np.testing.assert_array_equal, np.testing.assert_allclose


def people():
    """Return made-up rows with all kinds of columns, and a number that depends on each."""
    random, count = np.random.default_rng(3), 400
    X = pd.DataFrame(
        {
            "home town": pd.Categorical(random.choice(["Kyōto", "Bern, BE", "NA"], count)),
            "rooms": random.choice([3, 1, 2], count),
            "age (years)": random.integers(18, 80, count),
            "pet": random.random(count) < 0.5,
            "income": np.where(random.random(count) < 0.2, np.nan, random.normal(5, 1, count)),
            "name": [f"person {i}" for i in range(count)],
        }
    )
    z = (X["home town"] == "NA") + (X.rooms == 2) + X["age (years)"] / 30 + X.pet
    return X, z + X.income.fillna(5) - 7.8


def pipeline(estimator):
    """Return a pipeline for the rows of people, which drops their names."""
    columns = make_column_transformer(
        (OneHotEncoder(), ["home town"]),
        (OneHotEncoder(handle_unknown="ignore"), ["rooms"]),
        (SimpleImputer(), ["income"]),
        ("passthrough", ["age (years)", "pet"]),
    )
    return make_pipeline(columns, estimator)


class EstimatorTest(Case):
    """Each test trains, exports and registers its own Brain."""

    def setUp(self):
        """Hide the notices of the many rows that have no income."""
        super().setUp()
        self.enterContext(warnings.catch_warnings())
        warnings.filterwarnings("ignore", ".* rows have notices")

    def deploy(self, name, trained, X, y, replace=False, **options):
        """Fit a model, and return its Brain."""
        trained.fit(X, y)
        with contextlib.redirect_stdout(io.StringIO()) as report:
            module = cerberus.export(trained, X, y, name, out=self.directory)
        self.assertIn(f"next:  client.register({str(module)!r})\n", report.getvalue())
        if replace:
            with self.assertRaisesRegex(cerberus.RefusedError, "pass withdraw_previous=True"):
                shared_client().register(module)
        self.assertEqual(shared_client().register(module, withdraw_previous=replace).name, name)
        return shared_client().model(name, **options)

    def test_data_frames(self):
        """The index, the order of the columns and their dtypes do not matter."""
        X, z = people()
        y = np.select([z < -0.5, z > 0.5], ["low", "très haut"], "middle")
        trained = pipeline(LogisticRegression(max_iter=2000))
        model, X, y = self.deploy("people", trained, X, y), X[:24], y[:24]
        assert_equal(model.classes_, trained.classes_)
        assert_equal(model.predict(X), trained.predict(X))
        for name, frame in {
            "reversed": X[X.columns[::-1]].set_axis(["same"] * len(X)),
            "multi-index": X.set_index(["name", "pet"], drop=False),
            "nullable": X.convert_dtypes(),
            "objects": X.astype(object).where(X.notna(), None),
            "floats": X.astype({"rooms": float, "pet": float, "income": "float32"}),
            "categories": X.astype({"rooms": "category", "pet": "category"}),
            "records": X.to_dict("records"),
            "other columns": X.assign(label="x", name="Total", seen=pd.Timestamp(0)),
        }.items():
            with self.subTest(name):
                assert_close(model.predict_proba(frame), trained.predict_proba(X), atol=1e-3)
        blank = X.assign(income=np.nan)
        assert_close(model.predict_proba(blank), trained.predict_proba(blank), atol=1e-3)
        with self.assertRaisesRegex(cerberus.UsageError, "no column names.* pass a DataFrame"):
            model.predict(X.drop(columns="name").to_numpy())
        self.assertEqual(model.predict_proba(X[:0]).shape, (0, 3))
        self.assertEqual(shared_client().ask("people", X.iloc[0].drop("name")).label, y[0])
        for scorer in map(get_scorer, ["accuracy", "neg_log_loss", "roc_auc_ovr"]):
            self.assertAlmostEqual(scorer(model, X, y), scorer(trained, X, y), places=3)
        self.check_refusals(model, X.set_index("name")[:3].astype({"home town": object}))

    def check_refusals(self, model, X):
        """Check that a refused row is named by its index, or left empty."""
        X.loc["person 1", "home town"] = "Atlantis"
        with self.assertRaisesRegex(cerberus.RowError, "^row 'person 1': .*home town") as caught:
            model.predict(X)
        self.assertEqual((caught.exception.index, caught.exception.position), ("person 1", 1))
        assert_equal(pd.isna(model.predict(X, errors="coerce")), [False, True, False])
        assert_close(model.predict_proba(X, errors="coerce").sum(axis=1), [1, np.nan, 1])
        frame = shared_client().ask("people", X, errors="coerce")
        assert_equal(frame.index, X.index)
        assert_equal(frame.label.isna(), frame.error.notna())
        columns = [name for name in frame if name != "notices"]
        self.assertEqual(columns, ["label", *model.classes_, "confidence", "proof", "error"])

    def test_arrays(self):
        """An array keeps its width although the model ignores columns, and labels their type."""
        X = np.random.default_rng(1).normal(size=(300, 5))
        y = np.where(X[:, 1] + X[:, 3] > 0, 10, -1)
        trained = DecisionTreeClassifier(max_depth=2, random_state=0)
        model, X = self.deploy("tree", trained, X, y), X[:20]
        for rows in (X, X.tolist(), np.asfortranarray(X), pd.DataFrame(X, columns=list("abcde"))):
            assert_equal(model.predict(rows), trained.predict(X), strict=True)
        self.assertEqual(model.score(X, y[:20]), trained.score(X, y[:20]))
        self.raises(cerberus.UsageError, "input", model.predict, X[:, :3])
        copied = pickle.loads(pickle.dumps(model))
        with copied.client:
            assert_equal(copied.predict(X), trained.predict(X))

    def test_columns_without_names(self):
        """Numbers keep the order of training, and a Series can be a column of texts."""
        X = pd.DataFrame(np.random.default_rng(5).normal(size=(300, 3)), columns=list("cab"))
        trained = LogisticRegression()
        model = self.deploy("numbers", trained, X, X.c > X.b, classes=[False, True])
        assert_equal(model.predict(X[:9].to_numpy()), trained.predict(X[:9]))
        self.raises(cerberus.UsageError, "input", shared_client().ask, "numbers", X.a)
        texts = pd.Series([JOY, "a dull and tedious mess"], index=["Ann", "Bo"], name="review")
        labels = shared_client().ask("sentiment", texts).label
        self.assertEqual(labels.to_dict(), {"Ann": "positive", "Bo": "negative"})
        self.assertEqual(
            shared_client().ask("sentiment", pd.Series({"text": JOY})).label, "positive"
        )

    def test_spelling_of_categories(self):
        """Case and surrounding spaces do not make a category unknown."""
        X = pd.DataFrame({"city": ["Köln", "Bonn", "Ulm"] * 100})
        trained = make_pipeline(OneHotEncoder(handle_unknown="ignore"), LogisticRegression())
        model = self.deploy("cities", trained, X, np.where(X.city == "Köln", "yes", "no"))
        assert_equal(model.predict(["köln", " Köln ", "Paris"]), ["yes", "yes", "no"])

    def test_labels_without_probabilities(self):
        """Booleans are restored with classes=."""
        X = np.random.default_rng(2).normal(size=(300, 2))
        trained = LinearSVC()
        model = self.deploy("svm", trained, X, X[:, 0] > 0, classes=[False, True])
        assert_equal(model.predict(X[:9]), trained.predict(X[:9]), strict=True)
        self.raises(cerberus.UsageError, "no_probabilities", model.predict_proba, X[:1])

    def test_regression_and_new_version(self):
        """Targets keep their order, and a model never silently uses another version."""
        X, z = people()
        trained = pipeline(Ridge())
        first = self.deploy("rent", trained, X, z)
        assert_close(first.predict(X[:9]), trained.predict(X[:9]), atol=1e-3, strict=True)
        self.assertAlmostEqual(first.score(X[:9], z[:9]), trained.score(X[:9], z[:9]), places=3)
        self.assertFalse(hasattr(first, "classes_"))
        with self.assertWarnsRegex(UserWarning, "1 of 1 rows have notices"):
            first.predict(X[:1].assign(income=30))

        other = self.enterContext(shared_node().client(home=self.directory / "other"))
        other.ask("rent", X[:1])
        self.directory /= "second"
        second = self.deploy("rent", trained, X, pd.DataFrame({"z": z, "a": -2 * z}), replace=True)
        assert_close(second.predict(X[:9]), trained.predict(X[:9]), atol=1e-3, strict=True)
        stale = self.raises(cerberus.RefusedError, "module_mismatch", first.predict, X[:1])
        self.assertIn("call client.model(name) again", str(stale))
        changed = self.raises(cerberus.RefusedError, "brain_changed", other.ask, "rent", X[:1])
        self.assertIn("accept_new=True", str(changed))

    def test_equals_the_command_line(self):
        """256 rows get the answers of `cerberus ask --together`, in as many tasks."""
        model = shared_client().model("medical", together=True, exam="heart")
        random = np.random.default_rng(4)
        X = pd.DataFrame(columns=model.feature_names_in_, index=range(256)).assign(
            exam="heart", age=random.integers(30, 75, 256), thalach=random.integers(90, 190, 256)
        )
        X.to_csv(file := self.directory / "rows.csv", index=False)
        lines = shared_node().run("ask", "medical", f"@{file}", "--together", "--json")
        want = [json.loads(line) for line in lines.splitlines()]
        assert_equal(model.predict(X), [row["answer"]["label"] for row in want])
        answers = model.answers(X)
        confidences = [answer.numbers["confidence"] for answer in answers]
        assert_close(confidences, [row["answer"]["confidence"] for row in want], atol=1e-3)
        self.assertEqual(len({a.task for a in answers}), len({row["task"] for row in want}))

    def test_former_modules(self):
        """The released modules of the exporter can be imported."""
        for name in ("answers.check", "exporters.write_onnx", "table.read_table"):
            module, function = name.split(".")
            self.assertTrue(callable(getattr(import_module(f"cerberus.{module}"), function)))
