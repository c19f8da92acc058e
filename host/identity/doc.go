// Package identity implements the accounts of a cluster: secp256k1 keys, the addresses derived
// from them, request signatures, and the TLS certificates of nodes. It has no roles or
// sessions and opens no connections.
//
// A [Key] signs and has an [abi.Address]. [Transport] is the client side of a signed request:
// an http.RoundTripper that adds the header [Header]. [Verifier] is the server side: HTTP
// middleware that verifies the header against the raw body, before anything decodes it, and
// puts the [Caller] into the request's context. docs/FORMATS.md specifies the signed bytes
// under "Signed requests". A [Call] preserves such a request so that another node can verify
// it again.
//
// A node proves its address with a certificate from [Certificates], both to other nodes and to
// clients that have no other way to learn it. [PeerAddress] verifies such a certificate.
//
// # Caveats
//
// A valid signature establishes who signed which body for which procedure of which cluster,
// and when the signature expires. It does not prevent replay: the replicated log consumes the
// nonce of a command, and [Replay] remembers the nonces of calls that never reach the log. It
// does not authorize the signer either; the caller checks roles.
//
// Not every signing operation of the underlying library runs in constant time. Use keys only
// on machines that their owner controls.
package identity
