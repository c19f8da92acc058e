package importer

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/cmd/internal/author/parity"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// Options configure an import.
type Options struct {
	// Model is an ONNX file or an additive model, and Data a table of rows that the model was not
	// trained on. Data may be empty if the model is additive.
	Model, Data string
	// Encoding names the legacy encoding of Data, and Sheet its sheet if it is a workbook. Both may be
	// empty if the file shows them. For a table of bins, the sheet can also be that of the bins.
	Encoding, Sheet string
	// Decimal is the decimal separator of Data, or 0 to infer it.
	Decimal ingest.Decimal
	// Label names the columns with the correct answers, and Columns the model's inputs in its order.
	// Both may be empty if the table shows them.
	Label, Columns []string
	// Ignore names columns to skip.
	Ignore []string
	// Labels names the model's classes in its order. It may be empty if the file or the table does.
	Labels []string
	// Name is the name of the Brain, and Out the parent of its directory.
	Name, Out string
	// Version is the author's name for this model. If it is empty, it is 1.0.0.
	Version string
	// Original names the columns with the trained model's own answers, which then replace the file's
	// outputs as the reference: its label, its numbers in the model's order, or both.
	Original []string
	// Scores describes the columns with the scores of the production system, which the reference must
	// match.
	Scores parity.Options
	// AllowReversed accepts a model that ranks the table's targets backwards.
	AllowReversed bool
	// Export is set if Python's export has written the model and the table.
	Export Export
	// Agree is the share of the rows that must keep their label.
	Agree float64
	// MaxError limits the error of every number in 95 % of the rows, in the number's unit. Zero
	// selects a default for each number.
	MaxError float64
	// Pool is "average" to replace max pooling with average pooling, which changes the model.
	Pool string
	// Bootstrap selects the parameter set for bootstrapping, in which depth is not limited.
	Bootstrap bool
	// Params and Degree, if set, fix the parameter set and the degree of all polynomials.
	Params string
	Degree int
	// Edges is [EdgesModel], [EdgesWalk] or [EdgesData]. If it is empty, the importer chooses.
	Edges string
	// Outside says how clients treat a number outside its column's range. If it is empty, they warn
	// where the model still answers accurately, and otherwise refuse.
	Outside string
	// Ranges has the known ranges of columns, which replace those that the rows suggest. A column
	// that the model only compares with thresholds may have an infinite range.
	Ranges map[string][2]float64
	// IntendedUse, if set, replaces the default in the Brain's manifest.
	IntendedUse string
	// Sealed keeps the model's parameters out of the module, and has members round each number of an
	// answer to AnswerBits bits.
	Sealed     bool
	AnswerBits int
	// Garbled is the consent to garbled rows of sealed exact trees.
	Garbled bool
	// ChooseBits lets exact trees and projected models take more than AnswerBits.
	ChooseBits bool
	// Grid, if not 0, moves the thresholds of sealed trees to a public grid. It is the number of
	// comparisons that a client sends for a row.
	Grid int
	// PublicCuts lists the thresholds of sealed trees in the module. RoundCuts, if not 0, instead
	// moves them to round numbers, so that a column has at most that many keys.
	PublicCuts bool
	RoundCuts  int
	// BinWidths has the public widths of the bins that a model makes of some columns. Their edges are
	// multiples of the width. It is a hint for the keys of sealed trees, and changes no answer.
	BinWidths map[string]float64
	// PublicLastSteps lets the module of a sealed model show the trained parameters of the steps
	// after its scores, such as a calibration.
	PublicLastSteps bool
	// PublicProducts lets clients of a sealed additive model multiply or divide two of their numbers.
	PublicProducts bool
	// NoReasonCodes omits the reason codes of a PMML scorecard.
	NoReasonCodes bool
	// Formulas has a public NAME=EXPRESSION for each input that clients compute from other columns.
	Formulas []string
	// Reasons makes sealed trees divide each score among groups of columns. Adverse is the label that
	// they explain, or "high" or "low" for a number.
	Reasons []Reason
	Adverse string
	// TrainingRows is a table like Data. Its rows define the average with which reasons compare a
	// row, where the model records no weights.
	TrainingRows string
	// Categories is a JSON file with a list of names for some columns. The module publishes them all,
	// so that it does not show which of them the model knows.
	Categories string
	// Compiler is as in [toolchain.BuildOptions].
	Compiler []string
	// Price, if set, adds to the costs the times that this machine needs.
	Price func(*fhe.Compiled, *Costs) error
	// Speed is that of this machine, for the other times in the report of a sealed Brain.
	Speed estimate.Speed
	// Progress, if set, receives a description of each step.
	Progress func(string)
	// Explain, if set, receives the translation of each operator, even if the model is refused.
	Explain func([]Operator)

	// The importer sets the other fields itself.

	// choseBins reports that the author's Sheet was that of a table of bins, and is now empty.
	choseBins bool
	// withBins reports that Data is also the file of a table of bins.
	withBins bool
	// retry is set while the importer tries other options, to find advice that works.
	retry bool
	// smallBlock is [sealing.Forest.SmallBlock].
	smallBlock bool
}

const (
	// rowsMin is the smallest number of rows that is accepted. Rows after rowsMax are skipped.
	rowsMin = 30
	rowsMax = 3000
	// fileMax bounds the size of a table's file.
	fileMax = 256 << 20

	inputVector, scoreVector = "x", "score"
)

// Import converts a trained model into a Brain. It writes a directory that people can read and
// edit, builds it, and returns the report on it.
func Import(ctx context.Context, o Options) (*Report, error) {
	f, err := FormatOf(o.Model)
	if err != nil {
		return nil, err
	}
	return f.compile(ctx, o)
}

// compile is [Import] for a model in the format.
func (f Format) compile(ctx context.Context, o Options) (*Report, error) {
	var err error
	o.Name, err = nameOf(o.Name, o.Model)
	if err != nil {
		return nil, err
	}
	if o.Progress == nil {
		o.Progress = func(string) {}
	}

	d, err := f.convert(ctx, o)
	if err != nil {
		return nil, err
	}
	return d.write(ctx)
}

// convert is [Format.attempt] with advice for a model that misses the limits.
func (f Format) convert(ctx context.Context, o Options) (*draft, error) {
	d, err := f.attempt(ctx, o)
	if missed, ok := errors.AsType[*limitError](err); ok {
		return nil, offering(f.advise(ctx, o, missed, finalReport(d, o)), missed.offer)
	}
	return d, err
}

// attempt reads the files, and returns a draft that meets the limits. If a finished draft misses
// them, attempt returns it with the error.
func (f Format) attempt(ctx context.Context, o Options) (*draft, error) {
	if err := o.Check(); err != nil {
		return nil, err
	}

	o.Progress("reading the model")
	if f.IsAdditive() {
		return f.attemptTerms(ctx, o)
	}
	return f.attemptGraph(ctx, o)
}

// attemptTerms is [Format.attempt] for an additive model.
func (f Format) attemptTerms(ctx context.Context, o Options) (*draft, error) {
	m, err := f.readTerms(&o)
	if err != nil {
		return nil, err
	}
	converted, err := convertAdditive(m, o)
	if err != nil {
		return nil, err
	}

	d, err := lowerTrees(ctx, converted.Job, converted.Ensemble)
	if err != nil {
		return nil, err
	}
	converted.describe(d)

	err = d.examine(ctx)
	if missed, ok := errors.AsType[*limitError](err); ok {
		return nil, converted.imprecise(missed)
	}
	return d, err
}

// Check refuses options that are invalid for every model, or that contradict each other.
func (o Options) Check() error {
	return cmp.Or(o.checkBootstrap(), o.checkSealed(), o.checkCuts(), o.checkGarbled())
}

// attemptGraph is [Format.attempt] for a graph of operators.
func (f Format) attemptGraph(ctx context.Context, o Options) (*draft, error) {
	// A model with unknown operators comes with an error, but its operators can still be explained.
	model, unknown := f.readGraph(ctx, o.Model)
	if model == nil {
		return nil, unknown
	}
	raw, err := readBounded(o.Data, fileMax)
	if err != nil {
		return nil, err
	}

	var notes []string
	if unknown == nil {
		if err := checkInputs(model); err != nil {
			return nil, err
		}
		model, notes = settleOutputs(ctx, model)
	}
	v := newView(model)
	if o.Explain != nil {
		defer func() { o.Explain(v.graph(ctx)) }()
	}
	if unknown != nil {
		return nil, unknownOperators(model, unknown)
	}

	t, err := readTable(raw, model, o)
	if err != nil {
		return nil, err
	}
	o.Progress("evaluating the model")
	if err := v.evaluate(ctx, t); err != nil {
		return nil, err
	}
	if err := v.checkOptions(t, o); err != nil {
		return nil, err
	}

	d, err := lowerGraph(ctx, v, t, o)
	if err != nil {
		return nil, withOffer(ctx, v, t, o, err)
	}
	d.notes = slices.Concat(d.notes, notes, model.Notes)
	d.warnings = append(d.warnings, model.Warnings...)

	err = d.examine(ctx)
	return d, withOffer(ctx, v, t, o, err)
}

// nameOf returns the name of the Brain and of its directory. The default is derived from the name
// of the model's file.
func nameOf(given, path string) (string, error) {
	if given != "" {
		if !abi.ValidName(given) || strings.Trim(given, ". ") == "" {
			return "", Problem{
				fmt.Sprintf("%q is not a valid Brain name", given),
				"use up to 64 letters from a to z, digits, spaces, _, - and .",
			}
		}
		return given, nil
	}
	name := strings.Map(func(r rune) rune {
		if !abi.ValidName(string(r)) {
			return '-'
		}
		return r
	}, strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)))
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

// draft is a Brain that has not been written yet.
type draft struct {
	manifest *abi.Manifest
	about    *about.Section
	recipe   *recipe.Recipe
	model    []byte
	report   *Report
	// notes and warnings are added to those of the report.
	notes, warnings []string
	// factorMax is that of the compiled Plan, see [fhe.Compiled].
	factorMax int
	// job is the job that the draft was made for.
	job *Job
	// rounding and faces are nil unless the Brain is sealed.
	rounding *blind.Scheme
	faces    []*face.Face
	// module has the same faces by their kinds.
	module face.Module
	// stated is the largest error that a Plan of exact trees states for an output, and noise is the
	// deviation of its usual noise. Both are 0 for other Brains.
	stated, noise float64
	// forest is set for sealed trees. block means that the first Plan, and so the only one, is that
	// for a block.
	forest, block bool
}

// mixed returns the one score that the ending makes of several, or a itself if it mixes none.
func (e ending) mixed(a affineMap) affineMap {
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

// The files of a Brain's directory that a [twin] reads by name.
const (
	manifestFile = "manifest.json"
	aboutFile    = "about.json"
	modelFile    = "model.bin"
)

// files returns the contents of the Brain's directory.
func (d *draft) files() (map[string][]byte, error) {
	manifest, errManifest := indented(d.manifest)
	texts, errTexts := indented(d.about)
	report, errReport := indented(d.report)
	return map[string][]byte{
		manifestFile: manifest, aboutFile: texts, "report.json": report,
		"recipe.txt": []byte(d.recipe.Text()), modelFile: d.model,
	}, errors.Join(errManifest, errTexts, errReport)
}

// write writes the Brain's directory, and builds it.
func (d *draft) write(ctx context.Context) (*Report, error) {
	o := d.job.options
	o.Progress("building")
	files, err := d.files()
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return nil, err
	}
	dir := filepath.Join(o.Out, o.Name)
	if err := os.MkdirAll(dir, 0o755); err != nil { //nolint:gosec // Only a sealed model is secret.
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		path, mode := filepath.Join(dir, name), os.FileMode(0o644)
		if o.Sealed && name == modelFile {
			mode = 0o600
			_ = os.Remove(path) // An older file would keep its mode.
		}
		if err := os.WriteFile(path, files[name], mode); err != nil {
			return nil, err
		}
	}
	built, err := toolchain.Build(ctx, toolchain.BuildOptions{
		Dir: dir, Out: o.Out, Compiler: o.Compiler, Faces: d.faces, Garbled: &o.Garbled,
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
