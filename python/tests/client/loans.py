"""A sealed model with columns of many types, for the tests of long tables."""

import contextlib
import datetime
import functools
import io
import tempfile
from decimal import Decimal

import lightgbm
import numpy as np
import pandas as pd
import pyarrow as pa
from sklearn.linear_model import LogisticRegression

import cerberus_host as cerberus
from support import shared_node

DIRECTORY = tempfile.TemporaryDirectory()
CATEGORIES = {
    "country": ["DE", "FR", "Côte d'Ivoire"],
    "rate": [Decimal("-1.50"), Decimal("0.05"), Decimal("10.00")],
    "opened": [datetime.date(1969, 12, 31), datetime.date(2024, 2, 29)],
    "owner": [False, True],
}


def export(model, X, y, name, **options):
    """Export a model without its report."""
    with contextlib.redirect_stdout(io.StringIO()):
        return cerberus.export(model, X, y, name, out=f"{DIRECTORY.name}/{name}", **options)


def applicants(count, seed=0):
    """Return rows for `linear`."""
    random = np.random.default_rng(seed)
    debt, years = random.uniform(0, 9, (2, count)).round(2)
    return pd.DataFrame({"id": np.arange(count), "debt": debt, "years": years})


@functools.cache
def linear():
    """Return a classifier and the file of its sealed module, "risk"."""
    X = applicants(500).drop(columns="id")
    y = X.debt - X.years + np.random.default_rng(0).normal(size=500) > 0
    model = LogisticRegression().fit(X[:300], y[:300].astype(int))
    return model, export(model, X[300:], y[300:].astype(int), "risk", sealed=True)


def check_scores(scores, rows):
    """Check that each row has one answer, which is that of the model."""
    np.testing.assert_array_equal(scores["id"], rows["id"])
    want = linear()[0].predict_proba(rows[["debt", "years"]])[:, 1]
    np.testing.assert_allclose(scores["1"], want, atol=0.005)


@functools.cache
def sell_linear():
    """Seal "risk" at 0.001 units a row on the shared node, and return a client with 1,000 units."""
    node = shared_node()
    client = node.client(budget=1000)
    node.run("network", "use", "market")
    node.run("network", "issue", client.address(), "1000", "--note=tests")
    node.run("seal", "publish", linear()[1], "--allow-copy", "--price=0.001")
    return client


def typed_rows(count, seed):
    """Return an Arrow table with decimals, dates, a dictionary and nulls, and its DataFrame."""
    random = np.random.default_rng(seed)
    codes = {name: random.integers(len(v), size=count) for name, v in CATEGORIES.items()}
    values = {name: [CATEGORIES[name][i] for i in column] for name, column in codes.items()}
    cents = random.integers(-50_000, 900_000, count)
    income = [None if c % 7 == 0 else Decimal(int(c)).scaleb(-2) for c in cents]
    age = random.integers(18, 80, count)
    table = pa.table(
        {
            "loan_id": pa.array(np.arange(count) + 2**60),
            "income": pa.array(income, pa.decimal128(24, 2)),
            "age": pa.array(age, pa.int16()),
            "country": pa.array(values["country"]).dictionary_encode(),
            "rate": pa.array(values["rate"], pa.decimal128(5, 2)),
            "opened": values["opened"],
            "owner": values["owner"],
            "seen": [datetime.datetime(2026, 3, 1, 12, 30, 5, 250)] * count,
            "tags": [["a", "b"]] * count,
        }
    )
    frame = pd.DataFrame(
        {"income": [np.nan if v is None else float(v) for v in income], "age": age}
    )
    for name, choices in CATEGORIES.items():
        frame[name] = pd.Categorical.from_codes(codes[name], list(map(str, choices)))
    return table, frame


@functools.cache
def typed_model():
    """Seal "typed", whose answer depends on all columns of `typed_rows`; return its model."""
    _, X = typed_rows(900, 0)
    y = X.income.fillna(9000) / 300 + X.age / 4 + sum(20 * X[name].cat.codes for name in CATEGORIES)
    model = lightgbm.LGBMRegressor(n_estimators=8, num_leaves=8, learning_rate=0.6, verbose=-1)
    model.fit(X[:600], y[:600])
    shared_node().run("seal", "publish", export(model, X[600:], y[600:], "typed", sealed=True))
    return model


def check_parquet(file, table, frame):
    """Check the scores of a file with the rows of `typed_rows`, and the columns that are copied."""
    want, out = typed_model().predict(frame), file.with_suffix(".scores.parquet")
    copied = ["loan_id", "income", "opened", "seen", "owner"]
    shared_node().run("ask", "typed", f"@{file}", f"--out={out}", f"--keep={','.join(copied)}")
    got = pd.read_parquet(out)
    np.testing.assert_allclose(got["answer"], want, atol=0.1)
    for name in copied:
        cells = [None if pd.isna(v) else str(v).removesuffix("+00:00") for v in got[name]]
        np.testing.assert_equal(
            cells, [v if v is None else str(v) for v in table[name].to_pylist()]
        )
