package client

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/errcodes"
)

// recoveryKey is the context key of a function that returns advice about a submitted task.
type recoveryKey struct{}

// recoverable returns a context whose network errors say how to get the answer of a submitted task.
// The first such error detaches the task, if that keeps the check that the caller asked for.
func (b *Brain) recoverable(ctx context.Context, s *sending, id abi.TaskID) context.Context {
	return context.WithValue(ctx, recoveryKey{}, sync.OnceValue(func() string {
		const submitted = "the task may be running, and may be charged: "
		if s.single && b.attest != AttestRerun && !b.outsource {
			s.detached = true
			if b.client.keepReceipt(b.receipt(s, id)) == nil {
				return fmt.Sprintf(submitted+"`cerberus tasks result %s` fetches its answer", id)
			}
		}
		return fmt.Sprintf(submitted+"look for %s in `cerberus tasks`", id)
	}))
}

// withRecovery adds the advice of [Brain.recoverable] to a network error.
func withRecovery(ctx context.Context, err error) error {
	advice, ok := ctx.Value(recoveryKey{}).(func() string)
	if !ok || !errors.Is(err, ErrUnreachable) || errors.As(err, new(lostError)) {
		return err
	}
	return fmt.Errorf("%w; %s", err, advice())
}

// A lostError is the [ErrUnreachable] of a task or proof that the cluster gave up because its
// machines could not reach each other. The task is over, so there is no answer to recover.
type lostError struct{ error }

func (e lostError) Unwrap() error { return e.error }

// failureKind returns the kind of error for the failure message of a task or its proof: a
// [lostError] if the network caused it, and otherwise the given kind.
func failureKind(message string, otherwise error) error {
	if errcodes.LostToNetwork(message) {
		return lostError{ErrUnreachable}
	}
	return otherwise
}
