package language

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/cerberus-host/cerberus/internal/language/mask"
	"github.com/cerberus-host/cerberus/internal/language/talk"
)

// talker answers the calls of one stream.
type talker struct {
	*Server

	conn      *talk.Conn
	deadlines deadlines
	// session and model are those of the last call. While model is set, the stream counts against the
	// quota of the session's account.
	session Session
	model   *Model
}

// Talk answers calls until the client closes the stream, a call fails, or the context is done.
func (s *Server) Talk(ctx context.Context, stream Stream) error {
	// An HTTP server does not cancel a request whose connection was upgraded.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.closing, cancel)()
	t := &talker{
		Server: s, conn: talk.NewConn(stream, stream),
		deadlines: deadlines{stream: stream},
	}
	defer t.deadlines.watch(ctx)()
	if err := s.begin(); err != nil {
		return err
	}
	defer s.requests.Done()
	defer t.leave()
	t.deadlines.extend(s.cfg.Limits.HeaderTimeout)
	for {
		h, err := t.conn.ReadHeader()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return t.transportError(ctx, err)
		}
		if err := t.admit(ctx, h); err != nil {
			return err
		}
		if err := t.answer(ctx, h); err != nil {
			return err
		}
		t.extend()
	}
}

func (t *talker) extend() { t.deadlines.extend(t.cfg.Limits.StreamTimeout) }

// admit checks the header of a call.
func (t *talker) admit(ctx context.Context, h talk.Header) error {
	session, err := t.cfg.Sessions.Lookup(h.Session)
	if err != nil {
		return err
	}
	if err := t.cfg.Brains.Serves(session.Brain, session.Module); err != nil {
		return err
	}
	t.extend()
	if t.model == nil || session != t.session {
		if err := t.join(ctx, session); err != nil {
			return err
		}
	}
	if n := len(t.model.Graph.Matrices); h.Matrix >= n {
		return fmt.Errorf("%w: the Brain has %d matrices", ErrCall, n)
	}
	if h.Vectors > mask.Batch {
		return fmt.Errorf("%w: it has more than %d vectors", ErrCall, mask.Batch)
	}
	return nil
}

// join binds the stream to a session.
func (t *talker) join(ctx context.Context, session Session) (err error) {
	t.leave()
	if _, ok := t.streams.try(session.Account, 1); !ok {
		return fmt.Errorf("%w: the node allows %d for each account and %d in total", ErrBusy,
			t.streams.accountMax, t.streams.totalMax)
	}
	model, err := t.cfg.Brains.Model(ctx, session.Module)
	if err != nil {
		t.streams.release(session.Account, 1)
		return err
	}
	t.session, t.model = session, model
	return nil
}

func (t *talker) leave() {
	if t.model != nil {
		t.streams.release(t.session.Account, 1)
		t.model = nil
	}
}

// answer serves an admitted call. The client pays only once the node has the memory for it.
func (t *talker) answer(ctx context.Context, h talk.Header) error {
	m, err := t.store.acquire(ctx, t.model, h.Matrix)
	if err != nil {
		return err
	}
	defer t.store.release(m)
	var requestBytes, responseBytes int
	if shape := t.model.shape(h.Matrix); h.Vectors == 0 {
		requestBytes, responseBytes, _ = shape.PrepareBytes()
	} else {
		requestBytes, responseBytes = shape.MultiplyBytes(h.Vectors)
	}
	buffer, err := t.buffers.get(ctx, t.session.Account, requestBytes+responseBytes)
	if err != nil {
		return err
	}
	defer t.buffers.put(t.session.Account, buffer)
	work := talk.Work(t.model.Graph, h.Matrix, h.Vectors)
	if err := t.cfg.Sessions.Spend(ctx, h.Session, work); err != nil {
		return err
	}
	t.extend()
	request := (*buffer)[:requestBytes]
	if err := t.conn.ReadData(request); err != nil {
		return t.transportError(ctx, err)
	}
	t.received.Add(int64(requestBytes))
	t.extend()
	response, err := t.compute(ctx, m, (*buffer)[requestBytes:requestBytes], request, h.Vectors)
	if err != nil {
		return err
	}
	if err := t.send(ctx, response); err != nil || h.Vectors > 0 || h.OmitHint {
		return err
	}
	return t.send(ctx, m.hint)
}

// compute appends the response to a request to dst.
func (t *talker) compute(
	ctx context.Context, m *matrix, dst, request []byte, vectors int,
) (response []byte, err error) {
	calls := &t.multiplied
	if vectors > 0 {
		response, err = t.computer.multiply(m, dst, request, vectors)
	} else {
		calls = &t.prepared
		response, err = t.computer.prepare(ctx, m, dst, request)
	}
	if errors.Is(err, mask.ErrMessage) {
		return nil, fmt.Errorf("%w: its data has a number that is out of range", talk.ErrFrame)
	}
	if err == nil {
		calls.Add(1)
	}
	return response, err
}

func (t *talker) send(ctx context.Context, data []byte) error {
	t.extend()
	t.sent.Add(int64(len(data)))
	if err := t.conn.WriteData(data); err != nil {
		return t.transportError(ctx, err)
	}
	return nil
}

// transportError classifies an error of the connection.
func (t *talker) transportError(ctx context.Context, err error) error {
	switch timedOut := errors.Is(err, os.ErrDeadlineExceeded); {
	case errors.Is(err, talk.ErrFrame):
		return err
	case ctx.Err() != nil:
		return ctx.Err()
	case timedOut && t.model == nil:
		return fmt.Errorf("%w: it made no call within %s", ErrTimeout, t.cfg.Limits.HeaderTimeout)
	case timedOut:
		return fmt.Errorf("%w: it was idle or stalled for %s", ErrTimeout, t.cfg.Limits.StreamTimeout)
	case errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("%w: the stream ends within a call", talk.ErrFrame)
	default:
		return ErrBroken
	}
}
