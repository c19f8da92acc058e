package blind

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

const (
	// BitsMin is the fewest bits of one number of an answer.
	BitsMin = 8
	// BitsMax is the most bits of one number of an answer.
	BitsMax = 16
	// AnswerBitsMax bounds the bits of all numbers of an answer. The security argument needs it.
	AnswerBitsMax = 256
	// KeyBytes is the length of the model's secret from which a member derives its randomness.
	KeyBytes = 32

	// answerBytesMax lets an answer fit into one message.
	answerBytesMax = 3 << 20
	// fillPercent is the share of the modulus that an output's bound may take after the gain.
	fillPercent = 47
	// noiseFactor times the square root of N bounds the noise that rerandomisation adds to a
	// coefficient. It is 8.5 standard deviations.
	noiseFactor = 32
)

var (
	// ErrLength is returned when an answer or one of its numbers would have too many or too few bits.
	ErrLength = errors.New("invalid length of an answer")
	// ErrShape is returned for an output that cannot be blinded.
	ErrShape = errors.New("invalid output")
	// ErrZero is returned when a question lacks a seeded ciphertext of level 0.
	ErrZero = errors.New("invalid encryption of zero")
	// ErrAnswer is returned when the bytes of an answer are malformed.
	ErrAnswer = errors.New("invalid answer")
)

// A Scheme holds the public parameters for blinding the outputs of one Plan. It is safe for
// concurrent use.
type Scheme struct {
	params  *fhe.Params
	outputs []output
	bits    int
}

type output struct {
	fhe.PlanOutput

	gain uint64
	// kept is the number of coefficients that are kept, and stride their distance.
	kept, stride int
}

// New returns the Scheme that rounds a Plan's outputs to bits leading bits. The bounds of the
// outputs are those that the manifest declares.
func New(
	p *fhe.Params, outputs []fhe.PlanOutput, declared []abi.Output, bits int,
) (*Scheme, error) {
	if bits < BitsMin || bits > BitsMax {
		return nil, fmt.Errorf("%w: a number has %d to %d bits, not %d", ErrLength, BitsMin, BitsMax,
			bits)
	}
	bounds := make(map[string]int, len(declared))
	for _, d := range declared {
		bounds[d.Name] = d.Bound
	}
	s := &Scheme{params: p, bits: bits}
	for _, o := range outputs {
		out, err := newOutput(p, o, bounds[o.Name])
		if err != nil {
			return nil, err
		}
		delete(bounds, o.Name) // a second output of this name finds no bound
		s.outputs = append(s.outputs, out)
	}
	switch {
	case len(outputs) == 0 || len(bounds) > 0:
		return nil, fmt.Errorf("%w: the outputs are not those of the manifest", ErrShape)
	case s.Bits() > AnswerBitsMax:
		return nil, fmt.Errorf("%w: %d numbers of %d bits exceed %d bits", ErrLength, s.Bits()/bits,
			bits, AnswerBitsMax)
	case s.answerBytes() > answerBytesMax:
		return nil, fmt.Errorf("%w: %d outputs of %s exceed %d MiB", ErrLength, len(outputs), p.Name(),
			answerBytesMax>>20)
	}
	return s, nil
}

func newOutput(p *fhe.Params, o fhe.PlanOutput, bound int) (output, error) {
	out := output{PlanOutput: o}
	switch {
	case o.Packing == abi.PackCoeffs && o.Length == 1 && o.Period == 0:
		out.kept = 1
	case o.Packing == abi.PackSlots && 1 <= o.Length && o.Length <= o.Period &&
		o.Period <= p.Slots() && o.Period&(o.Period-1) == 0:
		out.kept = o.Period
	default:
		return output{}, fmt.Errorf("%w: %.64q is neither a vector in slots nor a dot product", ErrShape,
			o.Name)
	}
	if o.Level != 0 || bound < 1 || o.Scale.IsZero() || o.Scale.Log2Floor() < 0 ||
		o.Scale.MulInt(2).MulInt(uint64(bound)).Cmp(fhe.ScaleOfInt(p.Q(0))) >= 0 {
		return output{}, fmt.Errorf("%w: %.64q has no declared bound that fits level 0", ErrShape, o.Name)
	}
	// Scales are computed with integers, so all machines find the same gain.
	room := fhe.ScaleOfInt(p.Q(0)).MulInt(fillPercent).DivInt(100)
	gain, _ := room.Div(o.Scale.MulInt(uint64(bound))).Float().Uint64()
	out.gain, out.stride = max(gain, 1), p.N()/(2*out.kept)
	return out, nil
}

// Bits returns the bits of all numbers of an answer.
func (s *Scheme) Bits() int {
	numbers := 0
	for _, o := range s.outputs {
		numbers += o.kept
	}
	return numbers * s.bits
}

// answerBytes returns the length of an encoded answer.
func (s *Scheme) answerBytes() int {
	size := 0
	for _, o := range s.outputs {
		size += rns.PackedBytes(s.params.N(), s.params.Q(0)) + rns.PackedBytes(o.kept, 1<<s.bits)
	}
	return size
}

// Errors returns, for each output, the most that blinding changes one of its values.
func (s *Scheme) Errors() map[string]float64 {
	noise := noiseFactor * math.Sqrt(float64(s.params.N()))
	bounds := make(map[string]float64, len(s.outputs))
	for _, o := range s.outputs {
		weight := 1.0
		for j := 1; j < o.kept; j++ {
			weight += 2 * math.Cos(math.Pi*float64(j)/float64(2*o.kept))
		}
		bounds[o.Name] = weight * (s.step()/2 + noise) / o.unit()
	}
	return bounds
}

// Simulate returns outputs with a random error of the distribution that rounding causes. The values
// must be within their bounds.
func (s *Scheme) Simulate(values map[string][]float64, rng *rand.Rand) map[string][]float64 {
	rounded := make(map[string][]float64, len(s.outputs))
	for _, o := range s.outputs {
		coeffs := make([]float64, o.kept)
		for j := range coeffs {
			coeffs[j] = (rng.Float64() - 0.5) * s.step()
		}
		rounded[o.Name] = o.decode(coeffs)
		for i, v := range values[o.Name] {
			rounded[o.Name][i] += v
		}
	}
	return rounded
}

// step returns the distance between two rounded coefficients.
func (s *Scheme) step() float64 { return math.Ldexp(float64(s.params.Q(0)), -s.bits) }

// unit returns the integer that represents the value 1 after the gain.
func (o output) unit() float64 {
	unit, _ := o.Scale.MulInt(o.gain).Float().Float64()
	return unit
}

// decode returns the values of an output from its kept coefficients m_j. Slots of period p are the
// values of a polynomial of degree below 2p at the roots exp(iπ5^k/2p). They are real, so
// m_(2p-j) = -m_j, and slot k is m_0 + 2 Σ m_j cos(π5^k j/2p).
func (o output) decode(coeffs []float64) []float64 {
	values, root, unit := make([]float64, o.Length), 1, o.unit()
	for k := range values {
		sum := coeffs[0]
		for j := 1; j < o.kept; j++ {
			sum += 2 * coeffs[j] * math.Cos(math.Pi*float64(root*j)/float64(2*o.kept))
		}
		values[k], root = sum/unit, root*5%(4*o.kept)
	}
	return values
}
