package usage

import (
	"fmt"

	"github.com/cerberus-host/cerberus/client"
)

// markedError has the text of the error inside, and also matches [client.ErrUsage].
type markedError struct{ error }

func (e markedError) Unwrap() error { return e.error }

func (markedError) Is(target error) bool { return target == client.ErrUsage }

// Wrap marks err, which must not be nil, as a usage error.
func Wrap(err error) error { return markedError{err} }

// Errorf formats a usage error, as [fmt.Errorf] does.
func Errorf(format string, args ...any) error {
	return markedError{fmt.Errorf(format, args...)}
}
