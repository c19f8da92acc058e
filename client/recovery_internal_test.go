package client

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/errcodes"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Older nodes send the stored failure and newer ones reword it, so the client must recognise both.
func TestTaskOfALostNodeIsUnreachable(t *testing.T) {
	for stored, displayed := range errcodes.FailureTexts() {
		want := ErrRefused
		if strings.HasSuffix(stored, "node that had it is gone") {
			want = ErrUnreachable
		}
		for _, text := range []string{stored, displayed} {
			if err := taskError(&cerberusv1.Task{FailureMessage: text}); !errors.Is(err, want) {
				t.Errorf("%q is not %q", err, want)
			}
		}
	}
}
