"""Non-default settings of each step, which exporters are the most likely to ignore."""

from random_tables import pick

FOREST = [
    {"max_depth": 6, "min_samples_leaf": 3},
    {"max_leaf_nodes": 20, "max_features": 0.5},
    {"ccp_alpha": 1e-4},
]
BALANCED = [{"class_weight": "balanced"}]
NO_INTERCEPT = [{"fit_intercept": False}]
HISTOGRAMS = [{"max_bins": 15}, {"early_stopping": True}, {"interaction_cst": "pairwise"}]
XGBOOST = [
    {"n_estimators": 30, "grow_policy": "lossguide", "max_leaves": 9},
    {"n_estimators": 20, "tree_method": "approx", "reg_alpha": 0.1},
    {"n_estimators": 30, "base_score": 0.3},
]
LIGHTGBM = [
    {"zero_as_missing": True},
    {"use_missing": False},
    {"boosting_type": "dart", "n_estimators": 30},
    {"extra_trees": True, "max_bin": 15},
]

SETTINGS = {
    "StandardScaler": [{"with_std": False}, {"with_mean": False}],
    "MinMaxScaler": [{"clip": True}, {"feature_range": (-2, 3)}],
    "MaxAbsScaler": [{"clip": True}],
    "RobustScaler": [{"quantile_range": (5, 95), "unit_variance": True}, {"with_centering": False}],
    "SimpleImputer": [{"strategy": "most_frequent"}, {"keep_empty_features": True}],
    "OneHotEncoder": [
        {"drop": "first"},
        {"drop": "if_binary"},
        {"min_frequency": 0.1},
        {"max_categories": 3, "handle_unknown": "infrequent_if_exist"},
        {"min_frequency": 0.1, "handle_unknown": "infrequent_if_exist", "drop": "first"},
    ],
    "OrdinalEncoder": [{"encoded_missing_value": -2}, {"max_categories": 3}],
    "PCA": [{"whiten": True}],
    "PolynomialFeatures": [{"interaction_only": True}, {"include_bias": False}],
    "PowerTransformer": [{"standardize": False}],
    "Normalizer": [{"norm": "l1"}, {"norm": "max"}],
    "KBinsDiscretizer": [{"strategy": "uniform"}, {"encode": "ordinal", "n_bins": 12}],
    "SplineTransformer": [{"degree": 1}, {"degree": 2, "knots": "quantile", "include_bias": False}],
    "TfidfVectorizer": [{"use_idf": False}, {"norm": "l1"}, {"smooth_idf": False, "binary": True}],
    "LogisticRegression": [*BALANCED, *NO_INTERCEPT, {"C": 0.05}],
    "LinearSVC": [*BALANCED, {"intercept_scaling": 5}],
    "Ridge": [{"alpha": 30}],
    "MultinomialNB": [{"fit_prior": False}],
    "CalibratedClassifierCV": [{"ensemble": False}, {"cv": 2}],
    "KMeans": [{"algorithm": "elkan"}],
    "DecisionTreeClassifier": [*FOREST, *BALANCED],
    "DecisionTreeRegressor": FOREST,
    "ExtraTreesClassifier": [*FOREST, {"bootstrap": True}],
    "RandomForestClassifier": [*FOREST, *BALANCED],
    "RandomForestRegressor": FOREST,
    "GradientBoostingClassifier": [{"init": "zero"}, {"subsample": 0.6, "max_depth": 2}],
    "GradientBoostingRegressor": [{"init": "zero"}, {"loss": "huber"}],
    "HistGradientBoostingClassifier": [*HISTOGRAMS, *BALANCED],
    "HistGradientBoostingRegressor": [*HISTOGRAMS, {"loss": "absolute_error"}],
    "XGBClassifier": XGBOOST,
    "XGBRegressor": XGBOOST,
    "LGBMClassifier": [*LIGHTGBM, *BALANCED, {"sigmoid": 2.0}],
    "LGBMRegressor": [*LIGHTGBM, {"objective": "l1"}],
    "CatBoostClassifier": [{"nan_mode": "Max"}, {"depth": 3, "border_count": 16}],
    "CatBoostRegressor": [{"nan_mode": "Max"}, {"loss_function": "MAE"}],
    "MLPClassifier": [{"alpha": 0.1}],
}


def vary(random, model):
    """Give half of a model's steps non-default settings, and report whether any has them."""
    if not hasattr(model, "get_params"):
        return False
    changed = False
    for step in [model, *model.get_params().values()]:
        choices = SETTINGS.get(type(step).__name__)
        if choices and random.random() < 0.5:
            step.set_params(**pick(random, choices))
            changed = True
    return changed
