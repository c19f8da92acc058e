"""Give scikit-learn's interface to means of folds, scorecards and scales of points."""

import math
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np
from sklearn.base import BaseEstimator
from sklearn.linear_model import LinearRegression, LogisticRegression
from sklearn.pipeline import make_pipeline

from cerberus_host._export import facts
from cerberus_host._export.columns import trained_names
from cerberus_host._export.libraries import has_probabilities, is_regressor
from cerberus_host._export.points import Points
from cerberus_host._export.problem import ExportError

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
    if len(events) != 1 or not (classes == [0, 1] or type(model).__name__ == "GLM"):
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
