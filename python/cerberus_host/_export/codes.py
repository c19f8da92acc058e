"""Give names to the categories of boosters that store only their codes."""

import copy
import re
from collections.abc import Mapping, Sequence
from typing import Any

from cerberus_host._export import ensembles, facts
from cerberus_host._export.libraries import booster_library, last_step
from cerberus_host._export.problem import ExportError, need
from cerberus_host._frames import column_names

ADVICE = (
    'pass categories={{"{}": [...]}} with all categories of training, in the order of the codes'
)


def unnamed_features(last: Any) -> dict[int, int]:
    """Return the features whose categories have no stored names, with their least counts."""
    counts = {}
    if booster_library(last) == "xgboost":
        kinds = last.get_booster().feature_types or ()
        if "c" not in kinds:
            return {}
        listed = ensembles.xgboost_learner(last)[1]
        if listed.get("cats", {}).get("enc"):
            return {}

        counts = {feature: 0 for feature, kind in enumerate(kinds) if kind == "c"}
        for tree in listed["trees"]:
            for node, codes in ensembles.xgboost_codes(tree).items():
                feature = tree["split_indices"][node]
                if feature in counts:
                    counts[feature] = max(counts[feature], max(codes, default=-1) + 1)

    elif booster_library(last) == "lightgbm" and not last.booster_.pandas_categorical:
        # This line has the range of each number, and the codes of each categorical feature.
        text = last.booster_.model_to_string(num_iteration=1)
        for feature, info in enumerate(re.findall(r"(?m)^feature_infos=(.*)", text)[0].split()):
            if re.fullmatch(r"[-\d:]+", info):
                counts[feature] = max(map(int, info.split(":"))) + 1
    return counts


def named(model: Any, X: Any) -> tuple[Any, Any]:
    """Return a model and rows in which the author's lists of categories number the names."""
    lists = facts.current().categories
    last = last_step(model)
    unnamed = unnamed_features(last)
    if not unnamed or not hasattr(X, "iloc") or X.ndim < 2:
        return model, X

    X = X.copy(deep=False)
    for position, name in enumerate(column_names(X)):
        column = X.iloc[:, position]
        coded = last is model and position in unnamed
        if name in lists and (coded or column.dtype.name == "category"):
            X.isetitem(position, recoded(column, lists[name]))
        elif coded and column.dtype.kind not in "iufb" and column.dtype.name != "category":
            raise ExportError(f"the model stores only codes for {name!r}; {ADVICE.format(name)}")
        elif coded and column.dtype.name != "category":
            facts.current().assume(
                f"the numbers in {name!r} are taken for the model's codes, counted from 0; if they "
                f"were categories in training, {ADVICE.format(name)}"
            )

    known = [list(kind.categories) for kind in X.dtypes if kind.name == "category"]
    if known and last is model and booster_library(last) == "lightgbm":
        check_codes(unnamed, X)
        model = copy.deepcopy(model)
        model.booster_.pandas_categorical = known
    return model, X


def recoded(column: Any, names: Sequence[Any]) -> Any:
    """Return a column with the given categories, in which any other value is missing."""
    values = column.astype(object)
    unknown = values.notna() & ~values.isin(names)
    if unknown.any():
        example = values[unknown].iloc[0]
        problem = f"categories= lacks {example!r}, which is in the column {column.name!r}"
        if 2 * unknown.sum() > values.notna().sum():
            raise ExportError(f"{problem}; write the categories as X does")
        facts.current().warn(f"{problem}; it is scored as a missing value")
    return values.mask(unknown).astype(need("pandas").CategoricalDtype(names))


def check_codes(unnamed: Mapping[int, int], features: Any) -> None:
    """Check that the `category` columns that a booster reads can stand for those of training."""
    running = facts.current()
    for position, least in unnamed.items():
        column = features.iloc[:, position]
        if column.dtype.name != "category":
            continue

        # A ColumnTransformer puts the name of its branch before that of a column.
        name = str(column.name).rpartition("__")[2]
        names = list(column.dtype.categories)
        if len(names) < least:
            raise ExportError(
                f"the model was trained with at least {least} categories of {name!r} and stores "
                f"only their codes, but {len(names)} were given; {ADVICE.format(name)}"
            )

        if names not in map(list, running.categories.values()):
            running.assume(
                f"the model stores no names for the categories of {name!r}, so its codes were "
                f"given the {len(names)} of X in their order; {ADVICE.format(name)}",
                covered=set(names) <= set(column.iloc[list(running.scored)]),
            )
