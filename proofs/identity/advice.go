package identity

import (
	"fmt"

	"github.com/cerberus-host/cerberus/fhe"
)

// The words of an [Advice].
const (
	// AdviceVerify: checking a proof takes less than executing the Plan again.
	AdviceVerify = "verify"
	// AdviceVerifyCommitted: so it does once the key set is committed.
	AdviceVerifyCommitted = "verify with committed keys"
	// AdviceRerun: executing again is cheaper. A checker needs an engine for that, and a proof
	// still convinces those who have none.
	AdviceRerun = "re-run"
)

// Advice compares, for one Plan, the ways in which a holder of the inputs can verify a result. The
// figures are microseconds of one core of the machine that docs/benchmarks describes, from counts
// and fixed prices: equal everywhere, and right within a factor of two. Verify is checking a proof,
// VerifyCommitted checking one on a committed key set, and Rerun executing the Plan on the
// reference engine, which runs everywhere.
type Advice struct {
	Verify, VerifyCommitted, Rerun int64
}

// Word returns [AdviceVerify], [AdviceVerifyCommitted] or [AdviceRerun].
func (a Advice) Word() string {
	switch {
	case a.Verify <= a.Rerun:
		return AdviceVerify
	case a.VerifyCommitted <= a.Rerun:
		return AdviceVerifyCommitted
	default:
		return AdviceRerun
	}
}

// The prices, fitted to measured times of verifying proofs and of rerunning their Plans.
const (
	// butterflyPs is a butterfly of the reference engine's transform, in picoseconds, and
	// wordPs any other operation on a residue.
	butterflyPs, wordPs = 1_040, 1_940
	// evalPs is a coefficient of a public polynomial at a point: reading, lifting, adding up.
	evalPs = 2_600
	// projectionPs is an entry of the combined rows of the projection matrix, viewPs one of a
	// view of the powers.
	projectionPs, viewPs = 250_000, 40_000
	// wireNs is a commitment with its projections, pointNs a point that is added up alone.
	wireNs, pointNs = 25_000, 10_000
	// openingNs is the opening's fixed part, openingPs its share of each element.
	openingNs, openingPs = 6_000_000, 3_000_000
)

// The prices of [System.ProveMicros], which must not change.
const (
	// proveBitPs is a committed bit, and proveNs an opening of 8192 elements.
	proveBitPs, proveNs = 18_000, 350_000_000
	// transformPs is a factor's transforms modulo all words, per coefficient, log N and coset.
	transformPs = 1_700
)

// Advise returns the advice for proofs of the newest version of a Plan, under openings of that many
// elements. Errors are those of [Build].
func Advise(plan *fhe.Plan, openingSize int) (Advice, error) {
	s, err := Build(plan, Options{Version: newest})
	if err != nil {
		return Advice{}, fmt.Errorf("advice: %w", err)
	}
	return s.Advise(openingSize)
}

// Advise is [Advise] for the System's Plan. It builds the System for the other way to have keys,
// which takes as long as the first did.
func (s *System) Advise(openingSize int) (Advice, error) {
	other, err := Build(s.Plan, Options{
		CommittedKeys: !s.Options.CommittedKeys, Version: s.Options.Version,
	})
	if err != nil {
		return Advice{}, fmt.Errorf("advice: %w", err)
	}
	a := Advice{
		Verify: s.verifyNs(openingSize) / 1_000, VerifyCommitted: other.verifyNs(openingSize) / 1_000,
		Rerun: rerunPs(s.Plan) / 1_000_000,
	}
	if s.Options.CommittedKeys {
		a.Verify, a.VerifyCommitted = a.VerifyCommitted, a.Verify
	}
	return a, nil
}

// verifyNs is what a verifier of the System takes.
func (s *System) verifyNs(openingSize int) int64 {
	n := int64(s.Plan.Params.N())
	blocks := max(1, n/int64(openingSize))
	keys := int64(0)
	for _, p := range s.Polys[:s.Wires] {
		if p.Committed {
			keys++
		}
	}
	wires := int64(len(s.Polys)-s.Wires) * blocks
	ps := int64(len(s.publicFactors()))*n*evalPs + n*projectionPs +
		int64(len(s.Views))*n*viewPs + int64(openingSize)*openingPs
	return ps/1_000 + wires*wireNs + keys*blocks*pointNs + openingNs
}

// factorAt is a public factor as a verifier evaluates it: once for each scale modulo a prime.
type factorAt struct {
	prime  int
	factor Factor
}

func factorOf(prime int, f Factor) factorAt {
	if f.Scale == 1 {
		prime = 0
	}
	return factorAt{prime, f}
}

// publicFactors returns the factors that are not committed, each once.
func (s *System) publicFactors() map[factorAt]bool {
	seen := make(map[factorAt]bool)
	for _, id := range s.Identities {
		for _, t := range id.Terms {
			for _, f := range t.Factors {
				if !s.Polys[f.Poly].Committed {
					seen[factorOf(id.Prime, f)] = true
				}
			}
		}
	}
	return seen
}

// ProveMicros returns the nominal cost of a proof, in microseconds of one core at fixed prices. It
// is the same on every machine and in every release, because the importer chooses a Brain's
// rotation keys, and thus its Plan and gas, by it. For an estimate of the actual time, use
// ProofTime of package prover.
func (s *System) ProveMicros() int64 {
	factors := make(map[factorAt]bool)
	for _, id := range s.Identities {
		for _, t := range id.Terms {
			if len(t.Factors) == 1 {
				continue
			}
			for _, f := range t.Factors {
				factors[factorOf(id.Prime, f)] = true
			}
		}
	}
	_, committed := s.Committed()
	n, logN := int64(s.Plan.Params.N()), int64(s.Plan.Params.LogN())
	ns := committed*proveBitPs/1_000 + proveNs +
		int64(len(factors))*n*logN*int64(s.HBlocks+1)*transformPs/1_000
	return ns / 1_000
}

// rerunPs is what the reference engine takes for a valid Plan.
func rerunPs(p *fhe.Plan) int64 {
	total := int64(0)
	degree2, extended := make([]bool, p.Registers), p.Extended()
	for _, s := range p.Steps {
		switch s.Op {
		case fhe.StepTensor:
			degree2[s.Out] = true
		case fhe.StepRelin, fhe.StepDecompose, fhe.StepRotate:
		default:
			degree2[s.Out] = degree2[s.A]
		}
		total += stepPs(p, s, degree2[s.Out], extended[s.A])
	}
	return total
}

// stepPs is what one step takes: transforms, and passes over the limbs of a polynomial.
func stepPs(p *fhe.Plan, s fhe.Step, degree2, extended bool) int64 {
	limbs, special := int64(s.Level+1), int64(p.Params.PCount())
	digits := int64(p.Params.Digits(s.Level))
	components := int64(2)
	if degree2 {
		components = 3
	}
	var transforms, passes int64
	decompose := func() {
		transforms += limbs + digits*(limbs+special)
		passes += digits * (limbs + special)
	}
	divide := func() {
		transforms += 2 * (limbs + special)
		passes += 4 * limbs
	}
	switchKeys := func() {
		passes += 2 * digits * (limbs + special)
		divide()
	}
	switch s.Op {
	case fhe.StepTensor:
		passes = 5 * limbs
	case fhe.StepRelin:
		decompose()
		switchKeys()
	case fhe.StepDecompose:
		decompose()
	case fhe.StepRotate:
		if s.B == fhe.NoReg {
			decompose()
		}
		switchKeys()
	case fhe.StepRotateExtended:
		if s.B == fhe.NoReg {
			decompose()
		}
		if extended {
			transforms += limbs + special // of one component
		}
		passes += 2 * (digits + 1) * (limbs + special)
	case fhe.StepModDown:
		divide()
	case fhe.StepRescale:
		transforms, passes = components*(limbs+1), components*limbs
	case fhe.StepDrop:
	default:
		if extended {
			limbs += special
		}
		passes = components * limbs
	}
	n := int64(p.Params.N())
	return transforms*n/2*int64(p.Params.LogN())*butterflyPs + passes*n*wordPs
}
