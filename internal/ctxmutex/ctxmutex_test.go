package ctxmutex_test

import (
	"context"
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/internal/ctxmutex"
)

func TestMutex(t *testing.T) {
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	for holders, m := range map[int]ctxmutex.Mutex{1: ctxmutex.New(), 3: ctxmutex.NewCounting(3)} {
		for range holders {
			m.Lock()
		}
		if err := m.LockContext(canceled); !errors.Is(err, context.Canceled) || m.TryLock() {
			t.Fatalf("a mutex for %d holders admits another: %v", holders, err)
		}
		go m.Unlock()
		if err := m.LockContext(t.Context()); err != nil {
			t.Fatal(err)
		}
		if m.Unlock(); !m.TryLock() {
			t.Error("TryLock fails after Unlock")
		}
	}
}
