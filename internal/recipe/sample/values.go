package sample

// Values answers the sum of values that the client computes:
//
//	ln(1 + dose)/8, where a missing dose counts as 1; 0.25 for an age above 50, or 0.5 for none;
//	and 0.125 in any town but York, which is the default
func Values() Brain {
	return Brain{
		Manifest: `{
  "manifest": 1, "name": "values", "version": "1.0.0", "task": "regress", "params": "ckks-13",
  "request": [
    {"name": "features", "type": "numbers", "keys": {"": ["age", "dose"]}},
    {"name": "town", "type": "text", "max_bytes": 100, "optional": true},
    {"name": "plan", "type": "text", "max_bytes": 100}
  ],
  "inputs": [{"name": "x", "packing": "coeffs", "length": 3, "bound": 1}],
  "outputs": [{"name": "score", "length": 1, "bound": 4}],
  "model": {"file": "model.bin", "tensors": [
    {"name": "w", "type": "f32", "offset": 0, "shape": [3]}
  ]},
  "answer": {"numbers": ["score"]}, "tolerance_bits": 8, "intended_use": "Tests."
}`,
		Recipe: `cerberus recipe 1
encode
vector x 3
optional features "age"
default features "dose" "1"
default town "" "York"
other town "?" "York" "Bath"
known plan "small" "large"
read age features "age"
read dose features "dose"
lookup away town 0 "?" 0.125 "Bath" 0.125
table stages 0 0.25 0.5
let stage age missing 2 50 age < if stages
let strength dose 1 + log
number x 0 3 "" "strength"
number x 1 0 "" "stage"
number x 2 0 "" "away"
infer
x input x
s dot w 3 x
score output s
decode
scores score 1
numbers "score"
`,
		Weights: []float32{1, 1, 1},
	}
}
