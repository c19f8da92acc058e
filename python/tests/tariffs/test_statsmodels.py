"""Random tariffs, compared with statsmodels on unseen rows and on every boundary.

START is the first seed, and TARIFFS their number.
"""

import contextlib
import io
import os
import tempfile
import unittest
import warnings
from unittest import mock

import numpy as np
import pandas as pd
import statsmodels.api as sm
import statsmodels.formula
from formulaic.errors import DataMismatchWarning

import brains
import cerberus_host as cerberus

START = int(os.environ.get("START") or 0)
SEEDS = range(START, START + int(os.environ.get("TARIFFS") or 200))
NUMBERS = ["age", "power", "bonus", "density", "value"]
LINKS = sm.families.links


def policies(random, count):
    """Return rows with whole, rounded, unrounded and skewed numbers."""
    rows = pd.DataFrame(
        {
            "age": random.integers(18, 85, count),
            "power": random.integers(4, 13, count),
            "bonus": random.uniform(-0.5, 2, count).round(2),
            "density": random.lognormal(5, 1.2, count),
            "value": random.gamma(4, 4000, count).round(2),
            "area": random.choice(list("ABCDE"), count, p=[0.4, 0.3, 0.15, 0.1, 0.05]),
            "fuel": random.choice(["diesel", "petrol"], count),
            "young": random.random(count) < 0.3,
            "years": random.uniform(0.05, 1, count),
        }
    )
    return rows.astype({"area": object, "fuel": object}).assign(log_years=np.log(rows.years))


class Formula:
    """A random formula, with the edges of its bands."""

    def __init__(self, random, rows):
        """Choose main effects for most columns, and up to two interactions."""
        self.random, self.rows = random, rows
        self.edges = {name: [] for name in NUMBERS}
        columns = random.permutation(NUMBERS)[: random.integers(2, 6)]
        self.terms = [self.any_term(name) for name in columns]
        self.terms += [name for name in ("area", "fuel", "young") if random.random() < 0.6]

        for _ in range(random.integers(3)):
            first, second = random.permutation(NUMBERS)[:2]
            left = self.pick(["area", "fuel", self.bands(first), self.flag(first)])
            right = self.pick(["young", self.flag(second), second, self.curve(second)])
            self.terms.append(f"{left}:{right}")

    def pick(self, choices):
        """Return one of some choices."""
        return choices[self.random.integers(len(choices))]

    def cuts(self, name, count):
        """Return some quantiles of a column, with few digits or with all."""
        found = np.quantile(self.rows[name], np.sort(self.random.uniform(0.15, 0.85, count)))
        found = sorted({float(f"{x:.{self.pick([2, 2, 3, 17])}g}") for x in found})
        self.edges[name] += found
        return found

    def bands(self, name):
        """Return bands that are closed on either side, with finite or infinite ends."""
        low, high = float(np.floor(self.rows[name].min() - 1)), float(self.rows[name].max() * 2)
        self.edges[name] += [low, high]
        ends = self.pick([(low, high), ("-np.inf", "np.inf"), (low, "np.inf")])
        edges = ", ".join(
            map(str, [ends[0], *self.cuts(name, self.random.integers(1, 5)), ends[1]])
        )
        return f"C(pd.cut({name}, [{edges}], right={self.random.random() < 0.5}))"

    def flag(self, name):
        """Return a comparison with a constant."""
        return f"C({name} {self.pick(['<', '<=', '>', '>='])} {self.cuts(name, 1)[0]})"

    def curve(self, name):
        """Return a spline, a power, a cap, a hinge, a jump or a logarithm."""
        [knot], scale = self.cuts(name, 1), float(f"{self.rows[name].abs().max():.0e}")
        self.edges[name] += [self.rows[name].min(), self.rows[name].max()]
        choices = [
            f"bs({name}, df={self.random.integers(3, 7)})",
            f"I(({name} / {scale}) ** {self.random.integers(2, 4)})",
            f"np.minimum({name}, {knot})",
            f"np.maximum({name} - {knot}, 0)",
            f"np.where({name} > {knot}, {name} / {scale}, 0)",
        ]
        return self.pick(choices + [f"np.log({name})", f"np.sqrt({name})"] * (name != "bonus"))

    def any_term(self, name):
        """Return a main effect of a number."""
        codes = ["C(power)"] * (name == "power")
        both = [f"{name} + {self.curve(name)}", f"{name} + {self.flag(name)}"]
        return self.pick(
            [name, self.bands(name), self.bands(name), self.curve(name), *both, *codes]
        )


def fit(random, formula, rows):
    """Return a fitted model, its link, and the column of its offset or None."""
    score = 0.6 * (rows.age < 30) + 0.3 * rows.bonus + 0.1 * np.log(rows.density) - 0.8
    score += 0.04 * rows.power + 0.2 * (rows.area > "B")
    events = 1 * (random.logistic(size=len(rows)) < score)
    text, kind = "y ~ " + " + ".join(formula.terms), random.integers(6)

    if kind == 0:
        model = sm.Logit.from_formula(text, rows.assign(y=events))
        return (
            model.fit(method="bfgs", maxiter=0, start_params=start(model), disp=0),
            LINKS.Logit(),
            None,
        )

    family, y = [
        (sm.families.Binomial(formula.pick([LINKS.Logit(), LINKS.CLogLog()])), events),
        (sm.families.Gamma(LINKS.Log()), random.gamma(2, 500 * np.exp(score))),
        (sm.families.Gaussian(), random.normal(100 * score, 30)),
        (sm.families.Poisson(), random.poisson(rows.years * np.exp(score))),
        (sm.families.Tweedie(var_power=1.5), random.poisson(rows.years * np.exp(score)) * 700.0),
    ][kind - 1]
    exposure = rows.years if kind > 3 else None
    model = sm.GLM.from_formula(text, rows.assign(y=y), family=family, exposure=exposure)
    return model.fit(), family.link, "log_years" if kind > 3 else None


def start(model):
    """Return the solution of a Logit. Its own solver fails if two terms overlap."""
    return sm.GLM(model.endog, model.exog, sm.families.Binomial()).fit().params


def on_edges(random, formula, rows):
    """Return rows in which one number is on an edge, or on the float or the integer beside it."""
    changes = [
        (name, value)
        for name, edges in formula.edges.items()
        for edge in set(edges)
        for value in (edge, *np.nextafter(edge, [-np.inf, np.inf]), np.floor(edge), np.ceil(edge))
    ]
    changed = rows.sample(len(changes), replace=True, random_state=random).reset_index(drop=True)
    changed = changed.astype(dict.fromkeys(NUMBERS, float))
    for row, (name, value) in enumerate(changes):
        changed.loc[row, name] = value
    return changed


def predictions(results, rows, offset):
    """Return the predictions of statsmodels, with NaN for the rows that it rejects.

    formulaic only warns of an unknown category, and takes it for the reference. A Brain refuses it.
    """
    try:
        extra = {"offset": rows[offset]} if offset else {}
        with warnings.catch_warnings():
            warnings.simplefilter("error", DataMismatchWarning)
            return results.predict(rows, **extra).reindex(rows.index).to_numpy()
    except Exception:
        half = len(rows) // 2
        parts = [rows[:half], rows[half:]] if half else []
        return np.concatenate([predictions(results, p, offset) for p in parts] or [[np.nan]])


def accepted(report, rows):
    """Report for each row whether it meets the restrictions that a report lists."""
    kept = np.ones(len(rows), bool)
    for text in report["additive"].get("accepted", []):
        condition, whole, _ = text.partition(" in whole numbers")
        condition, _, decimals = condition.partition(" with at most ")
        [name] = [word for word in condition.split() if word in rows]
        kept &= rows.eval(condition).to_numpy() if condition != name else True
        if whole or decimals:
            per = 10 ** int((decimals or "0").split()[0])
            kept &= (np.round(rows[name] * per) / per == rows[name]).to_numpy()
    return kept


class TariffTest(unittest.TestCase):
    """Each Brain answers without encryption, so only its lines and curves may differ."""

    def check(self, seed, directory):
        """Return the number of compared rows, and the largest error as a share of its bound."""
        random = np.random.default_rng(seed)
        rows = policies(random, 3000)
        formula = Formula(random, rows)
        results, link, offset = fit(random, formula, rows)

        # A fit of collinear interactions can diverge, which test_collinear_terms covers.
        while np.abs(results.params.filter(like=":").to_numpy()).max(initial=0) > 1e6:
            formula = Formula(random, rows)
            results, link, offset = fit(random, formula, rows)

        held_out, later = policies(random, 300), policies(random, 300)
        held_out = held_out[np.isfinite(predictions(results, held_out, offset))]
        reasons = {"Driver": ["age", "young"], "Car": ["power", "value", "fuel"]}
        options = {"reasons": reasons} if seed % 4 == 0 else {"additive": True}
        with contextlib.redirect_stdout(io.StringIO()):
            module = cerberus.export(
                results, held_out, None, "t", sealed=True, offset=offset, out=directory, **options
            )

        report = brains.read_report(module)
        tested = pd.concat([later, on_edges(random, formula, later)], ignore_index=True)
        wanted, answers = predictions(results, tested, offset), brains.ask_clear(module, tested)
        answered = np.array([not isinstance(answer, str) for answer in answers])

        np.testing.assert_array_equal(answered, np.isfinite(wanted) & accepted(report, tested))
        self.assertGreater(answered[: len(later)].mean(), 0.95)

        numbers = [answer for answer in answers if not isinstance(answer, str)]
        got = np.array([own.get("1", own.get("mean")) for own in numbers])
        scores, wanted = link(wanted[answered]), wanted[answered]
        bound = report["additive"]["error"] + report["sealed"]["rounding"] / 1000
        limits = np.abs([link.inverse(scores + side) - wanted for side in (-bound, bound)]).max(0)
        return len(got), (np.abs(got - wanted) / (limits + 1e-12)).max()

    def test_random(self):
        """Every tenth tariff uses formulaic instead of patsy."""
        total, worst = 0, 0
        for seed in SEEDS:
            engine = "formulaic" if seed % 10 == 9 else "patsy"
            with (
                self.subTest(seed=seed),
                tempfile.TemporaryDirectory() as directory,
                mock.patch.object(statsmodels.formula.options, "_formula_engine", engine),
            ):
                count, error = self.check(seed, directory)
                total, worst = total + count, max(worst, error)
                self.assertLessEqual(error, 1)
        print(
            f"\n{len(SEEDS)} tariffs, {total} rows; the largest error is {worst:.2f} of its bound"
        )
