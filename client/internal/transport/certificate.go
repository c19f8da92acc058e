package transport

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"runtime"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/host/identity"
)

// ByAuthority is the pin of a node whose certificate was issued by a CA that this machine trusts.
// Other nodes are pinned by their address.
const ByAuthority = "authority"

// routes sends each request over the transport of the node that it is for.
type routes map[string]http.RoundTripper

// RoundTrip implements http.RoundTripper.
func (r routes) RoundTrip(req *http.Request) (*http.Response, error) {
	if t, ok := r[req.URL.Scheme+"://"+req.URL.Host]; ok {
		return t.RoundTrip(req)
	}
	return http.DefaultTransport.RoundTrip(req)
}

// closeIdle closes the idle connections.
func (r routes) closeIdle() {
	for _, t := range r {
		if own, ok := t.(*http.Transport); ok {
			own.CloseIdleConnections()
		}
	}
}

// newTransport returns the default transport. Over HTTPS a node may present a self-signed
// certificate, in which case its address is pinned at first contact. A browser does its own
// verification, and accepts only certificates from a CA. With several nodes, the timeouts are
// shorter.
func (c *Cluster) newTransport(nodes []*url.URL, several bool) http.RoundTripper {
	usual, ok := http.DefaultTransport.(*http.Transport)
	if !ok || runtime.GOOS == "js" {
		return http.DefaultTransport
	}

	r := make(routes)
	for _, node := range nodes {
		own := usual.Clone()
		// A cut link or a machine that is switched off refuses no connection and closes none.
		dial, ping := DialTimeout, pingTimeout
		if !several {
			dial, ping = 2*dial, 2*ping
		}

		own.DialContext = (&net.Dialer{Timeout: dial}).DialContext
		own.MaxIdleConnsPerHost = 32 // Without TLS, each concurrent call has its own connection.
		own.HTTP2 = &http.HTTP2Config{SendPingTimeout: PingInterval, PingTimeout: ping}
		r[node.Scheme+"://"+node.Host] = own
		if node.Scheme != "https" {
			continue
		}

		own.TLSClientConfig = &tls.Config{
			MinVersion: tls.VersionTLS12,
			// VerifyConnection performs the skipped checks, and also accepts pinned nodes.
			InsecureSkipVerify: true, //nolint:gosec // see above
			VerifyConnection:   func(s tls.ConnectionState) error { return c.checkNode(node, s) },
		}
	}
	return r
}

// checkNode accepts a certificate from a trusted CA, or a self-signed one that matches the pin.
func (c *Cluster) checkNode(node *url.URL, s tls.ConnectionState) error {
	host := strings.TrimSuffix(node.Hostname(), ".")
	if s.ServerName != "" && s.ServerName != host {
		return c.checkAuthority(s.ServerName, s) // a proxy on the way
	}

	address, notNode := identity.PeerAddress(s.PeerCertificates, c.env.Now())
	if notNode == nil {
		return c.pinNode(node.String(), address.String())
	}
	if err := c.checkAuthority(host, s); err != nil {
		if expired := c.checkExpiry(node, s.PeerCertificates[0]); expired != nil {
			return &base.LocalError{Cause: expired}
		}
		return &base.LocalError{Cause: fmt.Errorf("%w: the certificate of %s is neither a node's (%w) nor one "+
			"that this machine trusts (%w); for a proxy with your own CA, install that CA's "+
			"certificate, or on Linux name it in SSL_CERT_FILE", base.ErrVerification, node, notNode, err)}
	}
	return c.pinNode(node.String(), ByAuthority)
}

// checkExpiry explains an operator's certificate that has expired. A node renews its own
// certificate, so wrong dates in that one mean a wrong clock.
func (c *Cluster) checkExpiry(node *url.URL, leaf *x509.Certificate) error {
	_, notNode := identity.PeerAddress([]*x509.Certificate{leaf}, leaf.NotAfter)
	if now := c.env.Now(); notNode != nil && now.After(leaf.NotAfter) {
		return fmt.Errorf("%w: the certificate of %s expired at %s, and it is now %s; its operator must "+
			"renew it (--tls-cert)", base.ErrVerification, node, leaf.NotAfter.UTC().Format(time.RFC3339),
			now.UTC().Format(time.RFC3339))
	}
	return nil
}

// checkAuthority performs the default certificate verification of package tls.
func (c *Cluster) checkAuthority(host string, s tls.ConnectionState) error {
	intermediates := x509.NewCertPool()
	for _, cert := range s.PeerCertificates[1:] {
		intermediates.AddCert(cert)
	}
	_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{
		DNSName: host, Intermediates: intermediates, CurrentTime: c.env.Now(), Roots: c.Authorities,
	})
	return err
}
