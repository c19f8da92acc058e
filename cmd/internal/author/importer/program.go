package importer

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/fit"
)

// Costs are what a Brain costs and how precise it is, from its Plan alone.
type Costs struct {
	Params string `json:"params"`
	Levels int    `json:"levels"`
	// KeyBytes are sent once, UploadBytes and DownloadBytes with each request.
	KeyBytes      int64 `json:"key_bytes"`
	UploadBytes   int64 `json:"upload_bytes"`
	DownloadBytes int64 `json:"download_bytes"`
	// NodeBytes is the memory of a node for one run: keys, constants and registers.
	NodeBytes int64 `json:"node_bytes"`
	// ProvenBits hold whatever a node did, HonestBits for one that does what it should: the scores are
	// off by at most 2^-bits of the largest that there can be.
	ProvenBits int `json:"proven_bits"`
	HonestBits int `json:"honest_bits"`
	// RunUS and ProveUS are microseconds of one core, predicted.
	RunUS   int64 `json:"run_us,omitempty"`
	ProveUS int64 `json:"prove_us,omitempty"`
	// Layers are those of a network with several, in order.
	Layers []Layer `json:"layers,omitempty"`
}

// Layer is a matrix and the curve behind it.
type Layer struct {
	// Makes has the shape of its result, such as 6x24x24.
	Makes string `json:"makes"`
	// Level is that of the numbers it begins with.
	Level int `json:"level"`
	// RunUS are microseconds of one core, if they were measured.
	RunUS int64 `json:"run_us,omitempty"`
}

// costs lists the layers of a network; none if there is one alone, or some stand beside each other.
func (f *fitted) costs() []Layer {
	for i, l := range f.layers {
		if len(f.layers) < 2 || i > 0 && !l.follows(f.layers[i-1].out) {
			return nil
		}
	}
	out, level := make([]Layer, len(f.layers)), 0
	for i, l := range slices.Backward(f.layers) {
		switch {
		case l.kind == stepScores:
		case len(l.series) == 0:
			level++
		default:
			level += depth(len(l.series) - 1)
		}
		level++
		shape := l.arguments[0].shape
		if len(shape) == 0 {
			shape = []int{len(l.arguments[0].offset)}
		}
		makes := strings.ReplaceAll(fmt.Sprint(shape), " ", "x")
		out[i] = Layer{Makes: strings.Trim(makes, "[]"), Level: level}
	}
	return out
}

// total is what a client sends and gets for its first questions.
func (c Costs) total() int64 {
	const questions = 10
	return c.KeyBytes + questions*(c.UploadBytes+c.DownloadBytes)
}

func (f *fittedLayer) follows(atom string) bool {
	return slices.ContainsFunc(f.arguments, func(a affineMap) bool {
		return slices.ContainsFunc(a.parts, func(p matrix) bool { return p.atom == atom })
	})
}

// price compiles a recipe for the manifest's parameter set.
func price(m *abi.Manifest, model []byte, r *recipe.Recipe) (*fhe.Compiled, Costs, error) {
	blob := fhe.ReadModel(model)
	m.Model.Digest = blob.Digest()
	defer func() { m.Model.Digest = abi.Digest{} }() // the build fills it in
	p, err := fit.Program(r, m)
	if err != nil {
		return nil, Costs{}, err
	}
	options := squeeze.OptionsFor(m, m.Combinations()[0])
	options.ToleranceBits = 0 // what can be proven of the numbers that are squared is found here
	compiled, err := squeeze.CompileWith(p, blob, encode.New(), options)
	if err != nil {
		return nil, Costs{}, err
	}
	if len(compiled.Factors) > 0 {
		compiled.FactorMax = 1 << squareBits
	}
	noise, err := compiled.Noise()
	if err != nil {
		return nil, Costs{}, err
	}
	cost := compiled.Plan.Cost()
	c := Costs{
		Params: m.Params, Levels: cost.Depth, KeyBytes: cost.KeyBytes, UploadBytes: cost.InputBytes,
		DownloadBytes: cost.OutputBytes, NodeBytes: cost.KeyBytes + cost.EncodedBytes + cost.Peak,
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
	return compiled, c, nil
}

// tooDeep reports whether another parameter set could help.
func tooDeep(err error) bool { return errors.Is(err, fhe.ErrDepth) || errors.Is(err, fhe.ErrRange) }
