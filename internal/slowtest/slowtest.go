package slowtest

import (
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"
)

// Asked reports whether the program was built with the tag slow.
func Asked() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.ContainsFunc(info.Settings, func(s debug.BuildSetting) bool {
		return s.Key == "-tags" && slices.Contains(strings.Split(s.Value, ","), "slow")
	})
}

// Only skips a test unless it was built with the tag slow.
func Only(tb testing.TB) {
	tb.Helper()
	if !Asked() {
		tb.Skip("slow test: run it with -tags slow")
	}
}

// Or returns thorough if the test was built with the tag slow, and quick otherwise.
func Or[T any](quick, thorough T) T {
	if Asked() {
		return thorough
	}
	return quick
}

// Late reports whether a latency exceeds its limit. Latencies depend on the machine's load, so only
// tests that were built with the tag slow check them; run those on an idle machine.
func Late(latency, limit time.Duration) bool { return Asked() && latency > limit }

// Heavy skips a test under `make test` and `make quick`, which set CERBERUS_QUICK; `make
// test-cluster` runs it. Helpers call Heavy before they start a node or a process, build a guest or
// generate a setup, and so do other tests that take more than about ten seconds.
//
// It ignores -short, because other modules use some of these helpers, and `make race` needs them.
func Heavy(tb testing.TB) {
	tb.Helper()
	if os.Getenv("CERBERUS_QUICK") != "" {
		tb.Skip("heavy test: make test-cluster runs it")
	}
}
