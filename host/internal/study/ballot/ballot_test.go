package ballot

import (
	"context"
	"errors"
	"runtime"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

// TestQueueIsBounded stalls the verification, and fills the queue behind it.
func TestQueueIsBounded(t *testing.T) {
	v := NewVerifier()
	v.turn <- struct{}{}
	ctx, cancel := context.WithCancel(t.Context())
	results := make(chan error)
	for range QueueMax {
		go func() { results <- v.Verify(ctx, Study{}, abi.Address{}, nil, nil) }()
	}
	for len(v.queue) < QueueMax {
		runtime.Gosched()
	}
	ended, end := context.WithCancel(t.Context())
	end()
	if err := v.Verify(ended, Study{}, abi.Address{}, nil, nil); !errors.Is(err, ErrBusy) {
		t.Errorf("a call to a full queue: %v", err)
	}
	cancel()
	for range QueueMax {
		if err := <-results; !errors.Is(err, context.Canceled) {
			t.Errorf("a waiting call: %v", err)
		}
	}
	<-v.turn
	if err := v.Verify(t.Context(), Study{}, abi.Address{}, nil, nil); !errors.Is(err, ErrCredential) {
		t.Errorf("a call to the emptied queue: %v", err)
	}
}
