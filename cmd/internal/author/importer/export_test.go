package importer

import (
	"cmp"
	"context"
	"math"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/examine"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/enclosure"
	"github.com/cerberus-host/cerberus/internal/rows"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// Draft is a Brain that has been examined, but not built.
type Draft struct {
	*report.Report

	examined *draft.Draft
}

// Convert is [Import] without the build and the larger blocks, which take most of the time.
func Convert(ctx context.Context, o spec.Options) (*Draft, error) {
	o.Name, o.Progress, o.SmallBlock = "draft", func(string) {}, true
	f, err := FormatOf(o.Model)
	if err != nil {
		return nil, err
	}
	d, err := f.convert(ctx, o)
	if err != nil {
		return nil, err
	}
	return &Draft{d.Report, d}, nil
}

// Ask answers a request without encryption.
func (d *Draft) Ask(request string) (hostcall.Answer, error) {
	w, err := draft.NewTwin(d.examined)
	if err != nil {
		return hostcall.Answer{}, err
	}
	results, err := w.Results([]byte(request))
	if err != nil {
		return hostcall.Answer{}, err
	}
	return w.Decode(results)
}

// Reexamine changes the recipe, and examines the draft again.
func (d *Draft) Reexamine(ctx context.Context, change func(*recipe.Recipe)) error {
	change(d.examined.Recipe)
	return examine.Run(ctx, d.examined)
}

// IntendedUse returns the text that a refusal quotes.
func (d *Draft) IntendedUse() string { return d.examined.Manifest.IntendedUse }

// Read reads a table as a client does.
func (d *Draft) Read(table []byte) (*rows.List, error) {
	return rows.Read(table, d.examined.Manifest, d.examined.About, rows.Options{})
}

// Notices returns a client's warnings about a request.
func (d *Draft) Notices(request string) []string {
	parsed, err := hostcall.ParseRequest(d.examined.Manifest, []byte(request))
	if err != nil {
		return nil
	}
	return d.examined.About.Notices(d.examined.Manifest, parsed)
}

// WriteFront reads a table for a model, and writes the client's lines.
func WriteFront(m *onnx.Model, table []byte) error {
	if err := inputs.CheckShapes(m); err != nil {
		return err
	}
	t, err := inputs.ReadTable(table, m, spec.Options{})
	if err == nil {
		t.Client.RequestLines()
		t.Client.FormulaLines()
	}
	return err
}

func (d *Draft) Manifest() *abi.Manifest { return d.examined.Manifest }

// Source returns the draft's recipe and weights.
func (d *Draft) Source() string { return d.examined.Recipe.Text() + string(d.examined.Model) }

// Asker is [Draft.Ask] for many requests.
func (d *Draft) Asker(t *testing.T) func(request string) (hostcall.Answer, error) {
	t.Helper()
	w, err := draft.NewTwin(d.examined)
	if err != nil {
		t.Fatal(err)
	}
	return func(request string) (hostcall.Answer, error) {
		results, err := w.Results([]byte(request))
		if err != nil {
			return hostcall.Answer{}, err
		}
		return w.Decode(results)
	}
}

// Range returns the range of a column as the module states it.
func (d *Draft) Range(column string) (low, high float64) {
	in := d.examined.About.Languages["en"].Inputs[column]
	return *in.Min, *in.Max
}

// Parts returns the files that go into the module, and the weights.
func (d *Draft) Parts(t *testing.T) (public, secret string) {
	t.Helper()
	manifest, texts := sure(show.JSON(d.examined.Manifest)), sure(show.JSON(d.examined.About))
	return d.examined.Recipe.Text() + string(manifest) + string(texts), string(d.examined.Model)
}

// Faces returns the faces of a sealed draft without their costs.
func (d *Draft) Faces() (text string) {
	for _, f := range d.examined.Faces {
		plain := *f
		plain.Cost = face.Cost{}
		text += string(plain.Encode())
	}
	return text
}

// BoundedAsker returns a function that answers a request to a sealed regression without encryption
// or rounding. It also returns the error that follows from the manifest.
func (d *Draft) BoundedAsker(t *testing.T) func(request string) (value, stated float64) {
	t.Helper()
	w, bounds := sure(draft.NewTwin(d.examined)), make(map[string]float64)
	for _, o := range w.Manifest.Outputs {
		bounds[o.Name] = float64(o.ErrorPPM*o.Bound) / 1e6
	}
	return func(request string) (value, stated float64) {
		results, err := w.Results([]byte(request))
		if err != nil {
			t.Fatalf("%s: %v", request, err)
		}
		n := sure(w.Decode(results)).Numbers[0]
		ends := enclosure.Decode(d.examined.Recipe.Decode, results, bounds).Numbers[n.Name]
		return n.Value, max(n.Value-ends[0], ends[1]-n.Value)
	}
}

func sure[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (d *Draft) Recipe() *recipe.Recipe { return d.examined.Recipe }

// Effects returns the adverse effect of each reason on a request.
func (d *Draft) Effects(request []byte) (effects []float64, err error) {
	w, err := draft.NewTwin(d.examined)
	if err != nil {
		return nil, err
	}
	results, err := w.Results(request)
	for g := 0; g < len(w.Texts.Reasons.Groups) && err == nil; g++ {
		effects = append(effects, w.Texts.Reasons.Gain*results[about.ReasonOutput(g)][0])
	}
	return effects, err
}

// StatedErrors returns the error of a raw score that each Plan states for encryption alone, without
// the rounding of an answer.
func (d *Draft) StatedErrors() (errs []float64) {
	gain := d.Sealed.Rounding / d.examined.StatedError
	for _, f := range d.examined.Faces {
		errs = append(errs, gain*math.Ldexp(float64(cmp.Or(f.Noise, f.Forest.Noise)), -forest.Frac))
	}
	return errs
}

// Proof returns what the importer knows of the Brain's proofs, or nil.
func (d *Draft) Proof() *draft.Proof { return d.examined.Proof }
