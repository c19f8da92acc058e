package toolchain_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

func TestShownDigitsKeepTheStatedError(t *testing.T) {
	m := &abi.Manifest{Answer: abi.Answer{Numbers: []string{"y"}, Errors: "bounded"}}
	answer := hostcall.Answer{Numbers: []hostcall.Number{{Name: "y", Value: 2900.0 / 2345}}}

	for bound, want := range map[float64]string{
		0.00848: "y 1.23667 ± 0.0085",
		1.51e-6: "y 1.23667377 ± 0.0000016",
		0:       "y 1.23667 ± 0.0000038",
	} {
		got := toolchain.AnswerText(m, about.Words{}, answer, map[string]float64{"y": bound}, "")
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLongVectorIsAbridged(t *testing.T) {
	m := &abi.Manifest{Answer: abi.Answer{Numbers: []string{"y"}, Errors: "bounded"}}

	for want, values := range map[string][]float64{
		"y [1, 2.5] ± 0.25": {1, 2.5},
		"y [1, 2, 3, …, 9] ± 0.25 (9 numbers; --json has all)": {1, 2, 3, 4, 5, 6, 7, 8, 9},
	} {
		answer := hostcall.Answer{Vectors: []hostcall.Vector{{Name: "y", Values: values}}}
		got := toolchain.AnswerText(m, about.Words{}, answer, map[string]float64{"y": 0.25}, "")
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
