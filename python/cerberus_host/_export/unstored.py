"""Name the settings of training that a model does not store, and choose the rounds of XGBoost."""

import copy
from numbers import Integral
from typing import Any

import numpy as np

from cerberus_host._export import facts
from cerberus_host._export.columns import trained_names
from cerberus_host._export.libraries import booster_library, last_step, libraries_of, parts
from cerberus_host._export.problem import ExportError
from cerberus_host._export.saved import catboost_loss
from cerberus_host._frames import column_names
from cerberus_host._tables import is_missing


def with_rounds(model: Any, rounds: int | str) -> Any:
    """Return a copy of an XGBoost model that predicts with some of its rounds."""
    if booster_library(last_step(model)) != "xgboost":
        raise ExportError(
            "rounds= chooses the trees of XGBoost; save any other model with only the wanted trees"
        )
    model = copy.deepcopy(model)
    last = last_step(model)
    booster = last.get_booster() if hasattr(last, "get_booster") else last
    total, best = booster.num_boosted_rounds(), booster.attr("best_iteration")

    if rounds == "best" and best is None:
        raise ExportError('the model records no best round; set rounds to "all" or to a number')
    count = int(best) + 1 if rounds == "best" else total if rounds == "all" else rounds
    if isinstance(count, bool) or not isinstance(count, Integral) or not 1 <= int(count) <= total:
        raise ExportError(f'rounds must be "best", "all" or from 1 to {total}, not {rounds!r}')

    booster.set_attr(best_iteration=str(int(count) - 1))
    return model


def default_rounds(booster: Any, *, from_estimator: bool) -> str:
    """Return the rounds with which XGBoost's Booster predicts, or the estimator that saved it."""
    total, best = booster.num_boosted_rounds(), booster.attr("best_iteration")
    if best is None or int(best) + 1 >= total:
        return "all"

    facts.current().assume(
        f"early stopping found round {int(best) + 1} of {total} the best, and the Brain "
        f"{'stops there' if from_estimator else 'uses all rounds'}; R and XGBoost's estimators "
        'stop at the best round, but Booster.predict does not, so pass rounds="best" or "all"'
    )
    return "best" if from_estimator else "all"


def assume_no_offset(model: Any) -> None:
    """Record that a booster is exported without an offset, unless it shows that it had none."""
    last = last_step(model)
    library = booster_library(last)
    if library == "xgboost":
        name = "a base_margin"
    elif library == "lightgbm" and not starts_from_average(last.booster_):
        name = "an init_score"
    elif "catboost" in libraries_of(last) and not catboost_starts_from_average(last):
        name = "a baseline"
    elif hasattr(last, "term_scores_"):
        name = "an init_score"
    else:
        return

    facts.current().assume(
        f"the model does not record whether it was trained with {name}, and the Brain has none; "
        "name that column with offset=, or pass offset=False"
    )


def starts_from_average(booster: Any) -> bool:
    """Report whether LightGBM added the targets' average, as it does only without an init_score.

    It adds the average to the first tree, and then resets that tree's shrinkage to 1.
    """
    lines = booster.model_to_string(num_iteration=2).splitlines()
    rates = [line for line in lines if line.startswith("shrinkage=")]
    return rates[:1] == ["shrinkage=1"] and rates[-1] != rates[0]


def catboost_starts_from_average(model: Any) -> bool:
    """Report whether CatBoost has a bias, which it does not learn beside a baseline."""
    return bool(np.any(model.get_scale_and_bias()[1]))


def assume_no_sentinel(model: Any) -> None:
    """Record that XGBoost reads only NaN as missing, unless the estimator shows its setting.

    An estimator has lost that setting if it was loaded, which fills in its booster and base_score.
    One without names of columns may have been trained on a sparse matrix.
    """
    last = last_step(model)
    if booster_library(last) != "xgboost" or not is_missing(last.missing):
        return
    loaded = last.booster is not None and last.base_score is not None
    if loaded or (last is model and not trained_names(model)):
        facts.current().assume(
            "the model does not record which number it read as missing, and the Brain takes only "
            'NaN; pass missing=0 if it was trained on a sparse matrix, or missing=float("nan")'
        )


def assume_raw_scores(model: Any) -> None:
    """Record that a booster without a known objective answers the plain sum of its trees."""
    last = last_step(model)
    if booster_library(last) == "lightgbm":
        unknown = "\nobjective=" not in last.booster_.model_to_string(num_iteration=1)
    elif "catboost" in libraries_of(last):
        unknown = catboost_loss(last, "Python").startswith("Python")
    else:
        return

    if unknown and not hasattr(last, "predict_proba"):
        facts.current().assume(
            "the model does not record its link function, so the Brain answers raw scores; pass "
            "scores= to confirm that"
        )


def assume_column_order(model: Any, X: Any) -> None:
    """Record that the named columns of X are matched by position, if the model has other names."""
    if not hasattr(X, "columns") or len(column_names(X)) < 2:
        return
    trained = {name.replace(" ", "_") for name in trained_names(model)}
    if trained & {name.replace(" ", "_") for name in column_names(X)}:
        return

    # The steps of other libraries may select columns by name without recording them.
    steps = (part for part in parts(model) if hasattr(part, "named_steps"))
    if any(not type(step[0]).__module__.startswith("sklearn.") for step in steps):
        return
    facts.current().assume(
        "the model does not record the names of the columns, so those of X are taken to be in the "
        "order of training; pass scores= to confirm that"
    )
