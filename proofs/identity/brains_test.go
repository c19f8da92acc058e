package identity_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
)

// TestCommittedBits holds what the documentation says of provers to the Plans of two Brains.
func TestCommittedBits(t *testing.T) {
	for _, name := range []string{"digits", "medical"} {
		documentCommitted(t, name, "../../plugins/"+name)
	}
}

// documentCommitted counts what a prover of a Brain's first Plan commits to, with and without each
// pass, and holds two lines of the table in docs/internals/compiler.md to it, or writes them.
func documentCommitted(t *testing.T, name, dir string) {
	t.Helper()
	brain := prooftest.Brains(t, dir, "")[0]
	a, err := squeeze.Ablate(brain.Program, brain.Model, squeeze.Options{Outputs: brain.Outputs})
	if err != nil {
		t.Fatal(err)
	}
	committed := func(v squeeze.Variant) float64 {
		s, err := identity.Build(v.Plan, identity.Options{})
		if err != nil {
			t.Fatalf("%s with %v: %v", name, v.Passes, err)
		}
		_, total := s.Committed()
		return float64(total)
	}
	baseline := committed(a.Baseline)
	begin := fmt.Sprintf("| %s | ", name)
	lines := []string{
		begin + fmt.Sprintf("%.0f Mbit | %.3f | alone |", baseline/1e6, committed(a.All)/baseline),
		begin + "| | left out |",
	}
	for i := range a.All.Passes {
		lines[0] += fmt.Sprintf(" %.3f |", committed(a.Only[i])/baseline)
		lines[1] += fmt.Sprintf(" %.3f |", committed(a.Without[i])/baseline)
	}
	const path = "../../docs/internals/compiler.md"
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	have := strings.Split(string(page), "\n")
	at := slices.IndexFunc(have, func(l string) bool { return strings.HasPrefix(l, begin) })
	switch {
	case at < 0 || at+1 == len(have):
		t.Errorf("%s has no lines for %s", path, name)
	case slices.Equal(have[at:at+2], lines):
	case !goldentest.Update():
		t.Errorf("%s has other lines; run the test with -update:\n%s", path,
			strings.Join(lines, "\n"))
	default:
		copy(have[at:], lines)
		if err := os.WriteFile(path, []byte(strings.Join(have, "\n")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
