package score

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/internal/retry"
)

const (
	// nodeGrace is how long a starting server waits for a node before it reports the delay.
	nodeGrace = 2 * time.Second
	// The pause between two attempts to start doubles within these bounds.
	startPauseMin, startPauseMax = time.Second, 15 * time.Second
)

// A startup is the progress of opening the models.
type startup struct {
	// done is closed when the models are open. Until then, only [Server.start] may use them.
	done chan struct{}
	// released is closed by release, when requests should no longer wait for done.
	released chan struct{}
	release  func()
	// obstacle is the latest cause of a delay, or nil.
	obstacle atomic.Pointer[connect.Error]
}

func newStartup() *startup {
	u := &startup{done: make(chan struct{}), released: make(chan struct{})}
	u.release = sync.OnceFunc(func() { close(u.released) })
	return u
}

// err returns nil if the models are open, and otherwise the reason why they are not.
func (u *startup) err() error {
	select {
	case <-u.done:
		return nil
	default:
	}

	if e := u.obstacle.Load(); e != nil {
		return unavailablef(codeOf(e), "%w: %s", errNotStarted, e.Message())
	}
	return unavailablef(reasonStarting, "the server is opening its models; retry later")
}

// wait is like err, but first waits for a start that has met no obstacle.
func (u *startup) wait(ctx context.Context) error {
	select {
	case <-u.released:
	case <-ctx.Done():
	}
	return u.err()
}

// start opens and pins the models, and prepares their keys.
func (s *Server) start(ctx context.Context) error {
	defer s.startup.release()
	if s.config.KeepTrying {
		s.startup.release()
	}

	for pause := startPauseMin; ; pause = min(2*pause, startPauseMax) {
		err := s.openModels(ctx)
		if err == nil {
			break
		}
		if !s.config.KeepTrying || errors.Is(err, client.ErrUsage) || ctx.Err() != nil {
			return err
		}

		s.reportObstacle(err)
		if retry.Sleep(ctx, pause) != nil {
			return ctx.Err()
		}
	}

	for _, m := range s.models {
		s.metrics.addModel(m)
	}
	close(s.startup.done)
	s.noteReadiness()
	return s.config.OnStarted()
}

// openModels opens the models that earlier attempts have left.
func (s *Server) openModels(ctx context.Context) error {
	if err := s.awaitNode(ctx); err != nil {
		return err
	}
	for _, name := range s.config.Names[len(s.models):] {
		m, err := s.open(ctx, name)
		if err != nil {
			return err
		}
		s.models = append(s.models, m)
	}
	return nil
}

// awaitNode calls [Config.AwaitNode], and reports the cause if that takes long.
func (s *Server) awaitNode(ctx context.Context) error {
	var cause atomic.Value
	cause.Store("it does not respond")
	ctx = client.WithEvents(ctx, func(e client.Event) {
		if e.Phase == phases.WaitForNode && e.Detail != "" {
			cause.Store(e.Detail)
		}
	})

	result := make(chan error)
	go func() { result <- s.config.AwaitNode(ctx) }()

	for delayed := false; ; delayed = true {
		select {
		case err := <-result:
			if err == nil && delayed {
				s.startup.obstacle.Store(nil)
			}
			return err
		case <-time.After(nodeGrace):
			s.reportObstacle(unavailablef(reasonUnreachable, "waiting for the node: %s; check --node, "+
				"and that the node runs", cause.Load()))
		}
	}
}

// reportObstacle logs the cause of a delayed start, and has requests refused with it.
func (s *Server) reportObstacle(err error) {
	e := statusOf(err)
	s.startup.obstacle.Store(e)
	s.startup.release()

	const message = "the server cannot start yet"
	if s.logDue(message, reasonOf(e).code) {
		s.config.Log.Warn(message, "code", codeOf(e), "error", e.Message())
	}
}

// afterStart delays or refuses the requests that arrive before the models are open.
func (s *Server) afterStart(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		err := s.startup.err()
		if err != nil {
			// The wait does not count against the time for reading the body.
			control := http.NewResponseController(w)
			_ = control.SetReadDeadline(time.Time{})
			err = s.startup.wait(r.Context())
			_ = control.SetReadDeadline(s.config.Now().Add(ioTimeout))
		}

		if err != nil && r.Context().Err() != nil {
			err = errWaited(r.Context(), "the server to start")
		}
		if err != nil {
			refuse(w, r, err)
			return
		}
		next.ServeHTTP(w, r)
	})
}
