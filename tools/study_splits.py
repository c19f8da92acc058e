"""Compare the logistic regressions of studies with statsmodels, on seeded splits into sites.

usage: study_splits.py CERBERUS DATA [FIRST [COUNT]]

DATA is a directory with heart-train.csv, pima-train.csv and wdbc-train.csv. The exit status is 1 if
a printed coefficient is more than one standard error from that of statsmodels.
"""

import json
import subprocess
import sys
import tempfile
import warnings
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import statsmodels.api as sm

SOURCES = "heart", "pima", "wdbc", "simulated", "simulated"
SPLITS = "three random", "random", "unequal rates", "separated", "unequal predictors"


def read_sets(data: Path) -> dict[str, tuple[np.ndarray, np.ndarray]]:
    """Return the predictors and the outcomes of the public data sets."""
    heart = pd.read_csv(data / "heart-train.csv", na_values="?").dropna().to_numpy()
    pima = np.loadtxt(data / "pima-train.csv", delimiter=",")
    wdbc = pd.read_csv(data / "wdbc-train.csv")
    return {
        "heart": (heart[:, :13], heart[:, 13] > 0),
        "pima": (pima[:, :8], pima[:, 8] > 0),
        "wdbc": (wdbc.iloc[:, 2:12].to_numpy(), (wdbc["diagnosis"] == "M").to_numpy()),
    }


def standardise(x: np.ndarray) -> np.ndarray:
    """Return the columns with mean 0 and variance 1."""
    return (x - x.mean(axis=0)) / x.std(axis=0)


def simulate(random: np.random.Generator) -> tuple[np.ndarray, np.ndarray]:
    """Return 200 to 6,000 rows of up to eight normal, binary or log-normal predictors."""
    rows, width = int(10 ** random.uniform(2.3, 3.8)), random.integers(1, 9)
    x = random.normal(size=(rows, width))
    for column, kind in enumerate(random.integers(3, size=width)):
        if kind == 1:
            x[:, column] = random.random(rows) < random.uniform(0.05, 0.5)
        elif kind == 2:
            x[:, column] = np.exp(x[:, column]).round(6)
    effects = random.normal(size=width) * random.uniform(0, 3) / width**0.5
    odds = random.uniform(-3, 1) + standardise(x) @ effects
    return x.round(6), random.logistic(size=rows) < odds


def deal(random: np.random.Generator, split: str, x: np.ndarray, y: np.ndarray) -> np.ndarray:
    """Return the site of each row."""
    rows, width = x.shape
    sites = 3 if split == "three random" else random.integers(3, 11)
    sites = max(3, min(sites, rows // (3 * width + 3)))
    key = random.normal(size=rows)
    if split == "unequal rates":
        key += y * random.uniform(0, 2.5)
    elif split == "unequal predictors":
        key += standardise(x)[:, 0] * random.uniform(0, 2) + y * random.uniform(0, 1)
    elif split == "separated":  # The rows that a linear fit gets wrong go to the last sites.
        key += 3 * ((sm.OLS(y * 1.0, sm.add_constant(x)).fit().fittedvalues > 0.5) != y)
    return key.argsort().argsort() * sites // rows


def rehearse(x: np.ndarray, y: np.ndarray, site: np.ndarray, by_site: bool) -> dict[str, Any]:
    """Return the fit that `cerberus study try` prints."""
    table = pd.DataFrame(x).add_prefix("x")
    columns = [
        {"name": name, "values": [0, 1]}
        if set(values) == {0, 1}
        else {"name": name, "range": [values.min() - 1, values.max() + 1]}
        for name, values in table.items()
    ]
    study = {
        "study": 2,
        "name": "splits",
        "purpose": "A benchmark",
        "sites": [],
        "ends": "2099-01-01",
        "columns": [*columns, {"name": "y", "values": ["false", "true"]}],
        "analyses": [{"logistic": "y", "on": list(table), "by_site": by_site}],
    }
    with tempfile.TemporaryDirectory() as directory:
        files = [Path(directory, "study.json")]
        files[0].write_text(json.dumps(study), encoding="utf-8")
        for number, rows in table.assign(y=y).groupby(site):
            files.append(Path(directory, f"{number}.csv"))
            rows.to_csv(files[-1], index=False)
        command = [sys.argv[1], "study", "try", "--json", "--decimal=.", *files]
        output = subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout
    return json.loads(output)["results"]["analyses"][0]["fit"]


def error(fit: dict[str, Any], x: np.ndarray, y: np.ndarray, site: np.ndarray) -> float:
    """Return the largest distance of a term from statsmodels' fit, in its standard errors."""
    table = pd.DataFrame(x).add_prefix("x")
    if fit.get("by_site"):  # A site with one outcome has no influence on the other coefficients.
        kept = pd.Series(y).groupby(site).transform("nunique") > 1
        table = table[kept].join(
            pd.get_dummies(site[kept], dtype=float).set_index(kept.index[kept])
        )
    else:
        table["intercept"] = 1.0
    names = [term.get("column", "intercept") for term in fit["terms"]]
    exact = sm.GLM(y[table.index] * 1.0, table, family=sm.families.Binomial()).fit()
    values = [term["value"] for term in fit["terms"]]
    return float((abs(exact.params[names] - values) / exact.bse[names]).max())


def main() -> int:
    """Print the share of splits with an estimate, and the largest errors."""
    warnings.simplefilter("ignore")
    sets = read_sets(Path(sys.argv[2]))
    first, count = map(int, [*sys.argv[3:], *["200000", "1000"][len(sys.argv) - 3 :]])
    records = []
    for seed in range(first, first + count):
        random = np.random.default_rng(seed)
        source, split = SOURCES[seed % 5], SPLITS[seed // 5 % 5]
        x, y = sets.get(source) or simulate(random)
        site = deal(random, split, x, y)
        fit = rehearse(x, y, site, by_site=bool(random.integers(2)))
        distance = error(fit, x, y, site) if "terms" in fit else np.nan
        records.append((seed, source, split, "terms" in fit, distance))
    found = pd.DataFrame(records, columns=["seed", "source", "split", "estimate", "error"])
    print(found.pivot_table("estimate", "split", "source").round(2), end="\n\n")
    print(found["error"].describe(percentiles=[0.5, 0.99]).round(2), end="\n\n")
    print(found.nlargest(5, "error").round(2))
    return int(found["error"].max() > 1)


if __name__ == "__main__":
    sys.exit(main())
