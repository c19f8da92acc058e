package face

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/planmem"
)

// A client cannot check the ranges of a sealed Brain that bootstraps, so the Brain computes a range
// flag under encryption. An overflow makes each of its numbers random within the modulus, which is
// why there are several, and why they must be far below their bound to pass.
const (
	// Flag is the name of the output.
	Flag = "range_flag"
	// FlagLength and FlagBound are its length and declared bound.
	FlagLength = 4
	FlagBound  = 16
	// FlagBits is the precision of the answers of such a Brain.
	FlagBits = 12
	// FlagQuiet bounds the flag's numbers for a request within all ranges.
	FlagQuiet = float64(FlagBound) / (1 << FlagBits)
	// FlagAlarm is a value that no rounding lets pass, even after FlagQuiet is subtracted.
	FlagAlarm = 24 * FlagQuiet
)

// FlagOutput returns the manifest's entry for the range flag.
func FlagOutput() abi.Output { return abi.Output{Name: Flag, Length: FlagLength, Bound: FlagBound} }

// Cost is the author's estimate for one run of a Plan that bootstraps or has a forest. It is
// rounded up coarsely, so that it says little about the weights.
type Cost struct {
	Megabytes int64 `json:"megabytes"`
	Steps     int64 `json:"steps"`
}

// costMax bounds both fields of a [Cost].
const costMax = 1 << 32

func costOf(plan *fhe.Plan) Cost {
	if plan.Params.Forests() || plan.Params.Invariant() {
		return forestCost(plan)
	}
	if !plan.Params.Bootstraps() {
		return Cost{}
	}
	up := func(n, unit int64) int64 { return (n/unit + 1) * unit }
	return Cost{
		Megabytes: up(planmem.Megabytes(planmem.Run(plan)), 100),
		Steps:     up(squeeze.Work(plan)/squeeze.StepWork, 100_000),
	}
}

// MemberMegabytes returns the --memory-bytes that a member needs; seals get two fifths.
func (c Cost) MemberMegabytes() int64 { return (5*c.Megabytes + 1) / 2 }

func (c Cost) check(p *fhe.Params) error {
	stated := p.Bootstraps() || p.Forests() || p.Invariant()
	if stated && min(c.Megabytes, c.Steps) > 0 && max(c.Megabytes, c.Steps) <= costMax ||
		!stated && c == (Cost{}) {
		return nil
	}
	return fmt.Errorf("the cost is invalid for %s", p.Name())
}

// checkFlag refuses a Brain that bootstraps without a range flag.
func (f *Face) checkFlag(m *abi.Manifest) error {
	declared := slices.ContainsFunc(m.Outputs, func(o abi.Output) bool {
		return o.Name == Flag && o.Length == FlagLength && o.Bound == FlagBound
	})
	if !m.Bootstraps() && !f.Params.Bootstraps() ||
		declared && f.AnswerBits == FlagBits && !f.IsBlock() {
		return nil
	}
	return fmt.Errorf("%w: a Brain that bootstraps cannot be sealed without the range flag of `brain "+
		"import --one-round --sealed`, because clients need its model to check ranges; remove "+
		"model.sealed and register it", ErrFace)
}
