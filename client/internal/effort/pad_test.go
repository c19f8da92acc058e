package effort

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestPaddingWithoutThreadTime checks that an overrun doubles the budget on systems that report no
// CPU time.
func TestPaddingWithoutThreadTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begin := func() Meter { return beginClockWork(time.Now) }
		start := time.Now()
		Pad(t.Context(), begin, time.Second, func() { <-time.After(2500 * time.Millisecond) })
		if took := time.Since(start); took != 4*time.Second {
			t.Errorf("took %s, want 4s", took)
		}
	})
}
