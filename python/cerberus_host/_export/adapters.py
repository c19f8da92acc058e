"""Give scikit-learn's interface to means of folds, scorecards, GLMs and scales of points."""

import math
import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np
from sklearn.base import BaseEstimator
from sklearn.linear_model import LinearRegression, LogisticRegression
from sklearn.pipeline import make_pipeline

from cerberus_host._export import facts
from cerberus_host._export.columns import trained_names
from cerberus_host._export.libraries import has_probabilities, is_regressor, libraries_of
from cerberus_host._export.points import Points
from cerberus_host._export.problem import ExportError, need

# The ONNX operator that inverts each link of statsmodels, by the link's name in lower case.
GLM_LINKS = {"identity": "Identity", "log": "Exp", "logit": "", "inversepower": "Reciprocal"}

# The names of classes that are adverse by default. Only those in LOSSES are unambiguous.
LOSSES = {"bad", "default", "defaulted", "fraud"}
EVENTS = LOSSES | {"1", "true", "y", "yes"}


class Adapter(BaseEstimator):  # type: ignore[misc]
    """An estimator whose `numbers` are its predictions or, if it has classes_, probabilities."""

    def predict_proba(self, X: Any) -> Any:
        """Return a column for each class."""
        return self.numbers(X)

    def predict(self, X: Any) -> Any:
        """Return numbers or classes."""
        numbers = self.numbers(X)
        return self.classes_[numbers.argmax(axis=1)] if hasattr(self, "classes_") else numbers


class Mean(Adapter):
    """The mean of the probabilities or predictions of several models."""

    def __init__(self, models: list[Any]) -> None:
        """Hold models with the same columns and classes."""
        classes = [() if is_regressor(m) else tuple(m.classes_) for m in models]
        if len({(c, *trained_names(m)) for c, m in zip(classes, models, strict=True)}) != 1:
            raise ExportError(
                "a list must have at least one model, and all must have the same classes and the "
                "same columns in the same order; give others a pipeline that selects their columns"
            )
        self.models = models
        if classes[0]:
            self.classes_ = np.asarray(models[0].classes_)

    def numbers(self, X: Any) -> Any:
        """Return the mean."""
        method = "predict_proba" if hasattr(self, "classes_") else "predict"
        return np.mean([getattr(model, method)(X) for model in self.models], axis=0, dtype=float)


class WithPoints(Adapter):
    """The points for a classifier's odds against its adverse class."""

    def __init__(
        self, model: Any, points: Points, adverse: Any, labels: Sequence[Any] = ()
    ) -> None:
        """Hold a classifier of two classes."""
        classes = np.asarray(getattr(model, "classes_", ())).tolist()
        if not isinstance(points, Points) or len(classes) != 2 or not has_probabilities(model):
            raise ExportError(
                "points= takes cerberus.Points() for a classifier with probabilities of two "
                "classes, or True for the points of optbinning's Scorecard"
            )
        adverse = adverse_class(model, adverse, labels)
        if adverse not in classes:
            fix = f"set adverse to one of {list(labels) or classes}"
            if classes == [0, 1] and not len(labels):
                fix += ", or name these in the order of training with labels="
            raise ExportError(f"points need the class that lowers them; {fix}")

        self.labels = labels
        self.model, self.points, self.adverse = model, points, classes.index(adverse)
        self.factor = points.pdo / math.log(2)
        self.offset = points.score - self.factor * math.log(points.odds)

    def numbers(self, X: Any) -> Any:
        """Return the points."""
        shares = self.model.predict_proba(X).astype(float)
        with np.errstate(divide="ignore"):
            odds = np.log(shares[:, 1 - self.adverse]) - np.log(shares[:, self.adverse])
        return np.clip(self.offset + self.factor * odds, self.points.low, self.points.high)


def adverse_class(model: Any, adverse: Any, labels: Sequence[Any]) -> Any:
    """Return the class that adverse names, directly or by its label, or else a default."""
    classes = np.asarray(getattr(model, "classes_", ())).tolist()
    if len(classes) != 2:
        return adverse
    if len(labels) == 2 and adverse in list(labels):
        return classes[list(labels).index(adverse)]
    if adverse in classes or adverse not in (None, 1):
        return adverse

    names = list(labels) if len(labels) == 2 else classes
    events = [name for name in names if str(name).lower().removesuffix(".0") in EVENTS]
    if len(events) != 1 or not (classes == [0, 1] or isinstance(model, GLM)):
        return adverse

    facts.current().assume(
        f"the class {events[0]!r} is taken for the adverse one; state that class with adverse=",
        covered=facts.current().scored_in_points,
    )
    return classes[names.index(events[0])]


def points_classifier(model: Any) -> Any:
    """Return the classifier behind a model of points, or None for a card of a continuous target."""
    if isinstance(model, WithPoints):
        return model.model
    card = model[0]._card
    return None if is_regressor(card.estimator_) else from_scorecard(card, points=False)


def linear(weights: Any, logistic: bool = False) -> Any:
    """Return a linear model without an intercept."""
    model = LogisticRegression() if logistic else LinearRegression()
    model.coef_, model.intercept_ = np.array(weights, float, ndmin=1 + logistic), np.zeros(1)
    if logistic:
        model.classes_ = np.arange(2)
    return model


@dataclass(eq=False)
class Scorecard(BaseEstimator):  # type: ignore[misc]
    """The step that computes the features of optbinning's Scorecard."""

    _card: Any

    def transform(self, X: Any) -> Any:
        """Return the features as the card passes them to its estimator."""
        card = self._card
        return card._transform(X, None, card._metric_special, card._metric_missing)


class ScorecardPoints(Scorecard):
    """The step whose only feature is a card's points, which is a sum over the columns."""

    additive = True

    def transform(self, X: Any) -> Any:
        """Return the points, with the card's own scaling and rounding."""
        return self._card.score(X)[:, None]


def from_scorecard(card: Any, points: bool) -> Any:
    """Return a pipeline with the points or the predictions of optbinning's Scorecard."""
    if points:
        return make_pipeline(ScorecardPoints(card), linear([1]))
    return make_pipeline(Scorecard(card), card.estimator_)


def adverse_points(model: Any, X: Any, adverse: Any) -> str:
    """Return "low" or "high" for the adverse points. A Scorecard's can rise with the risk."""
    if isinstance(model, WithPoints):
        return "low"
    if adverse in ("low", "high"):
        return str(adverse)
    card = model[0]._card
    if is_regressor(card.estimator_) or adverse not in (None, 0, 1):
        raise ExportError(
            'reasons need the adverse end of these points; set adverse to "low" or "high"'
        )
    risk = card.predict_proba(X)[:, int(adverse != 0)]
    return "low" if np.corrcoef(card.score(X), risk)[0, 1] < 0 else "high"


class Formula:
    """The step that computes the design matrix of a GLM, followed by its offset."""

    def __init__(self, model: Any, offset: str | float) -> None:
        """Keep the model's terms without its training rows."""
        self.terms = getattr(model.data, "model_spec", None) or getattr(
            model.data, "design_info", None
        )
        self.names, self.offset = model.exog_names, offset
        self.numbers = list(map(float, re.findall(r"-?\d+\.?\d*", " ".join(self.names))))

    def __deepcopy__(self, memo: Any) -> "Formula":
        """Return the same step, because patsy's terms cannot be copied."""
        return self

    def transform(self, X: Any) -> Any:
        """Return a row for each row of X. The column of `add_constant` may be absent from X."""
        if "patsy" in libraries_of(self.terms):
            design = patsy_design(self.terms, X)
        elif self.terms:
            design = self.terms.get_model_matrix(X, na_action="ignore")
        else:
            design = X.assign(const=1.0)[self.names]
        offsets = X[self.offset] if isinstance(self.offset, str) else np.full(len(X), self.offset)
        return np.column_stack([np.asarray(design, dtype=float), offsets])


def patsy_design(terms: Any, X: Any) -> Any:
    """Return the design matrix of some rows, even if their types lack categories of training."""
    patsy = need("patsy")
    keep_missing = patsy.NAAction(NA_types=[])
    try:
        return patsy.dmatrix(terms, X, NA_action=keep_missing)
    except patsy.PatsyError:
        categorical = [name for name, kind in X.dtypes.items() if kind.name == "category"]
        if not categorical:
            raise

    # patsy matches plain values with its levels by name.
    plain = X.astype(dict.fromkeys(categorical, object))
    return patsy.dmatrix(terms, plain, NA_action=keep_missing)


class GLM(Adapter):
    """The results of a generalised linear model of statsmodels."""

    def __init__(
        self, results: Any, X: Any, offset: str | float | None, labels: Sequence[Any]
    ) -> None:
        """Express the model as a pipeline and the operator that follows it."""
        model: Any = getattr(results, "model", None)
        if type(model).__name__ != "GLM" or not all(
            hasattr(rows, "assign") for rows in (X, results.model.data.orig_exog)
        ):
            raise ExportError(
                "of statsmodels, only the result of GLM(...).fit() on a pandas DataFrame can be "
                "exported; the families Gaussian, Binomial and Poisson replace OLS, Logit and "
                "Poisson"
            )
        link = type(model.family.link).__name__
        if link.lower() not in GLM_LINKS:
            raise ExportError(f"a GLM with the link {link} cannot be exported; use Logit or Log")
        if offset is None and has_offset(model):
            raise ExportError(
                "the GLM was trained with an offset or an exposure; pass offset= with the column "
                "that has the offset plus the logarithm of the exposure, or offset=0 for one unit"
            )
        self._results, self.operator = results, GLM_LINKS[link.lower()]
        last = linear([*results.params, 1], logistic=not self.operator)
        if model.exog is not None:  # remove_data deletes the rows, which module weights reads.
            last.design_ = model.exog, model.freq_weights * model.var_weights * model.n_trials
        if not self.operator:
            self.classes_, self.predicted = target_classes(model, labels)
            last.classes_ = self.classes_
            last.coef_ *= 1 if self.predicted else -1
        elif levels := target_levels(model):
            facts.current().assume(
                f"the GLM predicts the probability of {levels[0]!r}, the first level of its "
                "target; pass scores= to confirm that"
            )
        self.pipeline = make_pipeline(Formula(model, offset or 0.0), last)

    def numbers(self, X: Any) -> Any:
        """Return the predictions of statsmodels."""
        rows = self.pipeline[0].transform(X)
        mean = self._results.predict(rows[:, :-1], offset=rows[:, -1], transform=False)
        if self.operator:
            return mean
        return np.stack([1 - mean, mean] if self.predicted else [mean, 1 - mean], axis=1)


def has_offset(model: Any) -> bool:
    """Report whether a GLM was trained with an offset or an exposure, even after remove_data."""
    if model._offset_exposure is not None:
        return bool(np.any(model._offset_exposure))
    # Before version 0.15, statsmodels has these attributes only if they were given.
    return any(
        getattr(model, f"_has_{name}", hasattr(model, name)) for name in ("offset", "exposure")
    )


def target_levels(model: Any) -> list[Any]:
    """Return the two levels of a GLM's categorical target, or an empty list for a numeric one.

    A formula makes a column for each level, as in bad[False] and bad[True].
    """
    names = model.endog_names
    if isinstance(names, str) or len(names) != 2:
        return []
    found = re.fullmatch(r"(.*)\[(?:T\.)?(.*)\]\n\1\[(?:T\.)?(.*)\]", "\n".join(map(str, names)))
    if not found:
        return []

    levels = [found[2], found[3]]
    if set(levels) == {"False", "True"}:
        return [int(level == "True") for level in levels]
    if all(re.fullmatch(r"-?\d+(\.0)?", level) for level in levels):
        return [int(float(level)) for level in levels]
    return levels


def target_classes(model: Any, labels: Sequence[Any]) -> tuple[np.ndarray, int]:
    """Return the classes of a binomial GLM, and the position of the one that it predicts.

    Of a categorical target, statsmodels predicts the first level, such as False or "No".
    """
    levels = target_levels(model)
    if not levels:
        return np.arange(2), 1

    classes = sorted(levels)
    if set(labels) == set(levels):
        classes = [levels[levels.index(label)] for label in labels]
    elif len(labels) == 2 and isinstance(levels[0], str):
        facts.current().warn(
            f"the label {list(labels)[1]!r} is taken for the level {levels[0]!r}, which the GLM "
            "predicts; omit labels= to keep the names of the levels"
        )
        return np.arange(2), 1
    return np.array(classes), classes.index(levels[0])
