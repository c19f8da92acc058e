package port

import (
	"crypto/tls"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/host/identity"
)

const (
	// RaftProtocol is the protocol (ALPN) of raft's own connections between programs that know
	// no level; see [Levels].
	RaftProtocol = raftProtocolPrefix + "1"
	// ServerName is the TLS server name that a node requests from another node, regardless of the
	// host name that it dialled: the other end then shows its own certificate and requires the
	// caller's. The name is reserved (RFC 2606), so that no public certificate can be issued for
	// it.
	ServerName = "node.cerberus.invalid"

	// protocolHTTP1 and protocolHTTP2 are the registered names.
	protocolHTTP1 = "http/1.1"
	protocolHTTP2 = "h2"
	// noProtocol is one that nobody speaks.
	noProtocol = "none"

	// recordHandshake is the first byte of a TLS connection; HTTP begins with a capital.
	recordHandshake = 22
)

// newRouter returns the configuration that every TLS connection begins with: what the
// client asks for decides about the rest.
func (p *Port) newRouter() *tls.Config {
	own := func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		return p.cfg.Certificates.Current()
	}
	public := &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{protocolHTTP2, protocolHTTP1},
		GetCertificate: own,
	}
	if p.files != nil {
		public.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return p.files.Certificate(), nil
		}
	}
	node := &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{protocolHTTP2, protocolHTTP1},
		GetCertificate: own, ClientAuth: tls.RequireAnyClientCert,
		// Every connection shows a certificate that is good at that time.
		SessionTicketsDisabled: true,
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			raft := slices.ContainsFunc(hello.SupportedProtos, isRaft)
			if !raft && hello.ServerName != ServerName {
				return public, nil
			}
			c, ok := hello.Conn.(*conn)
			if !ok {
				return nil, fmt.Errorf("%w: unexpected connection type", ErrConfig)
			}
			// What the check finds out belongs to this connection alone.
			own := node.Clone()
			if raft {
				own.NextProtos = p.cfg.Levels.taken()
				c.outdated = !common(own.NextProtos, hello.SupportedProtos)
			}
			if c.outdated {
				own.NextProtos = []string{noProtocol} // which tells the other end what is wrong
			}
			own.VerifyConnection = func(s tls.ConnectionState) error { return p.meet(c, s, raft) }
			return own, nil
		},
	}
}

// meet finds out which node is at the other end. Raft is for voters.
func (p *Port) meet(c *conn, s tls.ConnectionState, raft bool) error {
	peer, err := identity.PeerAddress(s.PeerCertificates, p.cfg.Now())
	if err != nil {
		return err
	}
	if raft && !p.cfg.Voter(peer) {
		return fmt.Errorf("%w: %s is not a voter of the cluster", ErrStranger, peer)
	}
	c.peer = peer
	return nil
}
