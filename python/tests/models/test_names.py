"""Sample rows and secret lists do not reach a module unnoticed."""

import hashlib
import re
import unittest
import zlib

import numpy as np
import pandas as pd
from sklearn.base import BaseEstimator, TransformerMixin
from sklearn.linear_model import LinearRegression
from sklearn.pipeline import make_pipeline

import brains
import cerberus_host as cerberus
from loans import export

FIRMS = [f"firm {i:03}" for i in range(400)]
ADDRESSES = [f"person{i}@{'post' if i % 3 else 'mail'}.test" for i in range(120)]


class Rule(TransformerMixin, BaseEstimator):
    """A step that applies a function to each cell of one column."""

    def __init__(self, function):
        """Hold the function."""
        self.function = function

    def fit(self, X, y):
        """Mark the step as fitted."""
        self.fitted_ = True
        return self

    def transform(self, X):
        """Return one feature."""
        return np.array([[float(self.function(value))] for value in X["cell"]])


def seal(function, cells, dtype=object, **options):
    """Seal a model whose answer is a function of a cell."""
    X = pd.DataFrame({"cell": cells}).astype(dtype)
    model = make_pipeline(Rule(function), LinearRegression())
    model.fit(X, model[0].transform(X)[:, 0])
    return export(model, X, None, "names", sealed=True, **options)


def warnings_of(module):
    """Return the warnings of a module's report as one text."""
    return "\n".join(brains.read_report(module).get("warnings", ()))


def digest(text):
    """Return a hash of a text."""
    return hashlib.sha256(str(text).encode()).digest()


class NamesTest(unittest.TestCase):
    """Each model has one column."""

    def assert_answers(self, module, want):
        """Compare the answers to some cells."""
        answers = brains.ask_clear(module, pd.DataFrame({"cell": list(want)}))
        np.testing.assert_allclose([a["answer"] for a in answers], list(want.values()), atol=1e-4)

    def test_parts_of_texts(self):
        """A rule on part of a text is refused, even if no row meets it."""
        pattern = re.compile(r"@(spam|junk)\.test$")
        rules = {
            "suffix": lambda text: text.endswith("mail.test"),
            "prefix": lambda text: text.startswith("person1"),
            "absent substring": lambda text: "+" in text,
            "absent domain": lambda text: text.split("@")[-1] == "spam.test",
            "strict split": lambda text: text.split("@")[1] == "mail.test",
            "slice": lambda text: text[6:8] == "zz",
            "length": lambda text: len(text) == 17,
            "great length": lambda text: len(text) > 200,
            "whole pattern": lambda text: bool(re.fullmatch(r"person\d+@mail\.test", text)),
            "absent pattern": lambda text: bool(pattern.search(text)),
            "hash": lambda text: zlib.crc32(text.encode()) % 200 == 0,
        }
        for name, rule in rules.items():
            for dtype, categories in (object, {}), ("category", {}), (str, {"cell": ADDRESSES}):
                with (
                    self.subTest(name, dtype=dtype),
                    self.assertRaisesRegex(cerberus.ExportError, "reads part of a text"),
                ):
                    seal(rule, ADDRESSES, dtype, categories=categories)

    def test_parts_of_codes(self):
        """So is a rule on some digits of a number."""
        for rule in (lambda code: code % 10 == 7), (lambda code: str(code)[:2] == "13"):
            for dtype in int, "category":
                with self.subTest(dtype), self.assertRaisesRegex(cerberus.ExportError, "part of"):
                    seal(rule, range(10_000, 20_000, 97), dtype)

    def test_extracted_part(self):
        """The advice works, and the report names the cells that it publishes."""
        domains = [address.partition("@")[2] for address in ADDRESSES] + ["rare.test"]
        module = seal(lambda domain: domain == "mail.test", domains)
        self.assert_answers(module, {"mail.test": 1, "post.test": 0, "new.test": 0})
        self.assertRegex(warnings_of(module), r"come from X .*\('post.test'\).*categories=")
        self.assertNotIn(b"rare.test", module.read_bytes())

    def test_hashed_list(self):
        """The rows cannot stand in for a list that the step stores as hashes."""
        listed = set(map(digest, ["firm 011", "firm 255"]))

        def rule(text):
            return digest(text) in listed

        with self.assertRaisesRegex(cerberus.ExportError, "does not store.*categories="):
            seal(rule, FIRMS[:120], "category")
        module = seal(rule, FIRMS[:120], categories={"cell": FIRMS})
        self.assert_answers(module, {"firm 255": 1, "firm 256": 0})

    def test_watch_list(self):
        """A vocabulary hides the special names, and keeps other cells out of the module."""
        watched = ["firm 020", "firm 200", "firm 333"]
        module = seal(lambda name: name in watched, FIRMS, "category")
        names = brains.read_report(module)["names"]
        self.assertEqual(names, [{"column": "cell", "names": watched, "special": True}])
        self.assertIn("only the special names", warnings_of(module))

        cells = FIRMS[:100] + ["Jane Doe"] * 9
        module = seal(lambda name: name in watched, cells, categories={"cell": FIRMS})
        self.assertEqual(brains.read_report(module)["names"], [{"column": "cell", "names": FIRMS}])
        self.assertNotIn("names", warnings_of(module))
        self.assert_answers(module, {name: int(name in watched) for name in FIRMS})

        data = module.read_bytes()
        self.assertEqual(data.count(b"firm 333"), data.count(b"firm 334"))
        self.assertNotIn(b"Jane", data)
