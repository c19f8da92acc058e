package blind

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// longBlinder blinds long blocks with one score of 16 bits.
func longBlinder(params string) (*Blinder, fhe.PlanOutput) {
	p := must(fhe.ParamsByName(params))
	y := shape("y", p.N(), p.N())
	y.Scale = fhe.ScaleOfInt(p.Q(0)).MulInt(469).DivInt(1000 << forest.LongGainBits)
	f := &face.Face{
		Params: p, Outputs: []fhe.PlanOutput{y}, AnswerBits: 16, Block: squeeze.Block{Rows: p.N()},
	}
	s := must(New(f, []abi.Output{{Name: "y", Length: 1, Bound: 1}}))
	return must(NewBlinder(s, [KeyBytes]byte{8})), y
}

// longOutput encodes a fresh ciphertext as the output of a run, which is never transformed.
func longOutput(b *Blinder, ct fhe.Ciphertext) [][]byte {
	if b.params.TransformedInputs() {
		for _, part := range ct.C {
			b.prime.Inverse(part.Limbs[0], part.Limbs[0])
		}
	}
	return encoded(b.params, ct)
}

// An answer has one number for each counted row, and no two pieces share a mask.
func TestLongBlockReleasesItsRows(t *testing.T) {
	for _, params := range []string{"insecure-10r31", "insecure-10r31d"} {
		t.Run(params, func(t *testing.T) { testReleasedRows(t, params) })
	}
}

func testReleasedRows(t *testing.T, params string) {
	t.Helper()
	b, y := longBlinder(params)
	source, scores := seeded(1), make([]float64, y.Length)
	for i := range scores {
		scores[i] = math.Sin(float64(i * i))
	}
	secret := must(lattigo.GenerateSecret(b.params, source))
	output := longOutput(b, encrypted(secret, y, scores, source))
	zero := must(b.EncryptZero(secret, source))
	masks := make(map[uint64]bool)
	for _, q := range []Question{
		{Rows: 1, Long: true}, {Rows: 48, Long: true}, {Rows: 49, Long: true}, {Rows: 49}, {Rows: 1024, Long: true},
	} {
		q.Zero = zero
		s := must(b.First(q.Rows))
		data := must(b.Blind(&q, output))
		if pieces := (q.Rows + 47) / 48; len(data) != pieces*1024*50/8+2*q.Rows {
			t.Errorf("%d rows have %d bytes", q.Rows, len(data))
		}
		answer := must(s.Parse(data))
		for _, c1 := range answer.c1 {
			if masks[c1[0]] {
				t.Errorf("%d rows: a mask is used twice", q.Rows)
			}
			masks[c1[0]] = true
		}
		for i, v := range must(s.Open(secret, answer))["y"][:q.Rows] {
			grains := v * s.outputs[0].unit() / s.grain()
			if math.Abs(v-scores[i]) > s.Errors()["y"] || math.Abs(grains-math.Round(grains)) > 1e-6 {
				t.Fatalf("%d rows: score %d is %g, want %g", q.Rows, i, v, scores[i])
			}
		}
	}
}

// worstOrder returns the scores of 1 and -1 that move the first released slot the most.
func worstOrder(p *projector) []float64 {
	n := len(p.roots)
	cos, scores := make([]float64, 4*n), make([]float64, n)
	for k := range cos {
		cos[k] = math.Cos(math.Pi * float64(k) / float64(2*n))
	}
	for r, root := range p.roots {
		for j := range n {
			scores[r] += (float64(p.factors[j]) - cos[j]*(2<<forest.LongGainBits)) * cos[j*root&(4*n-1)]
		}
		scores[r] = math.Copysign(1, scores[r])
	}
	return scores
}

// The stated error holds for scores at the ends of their range, but only in a random order.
func TestLongBlockStatesItsError(t *testing.T) {
	params := "insecure-10r31d"
	if slowtest.Asked() {
		params = forest.LongParams
	}
	b, y := longBlinder(params)
	source, scores := seeded(2), worstOrder(b.projector())
	for key := range slowtest.Or(4, 21) {
		secret := must(lattigo.GenerateSecret(b.params, source))
		s := must(b.First(1024))
		q := &Question{Zero: must(b.EncryptZero(secret, source)), Rows: s.rows, Long: true}
		data, largest := must(b.Blind(q, longOutput(b, encrypted(secret, y, scores, source)))), 0.0
		for i, v := range must(s.Open(secret, must(s.Parse(data))))["y"] {
			largest = max(largest, math.Abs(v-scores[i])/s.Errors()["y"])
		}
		if t.Logf("key %d: %.2f of the stated error", key, largest); (largest > 1) != (key == 0) {
			t.Fail()
		}
		rand.New(rand.NewPCG(uint64(key), 0)).Shuffle(len(scores), func(i, j int) {
			scores[i], scores[j] = scores[j], scores[i]
		})
	}
}
