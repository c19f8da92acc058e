package importer_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/internal/compileonce"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// A recording is an import whose result is kept in testdata/recordings.
type recording struct {
	name string
	// model is a file, or a directory with model.onnx and rows.csv.
	model string
	// options has the options that differ from the defaults of the command line.
	options spec.Options
	// slow imports run only with the tag slow, or with -update.
	slow bool
}

// recordings has at least one import for each method and each format.
func recordings() []recording {
	type options = spec.Options
	const (
		wine, tumour = "testdata/trained/wine", "testdata/trained/tumour"
		iris, shop   = "testdata/trained/iris", "testdata/trained/shop"
		petal        = "testdata/trained/petal"
		letters      = "testdata/trained/letters"
		factors      = "testdata/recordings/factors.csv"
		rules        = "testdata/recordings/rules.json"
		quote        = "../../../../examples/quote/model.onnx"
		quoteRows    = "../../../../examples/quote/held-out.csv"
	)
	reasons := []spec.Reason{{Name: "Record", Columns: []string{"age", "claims"}}}

	return []recording{
		{name: "linear", model: wine},
		{name: "linear-categories", model: petal, slow: true},
		{name: "network", model: tumour},
		{name: "text", model: letters},
		{name: "text-and-columns", model: "testdata/trained/complaint", slow: true},
		{name: "steps-categories", model: "testdata/steps/categories"},
		{name: "steps-numbers", model: "testdata/steps/numbers", slow: true},
		{name: "trees-layers", model: iris},
		{name: "trees-walked", model: shop, options: options{Edges: spec.EdgesWalk}},
		{
			name: "trees-round-edges", model: iris, slow: true,
			options: options{Edges: spec.EdgesData},
		},
		{name: "factors", model: factors},
		{name: "rules", model: rules},

		{name: "sealed-projected", model: petal, options: options{Sealed: true}},
		{
			name: "sealed-linear", model: petal,
			options: options{Sealed: true, Outside: spec.OutsideRefuse},
		},
		{name: "sealed-network", model: tumour, options: options{Sealed: true}},
		{name: "sealed-trees", model: shop, options: options{Sealed: true}},
		{name: "sealed-trees-classes", model: iris, slow: true, options: options{Sealed: true}},
		{name: "sealed-trees-garbled", model: shop, options: options{Sealed: true, Garbled: true}},
		{name: "sealed-trees-grid", model: iris, options: options{Sealed: true, Grid: 64}},
		{
			name: "sealed-trees-public-cuts", model: shop, slow: true,
			options: options{Sealed: true, PublicCuts: true},
		},
		{
			name: "sealed-trees-reasons", model: quote,
			options: options{Sealed: true, Data: quoteRows, Reasons: reasons, TrainingRows: quoteRows},
		},
		{name: "sealed-pmml", model: "../pmml/testdata/card.pmml", options: options{Sealed: true}},
		{name: "sealed-factors", model: factors, slow: true, options: options{Sealed: true}},
		{name: "sealed-rules", model: rules, slow: true, options: options{Sealed: true}},

		{
			name: "refused-error", model: tumour, slow: true,
			options: options{Degree: 2, MaxError: 1e-4},
		},
		{name: "refused-coarse-grid", model: iris, options: options{Sealed: true, Grid: 4}},
		{name: "refused-garbled-linear", model: wine, options: options{Sealed: true, Garbled: true}},
		{name: "refused-other-table", model: wine, options: options{Data: iris + "/rows.csv"}},
		{name: "refused-sealed-text", model: letters, options: options{Sealed: true}},
	}
}

// TestRecordings compares the files and the report of each import, or its refusal, with a
// recording. A change that only moves code must leave all of them as they are.
func TestRecordings(t *testing.T) {
	slowtest.Heavy(t)
	t.Parallel()
	for _, r := range recordings() {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			if r.slow && !goldentest.Update() {
				slowtest.Only(t)
			}

			text := recordImport(t, r.completed(t))
			goldentest.Equal(t, filepath.Join("testdata", "recordings", r.name+".txt"), text, "")
		})
	}
}

// completed adds the defaults of the command line. It sets neither Price nor Speed, so the report
// has no measured times.
func (r recording) completed(t *testing.T) spec.Options {
	t.Helper()
	o := r.options
	o.Name, o.Model, o.Out = "recorded", r.model, t.TempDir()
	o.Agree, o.AnswerBits, o.ChooseBits = spec.DefaultAgree, spec.DefaultAnswerBits, true
	o.Compiler = compileonce.Command()

	if filepath.Ext(r.model) == "" {
		o.Model += "/model.onnx"
		if o.Data == "" {
			o.Data = r.model + "/rows.csv"
		}
	}
	return o
}

// recordImport returns both reports of an import and a digest of each file, or the refusal.
func recordImport(t *testing.T, o spec.Options) string {
	t.Helper()
	report, err := importer.Import(t.Context(), o)
	if err != nil {
		return fmt.Sprintf("refused: %v\n", err)
	}

	checkBrief(t, report)

	var record strings.Builder
	record.WriteString(display.Report(report.Brief()) + "\n" + report.Text() + "\n")

	files := writtenFiles(t, o.Out)
	if o.Sealed {
		removeRandomness(files, o.Name)
	}
	roundReport(files, o.Name)

	for _, name := range slices.Sorted(maps.Keys(files)) {
		fmt.Fprintf(&record, "%.12x %s\n", sha256.Sum256(files[name]), name)
	}
	return record.String()
}

// writtenFiles returns the contents of all files below a directory by their paths.
func writtenFiles(t *testing.T, dir string) map[string][]byte {
	t.Helper()
	tree := os.DirFS(dir)
	files := make(map[string][]byte)

	err := fs.WalkDir(tree, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		files[path], err = fs.ReadFile(tree, path)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// removeRandomness removes the random bytes that end a sealed model, and from the module the two
// digests that depend on them.
func removeRandomness(files map[string][]byte, name string) {
	model := files[name+".model"]
	pin := fmt.Appendf(nil, "%x", sha256.Sum256(model))
	commitment := regexp.MustCompile(`"commitment":"sha256:[0-9a-f]{64}"`)

	module := bytes.ReplaceAll(files[name+".wasm"], pin, nil)
	files[name+".wasm"] = commitment.ReplaceAll(module, nil)
	files[name+".model"] = model[:len(model)-abi.SealedRandomBytes]
}

// roundReport rounds the fractions in report.json, because their last digits depend on whether the
// processor fuses a multiplication with an addition.
func roundReport(files map[string][]byte, name string) {
	const resolution = 1e-9
	fraction := regexp.MustCompile(`\d+(\.\d+)?e[-+]\d+|\d+\.\d+`)

	path := name + "/report.json"
	files[path] = fraction.ReplaceAllFunc(files[path], func(text []byte) []byte {
		v, _ := strconv.ParseFloat(string(text), 64) // The pattern matches only numbers.
		return fmt.Appendf(nil, "%.4g", math.Round(v/resolution)*resolution)
	})
}
