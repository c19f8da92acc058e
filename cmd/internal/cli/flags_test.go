package cli

import (
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/client"
)

func TestAmountsAsTyped(t *testing.T) {
	for typed, want := range map[string]string{
		"0.10": "0.1", "5": "5", "1.0": "1", "100": "100", "0": "0", "12.500000": "12.5",
	} {
		if got, err := ParseAmount(typed); err != nil || got != want {
			t.Errorf("%s is read as %q, %v", typed, got, err)
		}
	}
	for _, typed := range []string{
		"", "0,10", "1,000", "-1", "+1", "1e3", "0.0000001", "5 units", ".",
	} {
		if got, err := ParseAmount(typed); !errors.Is(err, client.ErrUsage) {
			t.Errorf("%q is read as %q, %v", typed, got, err)
		}
	}
}
