package host_test

import (
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/identity"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// TestDebugIsForAdmins also covers a node without a leader, where the data is needed most.
func TestDebugIsForAdmins(t *testing.T) {
	c := hosttest.StartCluster(t, time.Now, 2, nil)
	n := c.Node(0)
	status, err := n.Admin.Nodes.GetStatus(t.Context(), &cerberusv1.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	as := func(key *identity.Key) cerberusv1connect.DebugServiceClient {
		signer := identity.NewTransport(http.DefaultTransport, key, time.Now, rand.Reader)
		signer.SetCluster(status.GetClusterId())
		return cerberusv1connect.NewDebugServiceClient(&http.Client{Transport: signer}, n.URL)
	}
	admin, stranger := as(n.Admin.Key), as(hosttest.Key(t))
	check := func(kind cerberusv1.ProfileKind, want string) {
		req := &cerberusv1.GetProfileRequest{Kind: kind, Seconds: 1}
		_, errProfile := stranger.GetProfile(t.Context(), req)
		_, errDiagnostics := stranger.GetDiagnostics(t.Context(), &cerberusv1.GetDiagnosticsRequest{})
		for _, err := range []error{errProfile, errDiagnostics} {
			if connect.CodeOf(err) != connect.CodePermissionDenied {
				t.Errorf("a client without the role got %v", err)
			}
		}
		resp, err := admin.GetProfile(t.Context(), req)
		if err != nil {
			t.Fatal(err)
		}
		r, err := gzip.NewReader(bytes.NewReader(resp.GetProfile()))
		if err != nil {
			t.Fatal(err)
		}
		if data, _ := io.ReadAll(r); !bytes.Contains(data, []byte(want)) {
			t.Errorf("the profile %s has no samples of type %s", kind, want)
		}
	}
	check(cerberusv1.ProfileKind_PROFILE_KIND_CPU, "nanoseconds")
	check(cerberusv1.ProfileKind_PROFILE_KIND_HEAP, "inuse_space")
	c.Kill(1)
	c.Await("the loss of the leader", func() bool { return metric(t, n, "cerberus_ready") == "0" })
	check(cerberusv1.ProfileKind_PROFILE_KIND_GOROUTINE, "goroutine")
	d, err := admin.GetDiagnostics(t.Context(), &cerberusv1.GetDiagnosticsRequest{})
	if err != nil || !strings.Contains(string(d.GetLog()), "an admin requested debug data") {
		t.Errorf("%v, log %s", err, d.GetLog())
	}
}
