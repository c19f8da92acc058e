package importer

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// Options say what to import.
type Options struct {
	// Model is an ONNX file, Data a table of rows that the model was not trained with.
	Model, Data string
	// Label are the columns with the right answers, Columns those that the model takes, in its order;
	// empty where the table shows it.
	Label, Columns []string
	// Ignore are columns that are neither.
	Ignore []string
	// Labels are what the model answers, in its order; empty where the file says it.
	Labels []string
	// Name is that of the Brain, Out the folder that its own is written to.
	Name, Out string
	// Original names the columns with the trained model's own answers, which then replace the file's
	// outputs as the reference: its label, its numbers in the model's order, or both.
	Original []string
	// Agree is the share of the rows that must keep their label.
	Agree float64
	// MaxError limits the error of every number in 95 % of the rows, in the number's unit. Zero
	// selects a default for each number.
	MaxError float64
	// Pool is "average" to replace max pooling with average pooling, which changes the model.
	Pool string
	// Params and Degree fix what is searched otherwise.
	Params string
	Degree int
	// Edges is [EdgesData] or [EdgesModel], for models with trees.
	Edges string
	// Outside is [OutsideRefuse], as is "", or [OutsideClamp].
	Outside string
	// Compiler is as in [toolchain.BuildOptions].
	Compiler []string
	// Price, if set, adds to the costs what this machine needs for a run, and for its proof.
	Price func(*fhe.Compiled, *Costs) error
	// Progress, if set, is told what is being done.
	Progress func(string)
	// Explain, if set, is told what each operator of the model became, also if it is refused.
	Explain func([]Operator)
}

const (
	// rowsMin is how many rows show anything at all.
	rowsMin = 30
	// rowsMax is how many are looked at: more change nothing.
	rowsMax = 3000
	// fileMax bounds a model's file.
	fileMax = 256 << 20

	inputVector, scoreVector = "x", "score"
)

// Import makes a Brain of a trained model: a folder that people can read and change, and what
// [toolchain.Build] makes of it.
func Import(ctx context.Context, o Options) (*Report, error) {
	var err error
	if o.Name, err = nameOf(o); err != nil {
		return nil, err
	}
	file, err := readBounded(o.Model, fileMax)
	if err != nil {
		return nil, err
	}
	raw, err := readBounded(o.Data, fileMax)
	if err != nil {
		return nil, err
	}
	if o.Progress == nil {
		o.Progress = func(string) {}
	}
	model, err := onnx.Read(file)
	v := &view{whole: model, model: model}
	if o.Explain != nil && model != nil {
		defer func() { o.Explain(v.graph()) }()
	}
	if err != nil && model != nil {
		var problems []Problem
		for _, n := range model.Unknown {
			problems = append(problems, problemOf(n))
		}
		return nil, grouped(problems)
	}
	if err != nil && filepath.Ext(o.Model) != ".onnx" {
		return nil, fmt.Errorf("%w; export the model as ONNX, with skl2onnx or torch.onnx for example", err)
	}
	if err != nil {
		return nil, err
	}
	t, err := readTable(raw, model, o)
	if err != nil {
		return nil, err
	}
	t.client.shareRange()
	if len(t.rows) > rowsMax {
		t.rows, t.truth = t.rows[:rowsMax], t.truth[:rowsMax]
	}
	if v, err = look(model, t); err != nil {
		return nil, err
	}
	d, err := lower(ctx, v, t, o)
	if err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return d.write(ctx, o)
}

// nameOf returns the name of the Brain, which is that of its folder, too: without another what the
// file's name has of one.
func nameOf(o Options) (string, error) {
	if o.Name != "" {
		if !abi.ValidName(o.Name) || strings.Trim(o.Name, ". ") == "" {
			return "", Problem{
				fmt.Sprintf("%q is not a valid Brain name", o.Name),
				"use up to 64 letters from a to z, digits, spaces, _, - and .",
			}
		}
		return o.Name, nil
	}
	name := strings.Map(func(r rune) rune {
		if !abi.ValidName(string(r)) {
			return '-'
		}
		return r
	}, strings.TrimSuffix(filepath.Base(o.Model), filepath.Ext(o.Model)))
	name = strings.Trim(name[:min(len(name), abi.NameBytesMax)], "-. ")
	return cmp.Or(name, "model"), nil
}

func readBounded(path string, limit int64) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > limit {
		return nil, fmt.Errorf("%w: %s is not a regular file of at most %d MB", ErrModel, path, limit>>20)
	}
	return os.ReadFile(path)
}

// draft is a Brain that was not written yet.
type draft struct {
	manifest *abi.Manifest
	about    *about.Section
	recipe   *recipe.Recipe
	model    []byte
	report   *Report
	// notes are added to those of the report.
	notes []string
}

// evaluate runs the model on all rows, and returns all its tensors.
func evaluate(m *onnx.Model, t *table, a answer) (map[string]*onnx.Tensor, error) {
	given := t.client.given(t.rows)
	var want []string
	for _, n := range needed(m, a.outputs()...) {
		want = append(want, n.Outputs...)
	}
	want = slices.DeleteFunc(want, func(t string) bool { return t == "" })
	values, err := m.Run(given, want...)
	if err != nil {
		return nil, Problem{
			fmt.Sprintf("the model cannot be evaluated: %v", err), "check that onnxruntime can run it",
		}
	}
	maps.Copy(values, given)
	return values, nil
}

// mixed returns the one score that an ending makes of several.
func (a affineMap) mixed(e ending) affineMap {
	if e.mix == nil {
		return a
	}
	out := affineMap{offset: []float64{e.plus}}
	for r, by := range e.mix {
		out.offset[0] += by * a.offset[r]
	}
	for _, p := range a.parts {
		one := matrix{atom: p.atom, rows: 1, cols: p.cols, weights: make([]float64, p.cols)}
		p.each(func(row, col int, w *float64) { one.weights[col] += float64(e.mix[row] * *w) })
		out.parts = append(out.parts, one)
	}
	return out
}

func write(dir, name string, content []byte) error {
	//nolint:gosec // for everybody to read
	return os.WriteFile(filepath.Join(dir, name), content, 0o644)
}

// write writes the folder, and builds it.
func (d *draft) write(ctx context.Context, o Options) (*Report, error) {
	dir := filepath.Join(o.Out, o.Name)
	if err := os.MkdirAll(dir, 0o755); err != nil { //nolint:gosec // for everybody to read
		return nil, err
	}
	files := map[string]any{
		"manifest.json": d.manifest, "about.json": d.about, "report.json": d.report,
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		content, err := indented(files[name])
		if err != nil {
			return nil, err
		}
		if err := write(dir, name, content); err != nil {
			return nil, err
		}
	}
	if err := write(dir, "recipe.txt", []byte(d.recipe.Text())); err != nil {
		return nil, err
	}
	if err := write(dir, "model.bin", d.model); err != nil {
		return nil, err
	}
	o.Progress("building")
	built, err := toolchain.Build(ctx, toolchain.BuildOptions{
		Dir: dir, Out: o.Out, Compiler: o.Compiler,
	})
	if err != nil {
		return nil, err
	}
	d.report.Module, d.report.ModulePath = built.Module, built.ModulePath
	return d.report, nil
}

func indented(v any) ([]byte, error) {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	if err := enc.Encode(v); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}
