package audit

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/seal/quote"
)

// TestDecodeExceedsItsTolerance plays a module that states a small error, but turns some outputs
// within the tolerance into another result.
func TestDecodeExceedsItsTolerance(t *testing.T) {
	compared := &client.QuoteComparison{Outputs: []client.ComparedOutput{{Name: "y", Match: true}}}
	compared.Certified.Answer.Numbers = []hostcall.Number{{Name: "p", Value: 0.1}}
	compared.Certified.Precision = &client.Precision{Numbers: map[string]float64{"p": 0.001}}

	judge := func(scores ...float64) (*Verdict, string) {
		v := &Verdict{Sampled: true, Quotes: new(Signed)}
		for _, p := range scores {
			v.Rows = append(v.Rows, quoteRow(quote.Result{Scores: map[string]float64{"p": p}}, compared))
		}
		v.summarize()
		return v, strings.Join(v.Lines(), "\n")
	}

	v, text := judge(0.1, 0.101)
	if v.Tolerances["p"] != 0.001 || !strings.Contains(text, `at most 0.001 for "p"`) ||
		strings.Contains(text, "(recorded") {
		t.Errorf("within the stated error, got %v and %s", v.Tolerances, text)
	}

	v, text = judge(0.1, 0.9, 0.1)
	if len(v.Tolerances) > 0 || !strings.Contains(text, `unknown for "p"`) ||
		strings.Count(text, "(recorded") != 1 || !strings.Contains(text, "p 0.1 (recorded 0.9)") {
		t.Errorf("beyond the stated error, got %v and %s", v.Tolerances, text)
	}
}
