package score

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/replies/redistest"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// damage sends a question for one row, erases most of the answer, and signs that as the member.
func (r *rig) damage(req *http.Request) (*http.Response, error) {
	question := new(cerberusv1.RunRequest)
	body := must(io.ReadAll(req.Body))
	must(0, proto.Unmarshal(body, question))
	req.Body = io.NopCloser(bytes.NewReader(body))

	resp, err := r.transport.RoundTrip(req)
	if err != nil || resp.StatusCode != http.StatusOK {
		return resp, err
	}
	reply := new(cerberusv1.RunResponse)
	must(0, proto.Unmarshal(must(io.ReadAll(resp.Body)), reply))
	must(0, resp.Body.Close())

	const headerBytes = 80
	clear(reply.GetAnswer()[headerBytes:])
	key, _, err := identity.LoadOrCreateKey(filepath.Join(r.dataDir, "node.key"), nil)
	signature := must(key, err).Sign(garble.Statement(abi.Digest(question.GetCall().GetSealDigest()),
		garble.QuestionDigest(question.GetInputs()[0].GetData()), abi.SumDigest(reply.GetAnswer())))
	reply.Signature = signature[:]

	resp.Body = io.NopCloser(bytes.NewReader(must(proto.Marshal(reply))))
	return resp, nil
}

func TestDamagedAnswerIsFinal(t *testing.T) {
	r := newRigFor(t, client.GarbledAlways, blindtest.WithGarbled(t, 2))
	r.want(200, "", "/ping", "") // The server has started.
	var runs atomic.Int32
	r.beforeRun.Store(new(func() { runs.Add(1) }))

	// An intact answer names its protocol, also when it comes from the store.
	const inputs = `{"inputs":{"x":0}}`
	for range 2 {
		req := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/",
			strings.NewReader(inputs))
		req.Header = http.Header{"Content-Type": {"application/json"}, keyHeader: {"intact"}}
		w := httptest.NewRecorder()
		r.invoke(w, req)
		if got := w.Header().Get(protocolHeader); got != client.ProtocolGarbled {
			t.Errorf("the protocol is %q: %s", got, w.Body)
		}
	}

	r.damaging.Store(true)
	for range 2 {
		r.want(400, "damaged", "/invocations", inputs, keyHeader, "a")
		got := r.call(t.Context(), `{"rows":[{"x":0}]}`, "b")[0]
		if e := got.GetError(); e.GetCode() != client.ProblemWithheld || e.GetRetryable() {
			t.Errorf("got %v, want a final error", got)
		}

		got.Price = ""
		got.GetError().Code = client.ProblemDeclined
		if m := (&model{Description: &gateway.Description{GarbledBytes: 1}}); !m.hasEffect(got) {
			t.Error("without a price, another row's failure would set the status")
		}
	}

	r.wantPaid(3)
	keys := must(r.config.Gateway.Client().Keys())
	r.drain()
	if runs.Load() != 3 || len(keys) > 0 || r.otherLog() != "" {
		t.Errorf("three rows caused %d runs, the keys %v and the log %q", runs.Load(), keys, &r.log)
	}
}

func TestGarbledScoresCauseNoServerError(t *testing.T) {
	m := &model{Description: &gateway.Description{Classes: []string{"a", "b"}, GarbledBytes: 1}}
	_, err := m.prediction(0, new(scorev1.Result), Probabilities)

	w := httptest.NewRecorder()
	writeError(w, err)
	if w.Code != http.StatusBadRequest {
		t.Errorf("got the status %d, want 400", w.Code)
	}
}

func TestGarbledReplicaWithholdsStoredCKKS(t *testing.T) {
	t.Parallel()
	r, redis := newVendor(t, blindtest.WithGarbled(t, 2)), redistest.Start(t)
	const row = `{"rows":[{"x":0}]}`
	r.replicaFor(redis, client.GarbledNever).want(200, "ckks", scorePath, row, keyHeader, "k")

	safe := r.replicaFor(redis, client.GarbledAlways)
	safe.want(400, "with CKKS", scorePath, row, keyHeader, "k")
	safe.wantMetrics("garbled_always 1")
}
