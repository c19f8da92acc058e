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

// HeavyMessage is the reason that [Heavy] gives for a skip. `make test-heavy` searches for it.
const HeavyMessage = "heavy test: make test-heavy runs it"

// Heavy skips a test under `make test` and `make quick`, which set CERBERUS_QUICK, unless
// CERBERUS_QUICK_KEEP names that test. Helpers call Heavy before they start a node or a process,
// build a guest or generate a setup, and so do other tests that take several seconds.
//
// A test must not read CERBERUS_QUICK itself, because CI would never run the part that it omits.
//
// Heavy ignores -short: other modules use some of these helpers, and `make race` needs them.
func Heavy(tb testing.TB) {
	tb.Helper()
	if os.Getenv("CERBERUS_QUICK") == "" {
		return
	}

	test, _, _ := strings.Cut(tb.Name(), "/")
	if test != os.Getenv("CERBERUS_QUICK_KEEP") {
		tb.Skip(HeavyMessage)
	}
}
