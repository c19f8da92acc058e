// Package startup lets a development node serve seals while it still makes its proving setup
// and registers its first Brains. It owns what the node, the program that prepares it and its
// clients must agree on. It may use proto and proofs/opening, but neither host nor client.
//
// A [Gate] holds the node's requests until the preparation is complete. It holds even a request for
// the node's status, because a client that reads no setup there asks for no proof.
// Two kinds of request have a pass, which travels in a context and then in a header:
//
//   - The preparation's own calls are never held ([Gate.WithOwnPass]).
//   - A caller that can deal with an incomplete status says so ([WithEarlyPass]). Once the gate is
//     open, the node serves those of its calls that need neither the setup nor a public Brain.
//
// A node without a gate ignores the header. Gates and passes travel in contexts so that they add no
// name to the released packages host and client.
package startup
