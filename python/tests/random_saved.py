"""Seeded random classifiers that are reloaded, and imported with rows that lack categories.

The target's type and order vary. The expected probabilities come from the library before the model
is saved, so they do not depend on the exporter's reading of it.
"""

import io
import json
import pickle
from contextlib import redirect_stdout
from dataclasses import dataclass, field
from typing import Any

import lightgbm
import numpy as np
import pandas as pd
import xgboost
from scipy.special import expit
from sklearn import compose, ensemble, pipeline, preprocessing

import brains
import cerberus_host as cerberus
from random_tables import pick

ROWS, LATER = 1500, slice(1300, None)
TEXTS = {"job": ["baker", "clerk", "driver", "nurse", "pilot", "smith"], "home": ["own", "rent"]}

# The good and the adverse value of each type of target.
TARGETS = [(0, 1), (1, 0), (False, True), (True, False), (1, 2), ("No", "Yes"), ("good", "bad")]


@dataclass
class Saved:
    """A reloaded model, with the probabilities of the adverse class from its training process."""

    model: Any
    risk: Any
    # The arguments of export that state the facts which the model has lost.
    facts: dict[str, Any] = field(default_factory=dict)


def make_table(random):
    """Return rows whose categories have a random order, their targets, and the adverse class."""
    X = pd.DataFrame({"age": random.integers(18, 80, ROWS), "debts": random.poisson(1, ROWS)})
    odds = X.debts - X.age / 20 + random.logistic(size=ROWS)
    for name, names in TEXTS.items():
        codes = random.integers(len(names), size=ROWS)
        order = pick(random, [names, random.permutation(names).tolist()])
        X[name] = pd.Categorical.from_codes(codes, order)
        odds += 1.5 * random.normal(size=len(names))[codes]

    good, adverse = pick(random, TARGETS)
    return X, pd.Series(np.where(odds > odds.quantile(0.7), adverse, good), name="y"), adverse


def label_of(value):
    """Return the label that a Brain gives a class."""
    return str(int(value) if isinstance(value, bool) else value)


def numbered(random, y, adverse):
    """Return the targets as 0 and 1 in a random order, their labels, and the adverse number."""
    classes = random.permutation(sorted(set(y))).tolist()
    return (y == classes[1]).astype(int), list(map(label_of, classes)), classes.index(adverse)


def vocabularies(X):
    """Return the categories of training."""
    return {name: list(X[name].cat.categories) for name in TEXTS}


def without_names(booster, directory):
    """Save a Booster as XGBoost did before version 3.1, and return its file."""
    saved = json.loads(booster.save_raw("json"))
    saved["learner"]["gradient_booster"]["model"].pop("cats")
    (directory / "old.json").write_text(json.dumps(saved))
    return directory / "old.json"


def extreme(random, X, y, adverse, directory):
    """Return a file of XGBoost, which may lack names and have stopped early."""
    codes, labels, position = numbered(random, y, adverse)
    train, test, whole = (
        xgboost.DMatrix(X[rows], codes[rows], enable_categorical=True)
        for rows in (slice(500), slice(500, 700), slice(None))
    )
    settings = {"objective": "binary:logistic", "max_depth": 3, "eta": 1, "nthread": 1}
    stopping = {"evals": [(test, "test")], "early_stopping_rounds": 3, "verbose_eval": False}
    booster = xgboost.train(settings, train, 12, **stopping)

    rounds = pick(random, ["best", "all"])
    end = booster.best_iteration + 1 if rounds == "best" else 0
    second = booster.predict(whole, iteration_range=(0, end)).astype(float)
    facts = {"labels": labels, "rounds": rounds}

    file = directory / pick(random, ["saved.json", "saved.ubj"])
    booster.save_model(file)
    if random.random() < 0.6:
        file = without_names(booster, directory)
        facts["categories"] = vocabularies(X)
    return Saved(file, second if position else 1 - second, facts)


def light(random, X, y, adverse, directory):
    """Return a file of LightGBM, which may lack names and have had an init_score."""
    codes, labels, position = numbered(random, y, adverse)
    offset = pick(random, [0, 0, -0.5])
    rows = lightgbm.Dataset(X, codes, init_score=np.full(ROWS, offset) if offset else None)
    settings = {"objective": "binary", "num_leaves": 6, "learning_rate": 0.5, "verbose": -1}
    booster = lightgbm.train(settings, rows, 6)

    second = expit(booster.predict(X, raw_score=True) + offset)
    facts = {"labels": labels} | ({"offset": offset} if offset else {})

    text = booster.model_to_string()
    if random.random() < 0.5:
        text = text[: text.index("pandas_categorical:")]
        facts["categories"] = vocabularies(X)
    (directory / "saved.txt").write_text(text)
    return Saved(directory / "saved.txt", second if position else 1 - second, facts)


def pickled(random, X, y, adverse, directory):
    """Return an unpickled estimator."""
    encoder = preprocessing.OneHotEncoder(handle_unknown="ignore", sparse_output=False)
    first = compose.make_column_transformer((encoder, list(TEXTS)), remainder="passthrough")
    models = [
        pipeline.make_pipeline(first, ensemble.GradientBoostingClassifier(n_estimators=6)),
        ensemble.HistGradientBoostingClassifier(max_iter=6, max_leaf_nodes=6),
        lightgbm.LGBMClassifier(n_estimators=6, num_leaves=6, verbose=-1),
    ]
    model = pick(random, models).fit(X, y)
    risk = model.predict_proba(X)[:, list(model.classes_).index(adverse)]
    return Saved(pickle.loads(pickle.dumps(model)), risk)


def cat(random, X, y, adverse, directory):
    """Return a file of CatBoost, whose classes can have any order."""
    import catboost

    classes = random.permutation(sorted(set(y))).tolist()
    order = {} if isinstance(adverse, bool) else {"class_names": classes}
    quiet = {"verbose": 0, "allow_writing_files": False, "thread_count": 1}
    one_hot = pick(random, [2, 10])
    model = catboost.CatBoostClassifier(6, depth=3, one_hot_max_size=one_hot, **order, **quiet)
    model.fit(X, y, cat_features=list(TEXTS))

    model.save_model(str(directory / "saved.cbm"))
    risk = model.predict_proba(X)[:, list(model.classes_).index(adverse)]
    return Saved(directory / "saved.cbm", risk, {"categories": vocabularies(X)})


def glm(random, X, y, adverse, directory):
    """Return a reloaded GLM. The same model of a numeric target gives the probabilities."""
    import statsmodels.api as sm

    def fit(target):
        rows = X.assign(y=target)
        return sm.GLM.from_formula("y ~ job + home", rows, family=sm.families.Binomial()).fit()

    levels = pd.CategoricalDtype(random.permutation(sorted(set(y))).tolist())
    model = fit(y.astype(levels) if 2 in set(y) or random.random() < 0.4 else y)
    model.save(str(directory / "saved.pickle"), remove_data=random.random() < 0.5)
    return Saved(sm.load(str(directory / "saved.pickle")), fit(1 * (y == adverse)).predict(X))


# The first three need only the packages of `make test-wheel`.
KINDS = [pickled, extreme, light, cat, glm]


def check(test, seed, kind, directory):
    """Check that a model is never wrong in silence, and is right once its facts are stated."""
    random = np.random.default_rng(seed)
    X, y, adverse = make_table(random)
    saved = kind(random, X, y, adverse, directory)
    risk, label = np.asarray(saved.risk), label_of(adverse)

    kept = X.index[~X.job.isin(random.choice(TEXTS["job"], 2))][:200]
    given = (
        X.loc[kept].astype(dict.fromkeys(TEXTS, object)).astype(dict.fromkeys(TEXTS, "category"))
    )

    def export(**arguments):
        """Return the largest error on later rows, and the report's warnings."""
        with redirect_stdout(io.StringIO()):
            module = cerberus.export(
                saved.model, given, y[kept], "saved", out=directory, sealed=True, **arguments
            )
        got = [answer.get(label, np.inf) for answer in brains.ask_clear(module, X[LATER])]
        return np.abs(got - risk[LATER]).max(), str(brains.read_report(module).get("warnings"))

    # An author forgets all facts but the labels, or else all of them.
    stated = {k: v for k, v in saved.facts.items() if k == "labels" and random.random() < 0.6}
    try:
        error, advice = export(**stated)
    except cerberus.ExportError as err:
        error, advice = np.inf, str(err)
    if error > 1e-4:
        forgotten = [name for name in saved.facts if name not in stated]
        named = any(f"{name}=" in advice or f"--{name}" in advice for name in forgotten)
        test.assertTrue(named, f"an error of {error} without {forgotten}, and the advice {advice}")

    error, _ = export(scores={label: risk[kept].round(5)}, **saved.facts)
    test.assertLess(error, 1e-4)
