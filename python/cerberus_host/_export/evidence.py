"""Give the import the columns with which it checks a model against facts from outside."""

import json
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Any

import numpy as np

from cerberus_host._export import facts
from cerberus_host._export.exporters import adapters
from cerberus_host._export.libraries import last_step
from cerberus_host._export.scores import Scores
from cerberus_host._export.table import Table, distinct, is_text, listed, plain, read_table
from cerberus_host._labels import quote


@dataclass
class Evidence:
    """A model and its rows, to which the methods add columns for the import's checks."""

    model: Any
    X: Any
    labels: Sequence[Any]
    rows: Table
    # The classifier behind the model's points, if there is one.
    classifier: Any = None
    _flags: list[str] = field(default_factory=list)
    # The value of the flag --export.
    _export: dict[str, Any] = field(default_factory=dict)

    def flags(self) -> list[str]:
        """Return the flags that name the columns, and that carry the export's warnings."""
        warnings = facts.current().warnings
        export = self._export | ({"warnings": warnings} if warnings else {})
        return self._flags + ([f"--export={json.dumps(export)}"] if export else [])

    def add_scores(self, scores: Scores) -> None:
        """Add the scores of the production system."""
        columns = [self.add_column(column) for column in scores.columns.values()]
        self._flags.append(f"--scores={listed(columns)}")

        known = {name: name for name in self.rows.answers}
        if self.classifier is not None and scores.are_probabilities():
            known = self.class_labels(self.classifier)
            shares = self.classifier.predict_proba(self.X).astype(float).T
            self._export["classes"] = [
                {"label": label, "column": self.add_column(column)}
                for label, column in zip(dict.fromkeys(known.values()), shares, strict=True)
            ]
        elif hasattr(self.model, "classes_") or len(self.labels):
            known = self.class_labels(self.model)
        elif len(known) < 2:
            known = {}

        if not len(self.labels):  # The import names numbered classes after the targets.
            texts = {str(v) for c in self.rows.answers.values() if is_text(c) for v in c}
            if texts and texts.isdisjoint(known.values()):
                known = {text: text for text in texts}
        if outputs := scores.outputs(known):
            self._flags.append(f"--scores-of={listed(outputs)}")

    def add_direction(self, y: Any) -> None:
        """Add targets that should rise with the points or ranks that the model answers."""
        targets, *others = read_table(self.X, y).answers.values()
        if others or is_survival(self.model):
            return

        if self.classifier is not None:
            names = self.class_labels(self.classifier)
            losses = np.array([str(v).lower() in adapters().LOSSES for v in targets])
            if hasattr(self.model, "points") and losses.any() and names.keys().isdisjoint(targets):
                # The classes have no names, but Points must fall for a target such as "bad".
                self._export["rising"] = self.add_column(1.0 - losses)
                return

            order = list(dict.fromkeys(names.values()))
            positions = {name: order.index(label) for name, label in names.items()}
            targets = np.array([positions.get(spelled(v), np.nan) for v in targets.tolist()])

        if is_text(targets) or len(np.unique(targets[np.isfinite(targets)])) < 2:
            facts.current().warn(
                "y does not have both of the model's classes, so the direction of the scores was "
                "not checked; name the classes in the order of training with labels="
            )
            return
        self._export["rising"] = self.add_column(targets * self.direction())

    def direction(self) -> float:
        """Return 1 if the model's number rises with its second class or its target, or else -1."""
        card = getattr(self.model[0], "_card", None) if hasattr(self.model, "steps") else None
        if self.classifier is not None:
            estimates = self.classifier.predict_proba(self.X)[:, 1]
        elif card is not None:
            estimates = card.predict(self.X)
        else:
            return 1.0
        return -1.0 if np.cov(np.ravel(self.model.predict(self.X)), estimates)[0, 1] < 0 else 1.0

    def class_labels(self, model: Any) -> dict[str, str]:
        """Return the label of each class in order, by the class's own name and by that label."""
        classes = np.asarray(getattr(model, "classes_", range(len(self.labels)))).tolist()
        own = [spelled(c) for c in classes]
        if len(self.labels) != len(own):
            return {name: quote(name) for name in own}

        named = {spelled(label): str(label) for label in self.labels}
        for name, label in zip(own, self.labels, strict=True):
            named.setdefault(name, str(label))
        return named

    def add_column(self, values: np.ndarray) -> str:
        """Add a column to the rows, and return its name."""
        rows = self.rows
        new = distinct({f"check {len(rows.checks)}": values}, rows.inputs | rows.answers, "export")
        self.rows = replace(rows, checks=rows.checks | new)
        return next(iter(new))


def spelled(value: Any) -> str:
    """Return a class as a text, in which True, 1 and 1.0 are equal."""
    return str(plain(value)).removesuffix(".0") if not isinstance(value, str) else value


def is_survival(model: Any) -> bool:
    """Report whether a model was trained on censored times, whose order is not that of y."""
    return "survival" in str(getattr(last_step(model), "objective", ""))
