package chat

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"unicode"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/internal/phases"
)

// chatOutput prints one answer, with progress before and after its text.
type chatOutput struct {
	out      io.Writer
	progress *cli.Progress
	muted    atomic.Bool
	// failed, if not nil, is called when the text cannot be written.
	failed func()

	mu sync.Mutex
	// open is set while the last line of the text has no line end, and begun from its first piece.
	open, begun bool
	err         error
}

func (o *chatOutput) write(text string) {
	o.mu.Lock()
	defer o.mu.Unlock()

	text = inert(text)
	if text == "" || o.muted.Load() {
		return
	}

	o.progress.Done()
	o.open = !strings.HasSuffix(text, "\n")
	o.begun = true
	if _, err := io.WriteString(o.out, text); err != nil {
		o.muted.Store(true)
		if o.failed != nil {
			o.failed()
		}
		if !errors.Is(err, syscall.EPIPE) {
			o.err = fmt.Errorf("write output: %w", err)
		}
	}
}

func (o *chatOutput) endLine() {
	o.mu.Lock()
	open := o.open
	o.mu.Unlock()
	if open {
		o.write("\n")
	}
}

// event shows progress unless it would overwrite the text.
func (o *chatOutput) event(e client.Event) {
	if e.Phase == phases.PadAnswer {
		o.endLine()
		e.Phase = "hiding the answer's length"
		o.progress.Show(e)
		return
	}
	// The work must not wait for a reader that blocks in write.
	if o.mu.TryLock() {
		defer o.mu.Unlock()
		if !o.begun {
			o.progress.Show(e)
		}
	}
}

// heldOutput postpones the printing of strict answers until the client has no more contact with a
// node. The author chooses the length of an answer, and so the time that printing takes.
type heldOutput struct{ prints []func() error }

// add calls show, or postpones it unless h is nil.
func (h *heldOutput) add(show func() error) error {
	if h == nil {
		return show()
	}
	h.prints = append(h.prints, show)
	return nil
}

func (h *heldOutput) release() error {
	var errs []error
	for _, show := range h.prints {
		errs = append(errs, show())
	}
	return errors.Join(errs...)
}

// inert replaces the characters with which a text could control a terminal or reorder what it
// shows.
func inert(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\r':
			return -1
		case r == '\n' || r == '\t':
			return r
		case unicode.IsControl(r) || unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp):
			return unicode.ReplacementChar
		default:
			return r
		}
	}, text)
}

// muteOnInterrupt returns a context that ends at the second interrupt. The first one, which ends
// ctx, only mutes the text.
func (o *chatOutput) muteOnInterrupt(
	ctx context.Context, notices io.Writer,
) (context.Context, context.CancelFunc) {
	return cli.SecondInterrupt(ctx, func() {
		o.muted.Store(true)
		fmt.Fprintln(notices,
			"\nfinishing the answer, so that the node cannot tell when you stopped it; "+
				"interrupt again to stop now")
	})
}
