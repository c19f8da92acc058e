package ceremonies

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/proofs/ceremony"
)

// Explain adds the next step to an error about the ceremony in dir, and gives it its exit code. It
// returns nil for nil.
func Explain(err error, dir string, now time.Time) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%w: name the complete directory that `cerberus ceremony init` created", err)
	case isInvalid(err):
		err = fmt.Errorf("%w\nnext: get an intact copy of %s from the previous party", err, dir)
	case isRefusal(err):
		err = withProgress(err, dir, now)
	}
	return Classify(err)
}

// withProgress adds the ceremony's state and its next step to a refusal.
func withProgress(refusal error, dir string, now time.Time) error {
	text, err := Progress(dir, now)
	if err != nil {
		return fmt.Errorf("%w\nnext: a file in %s breaks the rules; get the previous party's copy",
			refusal, dir)
	}
	return fmt.Errorf("%w\n%s", refusal, text)
}

// Classify gives an error of a ceremony its exit code. It returns nil for nil.
func Classify(err error) error {
	switch {
	case isInvalid(err):
		return fmt.Errorf("%w: %w", client.ErrVerification, err)
	case isRefusal(err):
		return fmt.Errorf("%w: %w", client.ErrRefused, err)
	case errors.Is(err, ceremony.ErrRules):
		return usage.Wrap(err)
	}
	return err
}

// isInvalid reports whether an error is about corrupt or forged files.
func isInvalid(err error) bool {
	return isAny(err, ceremony.ErrTranscript, ceremony.ErrContribution, ceremony.ErrPowers)
}

// isRefusal reports whether an error is about a step that the rules do not allow.
func isRefusal(err error) bool {
	return isAny(err, ceremony.ErrRepeated, ceremony.ErrTooFew, ceremony.ErrOperators,
		ceremony.ErrLate, ceremony.ErrEarly, ceremony.ErrFinished)
}

func isAny(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}
