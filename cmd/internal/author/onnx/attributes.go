package onnx

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// latestVersion returns the last operator set of a domain whose operators were reviewed, or 0 for
// a domain that is not supported.
func latestVersion(domain string) int {
	return map[string]int{"": 29, classicDomain: 5, microsoftDomain: 1}[domain]
}

// knownAttributes returns, for operators as files name them, the attributes that are implemented or
// have no effect on inference. The values that are supported follow an equals sign, unless all are.
// Operators that are not listed have no attributes, except those of [treeAttributeNames].
//
//nolint:gosec // Its "tokenexp" is no credential.
func knownAttributes() map[string]string {
	const (
		window    = "auto_pad dilations kernel_shape pads strides "
		recurrent = "activations clip=0 direction=forward|reverse|bidirectional hidden_size layout=0 "
		post      = "post_transform "
		machine   = "coefficients kernel_params kernel_type=LINEAR|POLY|RBF|SIGMOID rho " +
			"support_vectors post_transform=NONE "
		classes  = "classlabels_ints classlabels_strings "
		defaults = "default_int64 default_string "
	)
	groups := map[string]string{
		"Add Sub Mul Div Pow And Or Xor Less Greater Equal": "broadcast",

		"ReduceSum ReduceMean ReduceProd ReduceMax ReduceMin ReduceLogSumExp ReduceSumSquare " +
			"ReduceL1 ReduceL2 ReduceLogSum": "axes keepdims noop_with_empty_axes",

		"Softmax LogSoftmax Hardmax Flatten Concat Gather GatherElements": "axis",

		"LeakyRelu ThresholdedRelu Elu Celu Swish": "alpha",

		"Selu":            "alpha gamma",
		"HardSigmoid":     "alpha beta",
		"Shrink":          "bias lambd",
		"Gelu":            "approximate=none|tanh",
		"Clip":            "min max",
		"Mod":             "fmod",
		"IsInf":           "detect_negative detect_positive",
		"Cast CastLike":   "to saturate round_mode",
		"Dropout":         "ratio seed is_test=1",
		"Gemm":            "alpha beta transA transB broadcast",
		"If":              "then_branch else_branch",
		"ConstantOfShape": "value",
		"Constant": "value value_float value_floats value_int value_ints value_string " +
			"value_strings",

		"Reshape":           "allowzero shape",
		"Squeeze Unsqueeze": "axes",
		"Transpose":         "perm",
		"Split":             "axis num_outputs split",
		"Slice":             "starts ends axes",
		"Pad":               "mode=constant|reflect|edge|wrap pads value",
		"Shape":             "start end",
		"Range":             "stash_type",
		"CumSum":            "exclusive reverse",
		"ArgMax ArgMin":     "axis keepdims select_last_index",
		"TopK":              "axis k largest sorted",

		"Conv":                  window + "group",
		"AveragePool":           window + "ceil_mode count_include_pad",
		"MaxPool":               window + "ceil_mode storage_order",
		"BatchNormalization":    "epsilon momentum training_mode spatial=1 is_test=1",
		"InstanceNormalization": "epsilon",
		"LayerNormalization":    "axis epsilon stash_type",
		"LpNormalization":       "axis p=1|2",
		"RNN":                   recurrent,
		"GRU":                   recurrent + "linear_before_reset",
		"LSTM":                  recurrent + "input_forget=0",

		"Scaler":            "offset scale",
		"Binarizer":         "threshold",
		"Normalizer":        "norm=MAX|L1|L2",
		"FeatureVectorizer": "inputdimensions",
		"ZipMap":            "classlabels_int64s classlabels_strings",
		"OneHotEncoder":     "cats_int64s cats_strings zeros",
		"CategoryMapper":    defaults + "cats_int64s cats_strings",
		"LabelEncoder": defaults + "classes_strings default_float default_tensor keys_floats " +
			"keys_int64s keys_strings keys_tensor values_floats values_int64s values_strings values_tensor",
		"Imputer": "imputed_value_floats imputed_value_int64s replaced_value_float " +
			"replaced_value_int64",
		"LinearRegressor":  post + "coefficients intercepts targets",
		"LinearClassifier": post + classes + "coefficients intercepts multi_class",
		"SVMRegressor":     machine + "n_supports one_class=0",
		"SVMClassifier":    machine + classes + "prob_a prob_b vectors_per_class",

		"StringNormalizer": "case_change_action=LOWER|UPPER|NONE is_case_sensitive locale stopwords",
		"Tokenizer":        "mark mincharnum pad_value separators tokenexp",
		"TfIdfVectorizer": "max_gram_length max_skip_count min_gram_length mode=TF|IDF|TFIDF " +
			"ngram_counts ngram_indexes pool_int64s pool_strings weights",
	}
	known := map[string]string{}
	for ops, attributes := range groups {
		for op := range strings.FieldsSeq(ops) {
			known[op] = attributes
		}
	}
	return known
}

// treeAttributeNames returns the attributes of an operator of trees.
func treeAttributeNames(op string) string {
	const (
		common = "nodes_falsenodeids nodes_featureids nodes_hitrates nodes_missing_value_tracks_true " +
			"nodes_modes nodes_truenodeids post_transform "
		listed = common + "base_values base_values_as_tensor nodes_hitrates_as_tensor nodes_nodeids " +
			"nodes_treeids nodes_values nodes_values_as_tensor "
	)

	switch op {
	case "TreeEnsembleClassifier":
		return listed + "class_ids class_nodeids class_treeids class_weights class_weights_as_tensor " +
			"classlabels_int64s classlabels_strings"
	case "TreeEnsembleRegressor":
		return listed + "aggregate_function n_targets target_ids target_nodeids target_treeids " +
			"target_weights target_weights_as_tensor"
	default:
		return common + "aggregate_function leaf_targetids leaf_weights membership_values n_targets " +
			"nodes_falseleafs nodes_splits nodes_trueleafs tree_roots"
	}
}

// attributeType returns the type of an attribute with numbers, as files name it. It returns "" for
// other attributes, and for those that no evaluation could take for their default.
func attributeType(name string) string {
	switch name {
	case "alpha", "beta", "bias", "clip", "default_float", "epsilon", "gamma", "lambd", "max", "min",
		"replaced_value_float", "threshold", "value_float":
		return "FLOAT"
	case "base_values", "class_weights", "coefficients", "imputed_value_floats", "intercepts",
		"kernel_params", "keys_floats", "nodes_values", "offset", "prob_a", "prob_b", "rho", "scale",
		"support_vectors", "target_weights", "value_floats", "values_floats", "weights":
		return "FLOATS"
	case "allowzero", "axis", "ceil_mode", "count_include_pad", "default_int64", "detect_negative",
		"detect_positive", "end", "exclusive", "fmod", "group", "is_case_sensitive", "keepdims",
		"largest", "linear_before_reset", "n_targets", "noop_with_empty_axes", "p",
		"replaced_value_int64", "reverse", "select_last_index", "start", "targets", "training_mode",
		"transA", "transB", "zeros":
		return "INT"
	case "axes", "dilations", "imputed_value_int64s", "kernel_shape",
		"nodes_missing_value_tracks_true", "pads", "perm", "split", "strides":
		return "INTS"
	default:
		return ""
	}
}

// checkAttributes refuses a node with an attribute that the evaluator would ignore.
func (r *reader) checkAttributes(n *Node) error {
	if strings.HasPrefix(n.Op, "TreeEnsemble") {
		return nil
	}
	supported := map[string]string{}
	for entry := range strings.FieldsSeq(r.attributes[n.Op]) {
		name, values, _ := strings.Cut(entry, "=")
		supported[name], supported[name+" type"] = values, ""
	}
	for _, name := range slices.Sorted(maps.Keys(n.attributes)) {
		values, known := supported[name]
		if !known {
			return fmt.Errorf("its attribute %.80q is not supported", name)
		}
		if values == "" {
			continue
		}
		if value := fmt.Sprint(n.attributes[name]); !slices.Contains(strings.Split(values, "|"), value) {
			return fmt.Errorf("its attribute %s=%.80s is not supported", name, value)
		}
	}
	return nil
}
