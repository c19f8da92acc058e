package cluster

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

// TestSetupFix: a restore reports the backup's setup unless the cluster uses it.
func TestSetupFix(t *testing.T) {
	old, other := abi.Digest{1}, abi.Digest{2}
	if got := setupFix(abi.Digest{}, nil) + setupFix(old, old[:]); got != "" {
		t.Errorf("nothing is missing, but the fix is %q", got)
	}
	if got := setupFix(old, nil); !strings.Contains(got, "--setup-dir") {
		t.Errorf("without a setup: %q", got)
	}
	if got := setupFix(old, other[:]); !strings.Contains(got, "setup trust "+other.String()) {
		t.Errorf("with another setup: %q", got)
	}
}
