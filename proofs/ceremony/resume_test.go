package ceremony_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/ceremony"
)

func (p *party) wantState(hour int, want ceremony.State) {
	p.t.Helper()
	r, err := ceremony.Describe(p.folder)
	if err != nil {
		p.t.Fatal(err)
	}
	if got := r.State(at(hour)); got != want {
		p.t.Errorf("at hour %d the ceremony is %s, want %s", hour, got, want)
	}
}

// TestLatePartyKeepsPhase1: the third party misses phase 2, and a new ceremony ends with the same
// phase 1, but only if that phase is finished, intact and not the new operators' alone.
func TestLatePartyKeepsPhase1(t *testing.T) {
	p := newParty(t, nil)
	next := &party{t: t, folder: filepath.Join(t.TempDir(), "next")}
	from := func(operators ...abi.Address) error {
		rules := ceremony.Rules{Beacon: "another beacon", End2: at(40), Operators: operators}
		return ceremony.InitFrom(t.Context(), next.folder, rules, p.folder, nil)
	}
	p.contribute(1, p.operators[0], p.operators[1])
	p.wantState(9, ceremony.StateOpen)
	p.wantState(10, ceremony.StateFailed)
	p.contribute(3, p.outsider)
	p.wantState(10, ceremony.StateClosed)
	if err := from(); !errors.Is(err, ceremony.ErrRules) {
		t.Errorf("an unfinished phase 1: %v", err)
	}
	p.finish(beacon1, 10)
	p.contribute(11, p.operators[0], p.operators[1])
	p.wantState(20, ceremony.StateFailed)
	earlier, err := ceremony.Verify(t.Context(), p.folder, nil)
	if err != nil {
		t.Fatal(err)
	}

	err = from(p.operators[0].Address(), p.operators[1].Address(), p.outsider.Address())
	if !errors.Is(err, ceremony.ErrOperators) {
		t.Errorf("a phase 1 by the new operators alone: %v", err)
	}
	powers := mustRead(t, p.folder, "powers")
	mustWrite(t, p.folder, "powers", append(powers[:len(powers):len(powers)], 0))
	if err := from(); !errors.Is(err, ceremony.ErrTranscript) {
		t.Errorf("powers that do not follow from the contributions: %v", err)
	}
	if err := os.Remove(filepath.Join(p.folder, "powers")); err != nil {
		t.Fatal(err)
	}
	mustWrite(t, p.folder, "phase2-002", []byte("a damaged phase 2 does not matter"))
	if err := from(); err != nil {
		t.Fatal(err)
	}

	next.contribute(21, p.operators[0], p.operators[1], p.outsider)
	opens(t, next.finish(beacon2, 40))
	next.wantState(40, ceremony.StateEnded)
	r, err := ceremony.Verify(t.Context(), next.folder, nil)
	if err != nil {
		t.Fatal(err)
	}
	if r.Powers != abi.SumDigest(powers) || earlier.Powers != r.Powers {
		t.Errorf("the powers are %s, and were %s", r.Powers, earlier.Powers)
	}
}
