package challenge

import (
	"context"
	"errors"
	"runtime"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// smallRing is for tests that are not about the real one.
const smallRing = "insecure-10-4"

func solverOn(t testing.TB, engine fhe.Engine, params string) (*Solver, Spec) {
	t.Helper()
	p, err := fhe.ParamsByName(params)
	if err != nil {
		t.Fatal(err)
	}
	s := NewSolver(engine, encode.New(), p)
	plan, err := s.Prepare(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return s, Spec{Plan: plan, Seed: [fhe.SeedBytes]byte{1, 2, 3}, Rounds: RoundsMin}
}

func solve(t testing.TB, s *Solver, spec Spec) abi.Digest {
	t.Helper()
	answer, err := s.Solve(t.Context(), spec, nil)
	if err != nil {
		t.Fatal(err)
	}
	return answer
}

// TestGoldens pins the Plan and an answer. Another Plan makes old speeds incomparable with new
// ones, and nodes of both versions unable to measure each other: that is for a release note.
func TestGoldens(t *testing.T) {
	slowtest.Heavy(t)
	for _, c := range []struct{ params, plan, answer string }{
		{
			smallRing,
			"sha256:ed9befa829ddc040b1b84ef3187ae7e6daac5050ddd8869eed56b398d4c7e166",
			"sha256:6b75f3a5cd5bf23cdf5f0c598a9a2bde07f529e57531be1ee2b507953040da62",
		},
		{
			StandardParams,
			"sha256:64e66c4e35825ebfb4cbe8b9e8477b1674e1b00131dab2674168cf36a2e55b2e",
			"sha256:6a78b51ca26e8053dea3f7e73265b66ab9c9e825113ee53bf9c0291ab9003992",
		},
	} {
		t.Run(c.params, func(t *testing.T) {
			s, spec := solverOn(t, lattigo.New(), c.params)
			if got := spec.Plan.String(); got != c.plan {
				t.Errorf("the Plan is %s", got)
			}
			if got := solve(t, s, spec).String(); got != c.answer {
				t.Errorf("the answer is %s", got)
			}
		})
	}
}

// TestPlanDoesWhatMinersDo holds the Plan to its purpose.
func TestPlanDoesWhatMinersDo(t *testing.T) {
	s, _ := solverOn(t, lattigo.New(), smallRing)
	cost := s.plan.Plan().Cost()
	if cost.Tensors == 0 || cost.Relins == 0 || cost.Rotations == 0 || cost.Decompositions == 0 ||
		cost.MulConsts == 0 || cost.Rescales == 0 {
		t.Errorf("the Plan leaves out what Brains need: %+v", cost)
	}
	if keys := len(s.plan.Plan().KeyNeed().Elements()); keys != 1+len(turns()) {
		t.Errorf("the Plan needs %d keys", keys)
	}
}

// TestSameAnswerEverywhere solves with another engine instance and on one core.
func TestSameAnswerEverywhere(t *testing.T) {
	s, spec := solverOn(t, lattigo.New(), smallRing)
	want := solve(t, s, spec)
	if got := solve(t, s, spec); got != want {
		t.Errorf("the second answer is %s instead of %s", got, want)
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	other, _ := solverOn(t, lattigo.New(), smallRing)
	if got := solve(t, other, spec); got != want {
		t.Errorf("the answer on one core is %s instead of %s", got, want)
	}
}

// TestOperandsAreCanonical: engines refuse others, and no two may be alike.
func TestOperandsAreCanonical(t *testing.T) {
	s, spec := solverOn(t, lattigo.New(), smallRing)
	plan := s.plan.Plan()
	keys, err := expandKeys(plan, spec.Seed)
	if err != nil {
		t.Fatal(err)
	}
	if err := keys.Check(); err != nil {
		t.Error(err)
	}
	inputs, err := expandInputs(plan, abi.Digest(spec.Seed))
	if err != nil {
		t.Fatal(err)
	}
	if err := plan.CheckInputs(inputs); err != nil {
		t.Error(err)
	}
	if inputs[0].C[0].Equal(inputs[0].C[1]) || keys.Keys[0].B[0].Equal(keys.Keys[0].B[1]) ||
		keys.Keys[0].B[0].Equal(keys.Keys[1].B[0]) {
		t.Error("operands repeat")
	}
}

// TestChainHasNoShortcut: every round needs all of the output before it.
func TestChainHasNoShortcut(t *testing.T) {
	slowtest.Heavy(t)
	liar := &liar{Engine: lattigo.New(), round: -1}
	s, spec := solverOn(t, liar, smallRing)
	want := solve(t, s, spec)
	if liar.runs != RoundsMin {
		t.Errorf("%d runs for %d rounds", liar.runs, RoundsMin)
	}
	for round := range RoundsMin {
		liar.runs, liar.round = 0, round
		if solve(t, s, spec) == want {
			t.Errorf("one wrong residue in round %d does not matter", round)
		}
	}
	liar.round = -1
	longer := spec
	longer.Rounds++
	after := solve(t, s, longer)
	if after == want {
		t.Error("a round more does not matter")
	}
	// The answer of the longer chain is one round after that of the shorter, with the keys of
	// the first seed: whoever knows an intermediate digest still has to run the rest.
	keys, err := expandKeys(s.plan.Plan(), spec.Seed)
	if err != nil {
		t.Fatal(err)
	}
	loaded, err := liar.LoadKeys(t.Context(), keys)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := round(t.Context(), s.plan, loaded, want); err != nil || got != after {
		t.Errorf("one more round gives %s, %v instead of %s", got, err, after)
	}
	// A table of rounds, made before, is of no use: the keys are new, too.
	restart := spec
	restart.Seed = want
	if solve(t, s, restart) == solve(t, s, Spec{Plan: spec.Plan, Seed: spec.Seed, Rounds: 8}) {
		t.Error("a chain can be joined to one with other keys")
	}
}

// liar is an engine that changes one residue of the result of one round.
type liar struct {
	fhe.Engine

	runs, round int
}

func (l *liar) LoadPlan(ctx context.Context, c *fhe.Compiled) (fhe.LoadedPlan, error) {
	p, err := l.Engine.LoadPlan(ctx, c)
	return &lyingPlan{p, l}, err
}

type lyingPlan struct {
	fhe.LoadedPlan

	liar *liar
}

func (p *lyingPlan) Run(
	ctx context.Context, keys fhe.LoadedKeys, in []fhe.Ciphertext, opts fhe.RunOptions,
) ([]fhe.Ciphertext, error) {
	out, err := p.LoadedPlan.Run(ctx, keys, in, opts)
	if err == nil && p.liar.runs == p.liar.round {
		last := out[0].C[1].Limbs[0]
		last[len(last)-1] ^= 1
	}
	p.liar.runs++
	return out, err
}

func TestSolveRefuses(t *testing.T) {
	s, good := solverOn(t, lattigo.New(), smallRing)
	for name, change := range map[string]func(*Spec){
		"another Plan":    func(c *Spec) { c.Plan[0] ^= 1 },
		"no rounds":       func(c *Spec) { c.Rounds = 0 },
		"too many rounds": func(c *Spec) { c.Rounds = RoundsMax + 1 },
	} {
		spec := good
		change(&spec)
		if _, err := s.Solve(t.Context(), spec, nil); !errors.Is(err, ErrSpec) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestSolveStops between rounds, and rests before each.
func TestSolveStops(t *testing.T) {
	s, spec := solverOn(t, lattigo.New(), smallRing)
	spec.Rounds = RoundsMax
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	rests := 0
	_, err := s.Solve(ctx, spec, func(context.Context) error {
		if rests++; rests == 3 {
			cancel()
		}
		return nil
	})
	if !errors.Is(err, context.Canceled) || rests != 3 {
		t.Errorf("%v after %d rests", err, rests)
	}
}

func TestRounds(t *testing.T) {
	for speed, want := range map[uint64]uint32{
		0: RoundsMin, 1: RoundsMin, 4000: 4, 4001: 5, 9800: 10, 512000: 512, 1 << 63: RoundsMax,
		1<<64 - 1: RoundsMax,
	} {
		if got := Rounds(speed); got != want {
			t.Errorf("%d rounds at speed %d, not %d", got, speed, want)
		}
	}
}
