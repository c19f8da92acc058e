package proof

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
)

func TestErrorLines(t *testing.T) {
	if got := errorLines(new(client.Verification)); got != "" {
		t.Errorf("a Brain without an error of its own has %q", got)
	}

	got := errorLines(&client.Verification{Errors: map[string]float64{"y": 0.0161}, Sampled: true})
	for _, want := range []string{"y is within 0.017 of the exact formula", "open", "only sampled"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}
