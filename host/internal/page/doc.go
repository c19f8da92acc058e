// Package page serves a node's HTML status pages.
//
// A [Page] is an [http.Handler] for GET requests to its [Paths]: an overview, the Brains, and
// the node. It gets a [Status] from a [Source]. The Status is plain data about nodes, Brains,
// tasks, attestations, units and the node itself.
//
// The pages use no scripts and load no resources; their content security policy forbids both.
// They refresh every few seconds unless the reader pauses them. They are read-only and meant
// for people; programs should call NodeService.
//
// # Caveats
//
// Anyone who can reach the port can read the pages. Status therefore has no fields for private
// data: client addresses, arguments, or digests of inputs and outputs. It does include the
// earnings of the node's account. Its strings are untrusted, and the pages escape them.
package page
