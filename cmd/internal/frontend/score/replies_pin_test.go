package score

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/replies"
	"github.com/cerberus-host/cerberus/cmd/internal/replies/redistest"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

// replicaOf starts a further server of the rig's buyer for a reference to a model.
func (r *rig) replicaOf(redis *redistest.Server, ref string) *rig {
	store := must(replies.NewRedis(redis.URL, ""))
	r.t.Cleanup(func() { store.Close() })

	other := &rig{t: r.t, buyer: r.buyer}
	other.serve(gateway.Options{Budget: "30"}, func(c *Config) {
		c.Replies.Shared = store
		c.Names = []string{ref}
	})
	r.t.Cleanup(other.transport.CloseIdleConnections)
	<-other.started
	return other
}

// wantVersion scores a row, and checks which module has answered and whether that is a replay.
func (r *rig) wantVersion(path, body, key, module, replayed string) string {
	r.t.Helper()
	req := must(http.NewRequestWithContext(r.t.Context(), http.MethodPost, r.url+path,
		strings.NewReader(body)))
	req.Header = http.Header{
		"Authorization": {"Bearer key"}, "Content-Type": {"application/json"}, keyHeader: {key},
	}
	resp, err := r.transport.RoundTrip(req)
	must(0, err)
	defer resp.Body.Close()

	got := string(must(io.ReadAll(resp.Body)))
	if !strings.Contains(got+resp.Header.Get("Cerberus-Module"), module) {
		r.t.Errorf("key %s: got %s, want an answer of %s", key, got, module)
	}
	if header := resp.Header.Get("Idempotent-Replayed"); header != replayed {
		r.t.Errorf("key %s: the header of a replay is %q, want %q", key, header, replayed)
	}
	return got
}

func TestPinnedServerAnswersOnlyWithItsVersion(t *testing.T) {
	r, redis := newVendor(t), redistest.Start(t)
	plain := r.replicaOf(redis, "risk")
	v1 := plain.models[0].Module

	next := blindtest.New(t, withAdvisoryRange)
	v2 := abi.SumDigest(next.Module).String()
	must(0, publish.New(r.author).KeepSeal(t.Context(), "risk", "risk-1"))
	must(publish.New(r.author).PublishSealedBrain(t.Context(), next.Module, next.Model,
		publish.SealTerms{}))
	production, shadow := r.replicaOf(redis, "risk@"+v1), r.replicaOf(redis, "risk@"+v2)

	shadow.wantVersion(scorePath, oneRow, "a", v2, "")
	first := production.wantVersion(scorePath, oneRow, "a", v1, "")
	if again := production.wantVersion(scorePath, oneRow, "a", v1, "true"); again != first {
		t.Errorf("one key got %s and %s", first, again)
	}
	production.wantVersion("/invocations", `{"inputs":{"x":0.5}}`, "a", v1, "true")
	production.want(400, "another request", scorePath, `{"rows":[{"x":0.1}]}`, keyHeader, "a")
	shadow.wantVersion(scorePath, oneRow, "a", v2, "true")
	plain.wantVersion(scorePath, oneRow, "a", v2, "true")

	// A plain name stores its replies as all servers of earlier releases do.
	plain.wantVersion(scorePath, oneRow, "b", v1, "")
	production.wantVersion(scorePath, oneRow, "b", v1, "true")
	production.want(400, "another request", scorePath, `{"rows":[{"x":0.1}]}`, keyHeader, "b")

	// Another version can read other inputs, which makes the same call another request.
	shadow.wantVersion(scorePath, `{"rows":[{"x":0.1}]}`, "c", v2, "")
	production.wantVersion(scorePath, oneRow, "c", v1, "")

	// A refusal belongs to its version too, although its caller sees no module.
	codec := resultCodec{shadow.models[0], 1000, true}
	refusal := codec.encode(&scorev1.Result{Error: &scorev1.RowError{Code: "declined"}}, nil)
	if pin := production.models[0].pin(); pin == nil || pin.Accepts(refusal) {
		t.Error("production accepts the shadow's refusal")
	}
	if got := must(codec.decode(refusal, nil)); got.GetModule() != "" {
		t.Errorf("the refusal is %v", got)
	}
}
