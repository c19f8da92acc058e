package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/host/identity"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// A testVoter serves its status and a list of members over TLS.
type testVoter struct {
	cerberusv1connect.UnimplementedNodeServiceHandler

	server  *httptest.Server
	record  *cerberusv1.Node
	members *atomic.Pointer[[]*cerberusv1.Node]
	// While frozen is locked, requests wait.
	frozen sync.RWMutex
}

// newTestVoter starts a voter that is listed with, and claims, the address of a new certificate. It
// presents that certificate, unless another is given.
func newTestVoter(
	t *testing.T, members *atomic.Pointer[[]*cerberusv1.Node], other *tls.Certificate,
) *testVoter {
	t.Helper()
	cert := ownCertificate(t, 0)
	leaf, err := x509.ParseCertificate(cert.Certificate[0])
	if err != nil {
		t.Fatal(err)
	}
	address, err := identity.PeerAddress([]*x509.Certificate{leaf}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	if other != nil {
		cert = other
	}
	v, mux := &testVoter{members: members}, http.NewServeMux()
	mux.Handle(cerberusv1connect.NewNodeServiceHandler(v))
	v.server = httptest.NewUnstartedServer(http.HandlerFunc(
		func(w http.ResponseWriter, r *http.Request) {
			v.frozen.RLock()
			defer v.frozen.RUnlock()
			mux.ServeHTTP(w, r)
		}))
	v.record = &cerberusv1.Node{
		Address: address[:], Endpoint: v.server.Listener.Addr().String(), Voter: true,
	}
	v.server.TLS = &tls.Config{Certificates: []tls.Certificate{*cert}}
	v.server.StartTLS()
	t.Cleanup(v.server.Close)
	return v
}

func (v *testVoter) GetStatus(
	context.Context, *cerberusv1.GetStatusRequest,
) (*cerberusv1.GetStatusResponse, error) {
	return &cerberusv1.GetStatusResponse{
		Ready: true, ClusterId: make([]byte, connection.ClusterIDBytes),
		NodeAddress: v.record.GetAddress(),
	}, nil
}

func (v *testVoter) ListNodes(
	context.Context, *cerberusv1.ListNodesRequest,
) (*cerberusv1.ListNodesResponse, error) {
	return &cerberusv1.ListNodesResponse{Nodes: *v.members.Load()}, nil
}

func TestLearnVoters(t *testing.T) {
	var members atomic.Pointer[[]*cerberusv1.Node]
	trusted, authorities := authority(t, net.IPv4(127, 0, 0, 1))
	untrusted, _ := authority(t, net.IPv4(127, 0, 0, 1))
	first, impostor := newTestVoter(t, &members, nil), newTestVoter(t, &members, ownCertificate(t, 0))
	forged, miner := newTestVoter(t, &members, untrusted), newTestVoter(t, &members, nil)
	second, third := newTestVoter(t, &members, nil), newTestVoter(t, &members, trusted)
	miner.record.Voter = false

	c, err := New(Config{Node: first.server.URL, Sandbox: newSandbox(t)})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.conn.Transport.Authorities = authorities
	if _, err := c.Connect(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	learn := func(wantKnown, wantVoters int, at *testVoter, listed ...*testVoter) {
		t.Helper()
		var records []*cerberusv1.Node
		for _, v := range listed {
			records = append(records, v.record)
		}
		members.Store(&records)
		known, voters, err := c.LearnVoters(t.Context())
		if err != nil || known != wantKnown || voters != wantVoters || c.Node() != at.server.URL {
			t.Fatalf("knows %d of %d voters and uses %s: %v; want %d of %d and %s", known, voters, c.Node(),
				err, wantKnown, wantVoters, at.server.URL)
		}
	}
	learn(3, 5, first, first, impostor, forged, miner, second, third)
	first.server.Close()
	learn(3, 5, second, first, impostor, forged, miner, second, third)
	learn(2, 2, first, first, third) // the second has left
	learn(2, 2, third, first, third)
}

// TestKeepAvailable starts with one node, which then stops responding.
func TestKeepAvailable(t *testing.T) {
	t.Parallel()
	var members atomic.Pointer[[]*cerberusv1.Node]
	first, second := newTestVoter(t, &members, nil), newTestVoter(t, &members, nil)
	members.Store(&[]*cerberusv1.Node{first.record, second.record})

	c, err := New(Config{Node: first.server.URL, Sandbox: newSandbox(t)})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Connect(t.Context(), false); err != nil {
		t.Fatal(err)
	}

	stop := c.KeepAvailable(nil)
	defer stop()
	for c.Node() != second.server.URL {
		<-time.After(time.Millisecond)
		c.conn.Transport.SetPosition(1)
	}
	stop()
	c.conn.Transport.SetPosition(0)

	first.frozen.Lock()
	defer first.frozen.Unlock()
	conn, err := c.conn.Transport.DialMember(t.Context(), abi.Address(second.record.GetAddress()))
	if err != nil || c.Node() != first.server.URL {
		t.Fatalf("the dial has depended on the frozen node: %v", err)
	}
	conn.Close()

	_, err = c.conn.Nodes.ListNodes(t.Context(), &cerberusv1.ListNodesRequest{})
	if err != nil || c.Node() != second.server.URL {
		t.Errorf("the read has ended at %s: %v", c.Node(), err)
	}
}
