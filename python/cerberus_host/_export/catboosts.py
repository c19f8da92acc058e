"""Read the trees of CatBoost, and its statistics of categories."""

import json
import tempfile
from pathlib import Path
from typing import Any

import numpy as np

from cerberus_host._export.forests import Forest
from cerberus_host._export.problem import ExportError, need
from cerberus_host._export.rows import cells, changed_rows
from cerberus_host._export.saved import catboost_link, catboost_loss
from cerberus_host._export.vocabularies import typed_categories, vocabulary
from cerberus_host._frames import column_names

# The key of a category's statistics is its hash times the square of this number, in 64 bits.
MULTIPLIER = 0x4906BA494954CB65
EMPTY_KEY = 2**64 - 1


def dump(model: Any, pool: Any = None) -> Any:
    """Return CatBoost's description of a model, with the hashes of a pool's categories."""
    with tempfile.TemporaryDirectory(prefix="cerberus-") as directory:
        path = Path(directory, "model.json")
        model.save_model(str(path), format="json", pool=pool)
        return json.loads(path.read_bytes())


def find_categories(model: Any, X: Any) -> dict[int, list[Any]]:
    """Return the categories of each categorical column, and record their tests in the model.

    The model stores only hashes, so the names must come from X or from the author. Each test is a
    column and its outcomes for those categories and for an unknown one. They are in the order of
    `split_index`.
    """
    names = {}
    for at in model.get_cat_feature_indices():
        given = cells(X, at)
        column = column_names(X)[at] if hasattr(X, "columns") else f"x{at}"
        listed = [*typed_categories(X, at), *vocabulary(column, type(given[0]))]
        names[at] = sorted({*given, *listed}, key=str)
    count = max(map(len, names.values()))
    columns = {at: [own[i % len(own)] for i in range(count)] for at, own in names.items()}
    rows = changed_rows(X, np.zeros(count, int), columns)
    found = dump(model, need("catboost").Pool(rows, cat_features=list(names)))
    info = found["features_info"]
    hashes = {h["value"]: (h["hash"] + 2**31) % 2**32 - 2**31 for h in info["cat_features_hash"]}
    tests: list[tuple[int, dict[int | None, bool]]] = []
    known = {}
    places = {f["feature_index"]: f["flat_feature_index"] for f in info["categorical_features"]}
    for feature in info["categorical_features"]:
        at = feature["flat_feature_index"]
        tests += [(at, {key_of(value): True, None: False}) for value in feature.get("values", ())]
    for ctr in info.get("ctrs", ()):
        if len(ctr["elements"]) > 1:
            raise ExportError(
                "CatBoost has a statistic of several columns together, which no table of one "
                "column holds; train it with max_ctr_complexity=1"
            )
        at, values = places[ctr["elements"][0]["cat_feature_index"]], statistic(ctr, found)
        tests += [(at, {key: v > b for key, v in values.items()}) for b in ctr["borders"]]
    keys = {name: key_of(hashes[str(name)]) for own in names.values() for name in own}
    for at, own in names.items():
        trained = {key for place, test in tests if place == at for key in test} - {None}
        if lacking := trained - set(map(keys.get, own)):
            raise ExportError(
                f"CatBoost stores only hashes of categories, and X lacks {len(lacking)} of those "
                f"of {model.feature_names_[at]!r}; list all categories of training with "
                "categories=, or in that column's CategoricalDtype"
            )
        known[at] = [name for name in own if keys[name] in trained]
    model.category_tests_ = [
        (at, [test.get(keys[name], test[None]) for name in known[at]], test[None])
        for at, test in tests
    ]
    return known


def key_of(hashed: int) -> int:
    """Return the key of a category with a hash."""
    return MULTIPLIER**2 * hashed % 2**64


def statistic(ctr: Any, found: Any) -> dict[int | None, Any]:
    """Return a statistic for each key, and for None that of an unknown category."""
    data, kind = found["ctr_data"][ctr["identifier"]], ctr["ctr_type"]
    flat, stride, target = data["hash_map"], data["hash_stride"], ctr["target_border_idx"]
    buckets = {int(flat[i]): flat[i + 1 : i + stride] for i in range(0, len(flat), stride)}
    values = {}
    for key, counts in (buckets | {EMPTY_KEY: [0] * (stride - 1)}).items():
        if kind in ("Counter", "FeatureFreq"):
            part, total = counts[0], data["counter_denominator"]
        elif kind in ("Borders", "Buckets"):
            part, total = (
                counts[target] if kind == "Buckets" else sum(counts[target + 1 :]),
                sum(counts),
            )
        else:
            part, total = counts
        ratio = (np.float32(part) + ctr["prior_numerator"]) / (
            np.float32(total) + ctr["prior_denomerator"]
        )
        values[None if key == EMPTY_KEY else key] = (ratio + ctr["shift"]) * ctr["scale"]
    return values


def read(model: Any) -> Forest:
    """Read the trees. A model with categories must have passed `find_categories`."""
    if model.get_text_feature_indices() or model.get_embedding_feature_indices():
        raise ExportError(
            "CatBoost's text_features and embedding_features cannot be exported; train without them"
        )
    if (loss := catboost_loss(model)) == "RMSEWithUncertainty":
        raise ExportError(
            f"CatBoost's {loss} predicts a variance too, which cannot be exported; train with "
            'loss_function="RMSE"'
        )
    found = dump(model)
    scale, base = found["scale_and_bias"]
    features = {f["feature_index"]: f for f in found["features_info"].get("float_features", ())}
    forest, borders = Forest(base), sum(len(f["borders"] or ()) for f in features.values())
    for number, tree in enumerate(found.get("trees") or map(unfolded, found["oblivious_trees"])):
        waiting = [tree]
        for i, node in enumerate(waiting):
            if not (split := node.get("split")):
                values = scale * np.ravel(node["value"])
                forest.leaf((number, i), values, cover=node.get("weight", 1))
                continue
            to = len(waiting), len(waiting) + 1
            waiting += [node["left"], node["right"]]
            if split["split_type"] == "FloatFeature":
                feature = features[split["float_feature_index"]]
                test = feature["flat_feature_index"], float(np.float32(split["border"]))
                gap = feature["nan_value_treatment"] != "AsTrue"
                forest.branch((number, i), "BRANCH_LEQ", test, to, gap)
            else:
                at, outcomes, unknown = model.category_tests_[split["split_index"] - borders]
                codes = [code for code, outcome in enumerate(outcomes) if outcome != unknown]
                forest.choice((number, i), at, codes, to if unknown else to[::-1], False)
    forest.base = np.broadcast_to(base, len(values))
    forest.link = catboost_link(model)
    return forest


def unfolded(tree: Any) -> Any:
    """Return a symmetric tree, which has one split for each level, as nested nodes."""
    splits = tree["splits"] or []
    leaves = np.reshape(tree["leaf_values"], (2 ** len(splits), -1))
    weights = tree.get("leaf_weights") or [1] * len(leaves)
    nodes = [{"value": v, "weight": w} for v, w in zip(leaves, weights, strict=True)]
    for split in splits:  # The first split is a leaf's lowest bit.
        pairs = zip(nodes[::2], nodes[1::2], strict=True)
        nodes = [{"split": split, "left": left, "right": right} for left, right in pairs]
    return nodes[0]
