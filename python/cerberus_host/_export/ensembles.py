"""Read boosted trees from each library's own description of them."""

import json
import re
from itertools import accumulate, pairwise
from typing import Any

import numpy as np
from sklearn import dummy, ensemble

from cerberus_host._export import catboosts, saved
from cerberus_host._export.forests import Forest
from cerberus_host._export.libraries import MARGINS, booster_library, is_regressor, libraries_of
from cerberus_host._export.problem import ExportError, need

HISTOGRAMS = (ensemble.HistGradientBoostingClassifier, ensemble.HistGradientBoostingRegressor)
GRADIENTS = (ensemble.GradientBoostingClassifier, ensemble.GradientBoostingRegressor)


def links(**objectives: str) -> dict[str, str]:
    """Return the link function of each objective, given the objectives of each link."""
    return {name: link for link, names in objectives.items() for name in names.split()}


XGBOOST_LINKS = links(
    Identity="reg:squarederror reg:squaredlogerror reg:pseudohubererror reg:absoluteerror "
    "reg:quantileerror reg:expectileerror rank:ndcg rank:map rank:pairwise binary:logitraw",
    Exp="count:poisson reg:gamma reg:tweedie survival:cox survival:aft",
    Sigmoid="binary:logistic reg:logistic",
    Softmax="multi:softprob multi:softmax",
    Margin="binary:hinge",
)
LIGHTGBM_LINKS = links(
    Identity="regression regression_l1 huber fair quantile mape lambdarank rank_xendcg custom",
    Exp="poisson gamma tweedie",
    Sigmoid="binary cross_entropy multiclassova",
    Softplus="cross_entropy_lambda",
    Softmax="multiclass",
)

# LightGBM reads numbers up to this magnitude as zero.
LIGHTGBM_ZERO = float(np.float32(1e-35))


def reader_of(model: Any) -> Any:
    """Return the function that reads a model's trees, or None if it is no boosted model."""
    if library := booster_library(model):
        return read_xgboost if library == "xgboost" else read_lightgbm
    if "catboost" in libraries_of(model):
        return catboosts.read
    if isinstance(model, HISTOGRAMS):
        return read_histograms
    return read_gradients if isinstance(model, GRADIENTS) else None


def link_of(model: Any, objective: str, known: dict[str, str], usual: str) -> str:
    """Return the link of an objective, if it suits the kind of estimator."""
    link, name = known.get(objective), type(model).__name__
    if link is None:
        problem = "is unknown to this version of cerberus; train with another objective"
    elif is_regressor(model) and link in ("Margin", "Softmax"):
        problem = "predicts classes; train the library's classifier"
    elif not (is_regressor(model) or link in ("Sigmoid", "Softmax") or objective in MARGINS):
        problem = f"gives no probabilities; use objective={usual!r}, or the library's regressor"
    else:
        return link
    raise ExportError(f"{name} cannot be exported, because objective={objective!r} {problem}")


def xgboost_learner(model: Any) -> Any:
    """Return XGBoost's description of a model, and the part of it that lists the trees."""
    learner = json.loads(model.get_booster().save_raw("json"))["learner"]
    booster = learner["gradient_booster"]
    if booster["name"] == "gblinear":
        raise ExportError(
            'XGBoost with booster="gblinear" has no trees to export; use booster="gbtree", or '
            "scikit-learn's ElasticNet or LogisticRegression for a linear model"
        )
    return learner, booster.get("gbtree", booster)["model"]


def read_xgboost(model: Any) -> Forest:
    """Read the trees that predict uses, which end at the best round after early stopping."""
    learner, listed = xgboost_learner(model)
    objective, sizes = learner["objective"]["name"], learner["learner_model_param"]
    link = link_of(model, objective, XGBOOST_LINKS, "binary:logistic")
    scores = max(int(sizes["num_class"]), int(sizes["num_target"]))
    # The intercept is stored after the link.
    base = np.broadcast_to(np.float32(json.loads(sizes["base_score"])), scores).astype(float)
    if link in ("Exp", "Sigmoid"):
        base = np.log(base / (1 - base) if link == "Sigmoid" else base)
    if objective in MARGINS and not is_regressor(model):
        base, link = base - MARGINS[objective], "Margin"
    forest = Forest(base, link, sentinel=float(np.nan if model.missing is None else model.missing))
    best = learner["attributes"].get("best_iteration")
    trees = listed["trees"][: None if best is None else listed["iteration_indptr"][int(best) + 1]]
    weights = learner["gradient_booster"].get("weight_drop") or listed.get("weight_drop")
    for number, tree in enumerate(trees):
        weight = weights[number] if weights else 1
        add_xgboost_tree(forest, number, tree, listed["tree_info"][number], weight)
    return forest


def add_xgboost_tree(forest: Forest, number: int, tree: Any, score: int, weight: float) -> None:
    """Add the nodes that can be reached; pruned ones stay in XGBoost's lists."""
    size, conditions = int(tree["tree_param"]["size_leaf_vector"]), tree["split_conditions"]
    categories = xgboost_codes(tree)
    waiting, covers = [0], tree.get("sum_hessian") or [1] * len(conditions)
    for i in waiting:
        left, right = tree["left_children"][i], tree["right_children"][i]
        feature, gap = tree["split_indices"][i], bool(tree["default_left"][i])
        if left < 0:
            values = [conditions[i]]
            if size > 1:  # Since version 3.2, the right child of a leaf is the row of its values.
                name, row = ("leaf_weights", right) if right >= 0 else ("base_weights", i)
                values = tree[name][row * size : (row + 1) * size]
            forest.leaf((number, i), weight * np.array(values), score, covers[i])
            continue
        waiting += [left, right]
        if i in categories:
            forest.choice((number, i), feature, categories[i], (right, left), not gap)
        else:
            test = feature, float(np.float32(conditions[i]))
            forest.branch((number, i), "BRANCH_LT", test, (left, right), gap)


def xgboost_codes(tree: Any) -> dict[int, list[int]]:
    """Return the codes that go to the right at each node that tests a category."""
    spans = zip(tree["categories_segments"], tree["categories_sizes"], strict=True)
    codes = [tree["categories"][start : start + length] for start, length in spans]
    return dict(zip(tree["categories_nodes"], codes, strict=True))


def xgboost_categories(model: Any, X: Any) -> list[list[Any]]:
    """Return the categories of each `category` column, in the order of their codes in training."""
    stored = xgboost_learner(model)[1].get("cats", {}).get("enc")
    if not stored:  # Before version 3.1, XGBoost uses the codes of X.
        return [list(kind.categories) for kind in X.dtypes if kind.name == "category"]
    known = []
    kinds = zip(model.get_booster().feature_types, stored, strict=True)
    for position, (kind, column) in enumerate(kinds):
        if kind == "c" and "offsets" in column:
            text = bytes(v % 256 for v in column["values"])
            known.append(stored_names(text, column["offsets"], X, position))
        elif kind == "c":
            known.append(column["values"])
    return known


def stored_names(text: bytes, offsets: list[int], X: Any, position: int) -> list[str]:
    """Return the names that XGBoost has stored for a column of X.

    Before version 3.4, the offsets for a pandas column count characters, and the text ends after as
    many bytes. Names that are not ASCII must then come from the column's type.
    """
    if not text.isascii() and hasattr(X, "iloc"):
        names = list(map(str, getattr(X.dtypes.iloc[position], "categories", ())))
        ends = list(accumulate(map(len, names), initial=0))
        if ends == offsets and "".join(names).encode().startswith(text):
            return names
        if tuple(map(int, need("xgboost").__version__.split(".")[:2])) < (3, 4):
            raise ExportError(
                f"XGBoost has not stored the whole names of the categories of "
                f"{X.columns[position]!r}; give that column the CategoricalDtype of the training "
                "rows, or train the model with XGBoost 3.4 or later"
            )
    return [text[a:b].decode() for a, b in pairwise(offsets)]


def lightgbm_dump(booster: Any) -> Any:
    """Return LightGBM's description of a model. It does not escape a backslash in a name."""
    if any("\\" in name for name in booster.feature_name()):
        text = booster.model_to_string()
        text = re.sub(r"(?m)^feature_names=.*", lambda line: line[0].replace("\\", "/"), text)
        booster = saved.load_lightgbm(text)
    return booster.dump_model()


def read_lightgbm(model: Any) -> Forest:
    """Read the trees that predict uses. The intercept is part of the first ones."""
    dump = lightgbm_dump(model.booster_)
    objective, *words = dump.get("objective", "custom").split()
    settings = dict(word.partition(":")[::2] for word in words)
    if "sqrt" in settings:
        raise ExportError("a Brain cannot undo LightGBM's reg_sqrt=True; train without it")
    scores, trees = dump["num_tree_per_iteration"], dump["tree_info"]
    forest = Forest(np.zeros(scores), link_of(model, objective, LIGHTGBM_LINKS, "binary"))
    forest.wide = not getattr(model, "reads_integers_", False)
    forest.scale = float(settings.get("sigmoid", 1))
    forest.scale /= len(trees) // scores if dump["average_output"] else 1
    zeros = [False] * (dump["max_feature_idx"] + 1)
    for number, tree in enumerate(trees):
        waiting = [tree["tree_structure"]]
        for i, node in enumerate(waiting):
            if node.get("leaf_coeff") is not None:
                raise ExportError(
                    "LightGBM with linear_tree=True has a linear model in each leaf, which a Brain "
                    "cannot hold; train it with linear_tree=False"
                )
            if "split_feature" not in node:
                forest.leaf(
                    (number, i), [node["leaf_value"]], number % scores, node.get("leaf_count", 1)
                )
                continue
            feature, threshold, missing = (
                node[name] for name in ("split_feature", "threshold", "missing_type")
            )
            to = len(waiting), len(waiting) + 1
            waiting += [node["left_child"], node["right_child"]]
            if node["decision_type"] == "==":
                codes = [int(code) for code in threshold.split("||")]
                forest.choice((number, i), feature, codes, to, False)
                continue
            zeros[feature] |= missing == "Zero"
            if threshold == -LIGHTGBM_ZERO:  # That number itself counts as zero.
                threshold = np.nextafter(threshold, -1)
            # Without gaps in training, a missing value counts as zero. The dump has no infinity.
            gap = threshold >= 0 if missing == "None" else node["default_left"]
            test = feature, threshold if abs(threshold) < 1e300 else threshold * np.inf
            forest.branch((number, i), "BRANCH_LEQ", test, to, gap)
    if any(zeros):
        forest.sentinel, forest.sentinel_features = 0.0, zeros
    return forest


def read_histograms(model: Any) -> Forest:
    """Read a HistGradientBoosting of scikit-learn."""
    link = {"LogLink": "Exp", "LogitLink": "Sigmoid", "MultinomialLogit": "Softmax"}
    name = type(model._loss.link).__name__
    forest = Forest(model._baseline_prediction, link.get(name, "Identity"), wide=True)
    predictors = [pair for stage in model._predictors for pair in enumerate(stage)]
    for number, (score, predictor) in enumerate(predictors):
        for i, node in enumerate(predictor.nodes):
            feature, gap = node["feature_idx"], bool(node["missing_go_to_left"])
            to = node["left"], node["right"]
            if node["is_leaf"]:
                forest.leaf((number, i), [node["value"]], score, node["count"])
            elif node["is_categorical"]:
                words = predictor.raw_left_cat_bitsets[node["bitset_idx"]]
                codes = [c for c in range(32 * len(words)) if words[c // 32] >> c % 32 & 1]
                forest.choice((number, i), feature, codes, to, gap)
            else:
                forest.branch((number, i), "BRANCH_LEQ", (feature, node["num_threshold"]), to, gap)
    return forest


def read_gradients(model: Any) -> Forest:
    """Read a GradientBoosting of scikit-learn."""
    constant = dummy.DummyClassifier, dummy.DummyRegressor, str
    if not isinstance(model.init_, constant):
        raise ExportError(
            f"{type(model).__name__} with init={type(model.init_).__name__}() is more than a sum "
            "of trees; train it without init"
        )
    forest = Forest(model._raw_predict_init(np.zeros((1, model.n_features_in_))))
    if not is_regressor(model):
        forest.link = "Sigmoid" if len(model.classes_) == 2 else "Softmax"
        forest.scale = 2 if model.loss == "exponential" else 1
    for number, estimator in enumerate(model.estimators_.flat):
        tree, score = estimator.tree_, number % model.estimators_.shape[1]
        for i, to in enumerate(zip(tree.children_left, tree.children_right, strict=True)):
            if to[0] < 0:
                values = model.learning_rate * tree.value[i].ravel()
                forest.leaf((number, i), values, score, tree.weighted_n_node_samples[i])
            else:
                test = tree.feature[i], tree.threshold[i]
                forest.branch((number, i), "BRANCH_LEQ", test, to, False)
    return forest
