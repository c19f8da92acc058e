package blind

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sort"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

const (
	// BitsMin is the fewest bits of one number of an answer.
	BitsMin = 8
	// BitsMax is the most bits of one number of an answer.
	BitsMax = 16
	// AnswerBitsMax bounds the bits of a row's answer, and of all numbers that share their masks. The
	// security argument needs it.
	AnswerBitsMax = 256
	// KeyBytes is the length of the model's secret from which a member derives its randomness.
	KeyBytes = 32

	// ForestAnswerBytesMax bounds the answer to a block of a forest, which has up to 4,096 rows.
	ForestAnswerBytesMax = 64 << 20
	// PartBytes is the size of the parts in which the answer to a long block is sent.
	PartBytes = 8 << 20

	// answerBytesMax lets an answer fit into one message.
	answerBytesMax = 3 << 20
	// fillPercent is the share of the modulus that an output's bound may take after the gain.
	fillPercent = 47
	// noiseFactor times the square root of N bounds the noise that rerandomisation adds to a
	// coefficient. It is 8.5 standard deviations.
	noiseFactor = 32
	// grainsPerStep is the number of values that a client distinguishes within a member's step.
	grainsPerStep = 64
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
	// noise bounds the error of an output before it is blinded. Only forests state one.
	noise float64
	// block is zero in the Scheme of a Plan for one row. rows is the number of rows that are released.
	block squeeze.Block
	rows  int
	// pieces are the parts of an answer, in order, and bytes is their encoded length.
	pieces []piece
	bytes  int
	// projector is nil unless the Plan is that of a long block.
	projector func() *projector
}

// A piece is a part of an answer that has its own masks.
type piece struct {
	// output is the index of an output, and kept has the indices of the released coefficients or
	// slots.
	output int
	kept   []int
	// offset is its position in the encoded answer.
	offset int
}

type output struct {
	fhe.PlanOutput

	gain uint64
	// kept is the number of coefficients that are released for one row.
	kept int
}

// New returns the Scheme that rounds the outputs of a face's Plan. The bounds of the outputs are
// those that the manifest declares. For a block it releases as many rows as an answer has room for.
func New(f *face.Face, declared []abi.Output) (*Scheme, error) {
	p, outputs, bits := f.Params, f.Outputs, f.AnswerBits
	if bits < BitsMin || bits > BitsMax {
		return nil, fmt.Errorf("%w: a number has %d to %d bits, not %d", ErrLength, BitsMin, BitsMax,
			bits)
	}
	bounds := make(map[string]int, len(declared))
	for _, d := range declared {
		bounds[d.Name] = d.Bound
	}
	s, bytesMax := &Scheme{params: p, bits: bits, block: f.Block}, answerBytesMax
	if f.Forest != nil {
		s.noise, bytesMax = math.Ldexp(float64(f.Forest.Noise), -forest.Frac), ForestAnswerBytesMax
	}
	if f.IsLong() {
		s.noise, bytesMax = math.Ldexp(float64(f.Noise), -forest.Frac), math.MaxInt
		s.projector = sync.OnceValue(func() *projector { return newProjector(p) })
	}
	for _, o := range outputs {
		out, err := newOutput(p, o, bounds[o.Name])
		if err != nil {
			return nil, err
		}
		delete(bounds, o.Name) // a second output of this name finds no bound
		if f.IsBlock() && o.Packing == abi.PackSlots {
			out.kept = o.Length / f.Block.Rows
		}
		s.outputs = append(s.outputs, out)
	}
	tooMany := func(rows int) bool {
		s.split(rows)
		return rows > 1 && s.AnswerBytes() > bytesMax
	}
	if tooMany(f.Block.Rows) {
		s.split(sort.Search(f.Block.Rows, tooMany) - 1)
	}
	switch {
	case len(outputs) == 0 || len(bounds) > 0:
		return nil, fmt.Errorf("%w: the outputs are not those of the manifest", ErrShape)
	case s.Bits() > AnswerBitsMax:
		return nil, fmt.Errorf("%w: %d numbers of %d bits exceed %d bits", ErrLength, s.Bits()/bits,
			bits, AnswerBitsMax)
	case s.AnswerBytes() > bytesMax:
		return nil, fmt.Errorf("%w: %d outputs of %s exceed %d MiB", ErrLength, len(outputs), p.Name(),
			bytesMax>>20)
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
	if out.gain = max(gain, 1); p.Invariant() { // The projector applies the gain.
		if out.gain = 1 << forest.LongGainBits; gain < out.gain {
			return output{}, fmt.Errorf("%w: the scale of %.64q is too large", ErrShape, o.Name)
		}
	}
	return out, nil
}

// split divides the answer to some rows of a block, or to a single row if rows is 0, into pieces.
func (s *Scheme) split(rows int) {
	s.rows, s.pieces, s.bytes = rows, nil, 0
	pieceBits := AnswerBitsMax
	if s.projector != nil {
		pieceBits = longPieceBits
	}
	for i, o := range s.outputs {
		kept := make([]int, o.kept*max(1, rows))
		for j := range kept {
			if kept[j] = j * s.params.Slots() / o.kept; rows > 0 {
				kept[j] = s.block.Coefficient(s.params, o.PlanOutput, j/o.kept, j%o.kept)
			}
		}
		for part := range slices.Chunk(kept, pieceBits/s.bits) {
			s.pieces = append(s.pieces, piece{i, part, s.bytes})
			s.bytes += rns.PackedBytes(s.params.N(), s.params.Q(0)) + rns.PackedBytes(len(part), 1<<s.bits)
		}
	}
}

// Rows returns the number of a block's rows that an answer has. It is 0 for a Plan for one row.
func (s *Scheme) Rows() int { return s.rows }

// First returns the Scheme that releases only the first rows. It returns [ErrLength] unless rows is
// from 1 to [Scheme.Rows], or both are 0.
func (s *Scheme) First(rows int) (*Scheme, error) {
	if rows < min(1, s.rows) || rows > s.rows {
		return nil, fmt.Errorf("%w: %d rows of a block of %d", ErrLength, rows, s.rows)
	}
	first := *s
	first.split(rows)
	return &first, nil
}

// Bits returns the bits of all numbers of one row's answer.
func (s *Scheme) Bits() int {
	numbers := 0
	for _, o := range s.outputs {
		numbers += o.kept
	}
	return numbers * s.bits
}

// AnswerBytes returns the length of an encoded answer.
func (s *Scheme) AnswerBytes() int { return s.bytes }

// Errors returns, for each output, the most that blinding and opening change one of its values. For
// a forest it includes the noise of encryption.
func (s *Scheme) Errors() map[string]float64 {
	noise := noiseFactor * math.Sqrt(float64(s.params.N()))
	bounds := make(map[string]float64, len(s.outputs))
	for _, o := range s.outputs {
		if s.projector != nil {
			bounds[o.Name] = (s.step()+s.grain())/2/o.unit() + s.slotNoise(o)
			continue
		}
		weight := 1.0
		for j := 1; j < o.kept && s.rows == 0; j++ {
			weight += 2 * math.Cos(math.Pi*float64(j)/float64(2*o.kept))
		}
		bounds[o.Name] = weight*((s.step()+s.grain())/2+noise)/o.unit() + s.noise
	}
	return bounds
}

// FlagRaised reports whether the opened values of a Plan that bootstraps are invalid, because the
// request left a range. It returns false for other Plans, which have no [face.Flag].
func (s *Scheme) FlagRaised(values map[string][]float64) bool {
	if !s.params.Bootstraps() {
		return false
	}
	limit, quiet := face.FlagQuiet+s.Errors()[face.Flag], 0
	for _, v := range values[face.Flag] {
		if math.Abs(v) <= limit {
			quiet++
		}
	}
	return quiet != face.FlagLength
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
		rounded[o.Name] = s.decode(o, coeffs)
		for i, v := range values[o.Name] {
			rounded[o.Name][i] += v
		}
	}
	return rounded
}

// step returns the distance between two rounded coefficients.
func (s *Scheme) step() float64 { return math.Ldexp(float64(s.params.Q(0)), -s.bits) }

// grain returns the distance between two opened coefficients.
func (s *Scheme) grain() float64 { return s.step() / grainsPerStep }

// unit returns the integer that represents the value 1 after the gain.
func (o output) unit() float64 {
	unit, _ := o.Scale.MulInt(o.gain).Float().Float64()
	return unit
}

// decode returns the values of an output. A block has released one number for each.
func (s *Scheme) decode(o output, coeffs []float64) []float64 {
	if s.rows == 0 {
		return o.decode(coeffs)
	}
	unit := o.unit()
	for j := range coeffs {
		coeffs[j] /= unit
	}
	return coeffs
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
