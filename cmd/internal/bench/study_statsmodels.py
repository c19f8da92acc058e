"""Prints the counts, means and linear fit of the study in study_sites.go for a CSV file."""

import json
import sys

import pandas as pd
import statsmodels.formula.api as smf

rows = pd.read_csv(sys.argv[1], float_precision="round_trip")
rows["chol"] = pd.cut(rows["chol"], [0, 200, 240, 1000], right=False)
ages = rows.groupby("ill")["age"]
fit = smf.ols("pressure ~ age + chol + sex", rows).fit()
terms = sorted(fit.params.index, key=lambda name: (name != "Intercept", name))
pairs = [*zip(ages.mean(), ages.sem(), strict=True), *((fit.params[t], fit.bse[t]) for t in terms)]
counts = [*rows.groupby(["sex", "ill"]).size(), *ages.size()]
json.dump({"counts": counts, "numbers": [v for pair in pairs for v in pair]}, sys.stdout)
