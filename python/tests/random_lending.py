"""Seeded random sealed models of lenders and insurers: a core, a last step and options."""

from dataclasses import dataclass
from functools import partial
from typing import Any

import catboost
import category_encoders
import lightgbm
import numpy as np
import optbinning
import pandas as pd
import statsmodels.api as sm
import xgboost
from imblearn import over_sampling, pipeline
from interpret import glassbox
from sklearn import ensemble, linear_model, preprocessing
from sklearn.base import clone
from sklearn.calibration import CalibratedClassifierCV
from sklearn.compose import make_column_transformer
from sklearn.frozen import FrozenEstimator
from sklearn.impute import SimpleImputer
from sklearn.pipeline import make_pipeline

import cerberus_host as cerberus
from random_models import Case, rename
from random_tables import ROWS, TRAIN, make_scores, make_table, pick

QUIET = {"verbose": 0, "allow_writing_files": False, "thread_count": 1}


def booster(random, classes, library=None, **settings):
    """Return a small boosted classifier, or a regressor of counts if there are no classes."""
    library = library or pick(random, [xgboost, lightgbm, catboost])
    prefix, quiet, counts = {
        xgboost: ("XGB", {}, "count:poisson"),
        lightgbm: ("LGBM", {"verbose": -1}, "poisson"),
        catboost: ("CatBoost", QUIET, "Poisson"),
    }[library]
    kind = getattr(library, prefix + ("Classifier" if classes else "Regressor"))
    settings |= quiet | ({} if classes else {"objective": counts})
    return kind(n_estimators=int(random.integers(3, 9)), max_depth=3, learning_rate=0.3, **settings)


def linear(classes):
    """Return a linear classifier, or a regressor of counts."""
    return linear_model.LogisticRegression() if classes else linear_model.PoissonRegressor()


def encoder(random, classes):
    """Return an encoder of categories."""
    names = ["Target", "Count", "CatBoost", "MEstimate", "Binary", "Ordinal", "LeaveOneOut"]
    name = pick(random, names + ["WOE"] * 3 * (classes == 2))
    if random.random() < 0.25:
        return preprocessing.TargetEncoder(target_type="auto" if classes else "continuous")
    return getattr(category_encoders, f"{name}Encoder")()


def encoded_trees(random, data, classes):
    """Return an encoder before boosted trees."""
    step = encoder(random, classes)
    if isinstance(step, preprocessing.TargetEncoder) or random.random() < 0.5:
        rest = pick(
            random,
            ["passthrough", preprocessing.StandardScaler(), SimpleImputer(add_indicator=True)],
        )
        step = make_column_transformer((step, data.categories), remainder=rest)
    if classes and random.random() < 0.3:
        return pipeline.make_pipeline(
            step, over_sampling.RandomOverSampler(), booster(random, classes)
        )
    return make_pipeline(step, booster(random, classes))


def encoded_linear(random, data, classes):
    """Return an encoder and scaled numbers before a linear model."""
    rest = make_pipeline(SimpleImputer(), preprocessing.StandardScaler())
    first = make_column_transformer((encoder(random, classes), data.categories), remainder=rest)
    return make_pipeline(first, linear(classes))


def catboost_categories(random, data, classes):
    """Return CatBoost with one-hot features or statistics."""
    data.X = data.X.fillna(dict.fromkeys(data.categories, "none"))
    data.X = data.X.astype(dict.fromkeys(data.categories, "category"))
    settings = pick(random, [{}, {"one_hot_max_size": 20}, {"grow_policy": "Depthwise"}])
    return booster(random, classes, catboost, cat_features=tuple(data.categories), **settings)


def native_categories(random, data, classes):
    """Return LightGBM on `category` columns, which may pass a ColumnTransformer."""
    data.X = data.X.astype(dict.fromkeys(data.categories, "category"))
    first = make_column_transformer(
        (preprocessing.StandardScaler(), data.numbers), remainder="passthrough"
    )
    last = booster(random, classes, lightgbm)
    return pick(random, [last, make_pipeline(first.set_output(transform="pandas"), last)])


def bins(random, data, classes):
    """Return bins before a linear model."""
    steps = [SimpleImputer(), pick(random, [preprocessing.StandardScaler(), "passthrough"])]
    steps.append(preprocessing.KBinsDiscretizer(6, encode=pick(random, ["onehot", "ordinal"])))
    codes = pick(
        random, [encoder(random, classes), preprocessing.OneHotEncoder(handle_unknown="ignore")]
    )
    first = make_column_transformer((codes, data.categories), remainder=make_pipeline(*steps))
    return make_pipeline(first, linear(classes))


def process(random, data):
    """Return the bins of optbinning."""
    data.X = data.X.astype(dict.fromkeys(data.categories, object))
    codes = pick(random, [None, [1, 5.0, 2000]])
    return optbinning.BinningProcess(list(data.X), max_n_prebins=6, special_codes=codes)


def optimal_bins(random, data, classes):
    """Return the bins of optbinning before a linear model or trees."""
    return make_pipeline(process(random, data), pick(random, [linear(2), booster(random, 2)]))


def machine(random, data, classes):
    """Return an explainable boosting machine."""
    kind = glassbox.ExplainableBoostingClassifier
    if not classes:
        kind = partial(glassbox.ExplainableBoostingRegressor, objective="poisson_deviance")
    pairs = pick(random, [0, 2]) * (classes < 3)
    sizes = {"max_bins": 16, "max_interaction_bins": 6, "max_rounds": 20, "learning_rate": 0.1}
    return kind(outer_bags=1, interactions=pairs, n_jobs=1, **sizes)


@dataclass
class Reference:
    """The library's own predictions, from raw columns."""

    numbers: Any
    engineer: Any

    def predict_proba(self, X):
        """Return the probabilities, or the predictions of a regression."""
        numbers = np.asarray(self.numbers(self.engineer(X)), dtype=float)
        if np.isnan(numbers).any():
            raise ValueError("the model has no answer")
        return numbers

    def predict(self, X):
        """Return classes or numbers."""
        numbers = self.predict_proba(X)
        return numbers.argmax(axis=1) if numbers.ndim > 1 else numbers


def scorecard(random, data, y, arguments):
    """Return a Scorecard, and its function for points or probabilities."""
    scale = {"scaling_method": "min_max", "scaling_method_params": {"min": 300, "max": 850}}
    card = optbinning.Scorecard(process(random, data), linear(2), **scale)
    card.fit(data.X[:TRAIN], y[:TRAIN], metric_missing="empirical", metric_special="empirical")
    arguments["points"] = bool(random.random() < 0.5)
    return card, card.score if arguments["points"] else card.predict_proba


def glm(random, data, y, arguments):
    """Return a GLM with an exposure."""
    data.X["band"] = random.choice(["a", "b", "c"], ROWS)
    data.X["size"] = np.exp(data.signals[:, 0] / 3)
    data.X["log_years"] = np.log(random.uniform(0.2, 1, ROWS))
    terms = pick(random, ["size", "np.log(size)", "size + I(size ** 2)"])
    rows, family = data.X.assign(y=y)[:TRAIN], sm.families.Poisson()
    fitted = sm.GLM.from_formula(
        f"y ~ band + {terms}", rows, family=family, exposure=np.exp(rows.log_years)
    ).fit()
    arguments["offset"] = "log_years"
    return fitted, lambda X: fitted.predict(X, exposure=np.exp(X.log_years))


def with_last_step(random, model, X, y, classes):
    """Return the name of a last step, the trained object to export, and its function."""
    steps = ["plain", "folds", "vote"] + ["temperature"] * bool(classes)
    step = pick(random, steps + ["sigmoid", "isotonic"] * (classes == 2))
    method = "predict_proba" if classes else "predict"
    if step == "folds":
        folds = [clone(model).fit(X[i::3], y[i::3]) for i in range(3)]
        return step, folds, lambda X: np.mean([getattr(m, method)(X) for m in folds], axis=0)
    if step == "vote":
        voters = [(f"m{i}", FrozenEstimator(clone(model).fit(X[i::2], y[i::2]))) for i in range(2)]
        vote = (
            partial(ensemble.VotingClassifier, voting="soft")
            if classes
            else ensemble.VotingRegressor
        )
        model = vote(voters, weights=pick(random, [None, [3, 1] if classes < 3 else None]))
    elif step != "plain":
        model = CalibratedClassifierCV(
            model, method=step, cv=2, ensemble=bool(random.random() < 0.5)
        )
    return step, model.fit(X, y), getattr(model, method)


def add_formula(random, data, arguments):
    """Sometimes add an engineered column, and return the function that computes it."""
    (a, b), c = data.numbers[:2], data.categories[0]
    common = data.X[c].mode()[0]
    formulas = {
        f"`{a}` - `{b}`": lambda X: X[a] - X[b],
        f"`{a}` / (abs(`{b}`) + 1)": lambda X: X[a] / (X[b].abs() + 1),
        f"missing(`{b}`) || `{a}` > {data.X[a].median()}": lambda X: (
            X[b].isna() | (X[a] > data.X[a].median())
        ),
        f'where(`{c}` == "{common}", `{a}`, 0)': lambda X: X[a].where(X[c] == common, 0),
    }
    if random.random() < 0.6 or {'"', "\\"} & set(common):
        return lambda X: X
    text = pick(random, list(formulas))
    arguments["formulas"] = {"engineered": text}
    data.X["engineered"] = formulas[text](data.X).astype(float)
    return lambda X: X.assign(engineered=formulas[text](X).astype(float))


def saved(model, directory):
    """Save a booster in a directory, and return its file."""
    getattr(model, "booster_", model).save_model(str(directory / "saved"))
    return directory / "saved"


def points_of(shares, X):
    """Return the default scale of points."""
    p = shares(X).astype(float)
    return np.clip(600 + 20 * np.log2(p[:, 0] / p[:, 1] / 50), 300, 850)


CORES = [
    *(encoded_trees, catboost_categories, bins, native_categories, machine, scorecard),
    *(encoded_trees, encoded_linear, catboost_categories, bins, optimal_bins, glm),
]


def make_lending_case(seed):
    """Return the name of the seed's kind, and its trained model. Seeds take the cores in turn."""
    np.random.seed(seed)
    random, core = np.random.default_rng(seed), CORES[seed % len(CORES)]
    data = make_table(random, numbers=(2, 3), categories=(1, 2), gaps=True, unseen=True)
    rename(data, lambda column: column.replace(",", "").replace('"', ""))
    data.X = data.X.astype(dict.fromkeys(data.numbers, float))
    classes = {scorecard: 2, optimal_bins: 2, glm: 0}.get(core, pick(random, [2, 2, 2, 2, 3, 0]))
    score = make_scores(random, data, 1)[:, 0]
    y = (
        np.digitize(score, [0.3, 0.9][: classes - 1])
        if classes
        else random.poisson(np.exp(np.tanh(score)))
    )
    y, trees = pd.Series(y, name="target"), core not in (encoded_linear, glm)
    arguments = {"sealed": True, "public_last_steps": True}
    engineer, step = add_formula(random, data, arguments), "plain"
    if core in (scorecard, glm):
        exported, numbers = core(random, data, y, arguments)
    else:
        model = core(random, data, classes)
        step, exported, numbers = with_last_step(random, model, data.X[:TRAIN], y[:TRAIN], classes)
        if hasattr(getattr(exported, "booster_", exported), "save_model"):
            exported, step = partial(saved, exported), "saved"
        if classes == 2 and random.random() < 0.3:
            arguments["points"], numbers = cerberus.Points(), partial(points_of, numbers)
    if trees and random.random() < 0.25:
        arguments["reasons"] = {
            "Numbers": [*data.numbers, *arguments.get("formulas", ())],
            "Categories": data.categories,
        }
        arguments["adverse"] = 1 if classes else None
    case = Case(Reference(numbers, engineer), data, y, plain=False, trees=trees)
    case.arguments, case.exported = arguments, exported
    if not trees and classes == 3 and step != "plain":
        case.refusal = "one classifier instead of an ensemble"
    return f"{core.__name__}, {step}", case
