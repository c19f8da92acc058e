package retry_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/retry"
)

// TestSleepIsCancelled checks that Sleep reports a cancelled context for every duration.
func TestSleepIsCancelled(t *testing.T) {
	ended, end := context.WithCancel(t.Context())
	end()
	for _, d := range []time.Duration{0, -1, 24 * time.Hour} {
		if err := retry.Sleep(ended, d); !errors.Is(err, context.Canceled) {
			t.Errorf("Sleep(%s) after cancellation: %v", d, err)
		}
	}
	for _, d := range []time.Duration{0, time.Microsecond} {
		if err := retry.Sleep(t.Context(), d); err != nil {
			t.Errorf("Sleep(%s): %v", d, err)
		}
	}
}

func TestWhile(t *testing.T) {
	transient, permanent := errors.New("transient"), errors.New("permanent")
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	for name, test := range map[string]struct {
		ctx     context.Context
		results []error
	}{
		"success":         {t.Context(), []error{transient, transient, nil}},
		"permanent error": {t.Context(), []error{transient, permanent}},
		"cancelled":       {cancelled, []error{transient}},
	} {
		attempts := 0
		err := retry.While(test.ctx, 0, func(err error) bool { return errors.Is(err, transient) },
			func() error {
				attempts++
				return test.results[attempts-1]
			})
		if n := len(test.results); attempts != n || !errors.Is(err, test.results[n-1]) {
			t.Errorf("%s: %v after %d attempts", name, err, attempts)
		}
	}
}
