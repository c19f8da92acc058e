"""Measure further sealed models and uneven tables on an idle Linux machine.

usage: further.py CERBERUS DATA OUTPUT

DATA has spambase-train.csv as for measure.py, and credit.csv, ames.csv and hpc.csv in the
directory tables. These come from the R package modeldata, with a header and the target in the last
column. The script updates sealed.json and sealed.md in the directory OUTPUT, and exits with 1 if a
score is outside its stated error. It has the requirements of measure.py, except for Concrete ML.
"""

import json
import sys
import warnings
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pandas as pd
import present
from lightgbm import LGBMClassifier, LGBMRegressor
from measure import Data, circumstances, exit_status, measure, models, spambase
from sklearn.ensemble import HistGradientBoostingClassifier, RandomForestClassifier
from sklearn.neural_network import MLPClassifier
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler
from xgboost import XGBClassifier, XGBRegressor


def uneven(directory: str, name: str) -> Data:
    """Read a table with numbers, categories and missing values."""
    table = pd.read_csv(Path(directory, f"tables/{name}.csv")).sample(frac=1, random_state=1)
    table = table.astype(dict.fromkeys(table.select_dtypes(exclude="number"), "category"))
    target = table.iloc[:, -1]
    y = target.cat.codes if target.dtype == "category" else target
    return Data(table.iloc[:, :-1], y.to_numpy(), len(table) * 6 // 10)


def cases(directory: str) -> Iterator[tuple[str, Any, Data]]:
    """Yield the name, the untrained model and the table of each case."""
    spam = spambase(directory)
    credit, ames, hpc = (uneven(directory, name) for name in ("credit", "ames", "hpc"))
    yield "credit, XGBoost", XGBClassifier(enable_categorical=True, n_jobs=1), credit
    yield "credit, LightGBM", LGBMClassifier(verbose=-1, n_jobs=1), credit
    yield "Ames, XGBoost", XGBRegressor(enable_categorical=True, n_jobs=1), ames
    yield "Ames, LightGBM", LGBMRegressor(verbose=-1, n_jobs=1), ames
    yield "hpc, XGBoost", XGBClassifier(enable_categorical=True, n_jobs=1), hpc
    yield "100 ReLU units", make_pipeline(StandardScaler(), MLPClassifier(random_state=3)), spam
    yield "HistGradientBoosting", HistGradientBoostingClassifier(random_state=3), spam
    for name in ("XGBoost", "LightGBM", "CatBoost"):
        yield f"{name}, public cuts", models()[name], spam
    yield "RandomForest, public cuts", RandomForestClassifier(random_state=3), spam
    yield "RandomForest", RandomForestClassifier(random_state=3), spam


def main(program: str, directory: str, output: str) -> int:
    """Measure every case, write the files, and return the exit status."""
    warnings.simplefilter("ignore")  # Some rows are outside the ranges of the export's rows.
    results: dict[str, Any] = {}
    record = circumstances() | {"cerberus": results}
    for name, model, data in cases(directory):
        results[name] = measure(program, model, data, public_cuts="public cuts" in name)
        print(name, *results[name], sep="\n", flush=True)
        Path(output, "sealed.json").write_text(json.dumps(record, indent=2) + "\n")
    present.update(Path(output, "sealed.md"), costs=present.costs(record))
    return exit_status(results)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) == 4 else __doc__)
