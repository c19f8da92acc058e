package challenge

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

const (
	// RoundsMin is the least number of rounds of a challenge, and that of a miner's first:
	// less than a second on one core of 2023.
	RoundsMin = 4
	// RoundsMax is the most that a challenge may ask for, and bounds the validator's CPU work when
	// it measures a miner with faster hardware.
	RoundsMax = 512

	inputDomain = "cerberus/challenge/input/v1"
	keyDomain   = "cerberus/challenge/key/v1"
)

// Spec describes the computation of a challenge.
type Spec struct {
	// Plan is the digest of the Plan of one round.
	Plan abi.Digest
	// Seed is expanded into the keys and the inputs of the first round.
	Seed [fhe.SeedBytes]byte
	// Rounds is the number of rounds, [RoundsMin] to [RoundsMax].
	Rounds uint32
}

// Rounds returns how many rounds take about a second at a speed in rounds per thousand
// seconds, as the log has it; 0 stands for a miner that was never measured.
func Rounds(speedMilli uint64) uint32 {
	return uint32(max((min(speedMilli, 1000*RoundsMax)+999)/1000, RoundsMin))
}

// Solver computes answers on one engine. It is safe for concurrent use.
type Solver struct {
	engine  fhe.Engine
	encoder fhe.ConstantEncoder
	params  *fhe.Params

	mu   sync.Mutex
	plan fhe.LoadedPlan
}

// NewSolver returns a solver of the standard challenge for a parameter set of at least four
// primes: that of [StandardParams], except in tests. All nodes of a cluster need the same. It
// computes nothing yet.
func NewSolver(engine fhe.Engine, encoder fhe.ConstantEncoder, params *fhe.Params) *Solver {
	return &Solver{engine: engine, encoder: encoder, params: params}
}

// Prepare compiles and loads the Plan of a round, which is done once and takes part of a
// second, and returns the Plan's digest. A miner prepares before it is asked, as it has the
// Plans of its Brains. Errors are those of the compiler, and [fhe.ErrUnsupported] if the
// engine cannot run the parameter set.
func (s *Solver) Prepare(ctx context.Context) (abi.Digest, error) {
	plan, err := s.load(ctx)
	if err != nil {
		return abi.Digest{}, fmt.Errorf("prepare for challenges: %w", err)
	}
	return plan.Plan().Digest(), nil
}

func (s *Solver) load(ctx context.Context) (fhe.LoadedPlan, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.plan != nil {
		return s.plan, nil
	}
	if err := s.engine.Supports(s.params); err != nil {
		return nil, err
	}
	prog, err := record(s.params)
	if err != nil {
		return nil, err
	}
	// All nodes need the same Plan, and speeds stay comparable only if no better compiler changes
	// it: it is the baseline, with the one pass that makes it do what Brains do.
	without := slices.DeleteFunc(squeeze.Passes(), func(p squeeze.Pass) bool {
		return p == squeeze.PassHoist
	})
	compiled, err := squeeze.CompileWith(prog, fhe.Model{}, s.encoder,
		squeeze.Options{Version: squeeze.Version4, Without: without})
	if err != nil {
		return nil, err
	}
	s.plan, err = s.engine.LoadPlan(ctx, compiled)
	return s.plan, err
}

// Solve returns the answer: the digest of the last round's outputs. Its memory does not grow with
// the rounds. rest, if not nil, is called before every round, for the caller to yield to other
// work; an error of it ends the computation.
//
// It returns [ErrSpec] for a challenge that it cannot answer, the context's error if that ended it,
// and otherwise the engine's error, a panic included.
func (s *Solver) Solve(
	ctx context.Context, spec Spec, rest func(context.Context) error,
) (answer abi.Digest, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			answer, err = abi.Digest{}, fmt.Errorf("solve a challenge: panic: %v", cause)
		}
	}()
	plan, err := s.load(ctx)
	if err != nil {
		return abi.Digest{}, fmt.Errorf("solve a challenge: %w", err)
	}
	if err := check(spec, plan.Plan()); err != nil {
		return abi.Digest{}, err
	}
	keys, err := expandKeys(plan.Plan(), spec.Seed)
	if err != nil {
		return abi.Digest{}, fmt.Errorf("solve a challenge: %w", err)
	}
	loaded, err := s.engine.LoadKeys(ctx, keys)
	if err != nil {
		return abi.Digest{}, fmt.Errorf("solve a challenge: load keys: %w", err)
	}
	chain := abi.Digest(spec.Seed)
	for i := range spec.Rounds {
		if rest != nil {
			if err := rest(ctx); err != nil {
				return abi.Digest{}, err
			}
		}
		if chain, err = round(ctx, plan, loaded, chain); err != nil {
			return abi.Digest{}, fmt.Errorf("solve a challenge: round %d: %w", i, err)
		}
	}
	return chain, nil
}

func check(spec Spec, plan *fhe.Plan) error {
	if own := plan.Digest(); spec.Plan != own {
		return fmt.Errorf("%w: it uses Plan %s, but this node has Plan %s", ErrSpec,
			spec.Plan.Short(), own.Short())
	}
	if spec.Rounds < RoundsMin || spec.Rounds > RoundsMax {
		return fmt.Errorf("%w: %d rounds, want %d to %d", ErrSpec, spec.Rounds, RoundsMin,
			RoundsMax)
	}
	return nil
}

// round executes the Plan on the inputs of a seed and returns the seed of the next round: the
// digest of the canonical bytes of the output. So nobody can begin a round before the one
// before it has ended.
func round(
	ctx context.Context, plan fhe.LoadedPlan, keys fhe.LoadedKeys, seed abi.Digest,
) (abi.Digest, error) {
	inputs, err := expandInputs(plan.Plan(), seed)
	if err != nil {
		return abi.Digest{}, err
	}
	outputs, err := fhe.Execute(ctx, plan, keys, inputs, fhe.RunOptions{})
	if err != nil {
		return abi.Digest{}, err
	}
	return fhe.CiphertextsDigest(plan.Plan().Params, outputs)
}

// expandInputs returns operands for all inputs of a Plan. They are uniform residues, which are
// ciphertexts to every engine and encrypt nothing that anybody knows.
func expandInputs(p *fhe.Plan, seed abi.Digest) ([]fhe.Ciphertext, error) {
	var out []fhe.Ciphertext
	for _, in := range p.Inputs {
		for range in.Count {
			ct := fhe.Ciphertext{
				Packing: in.Packing, Length: in.Length, Period: in.Period, Level: in.Level,
				Scale: in.Scale,
			}
			for c := range ct.C {
				var err error
				ct.C[c], err = expand(p.Params.N(), p.Params.Moduli(in.Level), seed, inputDomain,
					uint64(len(out)), uint64(c))
				if err != nil {
					return nil, err
				}
			}
			out = append(out, ct)
		}
	}
	return out, nil
}

// expandKeys returns uniform residues in the place of the keys that a Plan needs. The first
// half of each key is what [fhe.KeySet.ExpandA] makes of the seed.
func expandKeys(p *fhe.Plan, seed [fhe.SeedBytes]byte) (*fhe.KeySet, error) {
	params := p.Params
	k := &fhe.KeySet{Params: params, Seed: seed}
	for _, g := range p.KeyNeed().Elements() {
		key := fhe.EvalKey{Galois: g}
		for d := range params.Digits(params.MaxLevel()) {
			b, err := expand(params.N(), params.ModuliQP(), seed, keyDomain, g, uint64(d))
			if err != nil {
				return nil, err
			}
			key.B = append(key.B, b)
		}
		k.Keys = append(k.Keys, key)
	}
	return k, nil
}

func expand(
	n int, moduli []uint64, seed [fhe.SeedBytes]byte, domain string, index ...uint64,
) (fhe.Poly, error) {
	p := fhe.NewPoly(n, len(moduli))
	for i, q := range moduli {
		if err := rns.ExpandUniform(p.Limbs[i], q, seed, domain, index...); err != nil {
			return fhe.Poly{}, fmt.Errorf("expand operand: %w", err)
		}
	}
	return p, nil
}
