// Package party takes a user through a study: as its owner, as a site, or in one of the roles of
// a study of people. It connects the pure steps of internal/study/protocol to a cluster and to the
// user's disk.
//
// A [Session] opens and finds studies and fetches their results. Its [Store] holds the keys and
// everything that the user has sent. Each message is on disk before it is sent, so a workflow that
// was interrupted anywhere continues when it is run again.
//
// The package believes signatures and its own store, never a node. It prints nothing and asks
// nothing: the caller obtains the user's consent. docs/other-uses/studies.md describes who is
// trusted.
package party
