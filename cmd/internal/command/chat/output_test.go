package chat

import (
	"context"
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

func TestAnswerIsInertInTerminals(t *testing.T) {
	var out strings.Builder
	o := &chatOutput{out: &out, progress: new(cli.Progress)}
	o.write("a\x1b]8;;x\x07\u009b2J\r\n\tb\u202ec é\u200dß")
	o.endLine()
	if want := "a\ufffd]8;;x\ufffd\ufffd2J\n\tb\ufffdc é\u200dß\n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}

func TestClosedPipeEndsOnlyTheText(t *testing.T) {
	for _, err := range []error{syscall.EPIPE, syscall.ENOSPC} {
		o := &chatOutput{out: failingWriter{err}, progress: new(cli.Progress)}
		o.write("text")
		if !o.muted.Load() || (o.err == nil) != errors.Is(err, syscall.EPIPE) {
			t.Errorf("%v: muted %t, error %v", err, o.muted.Load(), o.err)
		}
	}
}

func TestInterruptEndsOnlyTheText(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	notice, o := make(noticeWriter), new(chatOutput)
	work, stop := o.muteOnInterrupt(ctx, notice)
	defer stop()
	interrupt()
	<-notice
	if work.Err() != nil || !o.muted.Load() {
		t.Errorf("work: %v, muted %t", work.Err(), o.muted.Load())
	}
}

func TestTrafficIsConfirmed(t *testing.T) {
	for _, tt := range []struct {
		least                  int64
		input                  string
		terminal, asks, goesOn bool
	}{
		{100, "", true, false, true},
		{101, "", false, false, true},
		{101, "y\n", true, true, true},
		{101, "\n", true, true, false},
		{101, "", true, true, false},
	} {
		var out strings.Builder
		c := &conversation{
			Env:      new(cli.Env),
			progress: new(cli.Progress), flags: &chatFlags{confirm: 100},
		}
		c.In, c.Err = strings.NewReader(tt.input), &out
		err := c.confirmTraffic(t.Context(), client.ChatTraffic{Least: tt.least}, tt.terminal)
		if (err == nil) != tt.goesOn || strings.Contains(out.String(), "[y/N]") != tt.asks {
			t.Errorf("%+v: %v after %q", tt, err, &out)
		}
	}
}

// noticeWriter signals each write.
type noticeWriter chan struct{}

func (w noticeWriter) Write(p []byte) (int, error) {
	w <- struct{}{}
	return len(p), nil
}

type failingWriter struct{ err error }

func (w failingWriter) Write([]byte) (int, error) { return 0, w.err }
