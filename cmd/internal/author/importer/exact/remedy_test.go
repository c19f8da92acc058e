package exact

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/forest/foresttest"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// deepForest returns a chain of depth 33 on 17 columns, for which keys of 64 bits are too long.
func deepForest(t *testing.T, bits int) sealing.Forest {
	t.Helper()
	random := foresttest.New(foresttest.Options{
		Trees: 1, Scores: 1, Height: 33, Columns: 17, Bits: []int{bits}, Lanes: 128, Rows: 256,
	}, 1)

	f := sealing.Forest{Shape: *random.Shape, Trees: random.Trees}
	f.Record = func(variant sealing.Forest) (b sealing.Brain, err error) {
		p, err := fhe.ParamsByName(abi.ParamsForest)
		if err != nil {
			return b, err
		}

		b.Manifest = &abi.Manifest{
			Params: p.Name(), Inputs: []abi.Input{{Length: variant.Shape.Length()}},
			Outputs: []abi.Output{{Name: "0", Length: 1, Bound: 1}},
			Model:   &abi.Model{Sealed: &abi.Sealed{AnswerBits: 12}},
		}
		recorded := foresttest.Forest{Shape: &variant.Shape, Trees: variant.Trees}
		b.Program, b.Model, err = recorded.Program(p)
		return b, err
	}
	return f
}

// The survey applies the advice to real models.
func TestRemedy(t *testing.T) {
	slowtest.Heavy(t)
	wide := deepForest(t, 64)
	for _, tt := range []struct {
		rounded sealing.Forest
		want    report.Remedy
		text    string
	}{
		{deepForest(t, 9), report.Remedy{RoundCuts: 256}, "is to import with --round-cuts 256"},
		{wide, report.Remedy{MaxDepth: 16}, "is to train with max_depth=16"},
	} {
		got, err := findRemedy(wide, tt.rounded)
		if err != nil || got == nil || *got != tt.want {
			t.Fatalf("got %+v, %v; want %+v", got, err, tt.want)
		}

		f := keyedForest{Forest: wide}
		if text := f.noLongWarning(got); !strings.Contains(text, tt.text) {
			t.Errorf("got %q, want %q", text, tt.text)
		}
	}
}

func TestWholeNumbersAreNotUnrounded(t *testing.T) {
	keyed := func(name string, l recipe.Lattice, values ...float64) *keyColumn {
		return &keyColumn{col: &inputs.Column{Name: name}, lattice: l, values: values, cuts: values}
	}
	f := keyedForest{columns: []*keyColumn{
		keyed("ratio", recipe.Lattice{Bits: 64}, 0.3),
		keyed("debt", recipe.Lattice{Bits: 20, Per: 2}, 30000),
		keyed("assets", recipe.Lattice{Bits: 32}, 1e9),
		keyed("age", recipe.Lattice{Bits: 8, Per: 1}, 30),
	}}

	const want = "the unrounded columns ratio and the many possible values of debt, assets"
	if got, _ := f.longKeys(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
