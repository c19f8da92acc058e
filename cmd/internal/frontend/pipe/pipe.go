package pipe

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/clock"
)

// Protocol is the version of docs/internals/pipe.md. It changes only if a client would break.
const Protocol = 1

const (
	// lineBytesMax has room for a long block of about 400 columns.
	lineBytesMax = 256 << 20
	// runningMax bounds the calls that run or wait to write their reply, except for single rows
	// that wait for a block.
	runningMax = 16
	// openMax and openBytesMax bound the calls that were read and not yet answered.
	openMax      = 1024
	openBytesMax = 3 * lineBytesMax
	// drainTimeout is how long an ending pipe waits for its last replies to be read.
	drainTimeout = 5 * time.Second
)

// Handler answers a call. It runs concurrently, and must return soon after ctx ends. A result
// beside an error is the part that was finished.
type Handler func(ctx context.Context, c *Call) (result any, err error)

// Config configures [Serve].
type Config struct {
	// Handle answers all calls but hello, budget and cancel.
	Handle Handler
	// Version is that of the program.
	Version string
	// Budget returns the current budget. If Report is set, every reply includes it.
	Budget func() gateway.Budget
	Report bool

	// lineBytes, if not 0, replaces lineBytesMax in tests.
	lineBytes int
}

// server is the state of one pipe.
type server struct {
	Config

	out     *output
	running chan struct{}
	calls   sync.WaitGroup
	// shortBlocks has the names of the Brains for which that warning was written.
	shortBlocks sync.Map

	mu sync.Mutex
	// open has the calls that can be canceled. count and bytes also cover those whose reply is being
	// written.
	open         map[int64]cancelFunc
	count, bytes int
}

// A cancelFunc cancels an open call; finish is [Call.Finish].
type cancelFunc func(finish bool)

// input is a line, or the reason why there is none.
type input struct {
	line []byte
	err  error
}

// Serve answers the calls in r until r ends, w fails or ctx ends. Then it cancels the open calls
// and waits for them. A read or a write that blocks may outlast it.
func Serve(ctx context.Context, r io.Reader, w io.Writer, config Config) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s := &server{
		Config: config, out: newOutput(w, config.Budget, cancel),
		running: make(chan struct{}, runningMax), open: make(map[int64]cancelFunc),
	}
	defer s.out.abandon()
	go s.out.abandonAfter(ctx, drainTimeout)
	lines := make(chan input)
	go readLines(ctx, r, cmp.Or(config.lineBytes, lineBytesMax), lines)
	err := s.receive(ctx, lines)
	cancel()
	s.calls.Wait()
	return errors.Join(err, s.out.failure())
}

func readLines(ctx context.Context, r io.Reader, limit int, lines chan<- input) {
	buffered := bufio.NewReaderSize(r, 64<<10)
	for {
		line, err := readLine(buffered, limit)
		select {
		case lines <- input{line, err}:
		case <-ctx.Done():
			return
		}
		if err != nil && !errors.Is(err, errLongLine) {
			return
		}
	}
}

func (s *server) receive(ctx context.Context, lines <-chan input) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case in := <-lines:
			switch {
			case errors.Is(in.err, errLongLine):
				s.refuse(0, protocolError(in.err))
			case errors.Is(in.err, io.EOF):
				return nil
			case in.err != nil:
				return in.err
			case len(bytes.TrimSpace(in.line)) > 0:
				s.dispatch(ctx, in.line)
			}
		}
	}
}

// dispatch answers a line, or starts its call.
func (s *server) dispatch(ctx context.Context, line []byte) {
	c, err := parseCall(line)
	switch {
	case s.find(c.ID) != nil: // a reply with that id would be taken for the open call's
		s.refuse(0, protocolError(fmt.Errorf("the id %d belongs to an open call", c.ID)))
	case err != nil:
		s.refuse(c.ID, protocolError(err))
	case c.Do == "hello":
		s.reply(c.ID, map[string]any{"protocol": Protocol, "version": s.Version}, nil)
	case c.Do == "budget":
		s.reply(c.ID, s.Budget(), nil)
	case c.Do == "cancel":
		cancel := s.find(c.Call)
		if cancel != nil {
			cancel(c.Finish)
		}
		s.reply(c.ID, map[string]bool{"canceled": cancel != nil}, nil)
	default:
		s.start(ctx, &c, len(line))
	}
}

// find returns the function that cancels an open call, or nil.
func (s *server) find(id int64) cancelFunc {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.open[id]
}

func (s *server) start(ctx context.Context, c *Call, size int) {
	call, cancel := context.WithCancel(context.WithValue(ctx, callKey{}, events{s.out, c.ID}))
	stopped, stop := context.WithCancel(call)
	c.stop = stopped.Done()
	end := func(finish bool) {
		if !finish || c.Do != "rows" {
			cancel()
		}
		stop()
	}
	s.mu.Lock()
	admitted := s.count < openMax && s.bytes+size <= openBytesMax
	if admitted {
		s.open[c.ID], s.count, s.bytes = end, s.count+1, s.bytes+size
	}
	s.mu.Unlock()
	if !admitted {
		cancel()
		s.refuse(c.ID, &gateway.Error{
			Kind: gateway.KindRefused, Code: "busy", Values: map[string]string{},
			Text: fmt.Sprintf("too many open calls: the limit is %d, with %d MiB; wait for replies and "+
				"retry", openMax, openBytesMax>>20),
		})
		return
	}
	s.calls.Go(func() {
		defer cancel()
		s.run(ctx, call, c)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.count, s.bytes = s.count-1, s.bytes-size
	})
}

// run waits for a turn and answers a call. It keeps the turn until the reply is written, so that
// results do not pile up before a slow reader.
func (s *server) run(pipe, ctx context.Context, c *Call) {
	select {
	case s.running <- struct{}{}:
		c.yield = sync.OnceFunc(func() { <-s.running })
		defer c.yield()
	case <-ctx.Done():
	}
	var result any
	err := cmp.Or(pipe.Err(), ctx.Err()) // the pipe's end reaches its calls one after another
	if err == nil {
		waits := gateway.ReportWaits(clock.System, func(line string) {
			if ctx.Err() == nil { // a chat's preparations can outlast their call
				emit(ctx, message{Event: "wait", Text: line})
			}
		})
		result, err = s.Handle(client.WithEvents(ctx, func(e client.Event) {
			if w, ok := gateway.WarningOf(e); ok && !s.repeats(c.Name, w) {
				Warn(ctx, w)
			}
			waits(e)
		}), c)
	}
	s.mu.Lock()
	delete(s.open, c.ID) // the client may reuse the id as soon as it has the reply
	s.mu.Unlock()
	s.reply(c.ID, result, err)
}

// repeats reports whether a warning about short blocks is not the first for a Brain. A long table
// takes many calls, each of which would have one.
func (s *server) repeats(name string, w gateway.Warning) (repeated bool) {
	if w.Code == gateway.WarningShortBlocks {
		_, repeated = s.shortBlocks.LoadOrStore(name, true)
	}
	return repeated
}

func (s *server) reply(id int64, result any, err error) {
	m := message{ID: id, Result: result, withBudget: s.Report}
	if err != nil {
		m.Result, m.Partial, m.Error = nil, result, gateway.Explain(err)
	}
	s.out.send(m)
}

func (s *server) refuse(id int64, err *gateway.Error) {
	s.out.send(message{ID: id, Error: err, withBudget: s.Report})
}

func protocolError(err error) *gateway.Error {
	return &gateway.Error{
		Kind: gateway.KindUsage, Code: "protocol", Values: map[string]string{}, Text: err.Error(),
	}
}
