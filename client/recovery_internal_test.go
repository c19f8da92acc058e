package client

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/errcodes"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Nodes reword the stored failures, so the client must recognise the displayed texts.
func TestTaskOfALostNodeIsUnreachable(t *testing.T) {
	for stored, displayed := range errcodes.FailureTexts() {
		want := ErrRefused
		if strings.HasSuffix(stored, "node that had it is gone") {
			want = ErrUnreachable
		}
		if err := taskError(&cerberusv1.Task{FailureMessage: displayed}); !errors.Is(err, want) {
			t.Errorf("%q is not %q", err, want)
		}
	}
}
