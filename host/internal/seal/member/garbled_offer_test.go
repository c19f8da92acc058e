package member

import (
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestGarbledOfferCompilesOnce(t *testing.T) {
	w := newGarbledWorld(t, smallAnswer)
	m := w.members[0]
	if w.offer().GetGarbled() != garble.Version || m.runner.programs.Bytes() == 0 {
		t.Fatalf("the offer is %v, with %d compiled bytes", w.offer(), m.runner.programs.Bytes())
	}

	m.Shrink()
	w.wait(trialRetryDelay)
	if w.offer().GetGarbled() != garble.Version || m.runner.programs.Bytes() > 0 {
		t.Errorf("after an eviction: %v, with %d compiled bytes", w.offer(), m.runner.programs.Bytes())
	}
}

func TestGarbledOfferIsRetriedAfterDelay(t *testing.T) {
	w := newGarbledWorld(t, smallAnswer)
	m := w.members[0]
	m.runner.facesOf(must(m.entry(w.seal.Text())))
	w.blobs.remove(w.seal.Subject)
	w.offer()

	w.blobs.put(w.trees.Module)
	if offer := w.offer(); offer.GetGarbledRefusal() != refusalUnread {
		t.Errorf("before the delay: %v", offer)
	}
	w.wait(trialRetryDelay)
	if offer := w.offer(); offer.GetGarbled() != garble.Version {
		t.Errorf("after the delay: %v", offer)
	}
}

func TestGarbledOfferNeedsMemory(t *testing.T) {
	w := newGarbledWorld(t, smallAnswer)
	w.reseal(w.variant(func(b *blindtest.Brain) { b.Face.Cost.Megabytes = 1 }))
	w.setMemory(garble.PartBytes)

	offer := w.offer()
	if offer.GetGarbled() != 0 || !strings.Contains(offer.GetGarbledRefusal(), "--seal-memory-bytes") {
		t.Errorf("the offer is %v", offer)
	}
	req, _ := w.hide(5)
	w.expectRefusal("a garbled row", req, api.SealedBrainFailed)
}

func TestConfirmationCompilesOnlyGarbledProgram(t *testing.T) {
	// The smaller member cannot run the Plan for one row.
	for memory, ckks := range map[int64]api.Reason{
		32e6: api.SealedBrainFailed, 8e9: api.InputMismatch,
	} {
		w := newGarbledWorld(t, smallAnswer)
		w.setMemory(memory)
		m := w.members[0]
		confirm := &cerberusv1.ConfirmSealRequest{Call: callOf(m, w.seal)}
		must(m.ConfirmSeal(w.as(t.Context(), w.seal.Author), confirm))
		m.runs.running.Wait()

		b := must(m.brainOf(t.Context(), m.loaded[0].open))
		if !must(b.garbledForest()).cached() || b.planOf(rowProtocol{}).cached() {
			t.Errorf("with %d bytes, the garbled program is not the only one compiled", memory)
		}

		req, rows := w.hide(5)
		w.score(rows[0], 5, must(w.run(0, w.seal, req)).GetAnswer())
		wrong := &cerberusv1.RunRequest{Inputs: slices.Repeat(enclose([]byte("x")), 2)}
		w.expectRefusal("a CKKS row with an input too many", wrong, ckks)
	}
}
