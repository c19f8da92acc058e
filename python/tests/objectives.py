"""The objectives and boosters of the boosting libraries, each with a target that suits it."""

import catboost
import lightgbm
import numpy as np
import xgboost
from sklearn import ensemble, linear_model

FOREST = {"boosting_type": "rf", "subsample": 0.7, "subsample_freq": 1}


def each(estimator, target, name, values):
    """Return an entry for each value of one setting."""
    return [(estimator, target, {name: value}) for value in values.split()]


# An entry has an estimator, a kind of target and the settings, of which the first names it. A
# fourth element is a pattern for its refusal.
ENTRIES = [
    *each(
        xgboost.XGBRegressor,
        "amount",
        "objective",
        "reg:squarederror reg:squaredlogerror reg:pseudohubererror reg:absoluteerror reg:gamma "
        "reg:tweedie count:poisson survival:cox survival:aft",
    ),
    (xgboost.XGBRegressor, "amount", {"objective": "reg:quantileerror", "quantile_alpha": 0.9}),
    (xgboost.XGBRegressor, "amount", {"objective": "reg:expectileerror", "expectile_alpha": 0.9}),
    *each(xgboost.XGBRegressor, "share", "objective", "reg:logistic"),
    *each(xgboost.XGBClassifier, 2, "objective", "binary:logistic binary:logitraw binary:hinge"),
    *each(xgboost.XGBClassifier, 3, "objective", "multi:softprob multi:softmax"),
    *each(xgboost.XGBRanker, "rank", "objective", "rank:ndcg rank:map rank:pairwise"),
    (xgboost.XGBRegressor, "amount", {"booster": "dart", "rate_drop": 0.3}),
    (xgboost.XGBClassifier, 3, {"num_parallel_tree": 2, "subsample": 0.7}),
    (xgboost.XGBClassifier, 3, {"multi_strategy": "multi_output_tree"}),
    (xgboost.XGBRegressor, "amount", {"tree_method": "exact", "gamma": 0.5}),
    (xgboost.XGBRFClassifier, 3, {}),
    (xgboost.XGBRFRegressor, "amount", {}),
    (xgboost.XGBRegressor, "amount", {"booster": "gblinear"}, 'gblinear.*use booster="gbtree"'),
    *each(
        lightgbm.LGBMRegressor,
        "amount",
        "objective",
        "regression l2 regression_l1 huber fair quantile mape poisson gamma tweedie",
    ),
    *each(lightgbm.LGBMRegressor, "share", "objective", "cross_entropy cross_entropy_lambda"),
    *each(lightgbm.LGBMClassifier, 2, "objective", "binary"),
    *each(lightgbm.LGBMClassifier, 3, "objective", "multiclass multiclassova"),
    *each(lightgbm.LGBMRanker, "rank", "objective", "lambdarank rank_xendcg"),
    *each(lightgbm.LGBMRegressor, "amount", "boosting_type", "dart"),
    (lightgbm.LGBMClassifier, 2, FOREST),
    (lightgbm.LGBMClassifier, 2, {"sigmoid": 0.7}),
    (lightgbm.LGBMRegressor, "amount", {"data_sample_strategy": "goss"}),
    (lightgbm.LGBMRegressor, "amount", {"linear_tree": True}, "train it with linear_tree=False"),
    (lightgbm.LGBMRegressor, "amount", {"reg_sqrt": True}, "reg_sqrt=True; train without it"),
    *each(catboost.CatBoostRegressor, "amount", "loss_function", "RMSE MAE Quantile Poisson"),
    *each(catboost.CatBoostClassifier, 2, "loss_function", "Logloss"),
    *each(catboost.CatBoostClassifier, 3, "loss_function", "MultiClass MultiClassOneVsAll"),
    *each(catboost.CatBoostRegressor, "amount", "grow_policy", "Depthwise Lossguide"),
    *each(
        ensemble.HistGradientBoostingRegressor,
        "amount",
        "loss",
        "squared_error absolute_error poisson gamma",
    ),
    *each(ensemble.HistGradientBoostingClassifier, 3, "loss", "log_loss"),
    *each(
        ensemble.GradientBoostingRegressor,
        "amount",
        "loss",
        "squared_error absolute_error huber quantile",
    ),
    *each(ensemble.GradientBoostingClassifier, 2, "loss", "log_loss exponential"),
    (ensemble.GradientBoostingRegressor, "amount", {"init": linear_model.Ridge()}, "without init"),
]


def make(estimator, settings, trees):
    """Return an estimator with so many rounds."""
    name = estimator.__name__
    common = {"max_iter" if name.startswith("Hist") else "n_estimators": trees}
    if name.startswith("LGBM"):
        common["verbose"] = -1
    elif name.startswith("CatBoost"):
        common |= {"verbose": 0, "allow_writing_files": False, "thread_count": 1, "depth": 4}
    return estimator(**common, **settings)


def target(kind, signal):
    """Return a target of a kind that rises with a signal."""
    share = (np.argsort(np.argsort(signal)) + 0.5) / len(signal)
    if kind in ("amount", "share"):
        return np.exp(3 * share) if kind == "amount" else share
    return (share * (2 if kind == "rank" else kind)).astype(int)


def fit(model, X, y):
    """Train a model or a pipeline, and return it. Rankers get groups of ten rows."""
    name, last = model.steps[-1] if hasattr(model, "steps") else ("", model)
    prefix, groups = name and f"{name}__", np.arange(len(X)) // 10
    if getattr(last, "objective", "") == "survival:aft":  # It has no estimator of its own.
        rows = model[:-1].fit_transform(X) if name else X
        bounds = {"label_lower_bound": y, "label_upper_bound": np.where(y > 15, np.inf, y)}
        booster = xgboost.train(last.get_xgb_params(), xgboost.DMatrix(rows, **bounds), 8)
        last.load_model(bytearray(booster.save_raw()))
        return model
    extra = {"XGBRanker": {"qid": groups}, "LGBMRanker": {"group": np.bincount(groups)}}
    given = extra.get(type(last).__name__, {})
    return model.fit(X, y, **{prefix + key: value for key, value in given.items()})
