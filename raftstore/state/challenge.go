package state

import (
	"crypto/sha256"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// issueChallenge opens a challenge and starts timing its miner in log time.
func (c *call) issueChallenge(m *raftlogv1.IssueChallenge) *Error {
	x, err := c.parseChallenge(m)
	if err != nil {
		return err
	}
	validator, miner := c.nodes[x.Validator], c.nodes[x.Miner]
	switch {
	case c.signer != x.Validator:
		return refuse(CodePermissionDenied, "validator", "%s may not issue a challenge on behalf of %s",
			c.signer, x.Validator)
	case validator == nil || !validator.Validator:
		return refuse(CodePermissionDenied, "validator", "%s is not a validator node", x.Validator)
	case miner == nil || !miner.Miner:
		return refuse(CodeUnknownNode, "miner", "%s is not a miner node", x.Miner)
	case x.Validator == x.Miner && c.otherJudge(x.Miner):
		return refuse(CodePermissionDenied, "miner", "%s may not challenge itself", x.Miner)
	}
	if old, ok := c.challenges[x.ID]; ok {
		return refuse(CodeChallengeOpen, "id", "%s has already challenged %s with this id", old.Validator,
			old.Miner)
	}
	own := 0
	for _, old := range c.challenges {
		if old.Validator != x.Validator {
			continue
		}
		if own++; old.Miner == x.Miner {
			return refuse(CodeChallengeOpen, "miner", "%s has not settled its previous challenge to %s",
				x.Validator, x.Miner)
		}
	}
	if own >= ChallengesPerValidatorMax || len(c.challenges) >= ChallengesMax {
		return refuse(CodeChallengeLimit, "", "%d challenges are open, %d of them from %s",
			len(c.challenges), own, x.Validator)
	}
	c.challenges[x.ID] = &x
	c.emit(Event{Kind: EventChallenge, Node: x.Miner})
	return nil
}

// otherJudge reports whether another node judges proofs, and can time this one.
func (s *State) otherJudge(self abi.Address) bool {
	for who, n := range s.nodes {
		if n.Validator && who != self {
			return true
		}
	}
	return false
}

// parseChallenge reads a new challenge.
func (c *call) parseChallenge(m *raftlogv1.IssueChallenge) (x Challenge, err *Error) {
	x = Challenge{Rounds: m.GetRounds(), IssuedMS: c.nowMS, DeadlineMS: m.GetDeadlineMs()}
	if x.ID, err = parseChallengeID("id", m.GetId()); err != nil {
		return x, err
	}
	if x.Validator, err = parseAddress("validator", m.GetValidator()); err != nil {
		return x, err
	}
	if x.Miner, err = parseAddress("miner", m.GetMiner()); err != nil {
		return x, err
	}
	if x.Plan, err = parseDigest("plan_digest", m.GetPlanDigest()); err != nil {
		return x, err
	}
	if x.Seed, err = parseDigest("seed", m.GetSeed()); err != nil {
		return x, err
	}
	if x.Commitment, err = parseDigest("commitment", m.GetCommitment()); err != nil {
		return x, err
	}
	if x.Rounds == 0 || x.Rounds > RoundsMax {
		return x, refuse(CodeInvalidArgument, "rounds", "%d is not between 1 and %d", x.Rounds, RoundsMax)
	}
	if d := x.DeadlineMS; d <= c.nowMS || d > c.nowMS+ChallengeMaxMS {
		return x, refuse(CodeInvalidArgument, "deadline_ms",
			"%d is not within %d ms after the current time, %d", d, ChallengeMaxMS, c.nowMS)
	}
	return x, nil
}

func parseChallengeID(field string, b []byte) (id [ChallengeIDBytes]byte, err *Error) {
	if len(b) != ChallengeIDBytes || isZero(b) {
		return id, refuse(CodeInvalidArgument, field, "%d bytes instead of %d", len(b),
			ChallengeIDBytes)
	}
	return [ChallengeIDBytes]byte(b), nil
}

// findChallenge finds an open challenge that is the signer's turn.
func (c *call) findChallenge(
	id []byte, field string, who []byte, turn func(*Challenge) abi.Address,
) (*Challenge, *Error) {
	key, err := parseChallengeID("id", id)
	if err != nil {
		return nil, err
	}
	self, err := parseAddress(field, who)
	if err != nil {
		return nil, err
	}
	x, ok := c.challenges[key]
	switch {
	case c.signer != self:
		return nil, refuse(CodePermissionDenied, field, "%s may not act on behalf of %s", c.signer, self)
	case !ok || x.DeadlineMS < c.nowMS:
		return nil, refuse(CodeChallengeEnded, "id", "no challenge %x is open", key)
	case turn(x) != self:
		return nil, refuse(CodePermissionDenied, field, "the challenge is between %s and %s",
			x.Validator, x.Miner)
	}
	return x, nil
}

// answerChallenge records the answer and stops the clock. The validator then has [ChallengeMaxMS]
// to settle it.
func (c *call) answerChallenge(m *raftlogv1.AnswerChallenge) *Error {
	x, err := c.findChallenge(m.GetId(), "miner", m.GetMiner(),
		func(x *Challenge) abi.Address { return x.Miner })
	if err != nil {
		return err
	}
	answer, err := parseDigest("answer", m.GetAnswer())
	if err != nil {
		return err
	}
	if x.AnsweredMS != 0 {
		if x.Answer != answer {
			return refuse(CodeChallengeEnded, "answer", "%s already gave a different answer", x.Miner)
		}
		c.resp.Existing = true
		return nil
	}
	next := *x
	next.Answer, next.AnsweredMS = answer, c.nowMS
	next.DeadlineMS = c.nowMS + ChallengeMaxMS
	c.challenges[next.ID] = &next
	c.emit(Event{Kind: EventChallenge, Node: next.Validator})
	return nil
}

// settleChallenge opens the commitment and ends the challenge. A right answer sets the miner's
// speed; a wrong one is only counted.
func (c *call) settleChallenge(m *raftlogv1.SettleChallenge) *Error {
	x, err := c.findChallenge(m.GetId(), "validator", m.GetValidator(),
		func(x *Challenge) abi.Address { return x.Validator })
	if err != nil {
		return err
	}
	salt, err := parseChallengeID("salt", m.GetSalt())
	if err != nil {
		return err
	}
	answer, err := parseDigest("answer", m.GetAnswer())
	if err != nil {
		return err
	}
	if x.AnsweredMS == 0 {
		return refuse(CodeChallengeOpen, "id", "%s has not answered yet", x.Miner)
	}
	if sha256.Sum256(append(salt[:], answer[:]...)) != x.Commitment {
		return refuse(CodeCommitmentMismatch, "answer", "the commitment is %s", x.Commitment)
	}
	delete(c.challenges, x.ID)
	if x.Answer != answer {
		c.conduct(x.Miner, func(k *Conduct) { k.ChallengesFailed++ })
		c.emit(Event{Kind: EventChallenge, Node: x.Validator})
		return nil
	}
	n := *c.nodes[x.Miner]
	n.SpeedMilli = uint64(x.Rounds) * 1_000_000 / uint64(max(x.AnsweredMS-x.IssuedMS, 1))
	n.SpeedMS = x.AnsweredMS
	c.putNode(n)
	return nil
}

// overdueChallenges returns at most limit challenges whose deadline is before a time, the
// longest overdue first.
func (s *State) overdueChallenges(nowMS int64, limit int) []*Challenge {
	var due []*Challenge
	for _, x := range s.challenges {
		if x.DeadlineMS < nowMS {
			due = append(due, x)
		}
	}
	slices.SortFunc(due, func(a, b *Challenge) int {
		if a.DeadlineMS != b.DeadlineMS {
			return int(a.DeadlineMS - b.DeadlineMS)
		}
		return compareChallenges(a, b)
	})
	return due[:min(len(due), limit)]
}

// expireChallenge ends a challenge that its miner did not answer, or its validator did not
// settle.
func (c *call) expireChallenge(x *Challenge) {
	delete(c.challenges, x.ID)
	if x.AnsweredMS == 0 {
		c.conduct(x.Miner, func(k *Conduct) { k.ChallengesMissed++ })
	}
	c.emit(Event{Kind: EventChallenge, Node: x.Validator})
}
