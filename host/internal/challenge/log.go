package challenge

import (
	"context"
	"crypto/sha256"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Log is the replicated log as both loops see it. A command is proposed in this node's own name;
// the method returns when it was applied, with the error of a refusal. Methods are safe for
// concurrent use.
type Log interface {
	// Read shows the newest state; fn is quick and keeps nothing of the view.
	Read(ctx context.Context, fn func(*state.View) error) error
	IssueChallenge(ctx context.Context, m *raftlogv1.IssueChallenge) error
	AnswerChallenge(ctx context.Context, m *raftlogv1.AnswerChallenge) error
	SettleChallenge(ctx context.Context, m *raftlogv1.SettleChallenge) error
}

// lookInterval is how often the log is looked at without being told.
const lookInterval = 2 * time.Second

// id names a challenge.
type id = [state.ChallengeIDBytes]byte

// salt blinds a commitment.
type salt = [state.ChallengeIDBytes]byte

// commit returns the commitment to an answer. It tells a miner nothing, and binds the validator
// before it knows what the miner says.
func commit(s salt, answer abi.Digest) abi.Digest {
	return abi.Digest(sha256.Sum256(append(s[:], answer[:]...)))
}

// specOf returns what an entry of the log asks for.
func specOf(c *state.Challenge) Spec { return Spec{Plan: c.Plan, Seed: c.Seed, Rounds: c.Rounds} }

// wake signals without waiting; one signal says all.
func wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
