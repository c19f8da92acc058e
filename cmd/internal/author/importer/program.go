package importer

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/recipe/fit"
)

// Costs describes the resources and the precision of a Brain's Plan.
type Costs struct {
	Params string `json:"params"`
	Levels int    `json:"levels"`
	// Bootstraps and Steps, the number of FHE steps, are set with [Options.Bootstrap].
	Bootstraps int   `json:"bootstraps,omitempty"`
	Steps      int64 `json:"steps,omitempty"`
	// KeyBytes are sent once, UploadBytes and DownloadBytes with each request.
	KeyBytes      int64 `json:"key_bytes"`
	UploadBytes   int64 `json:"upload_bytes"`
	DownloadBytes int64 `json:"download_bytes"`
	// NodeBytes is the memory of a node for one run: keys, constants and registers.
	NodeBytes int64 `json:"node_bytes"`
	// The scores are off by at most 2^-bits of their bound: ProvenBits holds for any node whose proof
	// is accepted, and HonestBits for an honest one.
	ProvenBits int `json:"proven_bits"`
	HonestBits int `json:"honest_bits"`
	// RunUS and ProveUS are microseconds of one core, predicted.
	RunUS   int64 `json:"run_us,omitempty"`
	ProveUS int64 `json:"prove_us,omitempty"`
	// EncryptUS is the time of a client to encrypt the inputs.
	EncryptUS int64 `json:"encrypt_us,omitempty"`
	// Rows is the number of a table's rows that share a run, if the Plan is linear or for a block.
	Rows int `json:"rows,omitempty"`
	// MemberBytes is the --memory-bytes that a member needs for the Plan of a sealed Brain.
	MemberBytes int64 `json:"member_bytes,omitempty"`
	// MemoryBytes is the part of them that it uses.
	MemoryBytes int64 `json:"memory_bytes,omitempty"`
	// Layers are those of a network with several, in order.
	Layers []Layer `json:"layers,omitempty"`
}

// Layer is a matrix and the activation that follows it.
type Layer struct {
	// Makes has the shape of its result, such as 6x24x24.
	Makes string `json:"makes"`
	// Level is the level of its input.
	Level int `json:"level"`
	// RunUS are microseconds of one core, if they were measured.
	RunUS int64 `json:"run_us,omitempty"`
}

// costs lists the layers of a network. It returns nil for a single layer or parallel branches.
func (f *fitted) costs() []Layer {
	for i, l := range f.layers {
		if len(f.layers) < 2 || i > 0 && !l.follows(f.layers[i-1].out) {
			return nil
		}
	}
	out, level := make([]Layer, len(f.layers)), 0
	for i, l := range slices.Backward(f.layers) {
		level += l.depth() + 1
		shape := l.arguments[0].shape
		if len(shape) == 0 {
			shape = []int{len(l.arguments[0].offset)}
		}
		makes := strings.ReplaceAll(fmt.Sprint(shape), " ", "x")
		out[i] = Layer{Makes: strings.Trim(makes, "[]"), Level: level}
	}
	return out
}

// total returns the bytes that a client transfers for its first questions.
func (c Costs) total() int64 {
	const questions = 10
	return c.KeyBytes + questions*(c.UploadBytes+c.DownloadBytes)
}

func (f *fittedLayer) follows(atom string) bool {
	return slices.ContainsFunc(f.arguments, func(a affineMap) bool {
		return slices.ContainsFunc(a.parts, func(p matrix) bool { return p.atom == atom })
	})
}

// program returns the draft's Program, its model and the options of its manifest.
func (d *draft) program() (*fhe.Program, fhe.Model, squeeze.Options, error) {
	m, declared, blob := *d.manifest, *d.manifest.Model, fhe.ReadModel(d.model)
	m.Model, declared.Digest = &declared, blob.Digest() // The build fills in the draft's own.
	p, err := fit.Program(d.recipe, &m)
	options := squeeze.OptionsFor(&m, m.Combinations()[0])
	if d.block {
		options.Version = squeeze.VersionBlock
	}
	options.ToleranceBits = 0 // The importer measures the precision instead of demanding it.
	return p, blob, options, err
}

// price compiles a draft for its manifest's parameter set.
func price(ctx context.Context, d *draft) (deployment, error) {
	d.collect()
	return interruptible(ctx, func() (out deployment, err error) {
		p, blob, options, err := d.program()
		if err == nil {
			out.compiled, err = squeeze.CompileWith(p, blob, encode.New(), options)
		}
		if err == nil {
			out.draft, out.program = d, p
			out.costs, err = costsOf(d.manifest, out.compiled)
		}
		return out, err
	})
}

// largeModel is the size in bytes above which a model's Plans take much time and memory.
const largeModel = 4 << 20

// collect frees the Plans of a large draft that are no longer used. Otherwise the next Plan would
// be allocated beside them.
func (d *draft) collect() {
	if len(d.model) > largeModel {
		runtime.GC()
	}
}

// factorMax bounds the factors of a product, which are scaled to lie in [-1, 1].
const factorMax = 2

func costsOf(m *abi.Manifest, compiled *fhe.Compiled) (Costs, error) {
	if len(compiled.Factors) > 0 {
		compiled.FactorMax = factorMax
	}
	cost := compiled.Plan.Cost()
	c := Costs{
		Params: m.Params, Levels: cost.Depth, KeyBytes: cost.KeyBytes, UploadBytes: cost.InputBytes,
		DownloadBytes: cost.OutputBytes, NodeBytes: cost.KeyBytes + cost.EncodedBytes + cost.Peak,
	}
	// The analysis of noise is for slots, but the scores of a block end in coefficients. Their noise
	// is below the finest rounding of an answer.
	if compiled.Squeezer == string(squeeze.VersionBlock) {
		c.Params, c.HonestBits = compiled.Plan.Params.Name(), abi.AnswerBitsMax
		return c, nil
	}
	if layout, ok := squeeze.SideBySide(compiled.Plan); ok && !m.IsSealed() {
		c.Rows = layout.Rows
	}
	noise, err := compiled.Noise()
	if err != nil {
		return Costs{}, err
	}
	for i, o := range noise.Outputs {
		of := 0
		for _, d := range m.Outputs {
			for b := d.Bound; d.Name == o.Name && b > 1; b /= 2 {
				of++
			}
		}
		if i == 0 || o.ProvenBits+of < c.ProvenBits {
			c.ProvenBits = o.ProvenBits + of
		}
		if i == 0 || o.HonestBits+of < c.HonestBits {
			c.HonestBits = o.HonestBits + of
		}
	}
	return c, nil
}
