package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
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
	if !ok || !errors.Is(err, ErrUnreachable) || lostToNetwork(err.Error()) {
		return err
	}
	return fmt.Errorf("%w; %s", err, advice())
}

// lostToNetwork reports whether the cluster gave up a task or its proof because nodes could not
// reach each other. The log has no code for that, so it matches the failure message, both as
// older nodes send it and as newer nodes reword it.
func lostToNetwork(failure string) bool {
	return strings.Contains(failure, "node that had it is gone") ||
		strings.Contains(failure, "node that held the lease is gone") ||
		strings.Contains(failure, "node that held the last lease is gone") ||
		strings.Contains(failure, "could not be stored: too_few_copies") ||
		strings.Contains(failure, "could not be stored: not_ready")
}
