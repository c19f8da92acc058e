package hostcall_test

import (
	"encoding/binary"
	"errors"
	"math"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

func statingGuest(t *testing.T) *guest {
	t.Helper()
	g := decodeFor(t, abi.Answer{Labels: []string{"yes"}, Errors: abi.ErrorsBounded})
	g.put(0, "y yes share")
	return g
}

func errorRun(t *testing.T, radius float64) *guest {
	t.Helper()
	g := statingGuest(t)
	if err := g.run.SetRadii(map[string]float64{"y": radius}); err != nil {
		t.Fatal(err)
	}
	return g
}

func TestErrorRunAppendsTheRadius(t *testing.T) {
	if n := statingGuest(t).call("result", 0, 1, 100, 3); n != 1 {
		t.Errorf("an ordinary run has %d elements", n)
	}

	g := errorRun(t, 0.25)
	n := g.call("result", 0, 1, 100, 3)
	value := math.Float64frombits(binary.LittleEndian.Uint64(g.memory[100:]))
	radius := math.Float64frombits(binary.LittleEndian.Uint64(g.memory[108:]))
	if n != 2 || value != 1 || radius != 0.25 {
		t.Errorf("an error run has %d elements: %v and %v", n, value, radius)
	}
}

func TestOnlyAnErrorRunMayLeaveTheLabelOpen(t *testing.T) {
	if _, err := statingGuest(t).run.Answer(); !errors.Is(err, hostcall.ErrGuest) {
		t.Errorf("an ordinary run without a label: %v", err)
	}

	g := errorRun(t, 0.25)
	g.want(abi.ErrnoNone, "answer_number", 6, 5, math.Float64bits(0.5))
	answer, err := g.run.Answer()
	if share, _ := answer.Get("share"); err != nil || answer.Label != "" || share != 0.5 {
		t.Errorf("answer %+v, error %v", answer, err)
	}
}

func TestNegativeErrorFailsTheRun(t *testing.T) {
	g := errorRun(t, 0.25)
	g.want(abi.ErrnoNone, "answer_label", 2, 3)
	g.want(abi.ErrnoNone, "answer_number", 6, 5, math.Float64bits(-1))
	if answer, err := g.run.Answer(); !errors.Is(err, hostcall.ErrGuest) {
		t.Errorf("answer %+v, error %v", answer, err)
	}
}

func TestRefusedErrorRuns(t *testing.T) {
	if err := newDecode(t, 1).run.SetRadii(nil); err == nil {
		t.Error("a Brain without answer.errors got an error run")
	}
	for _, radius := range []float64{-1, math.NaN(), math.Inf(1)} {
		if err := statingGuest(t).run.SetRadii(map[string]float64{"y": radius}); err == nil {
			t.Errorf("the radius %v was accepted", radius)
		}
	}
}
