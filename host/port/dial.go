package port

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
)

// Dialer opens connections to the ports of other nodes. Its fields are set once; it is safe
// for concurrent use.
type Dialer struct {
	// Certificates are the caller's own.
	Certificates *identity.Certificates
	// Now is the time of day, which certificates are held to.
	Now func() time.Time
	// Levels are as in [Config].
	Levels *Levels
	// Connect opens the connection below TLS; nil means TCP, with the host looked up anew.
	Connect func(ctx context.Context, network, endpoint string) (net.Conn, error)
}

// DialRaft opens a connection for raft's own messages to the node with that address. It
// returns [ErrStranger] if another node answers, and [ErrOutdated] if its program is too old for
// the cluster. That the other side takes the caller for no member shows only when the connection
// is read: TLS 1.3 has no earlier moment.
func (d *Dialer) DialRaft(
	ctx context.Context, endpoint string, want abi.Address,
) (net.Conn, error) {
	raw, err := d.DialPlain(ctx, "tcp", endpoint)
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: raw, peer: want}
	cfg := d.TLS(want, d.Levels.offered()...)
	met := cfg.VerifyConnection
	cfg.VerifyConnection = func(s tls.ConnectionState) error {
		if err := met(s); err != nil {
			return err
		}
		return d.Levels.check(want, s.NegotiatedProtocol)
	}
	secure := tls.Client(c, cfg)
	if err := secure.HandshakeContext(ctx); err != nil {
		c.drop()
		return nil, fmt.Errorf("connect to %s at %s: %w", want, endpoint, err)
	}
	return secure, nil
}

// Ask returns which node is at an endpoint.
func (d *Dialer) Ask(ctx context.Context, endpoint string) (who abi.Address, err error) {
	raw, err := d.DialPlain(ctx, "tcp", endpoint)
	if err != nil {
		return who, err
	}
	secure := tls.Client(raw, d.TLSToAny(func(a abi.Address) error {
		who = a
		return nil
	}, "h2"))
	err = secure.HandshakeContext(ctx)
	if err != nil {
		err = fmt.Errorf("identify the node at %s: %w", endpoint, err)
	}
	return who, errors.Join(err, secure.Close())
}

// DialPlain opens the connection below TLS.
func (d *Dialer) DialPlain(ctx context.Context, network, endpoint string) (net.Conn, error) {
	if d.Connect != nil {
		return d.Connect(ctx, network, endpoint)
	}
	return new(net.Dialer).DialContext(ctx, network, endpoint)
}

// TLS returns the configuration of a connection to the node with that address, or to any
// node if it is zero. Without protocols it leaves them to an http.Transport.
func (d *Dialer) TLS(want abi.Address, protocols ...string) *tls.Config {
	return d.TLSToAny(func(got abi.Address) error {
		if !want.IsZero() && got != want {
			return fmt.Errorf("%w: got %s, want %s", ErrStranger, got, want)
		}
		return nil
	}, protocols...)
}

// TLSToAny is TLS for a caller that learns during the handshake which node answers: meet is
// told, and may refuse it with an error.
func (d *Dialer) TLSToAny(meet func(abi.Address) error, protocols ...string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, ServerName: ServerName, NextProtos: protocols,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return d.Certificates.Current()
		},
		// Nodes vouch for themselves, not authorities for them: VerifyConnection is the check.
		InsecureSkipVerify: true, //nolint:gosec // see above
		VerifyConnection: func(s tls.ConnectionState) error {
			got, err := identity.PeerAddress(s.PeerCertificates, d.Now())
			if err != nil {
				return err
			}
			return meet(got)
		},
	}
}
