package fit_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/fit"
	"github.com/cerberus-host/cerberus/internal/recipe/sample"
)

func check(t *testing.T, b sample.Brain) error {
	t.Helper()
	dir := b.Write(t)
	read, err := brainsrc.Read([]byte(b.Manifest), func(file string) ([]byte, error) {
		return os.ReadFile(filepath.Join(dir, file))
	})
	if err != nil {
		t.Fatal(err)
	}
	r, err := recipe.Parse(b.Recipe)
	if err != nil {
		t.Fatal(err)
	}
	return fit.Check(r, read.Manifest)
}

func TestCheck(t *testing.T) {
	for _, c := range []struct {
		brain              sample.Brain
		old, mistake, want string
	}{
		{sample.Affine(), "vector x 4", "vector x 5", "the input has length 4 in the manifest"},
		{sample.Affine(), "vector x 4", "vector y 4", "encode lacks the line: vector x 4"},
		{sample.Affine(), `"bound": 1}]`, `"bound": 2}]`, "has bound 2 in the manifest"},
		{sample.Affine(), "number x 0 5", "number x 4 5", "1 elements at offset 4 are out of range for x"},
		{sample.Affine(), "number x 0 5", "number x -1 5", "1 elements at offset -1 are out of range for x"},
		{sample.Affine(), "missing x 2", "missing x 1", "another line also sets element 1 of x"},
		{sample.Affine(), `5 features "age (years)"`, `5 features "age"`, `the field has no key "age"`},
		{sample.Affine(), `5 features "age (years)"`, `5 sex ""`, "the field has type enum"},
		{sample.Affine(), `one x 3 sex "male"`, `one x 3 sex "male" "male"`, "2 elements at offset 3"},
		{sample.Affine(), `one x 3 sex "male"`, `one x 3 sex "mule"`, `"mule" is not a value of the field`},
		{sample.Affine(), `"male"], "optional": true`, `"male"]`, "the field is never missing"},
		{sample.Walk(), "tree x 0 old . dosed . .", "tree x 0 old . dosed .", "its steps do not form one tree"},
		{sample.Walk(), "tree x 0 old . dosed . .", "tree x 0 old . . .", "its steps do not form one tree"},
		{sample.Walk(), "old . dosed . .", "old . sick . .", "missing line: question sick"},
		{sample.Walk(), "tree x 0", "tree x 1", "another line also sets element 3 of x"},
		{sample.Walk(), "question old", "question dosed", "the name is already in use"},
		{sample.Walk(), `"York" "New York"`, `"York" "York"`, `"York" is listed twice`},
		{sample.Walk(), "times x 3 2 0.5", "times x 3 4 0.5 1", "there are 4 elements but 2 numbers"},
		{sample.Walk(), "18 82", "82 18", "LEAST is above MOST"},
		{sample.Affine(), "dot w 4 x", "dot v 4 x", `the model has no tensor "v"`},
		{sample.Affine(), "dot w 4 x", "dot w:12 4 x", "has 15 elements, so 4 at offset 12 are out of range"},
		{sample.Affine(), "dot w 4 x", "dot w 3 x", "a0 dot w 3 x"},
		{sample.Affine(), "dot w 4 x", "dot w 4 y", `no earlier line defines "y"`},
		{sample.Affine(), "b0 dot", "a0 dot", `an earlier line already defines "a0"`},
		{sample.Affine(), "b output b1", "c output b1", "infer lacks the line: b output A"},
		{sample.Affine(), "scores b 1\n", "", "decode does not read b"},
		{sample.Affine(), `labels ">50" "größe"`, `labels ">50"`, "there are 3 scores, but the line has 2"},
		{sample.Affine(), `labels ">50"`, `labels "<50"`, `the manifest has no label "<50"`},
		{sample.Affine(), `labels ">50"`, `labels "c"`, `never answers the label ">50"`},
		{sample.Affine(), "form softmax\n", "", "it needs labels, and scores that are probabilities"},
		{sample.Affine(), "form softmax", "form margin", "it needs one score, but there are 3"},
		{sample.Affine(), "confidence", `numbers "a" "b" "ü"`, "list the numbers in answer.numbers"},
		{sample.Hidden(), `"second"` + "\n", `"third"` + "\n", `does not answer the number "second"`},
		{sample.Hidden(), "matrix w1 2 2", "matrix w1 1 2", "add of vectors of length 1 and 2"},
		{sample.Hidden(), `"length": 2, "bound": 4`, `"length": 3, "bound": 4`, "but p has 2"},
		{sample.Text(), "tokens text", "tokens txt", `the manifest has no field "txt"`},
		{sample.Text(), `"book" "a film"`, `"film" "a film"`, `"film" is listed twice`},
		{sample.Text(), "norm counts 0 4", "norm counts 0 5", "5 elements at offset 0"},
		{sample.Text(), "scores film", "scores flim", `the manifest has no output "flim"`},
		{sample.Text(), "over length", "over lungs", `the manifest has no output "lungs"`},
	} {
		if err := check(t, c.brain); err != nil {
			t.Fatal(err)
		}
		old := c.brain.Recipe + c.brain.Manifest
		c.brain.Recipe = strings.Replace(c.brain.Recipe, c.old, c.mistake, 1)
		if old == c.brain.Recipe+c.brain.Manifest {
			c.brain.Manifest = strings.Replace(c.brain.Manifest, c.old, c.mistake, 1)
		}
		err := check(t, c.brain)
		if !errors.Is(err, fit.ErrFit) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q in place of %q: %v", c.mistake, c.old, err)
		}
	}
}

func TestLevels(t *testing.T) {
	b := sample.Tree()
	squares, last := "", "f"
	for range 6 {
		squares += last + "f times " + last + " " + last + "\n"
		last += "f"
	}
	b.Recipe = strings.Replace(b.Recipe, "s matrix leaves 1 3 f",
		squares+"s matrix leaves 1 3 "+last, 1)
	if err := check(t, b); !errors.Is(err, fhe.ErrDepth) || !errors.Is(err, fit.ErrFit) {
		t.Errorf("%v, not %v", err, fhe.ErrDepth)
	}
}

// FuzzCheck looks for recipes that make a panic of what a manifest says.
func FuzzCheck(f *testing.F) {
	var manifests []*abi.Manifest
	for _, b := range []sample.Brain{sample.Affine(), sample.Hidden(), sample.Tree(), sample.Text()} {
		read, err := brainsrc.Read([]byte(b.Manifest), func(string) ([]byte, error) {
			return make([]byte, 4*len(b.Weights)), nil
		})
		if err != nil {
			f.Fatal(err)
		}
		f.Add(len(manifests), b.Recipe)
		manifests = append(manifests, read.Manifest)
	}
	f.Fuzz(func(t *testing.T, which int, text string) {
		r, err := recipe.Parse(text)
		if err != nil {
			return
		}
		p, err := fit.Program(r, manifests[uint(which)%uint(len(manifests))])
		if (err == nil) != (p != nil) {
			t.Fatalf("a Program %v and %v", p, err)
		}
	})
}
