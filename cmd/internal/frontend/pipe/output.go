package pipe

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// message is a line of output: a reply or an event.
type message struct {
	ID      int64             `json:"id"`
	Event   string            `json:"event,omitempty"`
	Text    string            `json:"text,omitempty"`
	Code    string            `json:"code,omitempty"`
	Values  map[string]string `json:"values,omitempty"`
	Done    int               `json:"done,omitempty"`
	Total   int               `json:"total,omitempty"`
	Result  any               `json:"result,omitempty"`
	Error   *gateway.Error    `json:"error,omitempty"`
	Partial any               `json:"partial,omitempty"`
	Budget  *gateway.Budget   `json:"budget,omitempty"`

	// withBudget has Budget set just before the line is written, so that a later line never has an
	// older budget.
	withBudget bool
	written    chan struct{}
}

// output writes messages on a goroutine of its own, because a write cannot be interrupted and the
// pipe must be able to end while its output is not read.
type output struct {
	messages  chan message
	abandoned chan struct{}
	// abandon makes all present and future sends return.
	abandon func()
	err     atomic.Pointer[error]
}

// newOutput starts the writer. It calls failed after a write has failed.
func newOutput(w io.Writer, budget func() gateway.Budget, failed func()) *output {
	o := &output{messages: make(chan message), abandoned: make(chan struct{})}
	o.abandon = sync.OnceFunc(func() { close(o.abandoned) })
	go func() {
		for {
			select {
			case <-o.abandoned:
				return
			case m := <-o.messages:
				if m.withBudget {
					m.Budget = new(budget())
				}
				if err := write(w, m); err != nil {
					o.err.Store(&err)
					failed()
					o.abandon()
					return
				}
				close(m.written)
			}
		}
	}()
	return o
}

// write writes a message as one line. A result that is not JSON fails its call only.
func write(w io.Writer, m message) error {
	var line bytes.Buffer
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(m)
	if err != nil {
		m.Result, m.Partial, m.Error = nil, nil, gateway.Explain(fmt.Errorf("encode the result: %w", err))
		err = encoder.Encode(m)
	}
	if err == nil {
		_, err = w.Write(line.Bytes())
	}
	if err != nil {
		return fmt.Errorf("write a reply: %w", err)
	}
	return nil
}

// send returns when the message was written or the output was abandoned.
func (o *output) send(m message) {
	m.written = make(chan struct{})
	select {
	case o.messages <- m:
	case <-o.abandoned:
	}
	select {
	case <-m.written:
	case <-o.abandoned:
	}
}

// abandonAfter abandons the output once ctx has been done for the timeout.
func (o *output) abandonAfter(ctx context.Context, timeout time.Duration) {
	<-ctx.Done()
	select {
	case <-time.After(timeout):
		o.abandon()
	case <-o.abandoned:
	}
}

// failure returns the error of the write that failed, if any.
func (o *output) failure() error {
	if err := o.err.Load(); err != nil {
		return *err
	}
	return nil
}

// callKey is the key of the [events] in a call's context.
type callKey struct{}

// events is the destination of a call's events.
type events struct {
	out *output
	id  int64
}

// emit writes an event of the call that ctx belongs to, if there is one.
func emit(ctx context.Context, m message) {
	if e, ok := ctx.Value(callKey{}).(events); ok {
		m.ID = e.id
		e.out.send(m)
	}
}

// ReportBudget writes the event "budget" for the call that ctx belongs to, and returns when it is
// written. The gateway calls it before it pays.
func ReportBudget(ctx context.Context) { emit(ctx, message{Event: "budget", withBudget: true}) }

// Warn writes the event "warning" for the call that ctx belongs to, and returns when it is written.
// The gateway calls it before it pays.
func Warn(ctx context.Context, w gateway.Warning) {
	emit(ctx, message{Event: "warning", Text: w.Text, Code: w.Code, Values: w.Values})
}
