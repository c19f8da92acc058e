package brain

import (
	"testing"

	"github.com/cerberus-host/cerberus/internal/study"
)

func TestOnlyAnApproximateFitIsCalledApproximate(t *testing.T) {
	t.Parallel()
	for kind, result := range map[string]*study.Result{
		"a linear":                {Kind: study.Linear, Fit: &study.Fit{}},
		"a logistic":              {Kind: study.Logistic, Fit: &study.Fit{}},
		"an approximate logistic": {Kind: study.Logistic, Fit: &study.Fit{Approximate: true}},
	} {
		want := "Gives the answers of " + kind + " regression from the study heart@00."
		if got := (&Model{result: result}).intendedUse("heart@00"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestIntendedUseBeginsWithThePurpose(t *testing.T) {
	result := &study.Result{Kind: study.Linear, Fit: &study.Fit{}}
	m := &Model{purpose: "Risk of heart disease", result: result}

	want := "Risk of heart disease. Gives the answers of a linear regression from the study heart@00."
	if got := m.intendedUse("heart@00"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
