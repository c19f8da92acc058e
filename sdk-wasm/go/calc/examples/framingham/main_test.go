//go:build !wasip1

package main

import (
	"math"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

// The paper works through this case in its appendix.
func TestPublishedExample(t *testing.T) {
	answer, err := calc.Exact(framingham, calc.Request{
		"sex": "female", "age": 61, "cholesterol": 180, "hdl": 47, "pressure": 124,
		"treated": false, "smoker": true, "diabetes": false,
	})
	if err != nil {
		t.Fatal(err)
	}

	if risk := answer.Numbers["risk"]; answer.Label != "intermediate" || math.Abs(risk-10.48) > 0.005 {
		t.Errorf("got %s at %v %%, want intermediate at 10.48 %%", answer.Label, risk)
	}
}
