package score

import (
	"math"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/stated/statedtest"
)

func TestOwnErrorOpensLabel(t *testing.T) {
	node := hosttest.Start(t, time.Now, nil)
	node.Install(1, statedtest.Module(t, statedtest.Manifest("risk", abi.ErrorsSampled), 0))

	r := &rig{t: t}
	r.transport.Protocols = new(http.Protocols)
	r.transport.Protocols.SetUnencryptedHTTP2(true)
	t.Cleanup(r.transport.CloseIdleConnections)
	r.buyer = must(client.New(client.Config{Node: node.URL, AllowInsecureParams: true}))
	t.Cleanup(r.buyer.Close)
	r.serve(gateway.Options{Open: client.OpenOptions{Attest: client.AttestRerun}})
	<-r.started

	got := r.call(t.Context(), `{"rows":[{"share":0.4},{"share":0.7}]}`, "")
	for i, exact := range []float64{0.4, 0.7} {
		row := got[i]
		if math.Abs(row.GetScores()["share"]-exact) > row.GetStatedErrors()["share"] ||
			row.GetLabelSettled() != (exact > statedtest.Limit) ||
			!strings.Contains(strings.Join(row.GetNotices(), "; "), "only sampled") {
			t.Errorf("the exact share is %v, but got %v", exact, row)
		}
	}
}

func TestSealedErrorRun(t *testing.T) {
	const own = 0.1 // It is 25,000 millionths of the output's bound.
	r := newRigFor(t, client.GarbledAuto, func(b *blindtest.Brain) {
		b.Manifest.Outputs[0].ErrorPPM = 25_000
		b.Manifest.Answer.Errors = abi.ErrorsBounded
	})

	// The scores are 0.03 and 0.79.
	got := r.call(t.Context(), `{"rows":[{"x":0.1},{"x":0.5}]}`, "")
	for i, settled := range []bool{false, true} {
		radius := got[i].GetStatedErrors()["score"] / blindtest.ErrorFactor
		if got[i].GetLabelSettled() != settled || radius <= own || radius > own+0.02 ||
			got[i].GetFidelity() != client.ModelBounded {
			t.Errorf("row %d: got %v", i, got[i])
		}
	}
}
