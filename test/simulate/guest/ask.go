package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// patience is how long one node has for an answer.
	patience = 3 * time.Second
	// requestLife is how long a command may be repeated. It is more than all clocks can jump.
	requestLife = 20 * time.Minute
	// againPerMille is how many of 1,000 answered commands are sent again.
	againPerMille = 50
)

// request names a command that nobody has asked for before.
func (r *run) request(signer abi.Address) state.Request {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counts["commands"]++
	nonce := binary.BigEndian.AppendUint64(make([]byte, 8), r.counts["commands"])
	expiry := r.story.began.Add(requestLife).Truncate(time.Second)
	return state.Request{Signer: signer, Nonce: nonce, ExpiryMS: expiry.UnixMilli()}
}

// ask has the cluster decide about a command, and repeats it until the outcome is known. It
// goes through the given node, or, for nil, through any. It returns false when ctx ended or the
// node did before that; the command may then take effect later.
func ask[B state.Body](ctx context.Context, r *run, via *life, signer abi.Address, body B,
) (state.Response, bool) {
	early := !r.signing()
	cmd, err := command(r, signer, body)
	if err != nil {
		r.brokenf("a command of the simulation was refused: %w", err)
		return state.Response{}, false
	}
	floor := r.judge.begin()
	for {
		l := via
		if l == nil {
			l = r.any()
		}
		if l != nil {
			limited, stop := context.WithTimeout(ctx, patience)
			resp, err := l.node.Propose(limited, cmd)
			stop()
			var refusal *state.Error
			known := (err == nil || errors.As(err, &refusal)) && l.process.Pass() == nil
			if known {
				r.judge.answered(cmd, floor, resp)
				if resp.Code != state.CodeOK {
					r.story.tell(fmt.Sprintf("%s is refused %s of task %s: %v", signer, cmd.GetType(),
						resp.Task, err))
				}
				if resp.Code == state.CodeNotSigned && early && len(cmd.GetSignature()) == 0 {
					return ask(ctx, r, via, signer, body) // it was made before there were signatures
				}
				if r.rand.Chance(againPerMille) {
					r.judge.repeat(cmd, resp)
				}
				return resp, true
			}
			if via != nil && !via.process.Alive() {
				return state.Response{}, false
			}
		}
		if retry.Sleep(ctx, r.rand.Between(20*time.Millisecond, 200*time.Millisecond)) != nil {
			return state.Response{}, false
		}
	}
}
