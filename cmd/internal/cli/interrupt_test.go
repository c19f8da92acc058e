package cli

import (
	"context"
	"testing"
	"testing/synctest"
)

func TestFinishedAnswerReportsNoInterrupt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for range 100 {
			ctx, cancel := context.WithCancel(t.Context())
			_, stop := SecondInterrupt(ctx, func() { t.Error("an interrupt is reported") })
			stop()
			cancel()
		}
		synctest.Wait()
	})
}
