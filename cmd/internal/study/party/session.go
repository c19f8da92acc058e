package party

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/retry"
)

const (
	// pollMin and pollMax bound the pause between two reads of a study. The pause grows while nothing
	// changes, because other parties may take days.
	pollMin, pollMax = 20 * time.Millisecond, 30 * time.Second
	// retryPause and retriesMax let a call outlast an election or the restart of a node.
	retryPause, retriesMax = 250 * time.Millisecond, 120
)

// A Session is one user's connection to a cluster, with that user's store. Its methods are safe for
// concurrent use on different [Study] values.
type Session struct {
	Client *client.Client
	Store  *Store
	// Now is the user's own clock.
	Now func() time.Time
	// Progress, if not nil, is told each step and each change of a reason to wait.
	Progress func(text string)
}

// NewSession returns a session with the store of a home directory and the system's clock.
func NewSession(c *client.Client, home string) (*Session, error) {
	store, err := OpenStore(home)
	if err != nil {
		return nil, err
	}
	return &Session{Client: c, Store: store, Now: time.Now}, nil
}

// Retry repeats a call for about half a minute while the cluster is unreachable or has no leader.
func (s *Session) Retry(ctx context.Context, call func() error) error {
	attempts := 0
	return retry.While(ctx, retryPause, func(err error) bool {
		attempts++
		return errors.Is(err, client.ErrUnreachable) && attempts <= retriesMax
	}, call)
}

// Await refreshes st until waiting returns an empty text or an error. Other texts say what is
// missing, and go to Progress. Await continues while the cluster is unreachable.
func (s *Session) Await(ctx context.Context, st *Study, waiting func() (string, error)) error {
	var shown string
	for pause := pollMin; ; pause = min(pause+pause/8, pollMax) {
		text, err := "waiting for the cluster, which does not answer", s.refresh(ctx, st)
		switch {
		case err == nil:
			if text, err = waiting(); text == "" || err != nil {
				return err
			}
		case !errors.Is(err, client.ErrUnreachable):
			return err
		}
		if text != shown {
			s.progress(text)
			shown, pause = text, pollMin
		}
		if err := retry.Sleep(ctx, pause); err != nil {
			return fmt.Errorf("%w while %s; run the command again to continue", err, text)
		}
	}
}

func (s *Session) progress(text string) {
	if s.Progress != nil {
		s.Progress(text)
	}
}
