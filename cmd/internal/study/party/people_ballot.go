package party

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// ballotFile has a [ballot].
const ballotFile = "ballot.json"

// leaveAdvice ends a format whose first operand is a study.
const leaveAdvice = "`cerberus study leave %[1]s` withdraws it, but that is final: you could not " +
	"join again"

// A ballot is a person's record of one study. It outlasts the cluster's record.
type ballot struct {
	Study   abi.Digest    `json:"study"`
	Cluster string        `json:"cluster"`
	Name    string        `json:"name"`
	Purpose string        `json:"purpose"`
	Ends    time.Time     `json:"ends"`
	Issuer  abi.Address   `json:"issuer"`
	Readers []abi.Address `json:"readers"`
	Pay     typed.Amount  `json:"pay"`
	Address abi.Address   `json:"address"`
	// Questions has the wording of each question, by name. Ballots of older releases lack it.
	Questions map[string]string `json:"questions,omitempty"`

	// Contribution is the signed message and Blob its blob. All four are empty if another copy of the
	// home sent the ballot.
	Answers      map[string]string `json:"answers,omitempty"`
	Choices      []int             `json:"choices,omitempty"`
	Contribution []byte            `json:"contribution,omitempty"`
	Blob         []byte            `json:"blob,omitempty"`

	// Sent is set once a node has acknowledged the ballot, and Left before a withdrawal is sent.
	Sent bool `json:"sent,omitempty"`
	Left bool `json:"left,omitempty"`
	// Outcome is set once the study is over.
	Outcome GrantState `json:"outcome,omitempty"`
	// Due is the time from which the pay can be collected, and zero until the ballot is paid.
	Due       time.Time `json:"due,omitzero"`
	Collected bool      `json:"collected,omitempty"`
}

func newBallot(st *Study, address abi.Address) *ballot {
	file := st.File
	return &ballot{
		Study: st.Digest, Cluster: st.Cluster, Name: file.Name, Purpose: file.Purpose, Ends: file.Ends,
		Issuer: file.Issuer, Readers: append([]abi.Address{st.Opening.Owner}, file.Aggregators...),
		Pay: file.Pay, Address: address, Questions: questionsOf(file),
	}
}

func (b *ballot) ref() string { return Ref(b.Name, b.Study) }

// ballots returns all stored ballots, those with the latest end first.
func (s *Store) ballots(ctx context.Context) ([]*ballot, error) {
	digests, err := s.Studies()
	if err != nil {
		return nil, err
	}
	var list []*ballot
	for _, digest := range digests {
		err := s.update(ctx, digest, func(f *Folder) error {
			b := new(ballot)
			found, err := f.ReadJSON(ballotFile, b)
			if found {
				list = append(list, b)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(list, func(a, b *ballot) int { return b.Ends.Compare(a.Ends) })
	return list, nil
}

// repeats returns the other studies with a stored ballot that ask one of the questions of st. A
// withdrawn ballot counts too, since its sender is then in only one of the results.
func (s *Store) repeats(ctx context.Context, st *Study) (found []Repeat, err error) {
	list, err := s.ballots(ctx)
	for _, b := range list {
		asked := make(map[string]string)
		for name := range b.Answers {
			asked[name] = ""
		}
		maps.Copy(asked, b.Questions)
		if names := sameQuestions(st.File, asked); names != nil && b.Study != st.Digest {
			found = append(found, Repeat{b.ref(), names})
		}
	}
	return found, err
}

// changeBallot reads b again, changes it and stores it, so that it keeps other processes' changes.
func (s *Store) changeBallot(ctx context.Context, b *ballot, change func()) error {
	return s.update(ctx, b.Study, func(f *Folder) error {
		if _, err := f.ReadJSON(ballotFile, b); err != nil {
			return err
		}
		change()
		return f.WriteJSON(ballotFile, b)
	})
}

// findBallot returns the stored ballot that ref names. Among several, a name alone means the only
// one whose study is still open.
func (p *Person) findBallot(ctx context.Context, ref string) (*ballot, error) {
	r, err := parseReference(ref)
	if err != nil {
		return nil, err
	}
	list, err := p.store.ballots(ctx)
	if err != nil {
		return nil, err
	}
	list = slices.DeleteFunc(list, func(b *ballot) bool { return !r.matches(b.Name, b.Study) })
	if len(list) == 0 {
		return nil, refusal(ErrNoBallot, "this home has no ballot for %.100q; `cerberus study list` "+
			"shows the studies that you have joined, and an owner or aggregator ends a study with "+
			"`cerberus study leave --end`", ref)
	}
	if len(list) == 1 || p.Now().Before(list[0].Ends) && !p.Now().Before(list[1].Ends) {
		return list[0], nil
	}
	refs := make([]string, len(list))
	for i, b := range list {
		refs[i] = b.ref()
	}
	return nil, misuse("you have joined %d studies called %s; name one of them: %s", len(list), r.name,
		strings.Join(refs, ", "))
}

// HasBallot reports whether the owner of a home directory has joined, as a person, a study that ref
// names. It needs no node.
func HasBallot(ctx context.Context, home, ref string) (bool, error) {
	r, err := parseReference(ref)
	if err != nil {
		return false, err
	}
	store, err := OpenStore(home)
	if err != nil {
		return false, err
	}
	list, err := store.ballots(ctx)
	return slices.ContainsFunc(list, func(b *ballot) bool { return r.matches(b.Name, b.Study) }), err
}

// asVoter calls use with a session that signs with the address of a ballot.
func (p *Person) asVoter(ctx context.Context, b *ballot, use func(*Session) error) error {
	secrets, err := p.store.secrets(ctx)
	if err != nil {
		return err
	}
	secret, ok := secrets[b.Issuer]
	if !ok {
		return fmt.Errorf("%w: study %s needs your member key for %s, which is missing: restore %s",
			client.ErrStore, b.ref(), b.Issuer, (&Folder{store: p.store, name: sharedDir}).path(memberFile))
	}
	return p.as(secret.Account(b.Study), use)
}

// Join sends the person's only ballot for the study that ref names, which should be the ID of the
// [Offer] that the person consented to. answers maps the name of a question to a choice; a question
// that it lacks has no answer.
//
// The ballot is on disk before it is sent. A later call sends the same one, and returns
// [ErrAnswersDiffer] unless answers is nil or has the same choices.
func (p *Person) Join(ctx context.Context, ref string, answers map[string]string) (*Grant, error) {
	o, err := p.Offer(ctx, ref)
	if err != nil {
		return nil, err
	}
	choices, err := choicesOf(o.study, answers)
	if err != nil {
		return nil, err
	}
	var grant *Grant
	err = p.as(o.secret.Account(o.study.Digest), func(s *Session) error {
		st, b := o.study, newBallot(o.study, s.Client.Address())
		if err := s.Refresh(ctx, st); err != nil {
			return err
		}
		err := p.store.update(ctx, st.Digest, func(f *Folder) error {
			if found, err := f.ReadJSON(ballotFile, b); found || err != nil {
				return err
			}
			if st.Node.GetOwn() == nil {
				b.Answers, b.Choices = answers, choices
				if err := s.fillBallot(o, b); err != nil {
					return err
				}
			}
			return f.WriteJSON(ballotFile, b)
		})
		if err != nil {
			return err
		}
		left := b.Left || len(st.Node.GetOwn().GetWithdrawalSignature()) > 0
		if !left && answers != nil && b.Choices != nil && !slices.Equal(choices, b.Choices) {
			return refusal(ErrAnswersDiffer, "you have already joined study %s with other answers, and a "+
				"ballot cannot change; "+leaveAdvice, st.Ref())
		}
		if err := s.sendBallot(ctx, st, b); err != nil {
			return err
		}
		grant, err = s.grant(ctx, b)
		return err
	})
	return grant, err
}

// fillBallot proves the person's membership and masks the choices.
func (s *Session) fillBallot(o *Offer, b *ballot) error {
	st := o.study
	keys, err := s.rollKeys(o.roll)
	if err != nil {
		return err
	}
	if !bytes.Equal(keys.Policy(o.roll.ranges).Bytes(), st.Log.Endorsement.Policy) {
		return unverified(st.Ref(), errors.New("the issuer's endorsement does not match its list"))
	}
	s.progress("proving membership")
	proved, err := keys.Prove(o.secret, st.Digest, o.roll.ranges)
	if err != nil {
		return err
	}
	contribution, blob, err := st.Ballot(s.Signer(), &st.Log, b.Choices,
		protocol.Credential{Nullifier: proved.Nullifier, Proof: proved.Proof})
	if err != nil {
		return stepError(st, err)
	}
	b.Blob = blob
	b.Contribution, err = contribution.MarshalBinary()
	return err
}

// sendBallot sends a stored ballot unless the log has it.
func (s *Session) sendBallot(ctx context.Context, st *Study, b *ballot) error {
	own := st.Node.GetOwn()
	blob := abi.SumDigest(b.Blob)
	switch {
	case b.Left || len(own.GetWithdrawalSignature()) > 0:
		return refusal(ErrWithdrawn, "you have withdrawn your ballot from study %s, and each member "+
			"can join it only once", st.Ref())
	case b.Contribution == nil || own != nil && !bytes.Equal(own.GetBlobDigest(), blob[:]):
		return refusal(ErrStoreDiffers, "the cluster has a ballot for study %s that was sent with your "+
			"member key from another home; "+leaveAdvice, st.Ref())
	case own == nil:
		var contribution protocol.Contribution
		if err := contribution.UnmarshalBinary(b.Contribution); err != nil {
			return fmt.Errorf("%w: the ballot for study %s: %w", client.ErrStore, st.Ref(), err)
		}
		s.progress("sending the ballot")
		if err := s.sendContribution(ctx, &contribution, b.Blob); err != nil {
			return err
		}
	}
	return s.Store.changeBallot(ctx, b, func() { b.Sent = true })
}

// Leave withdraws the person's ballot from the study that ref names, until the study's end. The
// person cannot join that study again.
func (p *Person) Leave(ctx context.Context, ref string) (*Grant, error) {
	b, err := p.findBallot(ctx, ref)
	if err != nil {
		return nil, err
	}
	var grant *Grant
	err = p.asVoter(ctx, b, func(s *Session) error {
		if err := s.withdraw(ctx, b); err != nil {
			return err
		}
		grant, err = s.grant(ctx, b)
		return err
	})
	return grant, err
}

func (s *Session) withdraw(ctx context.Context, b *ballot) error {
	st := &Study{Study: &protocol.Study{Digest: b.Study}}
	if err := s.Refresh(ctx, st); err != nil {
		return err
	}
	own := st.Node.GetOwn()
	if len(own.GetWithdrawalSignature()) == 0 {
		if err := s.checkOpen(st); err != nil {
			return fmt.Errorf("it is too late to withdraw: %w", err)
		}
	}
	if err := s.Store.changeBallot(ctx, b, func() { b.Left = true }); err != nil {
		return err
	}
	if own == nil && !b.Sent {
		return nil // Left keeps the ballot from being sent
	}
	withdrawal := st.Withdraw(s.Signer())
	return s.Retry(ctx, func() error {
		return s.Client.Withdraw(ctx,
			&cerberusv1.WithdrawRequest{Study: st.Digest[:], Signature: withdrawal.Signature[:]})
	})
}
