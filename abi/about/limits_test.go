package about_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
)

func TestErrorLimits(t *testing.T) {
	section, err := about.Parse([]byte(`{"about":1,"languages":{},"error_limits":[` +
		`{"when":{"plan":"basic"},"outputs":{"y0":0.25}},{"outputs":{"y0":1e-6}}]}`))
	if err != nil {
		t.Fatal(err)
	}

	for plan, want := range map[string]float64{"basic": 0.25, "full": 1e-6} {
		if got := section.ErrorLimitsFor(abi.Args{{Name: "plan", Value: plan}}); got["y0"] != want {
			t.Errorf("%s: got %v, want %v", plan, got, want)
		}
	}

	section = nil
	if got := section.ErrorLimitsFor(nil); got != nil {
		t.Errorf("a module without the section has %v", got)
	}
}
