package importer_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/recipe/follow"
	"github.com/cerberus-host/cerberus/sdk-wasm/braintest"
)

const header = "Alter (Jahre),chol,disease"

// TestImport follows a linear model from its file to answers. Names stay as people have them, a
// value in another unit is refused by name, and the same input gives the same bytes.
func TestImport(t *testing.T) {
	o := options(t, file(t, 2, risk()), people(t, 900, header))
	o.Outside = spec.OutsideRefuse
	r, err := importer.Import(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	if r.Same.Share != 1 || r.Same.Rows != 300 || r.Costs.KeyBytes != 0 {
		t.Errorf("%+v", r)
	}
	bench := imported(t, o, "risk")
	for request, want := range map[string]string{
		`{"features": {"Alter (Jahre)": 70, "chol": 300}}`: "krank",
		`{"features": {"Alter (Jahre)": 30, "chol": 150}}`: ">50 % (gut)",
	} {
		if a := bench.Ask(request); a.Label != want {
			t.Errorf("%s: %+v, want %s", request, a, want)
		}
	}
	for _, request := range []string{ // without a number, and one in mmol/l
		`{"features": {"Alter (Jahre)": 70}}`, `{"features": {"Alter (Jahre)": 70, "chol": 7.8}}`,
	} {
		if _, err := bench.Trace([]byte(request)); err == nil || !strings.Contains(err.Error(), "chol") {
			t.Errorf("%s: %v", request, err)
		}
	}
	first := o.Out
	o.Out = t.TempDir()
	if _, err := importer.Import(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{
		"risk.wasm", "risk.model", "risk/manifest.json", "risk/about.json", "risk/recipe.txt",
		"risk/report.json",
	} {
		a, errA := os.ReadFile(filepath.Join(first, name))
		b, errB := os.ReadFile(filepath.Join(o.Out, name))
		if err := errors.Join(errA, errB); err != nil || !bytes.Equal(a, b) {
			t.Errorf("%s differs the second time, %v", name, err)
		}
	}
}

// TestClamp checks that --outside clamp takes a number outside its range as the nearer end.
func TestClamp(t *testing.T) {
	o := options(t, file(t, 2, risk()), people(t, 90, header))
	o.Outside = spec.OutsideClamp
	r, err := importer.Import(t.Context(), o)
	if err != nil || !strings.Contains(r.Text(), "counts as the nearer end") {
		t.Fatal(err)
	}
	bench := imported(t, o, "risk")
	at := func(chol string) float64 {
		return bench.Ask(`{"features": {"Alter (Jahre)": 70, "chol": ` + chol + `}}`).Numbers[0].Value
	}
	if at("-1e9") != at("100") || at("130") == at("100") {
		t.Errorf("-1e9: %v, 100: %v, 130: %v", at("-1e9"), at("100"), at("130"))
	}
}

// imported returns the test bench of a Brain that was imported.
func imported(t *testing.T, o spec.Options, name string) *braintest.Bench {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(o.Out, name, "recipe.txt"))
	if err != nil {
		t.Fatal(err)
	}
	brain := follow.New(func() string { return string(text) })
	return braintest.New(t, brain, filepath.Join(o.Out, name, "manifest.json"))
}

// TestWrongOrder checks that columns or labels in another order than in training are refused.
func TestWrongOrder(t *testing.T) {
	for _, c := range []struct {
		name, header, want string
		columns, labels    []string
	}{
		{name: "labels reversed", labels: []string{"krank", ">50 % (gut)"}, want: "no better than always predicting"},
		{name: "columns sorted", columns: []string{"chol", "Alter (Jahre)"}, want: "no better than always predicting"},
		{name: "an id column", header: "id,Alter,chol,disease", want: "the model expects 2 columns, but the table has 4"},
		{name: "a name that is missing", columns: []string{"Alter (Jahre)", "col"}, want: `no column "col"`},
		{name: "right", labels: []string{">50 % (gut)", "krank"}},
	} {
		if c.header == "" {
			c.header = header
		}
		o := options(t, file(t, 2, unnamed()), people(t, 90, c.header))
		o.Columns, o.Labels = c.columns, c.labels
		_, err := importer.Import(t.Context(), o)
		if c.want == "" && err != nil || c.want != "" && !errors.Is(err, spec.ErrModel) ||
			err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

// TestNames checks that a Brain's name follows its file's, and cannot leave the output directory.
func TestNames(t *testing.T) {
	model, data := file(t, 2, risk()), people(t, 90, header)
	for _, name := range []string{"..", "../up", "a/b", "größe"} {
		o := options(t, model, data)
		o.Name = name
		if _, err := importer.Import(t.Context(), o); !errors.Is(err, spec.ErrModel) {
			t.Errorf("%s: %v", name, err)
		}
	}
	other := filepath.Join(filepath.Dir(model), "Größe (2).onnx")
	if err := os.Rename(model, other); err != nil {
		t.Fatal(err)
	}
	r, err := importer.Import(t.Context(), options(t, other, data))
	if err != nil || r.Name != "Gr--e--2" {
		t.Errorf("%+v, %v", r, err)
	}
}

// TestFewRows checks the report for a small table, and the refusal of a smaller one.
func TestFewRows(t *testing.T) {
	model := file(t, 2, risk())
	_, err := importer.Import(t.Context(), options(t, model, people(t, 20, header)))
	if !errors.Is(err, spec.ErrModel) || !strings.Contains(err.Error(), "at least 30") {
		t.Errorf("20 rows: %v", err)
	}
	r, err := importer.Import(t.Context(), options(t, model, people(t, 90, header)))
	if err != nil {
		t.Fatal(err)
	}
	text := r.Text()
	if !strings.Contains(text, "all of 30 held-out rows") || !strings.Contains(text, "90.4 %") ||
		!strings.Contains(text, "can read the weights") {
		t.Errorf("%s", text)
	}
}

// TestRefusals checks that all unsupported operators are named at once, each with an alternative.
func TestRefusals(t *testing.T) {
	model := file(t, 2,
		node("Softmax", "", []string{"X"}, []string{"a"}),
		constant("w", reals(1, 0, 0, 1), 2, 2), node("MatMul", "", []string{"X", "w"}, []string{"h"}),
		node("Floor", "", []string{"h"}, []string{"b"}),
		node("Max", "", []string{"b", "X"}, []string{"c"}),
		node("Add", "", []string{"a", "c"}, []string{"X2"}),
		node("LinearClassifier", "ai.onnx.ml", []string{"X2"}, []string{"label", "p"},
			risk().GetAttribute()...),
	)
	o := options(t, model, people(t, 90, header))
	var graph string
	o.Explain = func(g []spec.Operator) { graph = report.GraphText(g) }
	_, err := importer.Import(t.Context(), o)
	if !errors.Is(err, spec.ErrModel) {
		t.Fatal(err)
	}
	for _, line := range []string{
		`Softmax +my Softmax +2 +refused: use a mean`, `Floor +my Floor +2 +curve`, `Add +my Add +2 +lost`,
		`LinearClassifier +my LinearClassifier +2 +lost, tail`,
	} {
		if !regexp.MustCompile("(?m)^" + line).MatchString(graph) {
			t.Errorf("the graph has no line %q:\n%s", line, graph)
		}
	}
	for _, want := range []string{"Softmax (my Softmax)", "Max (my Max)", "instead of attention"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%v does not say %q", err, want)
		}
	}
}
