package logbook_test

import (
	"context"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
)

// TestRests: what rests is left alone for half a minute, and nothing else is.
func TestRests(t *testing.T) {
	now := time.Unix(1, 0)
	rests := logbook.NewRests(func() time.Time { return now })
	resting, other := abi.SumDigest([]byte("resting")), abi.SumDigest([]byte("other"))
	rests.Begin(resting)
	if rests.Over(resting) || !rests.Over(other) {
		t.Error("the wrong one rests")
	}
	now = now.Add(31 * time.Second)
	if !rests.Over(resting) {
		t.Error("it rests for too long")
	}
}

// TestRepeat: a loop goes on at once while there is something to do, and ends with its context.
func TestRepeat(t *testing.T) {
	ctx, end := context.WithCancel(t.Context())
	looks := 0
	logbook.Repeat(ctx, logbook.NewBell(), func(context.Context) bool {
		looks++
		if looks == 3 {
			end()
		}
		return true
	})
	if looks != 3 {
		t.Errorf("the loop looked %d times, not 3", looks)
	}
}

// TestBell: who rings never waits, and a loop that did not listen hears of it once.
func TestBell(t *testing.T) {
	bell := logbook.NewBell()
	bell.Ring()
	bell.Ring()
	if heard := len(bell); heard != 1 {
		t.Errorf("the bell is heard %d times, not once", heard)
	}
}
