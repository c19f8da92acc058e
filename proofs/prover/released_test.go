package prover

import (
	"fmt"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
)

// periodic is a Plan with sparse constants in every role: added, rotated, and multiplied by inputs,
// by key switches and by each other. One constant has a coefficient off its gap.
func periodic(t testing.TB, p *fhe.Params) *fhe.Compiled {
	t.Helper()
	b := fhetest.NewPlanBuilder(p, abi.PackSlots)
	x := b.Input(p.MaxLevel(), fhetest.HalfBits(p))
	with := func(op fhe.StepOp, r fhe.Reg, gap int, strays ...int) fhe.Reg {
		return b.Do(fhe.Step{Op: op, A: r, Const: prooftest.Sparse(t, b, r, gap, strays...)})
	}
	rotated := b.Rotate(with(fhe.StepAddConst, x, 32), fhe.NoReg, p.GaloisElement(1))
	sum := with(fhe.StepMulConst, x, 64, p.N()-1)
	for _, gap := range []int{2, 16, 128} {
		sum = b.Binary(fhe.StepAdd, sum, with(fhe.StepMulConst, rotated, gap))
	}
	b.Output(b.Unary(fhe.StepRescale, with(fhe.StepAddConst, sum, 4)))
	return b.Compiled()
}

// TestReleasedVersionBytes compares proofs with those of release 43a815d, which transformed every
// factor at full length and in the same words. The ring is the smallest with short transforms.
func TestReleasedVersionBytes(t *testing.T) {
	params, setup := prooftest.Params(t, 11, 2, 1), prooftest.Clear(t, 256)
	pool := cores.New(2)
	defer pool.Close()
	for version, want := range map[identity.Version]string{
		1: "sha256:76ecc9da1dfb34694d035fdad2d05ac42759cf01f7edc595ac51083e1b2be4fa",
		2: "sha256:289230700814084b55544a067ddeaa120e4d1c16a5fe914c65df6d3581578ecf",
	} {
		r := execute(t, periodic(t, params), setup, 1, identity.Options{Version: version})
		prove := func(t *testing.T, cfg Config) {
			t.Helper()
			cfg.Setup = setup
			proof, _, err := newProver(t, cfg).Prove(t.Context(), r)
			if got := abi.SumDigest(proof).String(); err != nil || got != want {
				t.Errorf("version %d: digest %s, error %v", version, got, err)
			}
		}
		prooftest.EachPath(t, func(t *testing.T) {
			t.Helper()
			prove(t, Config{})
		})
		// The first limit keeps nothing, the second some of the factors and transforms.
		memory := []int64{1, 12 * 8 * int64(params.N())}[version-1]
		t.Run(fmt.Sprint(memory, " bytes"), func(t *testing.T) {
			prove(t, Config{MemoryMax: memory, Cores: pool})
		})
	}
}
