package party

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// GrantState is the status of a ballot.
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
	"which ballot is yours. It can also guess your other ballots from the same network address. It " +
	"still cannot read your answers, but all aggregators together could."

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
	// Pay is the promised amount, and Earned the amount that was paid. This home has not
	// collected Uncollected, and Held is the part of that which is not due yet. All are in units.
	Pay         string `json:"pay"`
	Earned      string `json:"earned"`
	Uncollected string `json:"uncollected"`
	Held        string `json:"held"`
}

// Grants returns the person's ballots in this cluster, those with the latest end first. It finds
// them in the studies' public lists, so that no call names or links their addresses.
func (p *Person) Grants(ctx context.Context) (grants []*Grant, err error) {
	err = p.eachBallot(ctx, nil, func(_ *ballot, g *Grant) error {
		grants = append(grants, g)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return grants, nil
}

// eachBallot calls use for the ballots that refs name, or for all in this cluster. It reads each
// one's grant under a new random key.
func (p *Person) eachBallot(
	ctx context.Context, refs []string, use func(*ballot, *Grant) error,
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
		if err != nil || b.Cluster != cluster {
			continue
		}
		err = p.as(nil, func(s *Session) error {
			g, err := s.grant(ctx, b)
			if err != nil {
				return err
			}
			return use(b, g)
		})
	}
	return err
}

// grant reads the state and the pay of a ballot.
func (s *Session) grant(ctx context.Context, b *ballot) (*Grant, error) {
	state, err := s.ballotState(ctx, b)
	if err != nil {
		return nil, err
	}
	var earned, uncollected, held typed.Amount
	if !b.Due.IsZero() {
		earned = b.Pay
	}
	if !b.Collected {
		uncollected = earned
	}
	if s.Now().Before(b.Due) {
		held = uncollected
	}
	open := b.Outcome == "" && s.Now().Before(b.Ends)
	return &Grant{
		Ref: b.ref(), Name: b.Name, Purpose: b.Purpose, Ends: b.Ends, Readers: b.Readers,
		Answers: b.Answers, State: state, Says: describeState(state, b, open),
		CanLeave: open && state != GrantWithdrawn && state != GrantUnknown, Address: b.Address,
		Pay: b.Pay.String(), Earned: earned.String(), Uncollected: uncollected.String(),
		Held: held.String(),
	}, nil
}

// ballotState finds out what became of a ballot, and stores its outcome and whether it was paid.
func (s *Session) ballotState(ctx context.Context, b *ballot) (GrantState, error) {
	// That a study failed can be the node's word alone, so it is read again.
	if b.Outcome != "" && b.Outcome != GrantFailed {
		return b.Outcome, nil
	}
	st := &Study{Study: &protocol.Study{Digest: b.Study}}
	err := s.Refresh(ctx, st)
	if errors.Is(err, ErrUnknown) {
		return cmp.Or(b.Outcome, GrantUnknown), nil
	}
	if err != nil {
		return "", err
	}
	own, err := s.ownRecord(ctx, st, b)
	if err != nil {
		return "", err
	}
	// Another copy of the home may have withdrawn the ballot.
	withdrawn := signed.Verify(&signed.Withdrawal{Study: b.Study, Contributor: b.Address},
		own.GetWithdrawalSignature()) == nil
	state, outcome := b.state(own != nil && !withdrawn, withdrawn, GrantSent), b.Outcome
	switch {
	case st.Complete():
		if state, err = s.finalState(ctx, st, b, withdrawn); err != nil {
			return "", err
		}
		outcome = state
	case st.Ended():
		state, outcome = GrantFailed, GrantFailed
	}
	paid := own.GetPaid() || outcome == GrantCounted || outcome == GrantIgnored
	if paid = paid && b.Pay > 0 && b.Due.IsZero(); !paid && outcome == b.Outcome {
		return state, nil
	}
	return state, s.Store.changeBallot(ctx, b, func() {
		if b.Outcome = outcome; outcome != "" {
			b.Blob = nil
		}
		if paid {
			b.Due = payDue(st, s.Now())
		}
	})
}

// payDue returns a time by which pay that is seen at the time now is no longer held.
func payDue(st *Study, now time.Time) time.Time {
	const day = 24 * time.Hour
	if ms := st.Node.GetStudy().GetEndedMs(); ms > 0 && ms < now.UnixMilli() {
		now = time.UnixMilli(ms)
	}
	return now.UTC().Truncate(day).Add(2 * day)
}

// ownRecord returns the log's record of a ballot, or nil. Unless the session has the ballot's
// address, it reads the whole list.
func (s *Session) ownRecord(
	ctx context.Context, st *Study, b *ballot,
) (own *cerberusv1.Contribution, err error) {
	if s.Client.Address() == b.Address {
		return st.Node.GetOwn(), nil
	}
	err = s.Retry(ctx, func() error {
		list, err := s.Client.Contributions(ctx, st.Digest, false)
		for _, c := range list {
			if addressOf(c.GetContributor()) == b.Address {
				own = c
			}
		}
		return err
	})
	return own, err
}

// finalState looks for a ballot in the list that all aggregators signed with their shares. It
// relies on none of the node's flags.
func (s *Session) finalState(
	ctx context.Context, st *Study, b *ballot, withdrawn bool,
) (GrantState, error) {
	if _, err := s.Contributions(ctx, st, false); err != nil {
		return "", err
	}
	counted, err := st.Counted(&st.Log)
	if err != nil {
		return "", stepError(st, err)
	}
	mine := func(c protocol.Contribution) bool { return c.Contributor == b.Address }
	listed := slices.ContainsFunc(st.Log.Contributions, mine)
	if listed && !slices.ContainsFunc(counted, mine) {
		return GrantRefused, nil
	}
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
			return "Your ballot is recorded. You can withdraw it until " + b.Ends.Format(time.RFC3339) +
				", but cannot then join again."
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

// Collect sends the pay of the studies that refs name, or of all whose pay is due, to an account.
// This links those ballots to the account; see [CollectWarning]. After an error, a further call
// moves the rest.
func (p *Person) Collect(ctx context.Context, to abi.Address, refs ...string) (*Collected, error) {
	var moved, waiting typed.Amount
	collected := &Collected{To: to, Studies: []string{}}
	err := p.eachBallot(ctx, refs, func(b *ballot, g *Grant) error {
		switch {
		case b.Pay == 0:
			return nil
		case len(refs) > 0: // the node is asked, whatever the store says
		case b.Collected, b.Due.IsZero() && g.State != GrantUnknown:
			return nil
		case p.Now().Before(b.Due):
			waiting += b.Pay
			return nil
		}
		return p.asVoter(ctx, b, func(s *Session) error {
			sent, held, err := s.collect(ctx, b, to)
			if moved, waiting = moved+sent, waiting+held; sent > 0 {
				collected.Studies = append(collected.Studies, b.ref())
			}
			return err
		})
	})
	if err != nil {
		return nil, err
	}
	collected.Units, collected.Held = moved.String(), waiting.String()
	return collected, nil
}

// collect sends the free units of a ballot's address, which the session has.
func (s *Session) collect(
	ctx context.Context, b *ballot, to abi.Address,
) (sent, held typed.Amount, err error) {
	purse, err := s.Client.Account(ctx, b.Address)
	if err != nil {
		return 0, 0, err
	}
	free, errFree := typed.ParseAmount(purse.GetFree())
	held, errHeld := typed.ParseAmount(purse.GetHeld())
	if err := errors.Join(errFree, errHeld); err != nil {
		return 0, 0, unverified(b.ref(), fmt.Errorf("the balance of your address: %w", err))
	}
	if free > 0 {
		if _, err := admin.New(s.Client).Act(ctx, &typed.Send{To: to, Amount: free}); err != nil {
			return 0, 0, fmt.Errorf("collect the pay of study %s: %w", b.ref(), err)
		}
	}
	return free, held, s.Store.changeBallot(ctx, b, func() {
		if b.Due.IsZero() && free >= b.Pay { // the cluster removed the study before the person looked
			b.Due = s.Now()
		}
		b.Collected = held == 0 && (free >= b.Pay || !b.Due.IsZero() && !s.Now().Before(b.Due))
	})
}
