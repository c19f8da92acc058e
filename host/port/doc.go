// Package port multiplexes all of a node's protocols on one TCP port, and dials the ports of
// other nodes.
//
// A [Port] wraps a listener. The first byte of a connection distinguishes TLS from plain HTTP,
// and a TLS connection is routed by its client hello:
//
//	protocol (ALPN)   server name   client certificate  routed to    server certificate
//	cerberus-raft/N   any           a voter's           Port.Raft    the node's
//	h2, http/1.1      [ServerName]  any node's          Port.Peers   the node's
//	h2, http/1.1      another       not requested       Port.Public  the operator's, or the node's
//	plain HTTP        -             -                   Port.Public  -
//
// Plain HTTP is served only to the local machine; remote clients are told to use TLS. Each of
// the three destinations is a net.Listener. Two are for an http.Server (with [Context] as the
// ConnContext for Peers), and the third is for raft.
//
// N is one more than the highest cluster level that both binaries support. Once a cluster has
// a level, [Levels] excludes binaries that do not support it from raft, at both ends of a
// connection.
//
// A [Dialer] is the client side. It presents the node's certificate and verifies that the
// remote node is the expected one.
//
// The package learns about membership and roles only through callbacks. Packages peer and api
// and raft handle the traffic on the connections.
//
// # Caveats
//
// Pending handshakes are limited, in total and per address. At a limit, the oldest pending
// connection is evicted, so an attacker who fills the slots cannot lock out a client that
// completes its handshake quickly. Established public connections also count against a limit;
// those of members do not.
package port
