"""Every entry point reads a value alike, whatever its type, and gives the same warnings."""

import contextlib
import csv
import io
import json
import os
import tempfile
import warnings
from decimal import Decimal

import lightgbm
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
from sklearn.linear_model import LogisticRegression

import cerberus_host as cerberus
from support import Case, shared_client, shared_node

SEED = int(os.environ.get("START", "1"))
assert_close = np.testing.assert_allclose

# The kind of each column. All but the first three are categories in training.
KINDS = {
    "income": "fraction",
    "age": "integer",
    "insured": "boolean",
    "owner": "boolean",
    "zone": "integer",
    "rate": "fraction",
    "country": "text",
}


def decimal(value):
    """Return a number as a database returns a NUMERIC(9, 3)."""
    return Decimal(f"{value:.3f}")


def types(dtypes, converted):
    """Return pairs of a library's type and the function that converts a value for it."""
    return [(dtype, lambda value: value) for dtype in dtypes] + converted


def arrow_types():
    """Return the types in which Arrow can hold each kind of column."""
    numbers = [(pa.float64(), float), (pa.float32(), float), (pa.decimal128(9, 3), decimal)]
    numbers += [(pa.string(), str)]
    return {
        "boolean": types([pa.bool_()], [(pa.int8(), int), *numbers]),
        "integer": types([pa.int64(), pa.int16(), pa.uint8()], numbers),
        "fraction": numbers,
        "text": types([pa.string(), pa.large_string(), pa.dictionary(pa.int8(), pa.string())], []),
    }


def polars_types():
    """Return the types in which Polars can hold each kind of column."""
    numbers = [(pl.Float64, float), (pl.Float32, float), (pl.Decimal(9, 3), decimal)]
    numbers += [(pl.String, str), (pl.Categorical, str)]
    return {
        "boolean": types([pl.Boolean], [(pl.Int8, int), *numbers]),
        "integer": types([pl.Int64, pl.Int16, pl.UInt8], numbers),
        "fraction": numbers,
        "text": types([pl.String, pl.Categorical, pl.Enum(["DE", "FR", "Türkiye"])], []),
    }


def pandas_types():
    """Return the types in which pandas can hold each kind of column."""
    numbers = [("float64", float), ("float32", float), ("Float64", float), (object, decimal)]
    numbers += [(pd.ArrowDtype(pa.decimal128(9, 3)), decimal), ("str", str), ("category", float)]
    return {
        "boolean": types(
            ["boolean", "bool[pyarrow]", "category", object],
            [(object, np.bool_), ("Int8", int), *numbers],
        ),
        "integer": types(
            ["Int64", "UInt8", "int16[pyarrow]", "category", object], [(object, np.int32), *numbers]
        ),
        "fraction": types([object], [(object, np.float32), *numbers]),
        "text": types(["str", "string[python]", "string[pyarrow]", "category", object], []),
    }


LIBRARIES = {
    "pandas": (pandas_types(), lambda values, dtype: pd.Series(values, dtype=dtype), pd.DataFrame),
    "Polars": (polars_types(), lambda values, dtype: pl.Series(values, dtype=dtype), pl.DataFrame),
    "Arrow": (arrow_types(), pa.array, pa.table),
}


def customers(random, count):
    """Return random columns as lists, in which a tenth of the values is None."""
    columns = {
        "income": random.integers(100, 900, count) / 8,
        "age": random.integers(18, 80, count),
        "insured": random.random(count) < 0.5,
        "owner": random.random(count) < 0.5,
        "zone": random.choice([10, 20, 30], count),
        "rate": random.choice([0.1, 2.5, 10.0], count),
        "country": random.choice(["DE", "FR", "Türkiye"], count),
    }
    return {
        name: [None if random.random() < 0.1 else value for value in column.tolist()]
        for name, column in columns.items()
    }


def as_trained(columns):
    """Return columns with the types of training."""
    frame = pd.DataFrame({name: pd.Series(c, dtype=object) for name, c in columns.items()})
    numbers = list(KINDS)[:3]
    return frame.astype({name: float if name in numbers else "category" for name in KINDS})


def register(model, X, y, name, **options):
    """Export a model, and register it at the shared node."""
    with tempfile.TemporaryDirectory() as out, contextlib.redirect_stdout(io.StringIO()):
        shared_client().register(cerberus.export(model, X, y, name, out=out, **options))


def listed(column):
    """Return a column of any library as a list."""
    return column.to_pylist() if hasattr(column, "to_pylist") else column.to_list()


def observed(call):
    """Return the result of a call, and the texts of its warnings."""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        result = call()
    assert all(w.filename == __file__ for w in caught), "a warning points into the package"
    return result, [str(w.message) for w in caught]


class ValueTest(Case):
    """A regression in which each column matters."""

    @classmethod
    def setUpClass(cls):
        """Train and register the model."""
        X = as_trained(customers(np.random.default_rng(0), 1200))
        y = X.income.fillna(0) + X.age.fillna(0) + 50 * X.insured.fillna(2)
        y += sum(40 * (X[name].cat.codes + 1) for name in list(KINDS)[3:])
        cls.trained = lightgbm.LGBMRegressor(
            n_estimators=14, num_leaves=6, learning_rate=0.5, min_data_per_group=5, verbose=-1
        ).fit(X[:900], y[:900])
        assert cls.trained.feature_importances_.all()
        register(cls.trained, X[900:], y[900:], "premium", options=["--edges=walk"])
        cls.client = shared_client()
        cls.model = cls.client.model("premium")

    def entry_points(self, table):
        """Return the calls that answer a table with a list of numbers."""
        return {
            "ask": lambda: listed(self.client.ask("premium", table)["answer"]),
            "rows": lambda: [a.numbers["answer"] for a in self.client.rows("premium", table)],
            "predict": lambda: self.model.predict(table),
        }

    def test_types(self):
        """Each column takes each of its library's types once, in a random order."""
        random = np.random.default_rng(SEED)
        for library, (kinds, make_column, make_table) in LIBRARIES.items():
            orders = {name: random.permutation(len(kinds[kind])) for name, kind in KINDS.items()}
            for turn in range(max(map(len, orders.values()))):
                columns, typed = customers(random, 6), {}
                for name, values in columns.items():
                    dtype, convert = kinds[KINDS[name]][orders[name][turn % len(orders[name])]]
                    converted = [None if value is None else convert(value) for value in values]
                    typed[name] = make_column(converted, dtype)
                table = make_table(typed)
                with self.subTest(library=library, seed=SEED, table=table):
                    self.check_table(table, self.trained.predict(as_trained(columns)))

    def check_table(self, table, want):
        """Compare the answers of all entry points with the model's, and their warnings."""
        said = []
        for name, call in self.entry_points(table).items():
            got, texts = observed(call)
            assert_close(got, want, atol=0.5, err_msg=name)
            said.append(texts)
        self.assertEqual(said, [said[0]] * len(said))
        self.assertNotIn("not trained on", str(said))
        row = {name: listed(table[name])[0] for name in KINDS}
        answer, _ = observed(lambda: self.client.ask("premium", row))
        assert_close(answer.numbers["answer"], want[0], atol=0.5, err_msg=str(row))

    def test_command_line(self):
        """A CSV file of a database gets the model's answers, and has the frame's notices."""
        columns = customers(np.random.default_rng(SEED), 12)
        columns["country"][0] = "Turkey"
        frame = as_trained(columns)
        file = self.directory / "rows.csv"
        frame.astype({"owner": float, "zone": float, "rate": float}).to_csv(
            file, index=False, float_format="%.3f"
        )
        text = shared_node().run("ask", "premium", f"@{file}", "--csv", "--together")
        got = list(csv.DictReader(io.StringIO(text)))
        assert_close([float(row["answer"]) for row in got], self.trained.predict(frame), atol=0.5)
        answers, _ = observed(lambda: self.client.ask("premium", frame))
        self.assertEqual([row["notices"] for row in got], answers.notices.fillna("").tolist())

        request = {
            "features": {"income": 50, "age": 30, "insured": 1},
            "zone": "20.0",
            "rate": "2.50",
        }
        request |= {"owner": "true", "country": "de"}
        text = shared_node().run("ask", "premium", json.dumps(request), "--json")
        self.assertNotIn("notices", json.loads(text))

    def test_notices(self):
        """Unknown categories, unusual numbers and absent columns are named."""
        rows = as_trained(customers(np.random.default_rng(3), 20)).dropna()[:3]
        frame, texts = observed(lambda: self.client.ask("premium", rows))
        self.assertEqual((list(frame), texts), (["label", "answer", "proof"], []))
        self.assertEqual(frame.label.tolist(), [""] * 3)
        for want, table in {
            'country is "USA", a category': rows.assign(country=["DE", "USA", "FR"]),
            "income is 9000, outside": rows.assign(income=[50, 9000, 50]),
        }.items():
            for name, call in self.entry_points(table).items():
                [text] = observed(call)[1]
                self.assertIn(f"1 of 3 rows have notices, such as: {want}", text, name)
            frame, _ = observed(lambda table=table: self.client.ask("premium", table))
            self.assertEqual(frame.notices.notna().tolist(), [False, True, False])
            _, texts = observed(lambda table=table: self.client.ask("premium", table.iloc[1]))
            self.assertEqual(texts, [frame.notices.iloc[1]])

        renamed = rows.rename(columns={"country": "nation"})
        for name in ("ask", "rows"):
            self.assertIn(
                'no column for "country"', observed(self.entry_points(renamed)[name])[1][0]
            )
        with self.assertRaisesRegex(cerberus.UsageError, "lacks columns .*country"):
            self.model.predict(renamed)

    def test_single_rows(self):
        """One row may have a column that the Brain does not read, and an infinite number."""
        rows = as_trained(customers(np.random.default_rng(3), 20)).dropna()[:1]
        row = rows.iloc[0].to_dict()
        answer = self.client.ask("premium", row | {"id": 7})
        assert_close(answer.numbers["answer"], self.trained.predict(rows), atol=0.5)
        row["incom"] = row.pop("income")
        self.assertRaises(cerberus.UsageError, self.client.ask, "premium", row)
        rows = rows.assign(income=np.inf)
        got, [text] = observed(lambda: self.model.predict(rows))
        assert_close(got, self.trained.predict(rows), atol=0.5)
        self.assertIn("income is infinite", text)

    def test_lazy_table(self):
        """The error names the call that computes the rows."""
        for call in self.entry_points(pl.LazyFrame({"income": [1]})).values():
            self.assertRaisesRegex(cerberus.UsageError, r"\.collect\(\)", call)


class SlotTest(Case):
    """Slots that the caller does not choose."""

    def test_beside_a_priced_seal(self):
        """A new Brain takes a slot that no seal holds."""
        X = pd.DataFrame(np.random.default_rng(0).normal(size=(300, 2)), columns=["a", "b"])
        trained = LogisticRegression().fit(X, X.a > X.b)
        with contextlib.redirect_stdout(io.StringIO()):
            sealed, public = (
                cerberus.export(
                    trained, X, X.a > X.b, name, out=self.directory, sealed=name == "sold"
                )
                for name in ("sold", "free")
            )
        with cerberus.LocalNode(proofs=False) as node, node.client() as client:
            node.run("network", "use", "market")
            node.run("network", "issue", client.address(), "1000")
            status = client.publish_seal(sealed, options=["--price=0.01"])
            self.assertEqual(client.register(public).brain, status["brain"] + 1)


class NameTest(Case):
    """Classes that are named like the other columns of a result."""

    def test_names(self):
        """A class is renamed only if the call can have another column of its name."""
        X = pd.DataFrame(
            np.random.default_rng(0).uniform(0, 9, (600, 2)), columns=["debt", "years"]
        )
        y = np.select([X.debt > 7, X.years < 2, X.years < 4], ["notices", "error", "proof"], "ok")
        trained = LogisticRegression().fit(X[:400], y[:400])
        register(trained, X[400:], y[400:], "loan")
        rows = X[:3].assign(debt=[8.0, None, 11.0])
        frame, _ = observed(lambda: shared_client().ask("loan", rows, errors="coerce"))
        classes = ["error (2)", "notices", "ok", "proof (2)"]
        others = ["confidence", "proof", "error", "notices (2)"]
        self.assertEqual(list(frame), ["label", *classes, *others])
        self.assertEqual(frame.error.notna().tolist(), [False, True, False])
        assert_close(frame[classes].iloc[::2], trained.predict_proba(rows[::2]), atol=0.01)
        frame = shared_client().ask("loan", rows[:1])
        self.assertEqual(list(frame), ["label", "error", *classes[1:], "confidence", "proof"])
