package member

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestConfirmationCompilesIfThereIsRoom(t *testing.T) {
	w, brain := newBrainWorld(t), blindtest.New(t, blindtest.WithForest(t))
	s := w.sealBrain("trees", brain, 1)
	for i, m := range w.members {
		cfg := m.runner.RunConfig
		cfg.MemoryBytes = brain.Face.Cost.Megabytes*1e6 + int64(i)<<30
		m.runner = newRunner(cfg, w.now, m.cfg.Log)
		must(m.ConfirmSeal(w.as(t.Context(), s.Author),
			&cerberusv1.ConfirmSealRequest{Call: callOf(m, s)}))
		if m.runs.running.Wait(); m.runner.programs.Bytes() > 0 != (i == 1) {
			t.Errorf("with %d GiB to spare, the Plans take %d bytes", i, m.runner.programs.Bytes())
		}
	}
}

func TestProbeCompilesOnce(t *testing.T) {
	w := newBrainWorld(t)
	m := w.members[0]
	s := w.sealBrain("risk", w.brain, 2)
	warms := func(account abi.Address, left uint64) bool {
		w.expectLeft(m, s, account, left)
		m.runs.running.Wait()
		return m.runner.programs.Bytes() > 0
	}

	if warms(abi.Address{0xb}, 0) || !warms(alice(), 1) {
		t.Error("a probe must compile if and only if its account has quota")
	}

	must(0, m.loaded[0].open.attached.Close())
	if warms(alice(), 1) {
		t.Error("a probe has compiled an evicted Plan again")
	}
}

func TestProgramKeepsOneFormOfItsConstants(t *testing.T) {
	w := newBrainWorld(t)
	m, s := w.members[1], w.sealBrain("risk", w.brain, 2)
	must(w.run(1, s, w.question()))

	b := must(m.brainOf(t.Context(), m.loaded[0].open))
	compiled := must(b.planOf(rowProtocol{}).program(t.Context())).variant.Compiled
	if len(compiled.Plan.Constants) == 0 || len(compiled.Encoded) != 0 {
		t.Errorf("%d of %d constants stay beside those of the engine", len(compiled.Encoded),
			len(compiled.Plan.Constants))
	}
}
