package service

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/internal/pulse"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// patience is how long a request waits for another leader. An election takes some seconds;
// callers should not have to know that there was one.
const patience = 10 * time.Second

// blockedAfter is the time after which one attempt at a read or a proposal counts as blocked.
const blockedAfter = time.Second

// base is embedded in every backend. It holds the log and the nonces of signed calls already seen.
type base struct {
	*logbook.Book

	replay *identity.Replay
	// pulse may be nil.
	pulse *pulse.Pulse
}

// read shows the newest state, or this node's own if the request allows an older one, and turns
// errors into refusals.
func (c *base) read(ctx context.Context, fn func(*state.View) error) error {
	if age, ok := api.Staleness(ctx); ok {
		return refusal(c.Raft.ReadWithin(age, fn))
	}
	return refusal(c.patiently(ctx, func(ctx context.Context) error {
		return c.Raft.Read(ctx, fn)
	}))
}

// patiently repeats a call that failed for want of a leader, as long as a caller may wait. It
// cancels a call that blocks while this node is cut off, so that the caller asks another node.
func (c *base) patiently(ctx context.Context, do func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	retries, stop := context.WithTimeout(ctx, patience)
	defer stop()
	err := logbook.Retry(retries, func() error {
		defer time.AfterFunc(blockedAfter, func() { c.cancelIfDetached(ctx, cancel) }).Stop()
		return do(ctx)
	})
	cause := context.Cause(ctx)
	if err != nil && errors.Is(cause, raftstore.ErrUnavailable) &&
		!errors.Is(err, raftstore.ErrMaybeApplied) {
		return cause
	}
	return err
}

// cancelIfDetached cancels ctx once this node is cut off from the leader. It returns when ctx ends.
func (c *base) cancelIfDetached(ctx context.Context, cancel context.CancelCauseFunc) {
	for c.pulse != nil && retry.Sleep(ctx, time.Second/2) == nil {
		if err := c.pulse.Detached(); err != nil {
			cancel(fmt.Errorf("%w: %w", raftstore.ErrUnavailable, err))
		}
	}
}

// once refuses a signed call that was made before. Commands need it not: their nonce is
// consumed by the log.
func (c *base) once(caller api.Caller) error {
	if caller.Anonymous() {
		return nil
	}
	err := c.replay.Use(identity.Caller{
		Address: caller.Address, Nonce: identity.Nonce(caller.Nonce), ExpiryMS: caller.ExpiryMS,
	})
	return refusal(err)
}

// proposeFor proposes a command in a caller's name, once, and turns errors into refusals.
func proposeFor[B state.Body](
	ctx context.Context, c *base, caller api.Caller, body B,
) (state.Response, error) {
	resp, err := proposeCall(ctx, c, caller, body)
	return resp, refusal(err)
}

// proposeCall is proposeFor with the log's own errors.
func proposeCall[B state.Body](
	ctx context.Context, c *base, caller api.Caller, body B,
) (state.Response, error) {
	cmd, err := state.NewCommand(state.Request{
		Signer: caller.Address, Nonce: caller.Nonce, ExpiryMS: caller.ExpiryMS,
	}, body)
	if err != nil {
		return state.Response{}, err
	}
	c.locate(cmd, caller)
	c.sign(cmd, caller)
	return c.propose(ctx, cmd)
}

// sign puts into a command what its caller signed beside the call, if all members know that field.
func (c *base) sign(cmd *raftlogv1.Command, caller api.Caller) {
	if len(caller.Typed) == 0 || cmd.GetType() == raftlogv1.CommandType_COMMAND_TYPE_SUBMIT_TASK {
		return // the order of a task is in its body
	}
	// A log that is closed takes no command either.
	_ = c.Raft.ReadStale(func(v *state.View) error {
		if v.Level() >= level.Network {
			cmd.Signature = typed.Canonical(caller.Typed)
		}
		return nil
	})
}

// propose proposes a command, and waits for another leader if there is none.
func (c *base) propose(
	ctx context.Context, cmd *raftlogv1.Command,
) (resp state.Response, err error) {
	err = c.patiently(ctx, func(ctx context.Context) (err error) {
		resp, err = c.Raft.Propose(ctx, cmd)
		return err
	})
	return resp, err
}

// need refuses a caller that may not act in a role, before anything expensive is done for
// it; the log decides again.
func need(v *state.View, caller api.Caller, role state.Role) error {
	if v.May(caller.Address, role) {
		return nil
	}
	err := &api.Error{
		Reason: api.PermissionDenied, Message: fmt.Sprintf("%s lacks the role %s", caller.Address, role),
	}
	if role == state.RoleClient {
		err.Fix = fmt.Sprintf("If your account has another key, name its file with --identity. "+
			"Otherwise ask an admin for `cerberus role grant %s client`, and a seal's author for "+
			"`cerberus seal set NAME --allow %[1]s=N`.", caller.Address)
	}
	return err
}

// permit refuses a caller that has none of some roles before a command of his reaches the log,
// which remembers what it refuses: strangers could fill it, and nobody else would be heard.
func (c *base) permit(ctx context.Context, caller api.Caller, roles ...state.Role) error {
	return c.read(ctx, func(v *state.View) (err error) {
		for _, role := range roles {
			if err = need(v, caller, role); err == nil {
				return nil
			}
		}
		return err
	})
}

// proposeChecked proposes a command only if it would change the state, so that strangers cannot
// fill the log with refusals.
func proposeChecked[B state.Body](
	ctx context.Context, b *base, caller api.Caller, feature int, body B,
) error {
	if err := b.needLevel(ctx, feature); err != nil {
		return err
	}
	cmd, err := state.NewCommand(state.Request{
		Signer: caller.Address, Nonce: caller.Nonce, ExpiryMS: caller.ExpiryMS,
	}, body)
	if err != nil {
		return refusal(err)
	}
	b.sign(cmd, caller)
	repeated := false
	err = b.read(ctx, func(v *state.View) (err error) {
		repeated, err = v.CheckStudyCommand(cmd, b.Time().UnixMilli())
		return err
	})
	if err == nil && !repeated {
		_, err = proposeFor(ctx, b, caller, body)
	}
	return err
}
