"""Written Brains with random rows, and their exact formulas to check the answers against."""

import csv
import math
import random
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

Row = dict[str, Any]

ROOT = Path(__file__).resolve().parents[2]
EXAMPLES = "sdk-wasm/go/calc/examples"


class Formula(NamedTuple):
    """A Brain, one number of its answer, and functions that draw a row and compute that number."""

    name: str
    directory: str
    number: str
    draw: Callable[[random.Random], Row]
    exact: Callable[[Row], float]

    def rows(self, count: int, seed: int = 1) -> list[Row]:
        """Return random rows within the Brain's ranges."""
        source = random.Random(seed)
        return [self.draw(source) for _ in range(count)]

    def check(self, row: Row, answer: float, stated: float) -> float:
        """Return an answer's error as a share of the stated one, which it must not exceed."""
        error = abs(answer - self.exact(row))
        if not error <= stated:
            raise ValueError(f"{self.name} is off by {error} for {row}, but states {stated}")
        return error / stated


def draw_loan(source: random.Random) -> Row:
    """Return an applicant."""
    return {"income": source.randint(2000, 10000), "costs": source.randint(0, 3000)}


def loan(row: Row) -> float:
    """Return the share of the income that the costs take."""
    return float(max(row["costs"], 600) / row["income"])


def draw_patient(source: random.Random) -> Row:
    """Return a woman."""
    return {
        "sex": "female",
        "age": source.randint(30, 74),
        "cholesterol": source.randint(100, 405),
        "hdl": source.randint(10, 100),
        "pressure": source.randint(90, 200),
        "treated": source.random() < 0.3,
        "smoker": source.random() < 0.3,
        "diabetes": source.random() < 0.1,
    }


def framingham(row: Row) -> float:
    """Return a woman's risk in percent, by D'Agostino and others, Circulation 117 (2008)."""
    score = 2.32888 * math.log(row["age"]) + 1.20904 * math.log(row["cholesterol"])
    score -= 0.70833 * math.log(row["hdl"])
    score += (2.82263 if row["treated"] else 2.76157) * math.log(row["pressure"])
    score += 0.52873 * row["smoker"] + 0.69154 * row["diabetes"]
    return 100 * (1 - math.pow(0.95012, math.exp(score - 26.1931)))


def draw_embedding(source: random.Random) -> Row:
    """Return a point of the cube."""
    return {"x": [round(source.uniform(-1, 1), 4) for _ in range(32)]}


def read_prototypes() -> list[list[float]]:
    """Return the points of matcher, without their names."""
    with (ROOT / EXAMPLES / "matcher/prototypes.csv").open() as file:
        _, *rows = csv.reader(file)
    return [list(map(float, row[1:])) for row in rows]


PROTOTYPES = read_prototypes()


def matcher(row: Row) -> float:
    """Return the distance to the nearest prototype."""
    return min(math.dist(row["x"], prototype) for prototype in PROTOTYPES)


LOAN = Formula("loan", "examples/loan", "share", draw_loan, loan)
FRAMINGHAM = Formula("framingham", f"{EXAMPLES}/framingham", "risk", draw_patient, framingham)
MATCHER = Formula("matcher", f"{EXAMPLES}/matcher", "distance", draw_embedding, matcher)

FORMULAS = {formula.name: formula for formula in (LOAN, FRAMINGHAM, MATCHER)}
