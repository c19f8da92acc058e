package fit_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/nativerun"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/fit"
	"github.com/cerberus-host/cerberus/internal/recipe/follow"
	"github.com/cerberus-host/cerberus/internal/recipe/sample"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

func TestCheckValues(t *testing.T) {
	for _, c := range []struct{ old, mistake, want string }{
		{"dose 1 + log", "dose + log", `"+" lacks an operand`},
		{"dose 1 + log", "stages", `"stages" lacks an operand`},
		{"dose 1 + log", "dose 1 log", "leaves 2 results"},
		{"dose 1 + log", "strength", `"strength" is not a number, an operator, or a name`},
		{"let stage", "let dose", "already in use"},
		{"let stage", "let max", "an operator"},
		{"let stage", "let inf", "is a number"},
		{`"" "stage"`, `"" "stages"`, "missing line: let stages"},
		{`read dose features "dose"`, `read dose "" "dose"`, "missing line: let dose"},
		{`"dose" "1"`, `"dose" "NaN"`, "must be a finite number"},
		{"default town", "default plan", "the field is never missing"},
		{"known plan", "known town", "already has a line known or other"},
		{`"Bath" 0.125`, `"Bath" much`, "must be numbers"},
		{`"Bath" 0.125`, `"?" 1`, "is listed twice"},
	} {
		b := sample.Values()
		b.Recipe = strings.Replace(b.Recipe, c.old, c.mistake, 1)
		if err := check(t, b); !errors.Is(err, fit.ErrFit) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q in place of %q: %v", c.mistake, c.old, err)
		}
	}
}

// FuzzFormula checks that a client can evaluate every formula that passes.
func FuzzFormula(f *testing.F) {
	const usual = "dose 1 + log"
	b := sample.Values()
	source, err := brainsrc.Read([]byte(b.Manifest), func(string) ([]byte, error) {
		return make([]byte, 4*len(b.Weights)), nil
	})
	if err != nil {
		f.Fatal(err)
	}
	for _, seed := range []string{usual, "-1 stages NaN Inf if", "1e300 stages", "if", "1 2"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, formula string) {
		r, err := recipe.Parse(strings.Replace(b.Recipe, usual, formula, 1))
		if err != nil || fit.Check(r, source.Manifest) != nil {
			return
		}
		request, err := hostcall.ParseRequest(source.Manifest, []byte(`{"features":{},"plan":"small"}`))
		if err != nil {
			t.Fatal(err)
		}
		run, err := hostcall.NewEncode(abi.Digest{}, source.Manifest, nil, request)
		if err != nil {
			t.Fatal(err)
		}
		err = nativerun.Run(run, follow.New(r.Text), brain.RunEncode)
		if _, declined := errors.AsType[*hostcall.DeclinedError](err); err != nil && !declined {
			t.Errorf("%q: %v", formula, err)
		}
	})
}
