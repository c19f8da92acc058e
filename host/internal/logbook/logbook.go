package logbook

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/internal/tracing"
	"github.com/cerberus-host/cerberus/host/peer"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proofs/attest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// ownExpiry is how long a command of the node's own can be repeated.
	ownExpiry = 10 * time.Minute
	// RepeatPause is the time between two attempts at a command whose outcome is unknown.
	RepeatPause = 100 * time.Millisecond
)

// Book is a node's client of the replicated log, with the node's own identity.
type Book struct {
	Raft *raftstore.Node
	Key  *identity.Key
	// Now is the node's own clock, for durations and timeouts. See also [Book.Time].
	Now func() time.Time
	// Clock keeps cluster time. If it is nil, Now is taken for cluster time.
	Clock *clock.Clock
	Log   *slog.Logger
	// Tracer records spans; nil records none.
	Tracer *tracing.Tracer

	// Stopping is set when the node begins to stop in good order.
	Stopping atomic.Bool
	// Last ends when the node records nothing more: later than the context of its work.
	Last context.Context //nolint:containedctx // it is the node's own life
	// Random may be read by several goroutines at once; see [Shared].
	Random io.Reader
}

// Self is the node's address.
func (b *Book) Self() abi.Address { return b.Key.Address() }

// Leading reports whether this node leads, as far as it knows.
func (b *Book) Leading() bool {
	leader, known := b.Raft.Leader()
	return known && leader == b.Self()
}

// Cluster returns the cluster's id; nil before the bootstrap. The log keeps it as hex.
func (b *Book) Cluster() []byte {
	var id []byte
	// The id never changes, so that the newest state is not needed.
	err := b.Raft.ReadStale(func(v *state.View) error {
		raw, err := hex.DecodeString(v.ClusterID())
		id = raw
		return err
	})
	if err != nil || len(id) == 0 {
		return nil
	}
	return id
}

// Await shows the newest state, as soon as there is a leader, with the log's own errors.
func (b *Book) Await(ctx context.Context, fn func(*state.View) error) error {
	return Retry(ctx, func() error { return b.Raft.Read(ctx, fn) })
}

// Retry calls do until its error is not transient or ctx is done, and returns the last error. A
// retried command takes effect once.
func Retry(ctx context.Context, do func() error) error {
	return RetryWhile(ctx, IsTransient, do)
}

// RetryWhile calls do every [RepeatPause] while its error is retryable and ctx is not done, and
// returns the last error.
func RetryWhile(ctx context.Context, retryable func(error) bool, do func() error) error {
	return retry.While(ctx, RepeatPause, retryable, do)
}

// Lasting returns a context for recording an outcome before a deadline, even if the work itself was
// cancelled.
func (b *Book) Lasting(until time.Time) (context.Context, context.CancelFunc) {
	return context.WithTimeout(b.Last, until.Sub(b.LogTime()))
}

// Time returns cluster time, which one wrong clock cannot move far. Use it for every time that
// another machine sees or has written.
func (b *Book) Time() time.Time {
	if b.Clock == nil {
		return b.Now()
	}
	return b.Clock.Now()
}

// LogTime returns the time for deadlines in the log: cluster time, or log time if that is ahead.
func (b *Book) LogTime() time.Time {
	now := b.Time()
	if log := b.Raft.LogTime(); log.After(now) {
		return log
	}
	return now
}

// IsTransient reports whether an error of the log may clear once there is a new leader.
func IsTransient(err error) bool {
	for _, lasts := range []error{raftstore.ErrFailed, raftstore.ErrClosed, peer.ErrRefused} {
		if errors.Is(err, lasts) {
			return false
		}
	}
	return errors.Is(err, raftstore.ErrUnavailable) || errors.Is(err, raftstore.ErrMaybeApplied)
}

// RandomBytes draws n bytes.
func (b *Book) RandomBytes(n int) ([]byte, error) {
	drawn := make([]byte, n)
	if _, err := io.ReadFull(b.Random, drawn); err != nil {
		return nil, fmt.Errorf("read random bytes: %w", err)
	}
	return drawn, nil
}

// ProposeOwn proposes a command in the node's own name. While the outcome is unknown it retries
// the same command, which takes effect only once.
func ProposeOwn[B state.Body](ctx context.Context, b *Book, body B) (state.Response, error) {
	return ProposeAs(ctx, b, b.Self(), body)
}

// ProposeAs is [ProposeOwn] in the name of another account, which bootstrap needs. It works only
// on the leader, which accepts such commands from other nodes only in their own names.
func ProposeAs[B state.Body](
	ctx context.Context, b *Book, signer abi.Address, body B,
) (state.Response, error) {
	resp, err := proposeOnce(ctx, b, signer, body)
	if !errors.Is(err, errMistimed) {
		return resp, err
	}
	// Log time has stepped, as it does after downtime. A read brings the step to this node.
	if err := b.Await(ctx, func(*state.View) error { return nil }); err != nil {
		return state.Response{}, err
	}
	return proposeOnce(ctx, b, signer, body)
}

// errMistimed marks a command that was refused for its expiry and was certainly not applied.
var errMistimed = errors.New("this node's time differs from log time")

// proposeOnce makes one request and retries it until its outcome is known.
func proposeOnce[B state.Body](
	ctx context.Context, b *Book, signer abi.Address, body B,
) (state.Response, error) {
	nonce, err := b.RandomBytes(identity.NonceBytes)
	if err != nil {
		return state.Response{}, err
	}
	cmd, err := state.NewCommand(state.Request{
		Signer: signer, Nonce: nonce,
		// What is signed beside a command expires on a whole second, and as long after a restore.
		ExpiryMS: b.LogTime().Add(ownExpiry + time.Second).Truncate(time.Second).UnixMilli(),
	}, body)
	if err != nil {
		return state.Response{}, err
	}
	if signer == b.Self() {
		b.signBeside(cmd)
	}
	var resp state.Response
	certain := true
	err = Retry(ctx, func() (err error) {
		resp, err = b.Raft.Propose(ctx, cmd)
		certain = certain && !errors.Is(err, raftstore.ErrMaybeApplied)
		return err
	})
	if certain && resp.Field == "expiry_ms" && resp.Code != state.CodeRestored {
		err = fmt.Errorf("%w: %w", errMistimed, err)
	}
	return resp, err
}

// signBeside signs what every replica wants to know from this node itself, such as that it judges
// no longer, if all members know that field.
func (b *Book) signBeside(cmd *raftlogv1.Command) {
	// A node that has to say where it is now may not get newer entries before. That needs none.
	_ = b.Raft.ReadStale(func(v *state.View) error {
		if v.Level() >= level.SignedCommands {
			state.SignBeside(cmd, v.ClusterID(), func(d abi.Digest) attest.Signature {
				return attest.Signature(b.Key.Sign(d))
			})
		}
		return nil
	})
}

// Member finds where a node is reached.
func (b *Book) Member(a abi.Address) (raftstore.Member, error) {
	m := raftstore.Member{Address: a}
	err := b.Raft.ReadStale(func(v *state.View) error {
		n, ok := v.Node(a)
		if !ok {
			return fmt.Errorf("%w: %s is not a member", peer.ErrUnreachable, a)
		}
		m.Endpoint = n.Endpoint
		return nil
	})
	return m, err
}

// IsRetryable reports whether the log may accept the command later: there was no leader, or the
// leader's disk was full.
func IsRetryable(err error) bool {
	return IsTransient(err) || errors.Is(err, raftstore.ErrDiskFull)
}

// ProposeOutcome records the outcome of work that other parties wait for, as soon as the log
// accepts it.
func ProposeOutcome[B state.Body](ctx context.Context, b *Book, body B) error {
	return RetryWhile(ctx, IsRetryable, func() error {
		_, err := ProposeOwn(ctx, b, body)
		return err
	})
}
