package main

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

// TestImportInterrupted checks that an interrupt does not wait for a step that ignores it.
func TestImportInterrupted(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	_, err := importUntilDone(ctx, spec.Options{Model: "absent.onnx", Progress: func(string) {
		interrupt()
		<-t.Context().Done()
	}})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}

// TestImportProgress checks that a long import writes a few lines to a pipe, unless it is quiet.
func TestImportProgress(t *testing.T) {
	t.Parallel()
	for quiet, want := range map[bool]string{false: "c\nf\n", true: ""} {
		var log strings.Builder
		g := &globals{quiet: quiet}
		g.err = &log
		var clock time.Time
		show := importProgress(g, newProgress(g), func() time.Time { return clock })
		for step := range strings.FieldsSeq("a b c d e f g") {
			clock = clock.Add(time.Second)
			show(step)
		}
		if log.String() != want {
			t.Errorf("quiet %v: got %q, want %q", quiet, log.String(), want)
		}
	}
}
