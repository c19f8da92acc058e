package sample

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Brain is the source of a Brain with a recipe.
type Brain struct {
	Manifest, Recipe string
	// Weights are the numbers of the model.
	Weights []float32
}

// Write writes the folder of a Brain, and returns it.
func (b Brain) Write(tb testing.TB) string {
	tb.Helper()
	dir := tb.TempDir()
	var model bytes.Buffer
	if err := binary.Write(&model, binary.LittleEndian, b.Weights); err != nil {
		tb.Fatal(err)
	}
	for name, content := range map[string][]byte{
		"manifest.json": []byte(b.Manifest), "recipe.txt": []byte(b.Recipe), "model.bin": model.Bytes(),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			tb.Fatal(err)
		}
	}
	return dir
}

// Affine scores three classes by one dot each, of a number that may be missing and a category:
//
//	a = 4 * (age - 50)/32 + 1 if it is missing, b = 2 if the sex is male, c = 1
func Affine() Brain {
	return Brain{
		Manifest: `{
  "manifest": 1, "name": "affine", "version": "1.0.0", "task": "classify", "params": "ckks-13",
  "request": [
    {"name": "features", "type": "numbers", "keys": {"": ["age (years)"]}},
    {"name": "sex", "type": "enum", "values": ["fe male", "male"], "optional": true}
  ],
  "inputs": [{"name": "x", "packing": "coeffs", "length": 4, "bound": 1}],
  "outputs": [
    {"name": "a", "length": 1, "bound": 8}, {"name": "b", "length": 1, "bound": 8},
    {"name": "c", "length": 1, "bound": 8}
  ],
  "model": {"file": "model.bin", "tensors": [
    {"name": "w", "type": "f32", "offset": 0, "shape": [3, 5]}
  ]},
  "answer": {"labels": [">50", "größe", "c"]}, "tolerance_bits": 8, "intended_use": "Tests."
}`,
		Recipe: `cerberus recipe 1
# What the client does.
encode
vector x 4
number x 0 5 features "age (years)" 50
missing x 1 features "age (years)"
missing x 2 sex ""
one x 3 sex "male"

infer
x input x
a0 dot w 4 x
a1 plus w:4 1 a0
a output a1
b0 dot w:5 4 x
b1 plus w:9 1 b0
b output b1
c0 dot w:10 4 x
c1 plus w:14 1 c0
c output c1

decode
scores a 1
scores b 1
scores c 1
form softmax
labels ">50" "größe" "c"
confidence
`,
		Weights: []float32{4, 1, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 0, 1},
	}
}

// Hidden answers two numbers through a hidden layer that squares: first (x+y)^2 / 4 + 1, and
// second 5 * (x-y)^2.
func Hidden() Brain {
	return Brain{
		Manifest: `{
  "manifest": 1, "name": "hidden", "version": "1.0.0", "task": "regress", "params": "ckks-14",
  "request": [{"name": "x", "type": "number"}, {"name": "y", "type": "number"}],
  "inputs": [{"name": "v", "packing": "slots", "length": 2, "bound": 1}],
  "outputs": [{"name": "out", "length": 2, "bound": 4}],
  "model": {"file": "model.bin", "tensors": [
    {"name": "w0", "type": "f32", "offset": 0, "shape": [2, 2]},
    {"name": "square", "type": "f32", "offset": 16, "shape": [3]},
    {"name": "w1", "type": "f32", "offset": 28, "shape": [2, 2]},
    {"name": "b1", "type": "f32", "offset": 44, "shape": [2]}
  ]},
  "answer": {"numbers": ["first", "second"]}, "tolerance_bits": 8, "intended_use": "Tests."
}`,
		Recipe: `cerberus recipe 1
encode
vector v 2
number v 0 0 x ""
number v 1 0 y ""
infer
v input v
h matrix w0 2 2 v
s curve square 3 h
o matrix w1 2 2 s
p plus b1 2 o
out output p
decode
scores out 1
times 1 10
numbers "first" "second"
`,
		Weights: []float32{.5, .5, .5, -.5, .5, 0, .5, 1, 0, 0, 2, 1, 0},
	}
}

// Tree says yes to who is above 50 and has at least 0.1: a leaf counts its conditions, and a curve
// makes 1 of a full count.
func Tree() Brain {
	return Brain{
		Manifest: `{
  "manifest": 1, "name": "tree", "version": "1.0.0", "task": "classify", "params": "ckks-14",
  "request": [{"name": "features", "type": "numbers", "keys": {"": ["age", "dose"]}}],
  "inputs": [{"name": "x", "packing": "slots", "length": 2, "bound": 1}],
  "outputs": [{"name": "score", "length": 1, "bound": 2}],
  "model": {"file": "model.bin", "tensors": [
    {"name": "count", "type": "f32", "offset": 0, "shape": [3, 2]},
    {"name": "wanted", "type": "f32", "offset": 24, "shape": [3]},
    {"name": "full", "type": "f32", "offset": 36, "shape": [3]},
    {"name": "leaves", "type": "f32", "offset": 48, "shape": [3]}
  ]},
  "answer": {"labels": ["no", "yes"]}, "tolerance_bits": 6, "intended_use": "Tests."
}`,
		Recipe: `cerberus recipe 1
encode
vector x 2
steps x 0 features "age" > 50
steps x 1 features "dose" >= 0.1
infer
x input x
n matrix count 3 2 x
m plus wanted 3 n
f curve full 3 m
s matrix leaves 1 3 f
score output s
decode
scores score 1
form margin
labels "no" "yes"
`,
		Weights: []float32{-1, 0, 1, -1, 1, 1, 1, 0, -1, .25, .5, .25, -1, -1, 1},
	}
}

// Words is [Text] for words of any script, with a stop word.
func Words() Brain {
	b := Text()
	b.Recipe = strings.NewReplacer(
		`tokens text lower "a-zA-Z0-9_" 1 0`, "words text lower-full 2\nskip text \"the\"",
		`"a film"`, `"οδος film"`,
	).Replace(b.Recipe)
	return b
}

// Text compares texts with two topics, as TF-IDF and a linear model do: the length of the weighed
// counts is added up by the node, and the client divides by it.
func Text() Brain {
	return Brain{
		Manifest: `{
  "manifest": 1, "name": "text", "version": "1.0.0", "task": "classify", "params": "ckks-13",
  "request": [{"name": "text", "type": "text", "max_bytes": 1000}],
  "inputs": [
    {"name": "counts", "packing": "coeffs", "length": 4, "bound": 1},
    {"name": "powers", "packing": "coeffs", "length": 4, "bound": 1}
  ],
  "outputs": [
    {"name": "film", "length": 1, "bound": 16}, {"name": "length", "length": 1, "bound": 16}
  ],
  "model": {"file": "model.bin", "tensors": [
    {"name": "w", "type": "f32", "offset": 0, "shape": [2, 4]}
  ]},
  "answer": {"labels": ["book", "film"]}, "tolerance_bits": 8, "intended_use": "Tests."
}`,
		Recipe: `cerberus recipe 1
encode
vector counts 4
vector powers 4
tokens text lower "a-zA-Z0-9_" 1 0
terms counts 0 4 text "film" "book" "a film" "größe"
norm counts 0 4 l2
squares powers 0 4 counts 0
infer
c input counts
s input powers
f dot w 4 c
film output f
l dot w:4 4 s
length output l
decode
scores film 1
over length 1 0.5
plus 0.25
form sigmoid
labels "book" "film"
confidence
`,
		Weights: []float32{3, -2, 4, 0, 1, 4, 4, 1},
	}
}
