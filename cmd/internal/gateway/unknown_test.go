package gateway_test

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

func TestUnknownBrainSuggestion(t *testing.T) {
	t.Parallel()
	g := newRig(t).gateway(gateway.Options{})
	for name, want := range map[string]string{
		"sqaures": `no Brain is named "sqaures" (did you mean "squares"?);`, //nolint:misspell // A typo.
		"weather": `no Brain is named "weather";`,
	} {
		_, askErr := g.Ask(t.Context(), gateway.Question{Name: name})
		_, describeErr := g.Describe(t.Context(), gateway.DescribeRequest{Name: name})
		for _, err := range []error{askErr, describeErr} {
			if e := wantCode(t, err, gateway.CodeUnknownBrain); !strings.HasPrefix(e.Text, want) {
				t.Errorf("text = %q, want the prefix %q", e.Text, want)
			}
		}
	}
}
