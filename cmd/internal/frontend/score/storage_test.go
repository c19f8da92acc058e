package score

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/requesttest"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/host"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// wantNoRoom checks the probes and the refusals of a server whose cluster cannot store a task.
func (r *rig) wantNoRoom(status int, code, fix string) {
	r.t.Helper()
	const row = `{"rows":[{"age":1}]}`

	r.wantReadiness(code) // No call has failed yet.
	r.want(http.StatusOK, "NOT_SERVING", grpcHealthPath, `{"service":"readyz"}`, "Authorization", "")
	r.want(http.StatusServiceUnavailable, fix, "/readyz", "", "Authorization", alice)

	text := r.want(status, fix, scorePath, row, "Authorization", alice)
	if strings.Contains(text, "open uploads") {
		r.t.Errorf("the advice does not help: %s", text)
	}
	_, got := r.remedyAt(scorePath, "application/json", row, "Authorization", alice)
	if got != "here 5" {
		r.t.Errorf("got the remedy %q", got)
	}

	_, err := r.config.Gateway.AskShared(r.t.Context(), r.models[0].ref,
		[]client.Row{{Request: []byte(`{"features":{"age":1}}`)}}, gateway.Caller{})
	if e := gateway.Explain(err); e == nil || e.Kind != gateway.KindRefused || e.Code != code {
		r.t.Errorf("a program gets %+v", e)
	}
	r.wantReadiness(code)
}

func TestFullDiskAndQuota(t *testing.T) {
	t.Parallel()
	var room atomic.Int64
	room.Store(1 << 40)
	node := requesttest.StartProvingNode(t).Restart(func(o *host.Options) {
		o.FreeBytes = func() (int64, error) { return o.Config.DiskFloorBytes + room.Load(), nil }
	})
	setQuota := func(bytes uint64) {
		policy := &cerberusv1.SetPolicyRequest{BlobBytesPerOwnerMax: &bytes}
		must(node.Admin.Nodes.SetPolicy(t.Context(), policy))
	}

	r := newProofRig(t, node.URL, client.NewMemStore(), true)
	r.wantReadiness("ok")

	room.Store(1) // Refused blobs leave a disk above its floor.
	r.wantNoRoom(http.StatusServiceUnavailable, gateway.CodeDiskFull, "--task-retention")
	room.Store(1 << 40)
	r.wantReadiness("ok")

	setQuota(1000)
	r.wantNoRoom(http.StatusTooManyRequests, gateway.CodeStorageQuota, "--blob-bytes-per-owner-max")
	setQuota(1 << 30)
	r.wantReadiness("ok")
	r.scoreAs(alice, 1)
}
