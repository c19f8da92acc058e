package blind

import (
	"errors"
	"math"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// blockBlinder blinds blocks of 64 rows with 3 scores of 12 bits.
func blockBlinder(params string) (*Blinder, fhe.PlanOutput) {
	y := shape("y", 3*64, 4*64)
	f := &face.Face{
		Params: must(fhe.ParamsByName(params)), Outputs: []fhe.PlanOutput{y}, AnswerBits: 12,
		Block: squeeze.Block{Rows: 64},
	}
	s := must(New(f, []abi.Output{{Name: "y", Length: 3, Bound: 8}}))
	return must(NewBlinder(s, [KeyBytes]byte{8})), y
}

// TestBlockReleasesItsRows checks that an answer has the scores of the counted rows, in pieces of
// at most AnswerBitsMax bits, and no other bits.
func TestBlockReleasesItsRows(t *testing.T) {
	b, y := blockBlinder(testParams)
	p, source := b.params, seeded(1)
	secret, coeffs := must(lattigo.GenerateSecret(p, source)), make([]float64, p.N())
	score := func(row, k int) float64 { return float64(row)/10 - float64(k) }
	for i := range 3 * 64 {
		coeffs[b.block.Coefficient(p, y, i/3, i%3)] = score(i/3, i%3)
	}
	ct := encrypted(secret, fhe.PlanOutput{Packing: abi.PackCoeffs, Length: p.N(), Scale: y.Scale},
		coeffs, source)
	ct.Packing, ct.Length, ct.Period = y.Packing, y.Length, y.Period
	for _, rows := range []int{1, 7, 8, 64} {
		s := must(b.First(rows))
		q := &Question{Zero: must(s.EncryptZero(secret, source)), Rows: rows}
		data := must(b.Blind(q, encoded(p, ct)))
		answer := must(s.Parse(data))
		pieces := (3*rows + 20) / 21
		// Each piece ends at a whole byte.
		if rest := 8 * (len(data) - pieces*rns.PackedBytes(p.N(), p.Q(0))); rest < 36*rows ||
			rest >= 36*rows+8*pieces || len(answer.c1) != pieces {
			t.Errorf("%d rows have %d pieces and %d bits beside c1", rows, len(answer.c1), rest)
		}
		got := must(s.Open(secret, answer))["y"]
		for i, v := range got {
			if math.Abs(v-score(i/3, i%3)) > s.Errors()["y"] || len(got) != 3*rows {
				t.Fatalf("%d rows: score %d of %d is %g", rows, i, len(got), v)
			}
		}
	}
	for _, rows := range []int{0, 65, -1} {
		q := &Question{Zero: uniformZero(p, 2, true), Rows: rows}
		if _, err := b.Blind(q, encoded(p, ct)); !errors.Is(err, ErrLength) {
			t.Errorf("%d rows: %v", rows, err)
		}
	}
}

// TestOpenRounds checks that no digit below 1/64 of a step leaves Open. With all digits, each score
// would be an exact linear equation in the secret key.
func TestOpenRounds(t *testing.T) {
	b, y := blockBlinder(testParams)
	p, source := b.params, seeded(2)
	secret := must(lattigo.GenerateSecret(p, source))
	ct := encrypted(secret, fhe.PlanOutput{Packing: abi.PackCoeffs, Length: p.N(), Scale: y.Scale},
		make([]float64, p.N()), source)
	ct.Packing, ct.Length, ct.Period = y.Packing, y.Length, y.Period
	q := &Question{Zero: must(b.EncryptZero(secret, source)), Rows: 64}
	for i, v := range must(b.Open(secret, must(b.Parse(must(b.Blind(q, encoded(p, ct)))))))["y"] {
		grains := v * b.outputs[0].unit() / b.step() * 64
		if math.Abs(grains-math.Round(grains)) > 1e-9 || v == 0 && math.Signbit(v) ||
			math.Abs(v) > b.Errors()["y"] {
			t.Fatalf("score %d is %g, or %g times 1/64 of a step", i, v, grains)
		}
	}
}

// TestPiecesShareNoMask blinds one output for several numbers of rows. Equal masks would give an
// equal c1. A c1 of the client's choice must not show through any of them.
func TestPiecesShareNoMask(t *testing.T) {
	b, y := blockBlinder(testParams)
	ct := uniform(b.params, y, 1)
	ct.C[1] = fhe.NewPoly(b.params.N(), 1)
	seen := [][]uint64{ct.C[1].Limbs[0]}
	for _, rows := range []int{20, 21, 64} {
		q := &Question{Zero: uniformZero(b.params, 2, true), Rows: rows}
		for i, c1 := range must(must(b.First(rows)).Parse(must(b.Blind(q, encoded(b.params, ct))))).c1 {
			if slices.ContainsFunc(seen, func(other []uint64) bool { return other[0] == c1[0] }) {
				t.Errorf("piece %d of %d rows has the mask of another", i, rows)
			}
			seen = append(seen, c1)
		}
	}
}

// TestKnownBlockAnswer pins the bytes, on which members of different releases must agree.
func TestKnownBlockAnswer(t *testing.T) {
	b, y := blockBlinder(testParams)
	q := &Question{Inputs: []abi.Digest{{3}}, Zero: uniformZero(b.params, 5, true), Rows: 20}
	answer := must(b.Blind(q, encoded(b.params, uniform(b.params, y, 6))))
	const want = "sha256:4033532d4263329983a9f8f94f1a3a04c4d3e6aa5bcadb6ce66d75e4548c9803"
	if got := q.Statement(abi.Digest{9}, answer).String(); got != want {
		t.Errorf("the statement is %s, want %s", got, want)
	}
}

func TestBlockFitsAMessage(t *testing.T) {
	if b, _ := blockBlinder("ckks-16"); b.Rows() >= 64 || b.AnswerBytes() > answerBytesMax {
		t.Errorf("an answer has %d rows and %d bytes", b.Rows(), b.AnswerBytes())
	}
}

// An unblinded output reveals the model, and so does a mask together with its answer.
func TestBlindWipesItsWorkspace(t *testing.T) {
	b, q, outputs := blockOfPieces(testParams)
	for name, second := range map[string][]byte{"valid": outputs[1], "invalid": nil} {
		w := new(workspace)
		_, err := b.blindIn(w, q, [][]byte{outputs[0], second})
		if (err == nil) != (name == "valid") || len(w.outputs) == 0 {
			t.Fatalf("%s second output: %d outputs were parsed: %v", name, len(w.outputs), err)
		}

		var left []uint64
		for _, c := range w.outputs {
			left = slices.Concat(left, c.C[0].Limbs[0], c.C[1].Limbs[0])
		}
		for _, s := range w.seats {
			left = slices.Concat(left, s.u, s.e, s.c0, s.c1)
		}
		if slices.Max(left) != 0 {
			t.Errorf("%s second output: secrets remain in memory", name)
		}
	}
}

func TestOpenRefusesAnUnusableKey(t *testing.T) {
	b, q, outputs := blockOfPieces(testParams)
	s := must(b.First(q.Rows))
	answer := must(s.Parse(must(b.Blind(q, outputs))))

	wiped := must(lattigo.GenerateSecret(b.params, seeded(1)))
	wiped.Wipe()
	foreign := must(lattigo.GenerateSecret(must(fhe.ParamsByName("insecure-10r31")), seeded(1)))
	for name, secret := range map[string]*lattigo.SecretKey{"wiped": wiped, "foreign": foreign} {
		if _, err := s.Open(secret, answer); !errors.Is(err, lattigo.ErrSecret) {
			t.Errorf("a %s key: %v", name, err)
		}
	}
}
