package webui

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/loopback"
	"github.com/cerberus-host/cerberus/cmd/internal/library/build"
	"github.com/cerberus-host/cerberus/cmd/internal/library/rag"
)

const (
	// headerTimeout is the timeout for reading request headers.
	headerTimeout = 10 * time.Second
	// lookEvery is how often the program looks for browsers, links and questions.
	lookEvery = time.Second
)

// Options are those of [Run].
type Options struct {
	// Port is the listening port; 0 selects a free one. The server listens only on loopback, because
	// it can read the user's input.
	Port uint16
	// Idle is the period of inactivity after which the server exits.
	Idle time.Duration
	Now  func() time.Time
	// Write generates answers from library passages. It may be nil.
	Write rag.Writer
	// Build selects the sentence encoder of libraries that are made on the page.
	Build build.Options
	// Trials says that proofs under trial setups count, as the client does.
	Trials bool
	// These are the fields of [client.OpenOptions], for all questions.
	Outsource, NoLongBlocks, LimitKeyUse bool
	Garbled                              client.GarbledMode
	Signers                              []abi.Address
	// Invite is given links that let one browser in, once, whenever the ones before were used or ran
	// out. The first of them is the better one; not every browser knows it.
	Invite func(links []string) error
}

// Run serves a client's page until ctx ends or the idle timeout expires. The timeout does not apply
// while a question is running or its answer is unseen.
func Run(ctx context.Context, c *client.Client, o Options) (err error) {
	l, port, err := loopback.Listen(ctx, "127.0.0.1:"+strconv.Itoa(int(o.Port)))
	if err != nil {
		return fmt.Errorf("cannot listen on port %d; omit --port to use a free one: %w", o.Port, err)
	}
	s, err := New(c, NewGuard(port, o.Now))
	if err != nil {
		return errors.Join(err, l.Close())
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	s.outsource, s.noLongBlocks = o.Outsource, o.NoLongBlocks
	s.limitKeyUse, s.garbled = o.LimitKeyUse, o.Garbled
	s.signers = o.Signers
	s.AnswerWith(o.Write)
	s.drafts.build = o.Build
	s.openStudies(o.Build.Home)
	if o.Trials {
		s.gateway().AllowDevelopmentSetup()
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	server := &http.Server{
		Handler: s, ReadHeaderTimeout: headerTimeout,
		BaseContext: func(net.Listener) context.Context { return ctx },
	}
	ended := make(chan error, 1)
	go func() {
		err := s.look(ctx, o)
		stop()
		ended <- errors.Join(err, server.Close())
	}()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		stop()
		return errors.Join(fmt.Errorf("serve the page: %w", err), <-ended)
	}
	return <-ended
}

// look issues login links until ctx ends or the idle timeout expires.
func (s *Server) look(ctx context.Context, o Options) error {
	tick := time.NewTicker(min(lookEvery, max(o.Idle/4, time.Millisecond)))
	defer tick.Stop()
	for {
		if !s.guard.Invited() {
			if err := o.Invite(s.guard.Invite()); err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		if s.Idle() >= o.Idle {
			return nil
		}
	}
}
