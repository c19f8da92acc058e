package client_test

import (
	"encoding/binary"
	"math"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
)

// constant returns the operator f64.const.
func constant(v float64) string {
	return string(binary.LittleEndian.AppendUint64([]byte{0x44}, math.Float64bits(v)))
}

// TestProvenPrecision asks a Brain whose score is 2*n*n for a text of n letters. It answers 100
// times the score, and its label changes at a score of 2, so that one letter is on the boundary.
func TestProvenPrecision(t *testing.T) {
	const opReturn = "\x0f"
	setup, m := hosttest.Setup(t), hosttest.SquareManifest("boundary")
	m.Inputs[0].Length, m.Outputs[0].Length, m.Answer.Labels = 1, 1, []string{"yes", "x"}
	labelX := w.Cat(w.I32Const(atX), w.I32Const(1), w.Call(callLabel), []byte(opDrop+opReturn))
	node := hosttest.Start(t, time.Now, func(o *host.Options) { o.Setup = setup })
	node.Install(1, guestWith(t, m, putLength(constant(math.Sqrt2)),
		w.Cat(inputX(), inputX(), w.Call(callMul)), w.Cat(answerFirst(constant(100)), ifLarge(labelX))))
	got, err := newTrier(t, node.URL).open(t, "boundary").AskMany(t.Context(), texts(0, 1, 2))
	if err != nil {
		t.Fatal(err)
	}
	most := math.Ldexp(1.5, -got.Attestation.ProvenBits)
	for n, label := range []string{client.LabelSettled, client.LabelOpen, client.LabelSettled} {
		p := got.List[n].Precision
		if p == nil || p.Label != label || p.Scores > most || p.Scores <= most/2 {
			t.Fatalf("%d letters: %+v, want the label %s and a bound near %g", n, p, label, most)
		}
		bound, known := p.Numbers["z"]
		if known != (label == client.LabelSettled) || known && math.Abs(bound/p.Scores-100) > 0.01 {
			t.Errorf("%d letters: %+v, want 100 times the bound if the label is settled", n, p)
		}
	}
}
