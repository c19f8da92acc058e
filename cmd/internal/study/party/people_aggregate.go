package party

import (
	"context"
	"errors"
	"math/bits"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/study/credential"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A Visit is the outcome of one call of [Session.Aggregate].
type Visit struct {
	// Accepted, Checked and Shared report the steps that this call took.
	Accepted bool `json:"accepted"`
	Checked  bool `json:"checked"`
	Shared   bool `json:"shared"`
	// Ballots is the number of ballots that this call checked, and Refused those that it refused.
	Ballots int `json:"ballots"`
	Refused int `json:"refused"`
	// Done reports whether the log has the user's share.
	Done bool `json:"done"`
}

// Aggregate takes an aggregator through a study of people: it publishes a key, checks the ballots
// after the end, and gives its share once all aggregators have checked. In between it waits, or
// returns early if wait is false. It leaves st up to date.
func (s *Session) Aggregate(ctx context.Context, st *Study, wait bool) (*Visit, error) {
	if !st.File.People() {
		return nil, misuseOfKind(st)
	}
	v := &Visit{Accepted: !st.Accepted(s.Client.Address())}
	if v.Accepted && st.Aggregates(s.Client.Address()) {
		for line := range strings.SplitSeq(describePoll(st, nil)+"Your share, given after the end, "+
			"cannot be taken back; until then `cerberus study leave --end "+st.Ref()+"` ends the study.",
			"\n") {
			s.progress(line)
		}
	}
	if err := s.Accept(ctx, st); err != nil {
		return nil, err
	}
	if !wait {
		if err := s.Refresh(ctx, st); err != nil {
			return nil, err
		}
		return v, s.advance(ctx, st, v)
	}
	return v, s.Await(ctx, st, func() (string, error) {
		if err := s.advance(ctx, st, v); v.Done || err != nil && !errors.Is(err, client.ErrUnreachable) {
			return "", err
		}
		return st.Status(s.Now(), nil), nil
	})
}

// advance takes the steps after the first that are possible now.
func (s *Session) advance(ctx context.Context, st *Study, v *Visit) error {
	me := s.Client.Address()
	if err := s.checkLive(ctx, st); err != nil {
		return err
	}
	if !st.Checked(me) {
		// The user's own clock keeps nodes from closing the list early. The node's phase only avoids a
		// check that the log would refuse.
		phase := st.Node.GetStudy().GetPhase()
		if s.Now().Before(st.File.Ends) || phase == cerberusv1.StudyPhase_STUDY_PHASE_COLLECTING {
			return nil
		}
		if err := s.checkBallots(ctx, st, v); err != nil {
			return err
		}
		if err := s.checkLive(ctx, st); err != nil {
			return err
		}
	}
	if len(st.missing(st.Checked)) > 0 {
		return nil
	}
	given := st.Shared(me)
	if err := s.shareAsAggregator(ctx, st); err != nil {
		return err
	}
	v.Shared, v.Done = !given, true
	return s.Refresh(ctx, st)
}

// checkLive returns [ErrOver] for a study of people that can get no result.
func (s *Session) checkLive(ctx context.Context, st *Study) error {
	err := s.checkRunning(ctx, st, nil)
	if err == nil && st.Log.Endorsement == nil && !s.Now().Before(st.File.Ends) {
		return refusal(ErrOver, "study %s closed before its issuer, %s, endorsed it", st.Ref(),
			st.File.Issuer)
	}
	return err
}

// checkBallots sends the user's check, and refreshes st. If the cluster's clock is a moment behind,
// it may send none.
func (s *Session) checkBallots(ctx context.Context, st *Study, v *Visit) error {
	r, err := s.fetchRoll(ctx, st)
	if err != nil {
		return err
	}
	keys, err := s.rollKeys(r)
	if err != nil {
		return err
	}
	// The policy comes from the list that the file names, not from the log.
	policy := keys.Policy(r.ranges)
	check, err := s.sendCheck(ctx, st, policy)
	if hasReason(err, reasonConflict) { // a ballot or a withdrawal arrived in the last moment
		check, err = s.sendCheck(ctx, st, policy)
	}
	switch {
	case err == nil:
		v.Checked, v.Ballots = true, len(st.Log.Contributions)
		for _, b := range check.Refused {
			v.Refused += bits.OnesCount8(b)
		}
	case !hasReason(err, reasonEarly) && !hasReason(err, reasonClosed):
		return err
	}
	return s.Refresh(ctx, st)
}

// The reasons for which a node refuses a step.
const (
	reasonEarly    = "study_phase"
	reasonClosed   = "study_closed"
	reasonConflict = "study_conflict"
)

func hasReason(err error, reason string) bool {
	refused, ok := errors.AsType[*client.RPCError](err)
	return ok && refused.Reason == reason
}

func (s *Session) sendCheck(
	ctx context.Context, st *Study, policy *credential.Policy,
) (check protocol.Check, err error) {
	s.progress("downloading the ballots")
	blobs, err := s.Contributions(ctx, st, true)
	if err != nil {
		return check, err
	}
	verify := func(contributor abi.Address, nullifier [32]byte, proof []byte) error {
		return policy.Verify(st.Digest,
			credential.Credential{Nullifier: nullifier, Address: contributor, Proof: proof})
	}
	s.progress("checking the ballots")
	err = s.WithKey(ctx, st, func(key protocol.Key) (err error) {
		if check, err = st.Check(s.Signer(), key, &st.Log, blobs, verify, s.Now()); err != nil {
			return stepError(st, err)
		}
		return nil
	})
	if err != nil {
		return check, err
	}
	return check, s.Retry(ctx, func() error {
		return s.Client.CheckStudy(ctx, &cerberusv1.CheckStudyRequest{
			Study: st.Digest[:], ListDigest: check.List[:], Refused: check.Refused,
			Signature: check.Signature[:],
		})
	})
}

// shareAsAggregator gives the share, or ends the study if too few ballots would be in it.
func (s *Session) shareAsAggregator(ctx context.Context, st *Study) error {
	var blobs protocol.Blobs
	if !st.Shared(s.Client.Address()) { // the cluster drops the ballots soon after the last share
		s.progress("computing the share")
		var err error
		if blobs, err = s.Contributions(ctx, st, true); err != nil {
			return err
		}
	}
	err := s.GiveShare(ctx, st, func(key protocol.Key) (protocol.Share, []byte, error) {
		return st.Share(s.Signer(), key, &st.Log, blobs)
	})
	for _, cause := range []error{protocol.ErrTooFew, protocol.ErrRefusals} {
		if !errors.Is(err, cause) {
			continue
		}
		if ended := s.End(ctx, st, cause.Error(), abi.Address{}); ended != nil {
			return errors.Join(err, ended)
		}
		return refusal(ErrOver, "you ended study %s and released nothing: %w", st.Ref(), err)
	}
	if errors.Is(err, protocol.ErrLog) {
		return unverified(st.Ref(), err)
	}
	return err
}
