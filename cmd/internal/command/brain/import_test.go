package brain

import (
	"context"
	"errors"
	"testing"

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
