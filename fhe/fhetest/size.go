package fhetest

import (
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// longDigits is how many primes a digit has in the sets of which the suite leaves out levels.
const longDigits = 3

// ringsLogN is log2 of the largest ring degree of the suite.
func ringsLogN() int {
	if slowtest.Asked() {
		return 16
	}
	return 13
}

// randomCases is how many random Plans the suite has per parameter set.
func randomCases() uint64 {
	if slowtest.Asked() {
		return 8
	}
	return 1
}

// largeParams returns the named sets of 128-bit security, which are left to the slow tests.
func largeParams(t *testing.T) []*fhe.Params {
	t.Helper()
	if !slowtest.Asked() {
		return nil
	}
	var sets []*fhe.Params
	for _, name := range fhe.ParamsNames() {
		p, err := fhe.ParamsByName(name)
		if err != nil {
			t.Fatal(err)
		}
		if p.Secure() && !p.Bootstraps() { // see bootstrapCases
			sets = append(sets, p)
		}
	}
	return sets
}

// levelDistance is how far apart the levels are that the suite looks at in a small set. The slow
// tests take all of them. Sets with long digits have many levels and most of the suite's time; this
// distance shares no factor with their digits, so that last digits of several lengths occur.
func levelDistance(p *fhe.Params) int {
	if leavesOut(p) {
		return largeDistance
	}
	return 1
}

// leavesOut tells whether the quick tests look at a set only in part, and not at all with emulated
// candidates, for which the known answers cover it.
func leavesOut(p *fhe.Params) bool { return !slowtest.Asked() && p.Alpha() >= longDigits }

// recorded tells whether the wires of a candidate are compared, by its place among all. Those of a
// suite are one engine with different arithmetic: what records is the same in all.
func recorded(candidate int) bool { return candidate == 0 || slowtest.Asked() }
