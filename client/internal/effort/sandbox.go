package effort

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/host/runtime"
)

// OutOfTime reports whether the sandbox failed for lack of CPU time. Gas bounds a module's work, so
// that says nothing about the module.
func OutOfTime(err error) bool {
	return errors.Is(err, runtime.ErrBusy) ||
		errors.Is(err, runtime.ErrDeadline) && !errors.Is(err, context.Canceled)
}

// SandboxError wraps an error of the sandbox, in [base.ErrRefused] unless time ran out.
func SandboxError(doing string, err error) error {
	if OutOfTime(err) {
		return fmt.Errorf("%s: %w; retry when this machine is less busy", doing, err)
	}
	return fmt.Errorf("%w: %s: %w", base.ErrRefused, doing, err)
}
