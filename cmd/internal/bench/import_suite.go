package bench

import (
	"context"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/fit"
)

// The published figures of the reference implementation of the workload ml-inference, from the
// benchmark suite of HomomorphicEncryption.org. They were measured on the suite's own machine.
const (
	suiteKeyBytes   = 1e9
	suiteOneMS      = 7600
	suiteThousandMS = 1.8 * 3600 * 1000
)

// isSuiteNetwork reports whether a model has the shape of the suite's MNIST network.
func isSuiteNetwork(r *report.Report) bool {
	return r.Columns == 28*28 && slices.EqualFunc(r.Costs.Layers, []string{"128", "64", "10"},
		func(l spec.Layer, width string) bool { return l.Makes == width })
}

// measureSuite measures the node's time for 1,000 packed requests to the Brain in dir.
func measureSuite(ctx context.Context, runs *estimate.Runs, dir string) (*benchfile.Suite, error) {
	read := func(name string) ([]byte, error) { return os.ReadFile(filepath.Join(dir, name)) }
	manifest, err := read("manifest.json")
	if err != nil {
		return nil, err
	}
	source, err := brainsrc.Read(manifest, read)
	if err != nil {
		return nil, err
	}
	text, err := read("recipe.txt")
	if err != nil {
		return nil, err
	}
	r, err := recipe.Parse(string(text))
	if err != nil {
		return nil, err
	}
	m := source.Manifest
	program, err := fit.Program(r, m)
	if err != nil {
		return nil, err
	}
	options := squeeze.Version("").Many().OptionsFor(m, m.Combinations()[0])
	compiled, err := squeeze.CompileWith(program, fhe.ReadModel(source.Model), encode.New(), options)
	if err != nil {
		return nil, err
	}
	const pictures = 1000
	packed := squeeze.Places(program, compiled.Plan)
	took, err := runs.Batch(ctx, compiled, (pictures+packed-1)/packed)
	return &benchfile.Suite{
		Packed: packed, PackedKeyBytes: compiled.Plan.Cost().KeyBytes,
		ThousandMS: millis(took), Cores: runtime.GOMAXPROCS(0),
		ReferenceKeyBytes: suiteKeyBytes, ReferenceOneMS: suiteOneMS,
		ReferenceThousandMS: suiteThousandMS,
	}, err
}
