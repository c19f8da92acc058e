package draft

import (
	"context"
	"runtime"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/recipe/fit"
)

// Program returns the draft's Program, its model and the options of its manifest.
func (d *Draft) Program() (*fhe.Program, fhe.Model, squeeze.Options, error) {
	m, declared, blob := *d.Manifest, *d.Manifest.Model, fhe.ReadModel(d.Model)
	m.Model, declared.Digest = &declared, blob.Digest() // The build fills in the draft's own.
	p, err := fit.Program(d.Recipe, &m)
	options := squeeze.OptionsFor(&m, m.Combinations()[0])
	if d.Block {
		options.Version = squeeze.VersionBlock
	}
	options.ToleranceBits = 0 // The importer measures the precision instead of demanding it.
	return p, blob, options, err
}

// price compiles a draft for its manifest's parameter set.
func price(ctx context.Context, d *Draft) (Deployment, error) {
	d.collect()
	return Interruptible(ctx, func() (out Deployment, err error) {
		p, blob, options, err := d.Program()
		if err == nil {
			out.Compiled, err = squeeze.CompileWith(p, blob, encode.New(), options)
		}

		if err == nil {
			out.Draft = d
			out.program = p
			out.Costs, err = costsOf(d.Manifest, out.Compiled)
		}
		return out, err
	})
}

// largeModel is the size in bytes above which a model's Plans take much time and memory.
const largeModel = 4 << 20

// collect frees the Plans of a large draft that are no longer used. Otherwise the next Plan would
// be allocated beside them.
func (d *Draft) collect() {
	if len(d.Model) > largeModel {
		runtime.GC()
	}
}

// FactorMax bounds the factors of a product, which are scaled to lie in [-1, 1].
const FactorMax = 2

func costsOf(m *abi.Manifest, compiled *fhe.Compiled) (spec.Costs, error) {
	if len(compiled.Factors) > 0 {
		compiled.FactorMax = FactorMax
	}

	cost := compiled.Plan.Cost()
	c := spec.Costs{
		Params: m.Params, Levels: cost.Depth, KeyBytes: cost.KeyBytes, UploadBytes: cost.InputBytes,
		DownloadBytes: cost.OutputBytes, NodeBytes: cost.KeyBytes + cost.EncodedBytes + cost.Peak,
	}

	// The analysis of noise is for slots, but the scores of a block end in coefficients. Their noise
	// is below the finest rounding of an answer.
	if compiled.Squeezer == string(squeeze.VersionBlock) {
		c.Params = compiled.Plan.Params.Name()
		c.HonestBits = abi.AnswerBitsMax
		return c, nil
	}
	if layout, ok := squeeze.SideBySide(compiled.Plan); ok && !m.IsSealed() {
		c.Rows = layout.Rows
	}

	noise, err := compiled.Noise()
	if err != nil {
		return spec.Costs{}, err
	}

	c.ProvenBits, c.HonestBits = precisionOf(m, noise)
	return c, nil
}
