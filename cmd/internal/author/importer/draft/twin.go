package draft

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/nativerun"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/follow"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// Twin answers requests as a client of the finished Brain does, but without encryption. It knows
// only the files of the Brain's directory.
type Twin struct {
	Manifest *abi.Manifest
	Texts    *about.Section
	program  *fhe.Twin
	// encoder and decoder each follow one section of the recipe, which saves parsing the others.
	encoder, decoder brain.Brain
	factorMax        int
}

// NewTwin returns the twin of a draft whose recipe and manifest are complete.
func NewTwin(d *Draft) (*Twin, error) {
	files, err := d.files()
	if err != nil {
		return nil, err
	}

	source, err := brainsrc.Read(files[manifestFile], func(name string) ([]byte, error) {
		return files[name], nil
	})
	if err != nil {
		return nil, err
	}

	follower := func(r recipe.Recipe) brain.Brain {
		text := r.Text()
		return follow.New(func() string { return text })
	}

	w := &Twin{
		Manifest: source.Manifest, factorMax: d.factorMax,
		encoder: follower(recipe.Recipe{Encode: d.Recipe.Encode}),
		decoder: follower(recipe.Recipe{Decode: d.Recipe.Decode}),
	}

	w.Texts, err = about.ParseSource(files[aboutFile], w.Manifest)
	if err != nil {
		return nil, err
	}

	program, err := nativerun.Infer(follower(*d.Recipe), abi.Digest{}, w.Manifest, nil)
	if err == nil {
		w.program, err = fhe.NewTwin(program, fhe.ReadModel(source.Model))
	}
	return w, err
}

// Results returns the node's results for a request, or the reason why a client refuses it.
func (w *Twin) Results(request []byte) (map[string][]float64, error) {
	parsed, err := hostcall.ParseRequest(w.Manifest, request)
	if err != nil {
		return nil, err
	}
	if err := w.Texts.CheckNumbers(w.Manifest, parsed.Number); err != nil {
		return nil, err
	}

	run, err := hostcall.NewEncode(abi.Digest{}, w.Manifest, nil, parsed)
	if err != nil {
		return nil, err
	}
	if err := nativerun.Run(run, w.encoder, brain.RunEncode); err != nil {
		return nil, err
	}

	vectors, err := run.Inputs()
	if err != nil {
		return nil, err
	}
	results, err := w.program.EvalWithin(vectors, w.Manifest.Outputs, w.factorMax)
	w.Manifest.AddDecodedInput(results, vectors)
	return results, err
}

// Decode returns the answer that the client makes of the node's results.
func (w *Twin) Decode(results map[string][]float64) (hostcall.Answer, error) {
	run, err := hostcall.NewDecode(abi.Digest{}, w.Manifest, nil, results)
	if err != nil {
		return hostcall.Answer{}, err
	}
	if err := nativerun.Run(run, w.decoder, brain.RunDecode); err != nil {
		return hostcall.Answer{}, err
	}
	return run.Answer()
}

// Disturbed returns variants of the results in which every element is off by 2^-bits of its bound.
// The signs are those that matter most: all scores move together, the scores of the given label
// move against the others, or all move towards zero. The divisor of the scores moves either way.
func (w *Twin) Disturbed(results map[string][]float64, bits, label int) []map[string][]float64 {
	classes := max(1, len(w.Manifest.Answer.Labels))
	// The signs are for the label's scores, the other scores and the divisor; 0 is towards zero.
	signs := [][3]float64{{1, 1, 1}, {-1, -1, 1}, {1, -1, 1}, {-1, 1, 1}, {0, 0, 1}}
	if classes == 1 {
		signs = signs[:2]
	}

	divisor := func(o abi.Output) bool { return o.Name == SumVector || o.Name == FactorVector }
	if slices.ContainsFunc(w.Manifest.Outputs, divisor) {
		for _, s := range signs {
			signs = append(signs, [3]float64{s[0], s[1], -1})
		}
	}

	var out []map[string][]float64
	for _, s := range signs {
		variant := maps.Clone(results)
		score := 0
		for _, o := range w.Manifest.Outputs {
			values := slices.Clone(results[o.Name])
			for i := range values {
				sign := s[2]
				if !divisor(o) {
					sign = cmp.Or(s[num.Bit(score%classes != label)], math.Copysign(1, -values[i]))
					score++
				}
				values[i] += math.Ldexp(sign*float64(o.Bound), -bits)
			}
			variant[o.Name] = values
		}

		out = append(out, variant)
	}

	return out
}
