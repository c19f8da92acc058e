"""Each call of a client, with the installed wheel and the standard library alone."""

import copy
import dataclasses
import json
import math
import pickle
import re
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal
from importlib import metadata
from unittest import mock

import cerberus_host as cerberus
from cerberus_host import _errors, _model, _options, _results
from support import (
    JOY,
    ROOT,
    Case,
    process_of,
    publish_handbook,
    shared_client,
    shared_node,
)

PATIENTS = [{"exam": "heart", "age": age, "sex": age % 2, "chol": None} for age in (35, 52, 77)]


def subset(got, want):
    """Return the parts of a result that a line of the pipe's tests names."""
    if isinstance(want, dict) and isinstance(got, dict):
        return {key: subset(got[key], want[key]) for key in want if key in got}
    if isinstance(want, list) and isinstance(got, list) and len(got) == len(want):
        return [subset(*pair) for pair in zip(got, want, strict=True)]
    return got


class CallTest(Case):
    """Calls to the shared node."""

    def setUp(self):
        """Take the shared client."""
        super().setUp()
        self.client = shared_client()

    def test_shared_lines(self):
        """The calls that every client of the pipe is tested with."""
        lines = (ROOT / "cmd/internal/frontend/pipe/testdata/lines.jsonl").read_text(
            encoding="utf-8"
        )
        cases = [case for case in map(json.loads, lines.splitlines()) if not case.get("raw")]
        self.assertTrue(cases)
        for case in cases:
            with self.subTest(case["about"]):
                call = dict(case["call"])
                try:
                    got = {"result": self.client._call(call.pop("do"), **call)}
                except cerberus.CerberusError as err:
                    got = {"error": vars(err) | {"text": str(err)}}
                want = {key: case[key] for key in ("result", "error") if key in case}
                self.assertEqual(subset(got, want), want, got)

    def test_ask(self):
        """An answer is frozen, and can be pickled."""
        answer = self.client.ask("sentiment", JOY)
        self.assertEqual((answer.label, answer.proof.state, answer.price), ("positive", "rerun", 0))
        self.assertGreater(answer.numbers["confidence"], 0.8)
        self.assertEqual(pickle.loads(pickle.dumps(answer)), answer)
        self.assertRegex(repr(answer), r"^Answer\(label='positive', numbers=\{'confidence': 0\.8")
        with self.assertRaises(dataclasses.FrozenInstanceError):
            answer.label = "negative"

    def test_invalid_requests(self):
        """Errors have the cause's code and values, also in another process."""
        request = {"exam": "heart", "features": {"age": Decimal(400), "chol": math.nan}}
        error = self.raises(ValueError, "number_range", self.client.ask, "medical", request)
        again = pickle.loads(pickle.dumps(error))
        self.assertEqual((type(again), str(again)), (cerberus.UsageError, str(error)))
        self.assertEqual((again.code, again.values["max"]), ("number_range", "120"))
        self.raises(cerberus.UsageError, "request", self.client.ask, "sentiment", "\ud800")
        self.raises(cerberus.UsageError, "usage", self.client.ask, "sentiment", [JOY])
        self.raises(cerberus.UsageError, "too_large", self.client.ask, "sentiment", "a" * 2**26)

    def test_threads(self):
        """Each thread gets its own answer, and one process serves them all."""
        pid, texts = process_of(self.client).pid, [JOY, "a dull and tedious mess"] * 8
        with ThreadPoolExecutor(8) as pool:
            labels = list(pool.map(lambda text: self.client.ask("sentiment", text).label, texts))
        self.assertEqual(labels, ["positive", "negative"] * 8)
        self.assertEqual(process_of(self.client).pid, pid)

    def test_rows(self):
        """Rows share a task, and a refused one raises or is coerced."""
        answers = self.client.rows("medical", PATIENTS)
        self.assertEqual(len({answer.task for answer in answers}), 1)
        self.assertEqual(answers[0].proof.raw["state"], "rerun")
        self.assertEqual(answers[0].public_arguments, {"exam": "heart"})
        rows = [PATIENTS[0], {"exam": "heart", "age": 400}, {"exam": "heart", "age": math.inf}]
        error = self.raises(cerberus.RowError, "number_range", self.client.rows, "medical", rows)
        self.assertEqual(pickle.loads(pickle.dumps(error)).index, 1)
        first, *refused = self.client.rows("medical", rows, errors="coerce")
        self.assertEqual((first.label, [r.position for r in refused]), (answers[0].label, [1, 2]))

    def test_interrupted_table(self):
        """Ctrl-C keeps the answer of every task that was sent."""
        pipe, tasks = self.client._session().pipe(), self.tasks()
        receive = pipe._receive

        def interrupt(*_):
            pipe._receive = receive
            while len(self.tasks() - tasks) < 2:  # The second task shows that a row is finished.
                pass
            raise KeyboardInterrupt

        pipe._receive = interrupt
        slow_reply = mock.patch("cerberus_host._pipe.CANCEL_WAIT", 0)
        with slow_reply, self.assertRaises(KeyboardInterrupt) as caught:
            self.client.rows("sentiment", [{"text": JOY}] * 200, together=False)
        partial = caught.exception.partial
        self.assertEqual(partial[0].label, "positive")
        self.assertEqual(self.tasks() - tasks - {a.raw["task"] for a in partial.values()}, set())

    def test_table_interrupted_twice(self):
        """A second Ctrl-C cancels the call without waiting for its task."""
        pipe = self.client._session().pipe()
        interrupts = [KeyboardInterrupt, KeyboardInterrupt, {}]
        with (
            mock.patch.object(pipe, "_receive", side_effect=interrupts),
            mock.patch.object(pipe, "_cancel", wraps=pipe._cancel) as cancel,
            self.assertRaises(KeyboardInterrupt) as caught,
        ):
            self.client.rows("sentiment", [{"text": JOY}])
        self.assertEqual([c.kwargs for c in cancel.call_args_list[:2]], [{"finish": True}, {}])
        self.assertEqual(caught.exception.partial, {})

    def tasks(self):
        """Return the latest tasks on the node."""
        return set(re.findall(r"\b[0-9a-f]{64}\b", shared_node().run("tasks")))

    def test_model_of_texts(self):
        """Without NumPy, predictions are lists."""
        model = copy.deepcopy(self.client.model("sentiment"))
        texts = [JOY, 'dull, "tedious";\nand a mess']
        self.assertIs(model.client, self.client)
        self.assertEqual(list(model.classes_), ["negative", "positive"])
        self.assertEqual(list(model.predict(texts)), ["positive", "negative"])
        self.assertEqual([round(p) for _, p in model.predict_proba(texts)], [1, 0])
        self.assertEqual(len(model.predict([])), 0)
        self.raises(cerberus.UsageError, "input", model.predict, JOY)

    def test_model_with_variants(self):
        """A public field selects the columns and classes, and a missing column is an error."""
        error = self.raises(cerberus.UsageError, "usage", self.client.model, "medical")
        self.assertIn("exam='heart'", str(error))
        model = self.client.model("medical", exam="heart")
        self.assertEqual((list(model.classes_), model.n_features_in_), (["healthy", "disease"], 13))
        self.assertIn("thal", str(self.raises(ValueError, "input", model.predict, PATIENTS)))
        self.raises(ValueError, "input", model.predict, [[1] * 14])

    def test_advice(self):
        """Errors give advice that applies in Python."""
        for name, row, advice in [
            ("medical", {"exam": "heart", "age": "50,000"}, "pass a number instead of a text"),
            ("medical", {"exam": "heart", "agee": 50}, "Rename or drop it"),
            ("medical", {"exma": "heart", "age": 50}, "Rename it"),
            ("medical", {"age": 50}, "Rename or add a column"),
            ("sentiment", {"text": "a " * 20000}, "more than this Brain's limit of"),
            ("sentimant", {"text": JOY}, '"sentimant" (did you mean "sentiment"?)'),
        ]:
            with self.subTest(advice), self.assertRaises(cerberus.CerberusError) as caught:
                self.client.rows(name, [row])
            self.assertIn(advice, str(caught.exception))
            self.assertNotIn("--", str(caught.exception))

    def test_find(self):
        """A Brain is found by words, and answers its own example."""
        best = self.client.find("heart disease of a patient")[0]
        self.assertEqual((best.name, best.price), ("medical", Decimal(0)))
        described = self.client.describe(best.name)
        self.assertIn(self.client.ask(best.name, described.example).label, described.classes)

    def test_search(self):
        """Passages come best first."""
        publish_handbook(shared_node(), self.directory)
        found = self.client.search("handbook", "who approves travel?")
        self.assertEqual([passage.source for passage in found], ["travel.md", "leave.md"])

    def test_chat(self):
        """A stream's pieces are the reply, and leaving a stream frees the client."""
        options = {"max_tokens": 6, "seed": 2**63 + 1}
        with self.client.chat_stream("qwen2", "Hello", **options) as stream:
            self.assertEqual("".join(stream), stream.reply().text)
        with self.client.chat_stream("qwen2", "Hello", **options) as left:
            next(left)
        self.raises(cerberus.UsageError, "closed", left.reply)
        reply = self.client.chat("qwen2", [{"role": "user", "content": "Hello"}], **options)
        self.assertEqual((reply.text, reply.proof.state), (stream.reply().text, "checked"))


class PackageTest(Case):
    """Parts that need no node."""

    def test_distribution(self):
        """The wheel has no dependencies, and leaves the name cerberus to others."""
        self.assertTrue(all("extra ==" in r for r in metadata.requires("cerberus-host")))
        self.assertNotIn("cerberus", {file.parts[0] for file in metadata.files("cerberus-host")})

    def test_advice_names_options(self):
        """Errors name the client's options, and leave commands as they are."""
        text = "raise --max-price, or run `cerberus ask --accept-new`; not --node-id"
        self.assertEqual(_errors.with_options(text), text.replace("--max-price", "max_price="))

    def test_wrong_types(self):
        """An option of the wrong type is a UsageError."""
        for options in ({"wait": "30s"}, {"timeout": "5"}, {"timeout": math.nan}, {"home": 1}):
            self.raises(cerberus.UsageError, "usage", cerberus.Client, **options)
        self.raises(cerberus.UsageError, "usage", cerberus.LocalNode, timeout="5")
        error = self.raises(cerberus.UsageError, "usage", cerberus.Client().register, object())
        self.assertIn("export(", str(error))

    def test_float_amounts(self):
        """Floats lose their rounding errors, and a limit is neither raised nor turned into 0."""
        floats = [0.1 + 0.2, 0.1 + 0.7, 2 / 3, 100.0, 0.0, 1e-7]
        got = [f"{_options.amount('budget', value):f}" for value in floats]
        self.assertEqual(got, ["0.3", "0.8", "0.666666", "100", "0", "0.0000001"])

    def test_later_fields(self):
        """A result of a later program keeps its unknown fields."""
        answer = _results.read_answer({"answer": {"y": 2}, "sealed": True, "price": "0.1"})
        self.assertEqual((answer.price, answer.raw["sealed"]), (Decimal("0.1"), True))

    def test_types_of_labels(self):
        """Labels become numbers only if that loses nothing."""
        for labels, given, want in [
            (["-1", "10"], None, [-1, 10]),
            (["0.5", "2.0"], None, [0.5, 2.0]),
            (["01", "2"], None, ["01", "2"]),
            (["0", "1"], [False, True], [False, True]),
            (["1", "2"], ["2", "1"], ["2", "1"]),
        ]:
            self.assertEqual(repr(list(_model.typed_classes(labels, given).values())), repr(want))
        self.raises(cerberus.UsageError, "usage", _model.typed_classes, ["a", "b"], ["a", "c"])

    def test_scores_are_no_probabilities(self):
        """Logits are refused rather than normalised."""
        answer = _results.read_answer({"answer": {"label": "a", "a": 3.0, "b": -2.0}})
        self.raises(ValueError, "no_probabilities", _model.probabilities, answer, ["a", "b"])


class ArrayFieldTest(Case):
    """How a model finds the columns of a field that is an array. No node is asked."""

    def setUp(self):
        """Describe a Brain with an array of two numbers, and a Boolean."""
        super().setUp()
        fields = {"x": {"type": "array", "maxItems": 2}, "on": {"type": "boolean"}}
        description = mock.Mock(
            task="regress",
            columns=("x", "on"),
            classes=(),
            variants=(),
            schema={"properties": fields},
        )
        self.model = _model.Model(None, description, {}, None)

    def test_forms(self):
        """An array is one column, numbered columns, or a part of a row without names."""
        self.assertEqual(self.model.n_features_in_, 3)
        for row, want in (
            ({"x": (0.5, 2), "on": True, "id": 7}, {"x": "(0.5, 2)", "on": "True"}),
            ({"x_1": 0.5, "x_2": 2, "on": 1, "xs": 7}, {"x_1": 0.5, "x_2": 2, "on": 1}),
            ([[0.5, 2], False], {"x[0]": 0.5, "x[1]": 2, "on": "False"}),
        ):
            self.assertEqual(json.loads(self.model._read([row]).text()), want)

    def test_refusals(self):
        """A row needs the array, and all its elements."""
        for row in ({"on": True}, [0.5, True], [0.5, 2, 3, True]):
            self.raises(cerberus.UsageError, "input", self.model._read, [row])
