package studies

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// GrantState says what became of a ballot.
type GrantState string

// The states of a ballot. Once a study is complete, its state rests on the signatures of all
// aggregators; until then it is the node's word.
const (
	// GrantUnsent is a ballot that is on disk and not in the log.
	GrantUnsent GrantState = "unsent"
	// GrantSent is a ballot in the log of a study that is not complete.
	GrantSent GrantState = "sent"
	// GrantWithdrawn is a ballot that was left out at the person's request.
	GrantWithdrawn GrantState = "withdrawn"
	// GrantCounted is a ballot in the result.
	GrantCounted GrantState = "counted"
	// GrantRefused is a ballot that an aggregator refused.
	GrantRefused GrantState = "refused"
	// GrantDropped is a ballot that a node acknowledged, and that is missing from the list.
	GrantDropped GrantState = "dropped"
	// GrantIgnored is a ballot that is still in the list although the person withdrew it.
	GrantIgnored GrantState = "withdrawal_ignored"
	// GrantFailed is a ballot of a study that ended without a result.
	GrantFailed GrantState = "no_result"
	// GrantUnknown is a ballot of a study that the cluster removed before the person saw its outcome.
	GrantUnknown GrantState = "unknown"
)

// CollectWarning must be shown before [Person.Collect].
const CollectWarning = "Collecting moves your pay from each study's anonymous address to one " +
	"account. The cluster then knows that this account's owner took part in these studies, and " +
	"which ballot is yours. It still cannot read your answers, but all aggregators together could."

// A Grant is a ballot that a person gave.
type Grant struct {
	// Ref is NAME@DIGEST.
	Ref     string    `json:"study"`
	Name    string    `json:"name"`
	Purpose string    `json:"purpose"`
	Ends    time.Time `json:"ends"`
	// Readers are the owner and the aggregators.
	Readers []abi.Address     `json:"readers"`
	Answers map[string]string `json:"answers"`
	State   GrantState        `json:"state"`
	// Says is State as a sentence.
	Says     string `json:"says"`
	CanLeave bool   `json:"can_leave"`
	// Address signs and is paid in this study only.
	Address abi.Address `json:"address"`
	// Pay is the promised amount, and Earned the amount that was paid. Uncollected is still at
	// Address, and Held is the part of that which cannot be collected yet. All are in units.
	Pay         string `json:"pay"`
	Earned      string `json:"earned"`
	Uncollected string `json:"uncollected"`
	Held        string `json:"held"`
}

// Grants returns the person's ballots in this cluster, those with the latest end first.
func (p *Person) Grants(ctx context.Context) (grants []*Grant, err error) {
	err = p.eachBallot(ctx, nil, func(s *Session, b *ballot) error {
		g, err := s.grant(ctx, b)
		grants = append(grants, g)
		return err
	})
	if err != nil {
		return nil, err
	}
	return grants, nil
}

// eachBallot calls use, under each ballot's own address, for the ballots that refs name, or for all
// in this cluster.
func (p *Person) eachBallot(
	ctx context.Context, refs []string, use func(*Session, *ballot) error,
) error {
	list, err := p.store.ballots(ctx)
	if len(refs) > 0 {
		list = make([]*ballot, len(refs))
		for i := 0; i < len(refs) && err == nil; i++ {
			list[i], err = p.findBallot(ctx, refs[i])
		}
	}
	if len(list) == 0 || err != nil {
		return err
	}
	var cluster string
	err = p.as(nil, func(s *Session) (err error) {
		cluster, err = s.cluster(ctx)
		return err
	})
	for _, b := range list {
		if err == nil && b.Cluster == cluster {
			err = p.asVoter(ctx, b, func(s *Session) error { return use(s, b) })
		}
	}
	return err
}

// grant reads the state and the pay of a ballot. The session has the ballot's address.
func (s *Session) grant(ctx context.Context, b *ballot) (*Grant, error) {
	state, err := s.ballotState(ctx, b)
	if err != nil {
		return nil, err
	}
	free, held, err := s.balance(ctx, b)
	if err != nil {
		return nil, err
	}
	open := b.Outcome == "" && s.Now().Before(b.Ends)
	return &Grant{
		Ref: b.ref(), Name: b.Name, Purpose: b.Purpose, Ends: b.Ends, Readers: b.Readers,
		Answers: b.Answers, State: state, Says: describeState(state, b, open),
		CanLeave: open && state != GrantWithdrawn && state != GrantUnknown, Address: s.Client.Address(),
		Pay: b.Pay.String(), Earned: b.Earned.String(), Uncollected: (free + held).String(),
		Held: held.String(),
	}, nil
}

// ballotState finds out what became of a ballot, and stores the outcome of a study that is over.
func (s *Session) ballotState(ctx context.Context, b *ballot) (GrantState, error) {
	// That a study failed can be the node's word alone, so it is read again.
	if b.Outcome != "" && b.Outcome != GrantFailed {
		return b.Outcome, nil
	}
	st := &Study{Study: &protocol.Study{Digest: b.Study}}
	err := s.Refresh(ctx, st)
	state := GrantFailed
	switch {
	case errors.Is(err, ErrUnknown) && b.Outcome == "":
		return GrantUnknown, nil
	case errors.Is(err, ErrUnknown):
		return b.Outcome, nil
	case err != nil:
		return "", err
	case st.Complete():
		if state, err = s.finalState(ctx, st, b); err != nil {
			return "", err
		}
	case !st.Ended():
		own := st.Node.GetOwn()
		withdrawn := len(own.GetWithdrawalSignature()) > 0
		return b.state(own != nil && !withdrawn, withdrawn, GrantSent), nil
	}
	if state == b.Outcome {
		return state, nil
	}
	return state, s.Store.changeBallot(ctx, b, func() { b.Outcome, b.Blob = state, nil })
}

// finalState looks for a ballot in the list that all aggregators signed with their shares. It
// relies on none of the node's flags.
func (s *Session) finalState(ctx context.Context, st *Study, b *ballot) (GrantState, error) {
	if _, err := s.Contributions(ctx, st, false); err != nil {
		return "", err
	}
	counted, err := st.Counted(&st.Log)
	if err != nil {
		return "", stepError(st, err)
	}
	me := s.Client.Address()
	mine := func(c protocol.Contribution) bool { return c.Contributor == me }
	listed := slices.ContainsFunc(st.Log.Contributions, mine)
	if listed && !slices.ContainsFunc(counted, mine) {
		return GrantRefused, nil
	}
	// Another copy of the home may have withdrawn the ballot.
	withdrawal := st.Withdraw(s.Signer())
	withdrawn := slices.Equal(st.Node.GetOwn().GetWithdrawalSignature(), withdrawal.Signature[:])
	return b.state(listed, withdrawn, GrantCounted), nil
}

// state compares the list with the person's wishes. present is the state of a ballot that is
// rightly listed.
func (b *ballot) state(listed, withdrawn bool, present GrantState) GrantState {
	switch left := b.Left || withdrawn; {
	case listed && left:
		return GrantIgnored
	case listed:
		return present
	case left:
		return GrantWithdrawn
	case b.Sent:
		return GrantDropped
	default:
		return GrantUnsent
	}
}

func describeState(state GrantState, b *ballot, open bool) string {
	again := func(command string) string {
		if !open {
			return "."
		}
		return fmt.Sprintf("; run `cerberus study %s %s` again.", command, b.ref())
	}
	switch state {
	case GrantUnsent:
		return "Your ballot has not reached the cluster" + again("join")
	case GrantSent:
		if open {
			return "Your ballot is recorded. You can withdraw it until " + b.Ends.Format(time.RFC3339) + "."
		}
		return "Your ballot is recorded, and the aggregators have not finished."
	case GrantWithdrawn:
		return "Your ballot is withdrawn and is not counted."
	case GrantCounted:
		return "Your ballot was counted."
	case GrantRefused:
		return "An aggregator refused your ballot, so it was not counted and is not paid."
	case GrantDropped:
		return "A node acknowledged your ballot, but the study's list lacks it" + again("join")
	case GrantIgnored:
		if b.Outcome == GrantIgnored {
			return "Your ballot was counted although you asked to withdraw it."
		}
		return "The cluster has not recorded your withdrawal" + again("leave")
	case GrantFailed:
		return "The study ended without a result."
	default:
		return "The cluster no longer has this study, so its outcome is unknown."
	}
}

// balance returns the units at a ballot's address that can be sent and those that are still held,
// and records them as earned.
func (s *Session) balance(ctx context.Context, b *ballot) (free, held typed.Amount, err error) {
	if b.Pay == 0 {
		return 0, 0, nil
	}
	err = s.Retry(ctx, func() error {
		purse, err := s.Client.Account(ctx, s.Client.Address())
		if err != nil {
			return err
		}
		var errFree, errHeld error
		free, errFree = typed.ParseAmount(purse.GetFree())
		held, errHeld = typed.ParseAmount(purse.GetHeld())
		if err := errors.Join(errFree, errHeld); err != nil {
			return unverified(b.ref(), fmt.Errorf("the balance of your address: %w", err))
		}
		return nil
	})
	if earned := min(free+held, b.Pay); err == nil && earned > b.Earned {
		err = s.Store.changeBallot(ctx, b, func() { b.Earned = earned })
	}
	return free, held, err
}

// Collected is the outcome of [Person.Collect].
type Collected struct {
	To abi.Address `json:"to"`
	// Units were moved from the addresses of Studies.
	Units   string   `json:"units"`
	Studies []string `json:"studies"`
	// Held is pay that cannot be collected yet. Like all earnings, it is held until the end of the
	// next day in UTC.
	Held string `json:"held"`
}

// Collect sends the pay of the studies that refs name, or of all studies, to an account. This links
// those ballots to the account; see [CollectWarning]. After an error, a further call moves the rest.
func (p *Person) Collect(ctx context.Context, to abi.Address, refs ...string) (*Collected, error) {
	var moved, waiting typed.Amount
	collected := &Collected{To: to, Studies: []string{}}
	err := p.eachBallot(ctx, refs, func(s *Session, b *ballot) error {
		free, held, err := s.balance(ctx, b)
		if waiting += held; free == 0 || err != nil {
			return err
		}
		if _, err := s.Client.Act(ctx, &typed.Send{To: to, Amount: free}); err != nil {
			return fmt.Errorf("collect the pay of study %s: %w", b.ref(), err)
		}
		moved += free
		collected.Studies = append(collected.Studies, b.ref())
		return nil
	})
	if err != nil {
		return nil, err
	}
	collected.Units, collected.Held = moved.String(), waiting.String()
	return collected, nil
}
