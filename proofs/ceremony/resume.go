package ceremony

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/proofs/opening"
)

// State is the progress of a ceremony at some time.
type State string

// The states of a ceremony.
const (
	// StateOpen means that the current phase accepts contributions.
	StateOpen State = "open"
	// StateClosed means that the deadline has passed and the phase awaits [Finish].
	StateClosed State = "closed"
	// StateFailed means that the deadline has passed without the required contributions. The
	// ceremony cannot end, but [InitFrom] can reuse a finished phase 1.
	StateFailed State = "failed"
	// StateEnded means that the ceremony has produced its setup.
	StateEnded State = "ended"
)

// Describe reads a ceremony and checks its signatures and rules, but not its arithmetic, which
// takes much longer. The report lacks Setup and Powers. Only [Verify] is a reason for trust.
func Describe(folder string) (*Report, error) {
	t, err := load(folder)
	if err != nil {
		return nil, err
	}
	return t.report(), nil
}

// State returns the ceremony's state at a time.
func (r *Report) State(now time.Time) State {
	switch {
	case r.Phase == 0:
		return StateEnded
	case now.Before(r.Deadline()):
		return StateOpen
	case r.Shortfall() != nil:
		return StateFailed
	default:
		return StateClosed
	}
}

// Deadline returns the end of the current phase.
func (r *Report) Deadline() time.Time { return r.Rules.end(r.Phase) }

// Shortfall returns [ErrTooFew] or [ErrOperators] if the current phase lacks contributions.
func (r *Report) Shortfall() error {
	if r.Phase == 0 {
		return nil
	}
	var list []Contribution
	for _, c := range r.Contributions {
		if c.Phase == r.Phase {
			list = append(list, c)
		}
	}
	return r.Rules.checkSigners(r.Phase, list)
}

// InitFrom starts a ceremony at phase 2, with the finished phase 1 of an earlier one. It verifies
// that phase, including that the new rules' operators were not its only contributors, and ignores
// the earlier phase 2. Rules.Source is set here, and Size and Operators default to the earlier
// ones. Otherwise it is like [Init] with imported powers.
func InitFrom(
	ctx context.Context, folder string, rules Rules, earlier string, onProgress opening.Progress,
) error {
	t, err := loadRules(earlier)
	if err != nil {
		return err
	}
	rules.Size, rules.Source = cmp.Or(rules.Size, t.rules.Size), t.rules.Source
	if len(rules.Operators) == 0 {
		rules.Operators = t.rules.Operators
	}
	if !t.rules.imported() {
		if err := t.loadPhase(1, map[string]bool{}); err != nil {
			return err
		}
		if t.phase() == 1 {
			return fmt.Errorf("%w: phase 1 of %s has not been finished, so it cannot be reused",
				ErrRules, earlier)
		}
		if err := rules.checkSigners(1, t.list[0]); err != nil {
			return err
		}
		rules.Source = "phase 1 of an earlier ceremony, whose file beacon1 has the digest " +
			t.head.String()
	}
	powers, err := t.powers(ctx, t.newProgress(onProgress))
	if err != nil {
		return err
	}
	file, err := encodePowers(powers)
	if err != nil {
		return err
	}
	return Init(ctx, folder, rules, bytes.NewReader(file), onProgress)
}
