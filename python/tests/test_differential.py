"""Imported Brains answer later rows as their trained models do, within what their reports state.

PIPELINES is the number of random pipelines, and START the first seed. A seed always gives the same
table and model. The files of a failed seed are kept, and the failure names their directory.

Every claim of a report is tested on rows that the import has not seen. A claim fails if rows from
the same source would contradict it that often with a probability below CHANCE: by the binomial
distribution for a stated bound, and by Fisher's exact test for a measured figure. A Brain without
polynomials must in addition agree on every row, including rows of kinds that the import has not
seen, except where rounding decides the model's own answer.
"""

import io
import os
import re
import shlex
import shutil
import tempfile
import unittest
from collections import Counter
from contextlib import redirect_stdout, suppress
from functools import partial
from pathlib import Path
from unittest import mock

import catboost
import lightgbm
import numpy as np
import onnxmltools
import pandas as pd
import skl2onnx
import torch
import xgboost
from scipy import stats
from scipy.sparse import issparse
from skl2onnx.common.data_types import FloatTensorType, StringTensorType
from sklearn.compose import ColumnTransformer
from sklearn.pipeline import Pipeline

import brains
import cerberus_host as cerberus
import random_saved
from cerberus_host._export import brain
from random_lending import make_lending_case
from random_models import KINDS, make_case, make_objective_case, predict, train
from random_tables import IMPORT, TRAIN, unusual_rows

PIPELINES = int(os.environ.get("PIPELINES") or len(KINDS))
START = int(os.environ.get("START") or 1)

# A report makes about ten claims, so 300 correct imports fail by chance less than once in 300 runs.
CHANCE = 1e-6

# Seeds that are multiples of these are also asked under encryption, or are exported with the
# library's own exporter. Neither has a factor in common with the number of kinds.
ENCRYPTED, PLAIN = 11, 5

# These seeds may be refused in these words, and must then import after the advised change.
UNCENTRED = {268}
UNCENTRED_REFUSAL = r"cerberus: the file's distance for row \d+ is NaN, .*; centre the columns, .*"

# XGBoost takes the zeros of a sparse matrix for gaps, so its scalers keep 32 bits in the file.
SPARSE_REFUSAL = "Column 'serial' has integers that the file's 32-bit floats cannot tell apart"

HELD_OUT, LATER = slice(TRAIN, TRAIN + IMPORT), slice(TRAIN + IMPORT, None)


class DifferentialTest(unittest.TestCase):
    """Each seed is a subtest."""

    def test_pipelines(self):
        """Every model imports, and its Brain keeps to its report."""
        self.check_seeds(make_case)

    def test_objectives(self):
        """So does each objective and booster that the reference lists as exported."""
        self.check_seeds(make_objective_case)

    def test_sealed_objectives(self):
        """Sealed, each of them is exact, and agrees with its model before the rounding."""
        self.check_seeds(make_objective_case, sealed=True)

    def test_lending(self):
        """So do encoders, scorecards, last steps, formulas and reasons, in any combination."""
        self.check_seeds(make_lending_case)

    def test_saved(self):
        """Reloaded models give the probabilities of training, whatever the type of their target."""
        for seed in range(START, START + PIPELINES):
            kind = random_saved.KINDS[seed % len(random_saved.KINDS)]
            with self.subTest(seed=seed, kind=kind.__name__), tempfile.TemporaryDirectory() as out:
                random_saved.check(self, seed, kind, Path(out))

    def check_seeds(self, make, sealed=False):
        """Check the models that a function makes of the seeds, and print the outcomes."""
        self.counts = Counter()
        for seed in range(START, START + PIPELINES):
            directory = Path(tempfile.mkdtemp(prefix=f"cerberus-seed-{seed}-"))
            with self.subTest(seed=seed, directory=str(directory)):
                kind, case = make(seed)
                case.options = ("--sealed",) if sealed else case.options
                self.check_seed(seed, directory, kind, case)
                shutil.rmtree(directory)
        for outcome, count in sorted(self.counts.items()):
            print(f"{count:6} {outcome}")

    def test_wrong_answers_are_found(self):
        """The comparison notices changed labels, changed numbers and refusals."""
        _, case = make_case(0)
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        module = import_case(case, "changed", directory, plain=False)
        report, rows = brains.read_report(module), case.data.X[LATER]
        right = brains.ask_clear(module, rows)
        self.assertEqual(Comparison(case, report, rows, right).against_report(), [])
        first, second = (number["name"] for number in report["same"]["numbers"][:2])
        changes = {
            "another label": lambda a: a | {"label": second if a["label"] == first else first},
            "is off by more": lambda a: a | {first: a[first] + 0.01},
            "refused": lambda _: "out of range",
        }
        for fault, change in changes.items():
            answers = [a if i % 5 or isinstance(a, str) else change(a) for i, a in enumerate(right)]
            found = Comparison(case, report, rows, answers)
            self.assertIn(fault, "\n".join(found.against_report()))
            if fault != "refused":
                self.assertTrue(found.disagreements(report["bounds"]["errors"]))

    def check_seed(self, seed, directory, kind, case):
        """Import and ask one model."""
        (directory / "model.txt").write_text(repr(case.model), encoding="utf-8")
        plain = seed % PLAIN in (0, 3) and case.plain and export_plain(case, directory)
        try:
            module = import_case(case, f"seed{seed}", directory, plain, case.options)
        except cerberus.ExportError as err:
            if case.refusal and re.search(case.refusal, str(err)):
                self.counts["refused by the name of a setting"] += 1
                return
            if re.search(SPARSE_REFUSAL, str(err)) and issparse(
                case.model[:-1].transform(case.data.X)
            ):
                self.counts["refused, a scaled identifier in a sparse matrix"] += 1
                return
            if seed in UNCENTRED and re.fullmatch(UNCENTRED_REFUSAL, str(err)):
                self.counts["refused, k-means on uncentred columns"] += 1
                case.model.set_params(standardscaler__with_mean=True)
                train(case)
                import_case(case, f"seed{seed}", directory, plain=False)
                return
            # Polynomials may miss the default limits, and so may sealed scores near a tie or a step
            # of an isotonic curve. They must then meet the advised ones.
            advice = re.search(r"accept that with (.*)", str(err))
            if (case.exact and not case.arguments) or not advice:
                self.fail(f"{kind} was refused: {err}")
            self.counts["imported only with the advised limits"] += 1
            module = import_case(case, f"seed{seed}", directory, plain, advice[1].split())
        self.counts[f"imported, {kind}"] += 1
        self.counts["imported from the library's own exporter"] += plain
        report = brains.read_report(module)
        if (sealed := report.get("sealed")) and case.trees:
            self.assertTrue(sealed["exact"], report.get("warnings"))
        later = case.data.X[LATER]
        unusual = answerable(case, seed, plain) if case.exact else {}
        raw = pd.concat([later, *unusual.values()]).drop(
            columns=list(case.arguments.get("formulas", ()))
        )
        answers = brains.ask_clear(module, raw)
        found = Comparison(case, report, later, answers[: len(later)])
        faults = found.against_report()
        self.counts["later rows answered"] += len(found.rows)
        self.counts["later rows refused"] += found.refused
        if case.exact:
            faults += found.disagreements(report["bounds"]["errors"])
        for (what, row), answer in zip(unusual.items(), answers[len(later) :], strict=True):
            faults += check_unusual(case, report, what, row, answer)
        if seed % ENCRYPTED == 0 and not faults and not sealed:
            faults += self.check_encrypted(module, report, later[:10], answers[:10])
        if faults:
            self.fail(f"{kind}:\n" + "\n".join(faults))

    def check_encrypted(self, module, report, rows, clear):
        """Return the differences between a node's answers and those in the clear."""
        self.counts["asked under encryption"] += 1
        errors, faults = report["bounds"].get("errors", {}), []
        for want, got in zip(clear, brains.ask_encrypted(module, rows), strict=True):
            if isinstance(want, str) or isinstance(got, str):
                same = isinstance(want, str) and isinstance(got, str)
            else:
                same = all(abs(want[name] - got[name]) <= e for name, e in errors.items())
                if want["label"] != got["label"]:
                    lead = abs(want[want["label"]] - want[got["label"]])
                    same &= lead <= errors[want["label"]] + errors[got["label"]]
            if not same:
                faults.append(f"encrypted {got}, but in the clear {want}")
        return faults


def export_plain(case, directory):
    """Write model.onnx as the library's documentation does, and report whether that works."""
    model, X, path = case.model, case.data.X, directory / "model.onnx"
    if isinstance(model, torch.nn.Module):
        torch.onnx.export(model, (torch.zeros(1, X.shape[1]),), path, verbose=False)
        return True
    inputs = [("input", FloatTensorType([None, X.shape[1]]))]
    convert = skl2onnx.convert_sklearn
    if isinstance(model, Pipeline) and isinstance(model[0], ColumnTransformer):
        types = {True: FloatTensorType, False: StringTensorType}
        inputs = [(name, types[name in case.data.numbers]([None, 1])) for name in X]
    elif isinstance(model, (xgboost.XGBModel, lightgbm.LGBMModel)):
        inputs = [
            ("input", onnxmltools.convert.common.data_types.FloatTensorType(inputs[0][1].shape))
        ]
        light = isinstance(model, lightgbm.LGBMModel)
        convert = onnxmltools.convert_lightgbm if light else onnxmltools.convert_xgboost
        if not light:  # The exporter rejects the names of columns.
            model = type(model)(**model.get_params()).fit(X[:TRAIN].to_numpy(float), case.y[:TRAIN])
    try:
        path.write_bytes(convert(model, initial_types=inputs).SerializeToString())
    except (NotImplementedError, NameError):  # An imputer of strings, or a LinearSVC.
        return False
    return True


def import_case(case, name, directory, plain, options=()):
    """Import the model, and keep the command and its files in the directory."""
    X, y = case.data.X[HELD_OUT], None if case.y is None else case.y[HELD_OUT]
    run = brain.run

    def record(command):
        source = Path(command[3]).parent
        if source != directory:
            shutil.copytree(source, directory, dirs_exist_ok=True)
        line = shlex.join(command).replace(str(source), str(directory))
        (directory / "import.sh").write_text(f"{line}\n", encoding="utf-8")
        run(command)

    with redirect_stdout(io.StringIO()), mock.patch.object(brain, "run", record):
        if not plain:
            model = case.model if case.exported is None else case.exported
            model = model(directory) if isinstance(model, partial) else model
            return cerberus.export(
                model, X, y, name, out=directory, options=options, **case.arguments
            )
        pd.concat([X, y], axis=1).to_csv(directory / "rows.csv", index=False)
        flags = [f"--data={directory}/rows.csv", f"--name={name}", f"--out={directory}", *options]
        record(["cerberus", "brain", "import", f"{directory}/model.onnx", "--quiet", *flags])
    return directory / f"{name}.wasm"


def answerable(case, seed, plain):
    """Return the unusual rows that the trained model answers."""
    rows = {}
    for what, row in unusual_rows(
        np.random.default_rng(seed), case.data, case.data.X[LATER]
    ).items():
        # skl2onnx does not record what forests and encoders do with a missing value.
        if not (plain and what.startswith("gap")):
            with suppress(ValueError, xgboost.core.XGBoostError, catboost.CatBoostError):
                predict(case, row)
                rows[what] = row
    return rows


def check_unusual(case, report, what, row, answer):
    """Return the faults in the answer to an unusual row. A number out of range may be refused."""
    if isinstance(answer, str):
        return [] if what.startswith("far") else [f"{what}: refused: {answer}"]
    limits = {number["name"]: number["limit"] for number in report["same"].get("numbers", [])}
    if not case.trees:  # The error of a sealed linear model grows with a row's distance.
        limits = {name: max(limit, 1e-4 * abs(answer[name])) for name, limit in limits.items()}
    return [f"{what}: {d}" for d in Comparison(case, report, row, [answer]).disagreements(limits)]


class Comparison:
    """The answers of a Brain beside those of the trained model."""

    def __init__(self, case, report, rows, answers):
        """Compare the rows that the Brain has answered."""
        answered = [not isinstance(answer, str) for answer in answers]
        self.case, self.report = case, report
        self.refusals = [answer for answer in answers if isinstance(answer, str)]
        self.refused = len(self.refusals)
        assert any(answered), f"all rows were refused: {self.refusals[0]}"
        self.rows = rows[answered]
        self.answers = [answer for answer in answers if not isinstance(answer, str)]
        self.labels, self.numbers = predict(case, self.rows)
        self.names = [number["name"] for number in report["same"].get("numbers", [])]
        assert len(self.names) == self.numbers.shape[1], f"the report has the numbers {self.names}"
        got = np.array([[answer[name] for name in self.names] for answer in self.answers])
        self.errors = np.abs(got - self.numbers)
        self.differ = np.array([self.differs(i) for i in range(len(self.answers))])

    def differs(self, row):
        """Report whether the Brain's label is neither the model's nor tied with it."""
        if self.labels is None:
            return False
        want, got = (self.names.index(x) for x in (self.labels[row], self.answers[row]["label"]))
        return not np.isclose(self.numbers[row, want], self.numbers[row, got], 1e-6, 1e-6)

    def against_report(self):
        """Return the claims of the report that these rows contradict."""
        report, same, bounds = self.report, self.report["same"], self.report["bounds"]
        rows, asked = len(self.rows), len(self.rows) + self.refused
        refused = f"refused ({self.refusals[:1]})"
        stated = [
            ("another label", self.differ.sum(), rows, bounds.get("differ", 0)),
            (refused, self.refused, asked, bounds["refused"]),
        ]
        measured = [
            ("another label", self.differ.sum(), rows, same["differ"], same["rows"]),
            (refused, self.refused, asked, report["refused"], report["held_out"]),
        ]
        # Errors that are measured against the file lack the file's own rounding, and a model in
        # float32 rounds a row differently in each batch. Both matter if many rows are equal.
        original = report["numbers_reference"] == "original"
        slack = 1e-12
        if not original or self.numbers.dtype == np.float32:
            slack += 2.0**-21 * np.abs(self.numbers).max()
        for number, errors in zip(same["numbers"], self.errors.T, strict=True):
            name, bound = number["name"], bounds["errors"][number["name"]]
            beyond = (errors > bound).sum()
            stated.append((f"{name} is off by more than {bound}", beyond, rows, bounds["beyond"]))
            if original or not self.case.exact:
                for figure, above in {"typical": 0.5, "p95": 0.05, "largest": 0}.items():
                    count = (errors > number[figure] * (1 + 1e-6) + slack).sum()
                    what = f"{name} is off by more than the {figure} error {number[figure]}"
                    measured.append(
                        (what, count, rows, np.ceil(above * same["rows"]), same["rows"])
                    )
        return [
            f"{what}: {k} of {n} rows, but the report's bound is {share}"
            for what, k, n, share in stated
            if stats.binom.sf(k - 1, n, share) < CHANCE
        ] + [
            f"{what}: {k} of {n} rows, but {j} of {m} in the report"
            for what, k, n, j, m in measured
            if stats.hypergeom.sf(k - 1, n + m, int(k + j), n) < CHANCE
        ]

    def disagreements(self, limits):
        """Return the rows with another label, or a number that is off by more than its limit."""
        limit = np.array([limits[name] for name in self.names])
        wrong = self.differ | (self.errors > limit).any(axis=1)
        return [
            f"row {self.rows.index[i]}: the model answers {self.numbers[i]}, the Brain "
            f"{self.answers[i]}, and the limits are {limit}"
            for i in np.flatnonzero(wrong)
            if not self.rounding_decides(i, limit)
        ][:3]

    def rounding_decides(self, row, limit):
        """Report whether the model's answer changes if a number moves by its float32 rounding."""
        X, names = self.case.data.X, self.case.data.numbers
        changes = [(n, sign) for n in names if X[n].dtype != bool for sign in (-1, 1)]
        if not changes:
            return False
        copies = self.rows.iloc[[row] * len(changes)].reset_index(drop=True)
        copies = copies.astype({name: float for name, _ in changes})
        for i, (name, sign) in enumerate(changes):
            size = abs(copies.loc[i, name]) + abs(X[name].mean())
            copies.loc[i, name] += sign * size * 2.0**-22
        labels, numbers = predict(self.case, copies)
        other_label = labels is not None and (labels != self.labels[row]).any()
        return other_label or (np.abs(numbers - self.numbers[row]) > limit).any()


if __name__ == "__main__":
    unittest.main()
