package blind

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// blockOfPieces returns a Blinder, a question and outputs that have several pieces each.
func blockOfPieces(params string) (*Blinder, *Question, [][]byte) {
	p := must(fhe.ParamsByName(params))
	q := &Question{Inputs: []abi.Digest{{3}}, Zero: uniformZero(p, 5, true), Rows: 40}
	if p.Invariant() {
		b, y := longBlinder(params)
		q.Rows, q.Long = 100, true
		return b, q, encoded(p, uniform(p, y, 6))
	}

	y, z := shape("y", 64, 64), shape("z", 64, 64)
	y.Scale, z.Scale = fhe.ScaleOfBits(20), fhe.ScaleOfBits(25)
	f := &face.Face{
		Params: p, Outputs: []fhe.PlanOutput{y, z}, AnswerBits: 16, Block: squeeze.Block{Rows: 64},
	}
	declared := []abi.Output{{Name: "y", Length: 1, Bound: 8}, {Name: "z", Length: 1, Bound: 8}}
	b := must(NewBlinder(must(New(f, declared)), [KeyBytes]byte{8}))
	return b, q, encoded(p, uniform(p, y, 6), uniform(p, z, 7))
}

// TestEveryKernelGivesTheKnownAnswers has first primes of 31 to 50 bits, and both kinds of ring.
// The digests are those of release 37272c9, which used no vector kernels in the standard ring.
func TestEveryKernelGivesTheKnownAnswers(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for _, c := range []struct{ params, answer, values string }{
		{"ckks-13", "4d584982e9c9631b", "9d3cede45493b7ad"},
		{"ckks-14s26", "fd95c787aad45ce0", "aa1f2995549de24c"},
		{"ckks-14s30", "53db1cf61783768a", "f109a78f194fbf24"},
		{"ckks-16", "c654ba506c29c7a1", "fb3740f5a4e4c98c"},
		{"insecure-10r31", "6b1955a8accd14de", "29dd70899c820c91"},
		{"insecure-10r31d", "0e26af149e3265fe", "821d83c155a0a594"},
	} {
		var s *Scheme
		var answer []byte
		for i, path := range kernel.Paths() {
			t.Setenv(kernel.PathVariable, string(path))
			runtime.GOMAXPROCS(1 + 2*i)

			b, q, outputs := blockOfPieces(c.params)
			s, answer = must(b.First(q.Rows)), must(b.Blind(q, outputs))
			if got := shortDigest(answer); got != c.answer {
				t.Errorf("%s on %s: the answer has the digest %s", c.params, path, got)
			}
		}

		secret := must(lattigo.GenerateSecret(s.params, seeded(1)))
		values := must(s.Open(secret, must(s.Parse(answer))))
		if got := shortDigest(fmt.Append(nil, values)); got != c.values {
			t.Errorf("%s: the values have the digest %s", c.params, got)
		}
	}
}

func shortDigest(data []byte) string {
	sum := abi.SumDigest(data)
	return fmt.Sprintf("%x", sum[:8])
}

func BenchmarkBlindBlock(b *testing.B) {
	blinder, q, outputs := blockOfPieces("ckks-13")
	for b.Loop() {
		must(blinder.Blind(q, outputs))
	}
}

func BenchmarkOpenBlock(b *testing.B) {
	blinder, q, outputs := blockOfPieces("ckks-13")
	s, answer := must(blinder.First(q.Rows)), must(blinder.Blind(q, outputs))
	secret := must(lattigo.GenerateSecret(s.params, seeded(1)))
	for b.Loop() {
		must(s.Open(secret, must(s.Parse(answer))))
	}
}
