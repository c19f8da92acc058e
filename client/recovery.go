package client

import (
	"context"
	"fmt"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/internal/errcodes"
)

// recoverable returns a context whose network errors say how to get the answer of a submitted task.
// The first such error detaches the task, if that keeps the check that the caller asked for.
func (b *Brain) recoverable(ctx context.Context, s *sending, id abi.TaskID) context.Context {
	return retry.WithAdvice(ctx, sync.OnceValue(func() string {
		const submitted = "the task may be running, and may be charged: "
		if s.copies == 0 && !b.rerunNeedsRequest() && !b.outsource && !s.retired {
			s.detached = true
			if b.keepReceipt(context.WithoutCancel(ctx), s, id) == nil {
				return fmt.Sprintf(submitted+"`cerberus tasks result %s` fetches its answer", id)
			}
		}
		return fmt.Sprintf(submitted+"look for %s in `cerberus tasks`", id)
	}))
}

// failureKind returns the kind of error for the failure message of a task or its proof:
// [retry.ErrTaskLost] if the network caused it, and otherwise the given kind.
func failureKind(message string, otherwise error) error {
	if errcodes.LostToNetwork(message) {
		return retry.ErrTaskLost
	}
	return otherwise
}
