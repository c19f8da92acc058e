//go:build slow

package toolchain_test

import (
	"math"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
)

// Go compiles this condition to a comparison that wazero alone gets wrong.
const maskBrain = `package main

import "github.com/cerberus-host/cerberus/sdk-wasm/go/calc"

var hazards int64 = 0b110

func loading(kinds float64) float64 {
	if int64(kinds)&hazards > 0 || kinds == 1 {
		return 100
	}
	return 0
}

func cover(b *calc.Brain) {
	b.Describe(calc.About{Name: "cover", Version: "1.0.0", IntendedUse: "A test."})
	parts := calc.Encrypt(b.Number("net", 100, 200, ""), b.Number("kinds", 0, 7, "").Map(loading))
	b.Answer("gross", parts.Sum().Decrypt(0.01), "")
}

func init() { calc.Serve(cover) }

func main() {}
`

func TestGoBrainWithAMask(t *testing.T) {
	module := build(t, newCalc(t, maskBrain)).ModulePath
	r := check(t, toolchain.CheckOptions{Module: module, Request: []byte(`{"net": 150, "kinds": 2}`)})

	if gross, _ := r.Plans[0].Sample.Answer.Get("gross"); math.Abs(gross-250) > 0.01 {
		t.Errorf("gross is %v, want 250", gross)
	}
}
