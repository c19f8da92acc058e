package host_test

import (
	"bytes"
	"maps"
	"net"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestAdminsChangeThePolicy: an open cluster can be closed, a quota changed, and nothing else
// changes with them.
func TestAdminsChangeThePolicy(t *testing.T) {
	node := hosttest.Start(t, time.Now, nil)
	stranger, ctx := node.Stranger(), t.Context()
	before, err := stranger.Nodes.GetPolicy(ctx, &cerberusv1.GetPolicyRequest{})
	if err != nil || !before.GetPolicy().GetOpenToClients() {
		t.Fatalf("%v, %v", before, err)
	}
	ciphertext := cerberusv1.BlobKind_BLOB_KIND_CIPHERTEXT
	stranger.Upload(ciphertext, []byte("while it is open"))

	_, err = stranger.Nodes.SetPolicy(ctx, &cerberusv1.SetPolicyRequest{AttemptsMax: new(uint32(9))})
	want(t, "a stranger's change", err, api.PermissionDenied, "")
	_, err = node.Admin.Nodes.SetPolicy(ctx, &cerberusv1.SetPolicyRequest{})
	want(t, "no change", err, api.InvalidArgument, "")
	_, err = node.Admin.Nodes.SetPolicy(ctx, &cerberusv1.SetPolicyRequest{
		AttemptsMax: new(uint32(99)),
	})
	want(t, "too many attempts", err, api.InvalidArgument, "attempts_max")

	// Several admins, who know nothing of each other.
	var admins sync.WaitGroup
	for _, req := range []*cerberusv1.SetPolicyRequest{
		{OpenToClients: new(false)},
		{AttemptsMax: new(uint32(7))},
		{LiveTasksMax: new(uint32(100))},
		{BlobBytesPerOwnerMax: new(uint64(20))},
	} {
		admins.Go(func() {
			if _, err := node.Admin.Nodes.SetPolicy(ctx, req); err != nil {
				t.Errorf("%v: %v", req, err)
			}
		})
	}
	admins.Wait()
	after, err := stranger.Nodes.GetPolicy(ctx, &cerberusv1.GetPolicyRequest{})
	wanted := before.GetPolicy()
	wanted.OpenToClients, wanted.AttemptsMax, wanted.LiveTasksMax = false, 7, 100
	wanted.BlobBytesPerOwnerMax = 20
	if err != nil || !proto.Equal(after.GetPolicy(), wanted) {
		t.Errorf("%v, %v, want %v", after, err, wanted)
	}
	wantAudit(t, node)
	_, err = stranger.TryUpload(ctx, ciphertext, []byte("when it is closed"))
	want(t, "an upload after that", err, api.PermissionDenied, "")
	_, err = node.Admin.TryUpload(ctx, ciphertext, []byte("more than twenty bytes"))
	want(t, "more than the quota", err, api.BlobQuota, "")
}

// wantAudit looks for the four changes in the audit log: who, what, when, from where.
func wantAudit(t *testing.T, node *hosttest.Node) {
	t.Helper()
	list := &cerberusv1.ListAuditRecordsRequest{}
	_, err := node.Stranger().Nodes.ListAuditRecords(t.Context(), list)
	want(t, "a stranger's look at the audit log", err, api.PermissionDenied, "")
	log, err := node.Admin.Nodes.ListAuditRecords(t.Context(), list)
	if err != nil {
		t.Fatal(err)
	}
	admin, self := node.Admin.Key.Address(), node.Address()
	changes := map[string]string{}
	for i, r := range log.GetRecords() {
		if r.GetNumber() != uint64(i+1) || r.GetTimeMs() == 0 {
			t.Errorf("record %d: %v", i, r)
		}
		if r.GetAction() != "change_policy" {
			continue
		}
		host, _, err := net.SplitHostPort(r.GetRemote())
		if err != nil || !net.ParseIP(host).IsLoopback() || !bytes.Equal(r.GetNode(), self[:]) ||
			!bytes.Equal(r.GetSigner(), admin[:]) {
			t.Errorf("%v is not of %s at %s", r, admin, self)
		}
		for _, d := range r.GetDetails() {
			changes[d.GetName()] = d.GetValue()
		}
	}
	if wanted := map[string]string{
		"open_to_clients": "false", "attempts_max": "7", "live_tasks_max": "100",
		"blob_bytes_per_owner_max": "20",
	}; !maps.Equal(changes, wanted) || log.GetLatest() != uint64(len(log.GetRecords())) {
		t.Errorf("the log has %v, want %v", changes, wanted)
	}
}
