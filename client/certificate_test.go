package client

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/host/identity"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// secureNode is a node whose certificate can be changed.
type secureNode struct {
	url     string
	current atomic.Pointer[tls.Certificate]
}

func newSecureNode(t *testing.T) *secureNode {
	t.Helper()
	n := &secureNode{}
	mux := http.NewServeMux()
	mux.Handle(cerberusv1connect.NewNodeServiceHandler(&statusNode{
		status: &cerberusv1.GetStatusResponse{
			Ready:     true,
			ClusterId: make([]byte, connection.ClusterIDBytes),
		},
	}))
	server := httptest.NewUnstartedServer(mux)
	server.EnableHTTP2 = true
	server.TLS = &tls.Config{
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return n.current.Load(), nil
		},
	}
	server.StartTLS()
	server.TLS.Certificates = nil // the test server's own
	t.Cleanup(server.Close)
	n.url = server.URL
	return n
}

// ownCertificate is that of a fresh node, made at a distance from now.
func ownCertificate(t *testing.T, ahead time.Duration) *tls.Certificate {
	t.Helper()
	key, err := identity.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	now := func() time.Time { return time.Now().Add(ahead) }
	cert, err := identity.NewCertificates(key, now).Current()
	if err != nil {
		t.Fatal(err)
	}
	return cert
}

// authority makes a certificate for an address of this machine, and the pool that trusts it.
func authority(t *testing.T, ip net.IP) (*tls.Certificate, *x509.CertPool) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		IPAddresses: []net.IP{ip}, NotAfter: time.Now().Add(time.Hour), IsCA: true,
		BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(leaf)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private, Leaf: leaf}, pool
}

func TestNodeIsPinnedAtFirstContact(t *testing.T) {
	node := newSecureNode(t)
	first, second := ownCertificate(t, 0), ownCertificate(t, 0)
	trusted, pool := authority(t, net.IPv4(127, 0, 0, 1))
	elsewhere, _ := authority(t, net.IPv4(127, 0, 0, 2))
	store, sandbox := NewMemStore(), newSandbox(t)
	for i, step := range []struct {
		cert   *tls.Certificate
		accept bool
		want   error
	}{
		{ownCertificate(t, 48*time.Hour), false, ErrVerification}, // not good yet, and not pinned
		{elsewhere, false, ErrVerification},
		{first, false, nil},
		{first, false, nil},
		{second, false, ErrChanged},
		{first, false, nil}, // the refusal changed nothing
		{second, true, nil},
		{second, false, nil},
		{trusted, false, nil},
		{second, false, ErrChanged}, // an authority's word does not give way to anybody's
		{elsewhere, true, ErrVerification},
	} {
		node.current.Store(step.cert)
		c, err := New(Config{Node: node.url, Store: store, Sandbox: sandbox})
		if err != nil {
			t.Fatal(err)
		}
		c.conn.Transport.Authorities = pool
		_, err = c.Connect(t.Context(), step.accept)
		if !errors.Is(err, step.want) || (err != nil && errors.Is(err, ErrUnreachable)) {
			t.Errorf("step %d: %v, want %v", i, err, step.want)
		}
		if errors.Is(err, ErrChanged) && !strings.Contains(err.Error(), "--accept-new") {
			t.Errorf("step %d: no way out: %v", i, err)
		}
		c.Close()
	}
}

// TestAnotherNodeIsAcceptedOnce: whoever takes the node's place later, while the client that
// accepted a new one still runs, is a stranger again.
func TestAnotherNodeIsAcceptedOnce(t *testing.T) {
	node := newSecureNode(t)
	c, err := New(Config{Node: node.url, Sandbox: newSandbox(t)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	for range 2 {
		node.current.Store(ownCertificate(t, 0))
		if _, err := c.Connect(t.Context(), true); err != nil {
			t.Fatal(err)
		}
		c.conn.Transport.CloseIdle()
	}
	node.current.Store(ownCertificate(t, 0))
	if _, err := c.conn.Transport.ListNodes(t.Context()); !errors.Is(err, ErrChanged) {
		t.Errorf("%v", err)
	}
}

func TestExpiredCertificateIsNamed(t *testing.T) {
	node := newSecureNode(t)
	operators, _ := authority(t, net.IPv4(127, 0, 0, 1))
	later := func() time.Time { return time.Now().AddDate(1, 0, 0) }
	for want, cert := range map[string]*tls.Certificate{
		"its operator must renew it": operators, "compare the clocks": ownCertificate(t, 0),
	} {
		node.current.Store(cert)
		c, err := New(Config{Node: node.url, Store: NewMemStore(), Sandbox: newSandbox(t), Now: later})
		if err != nil {
			t.Fatal(err)
		}
		_, err = c.Connect(t.Context(), false)
		if !errors.Is(err, ErrVerification) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		c.Close()
	}
}
