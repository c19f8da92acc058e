// Package api serves the public API of cerberus.v1 over Connect, gRPC and gRPC-Web.
//
// [New] builds one http.Handler from the implementations of the Connect services in [Config]. It
// also serves health checks and reflection, and limits the size, duration and number of
// requests. [NewServer] wraps it in an http.Server with every timeout set.
//
// A request passes through these layers before it reaches a service: limits on concurrent
// requests and body size, authentication of the caller (see package identity; it runs before
// anything is decoded), error conversion, validation against the schema, and rejection of
// unsigned calls, except for the few that need no signature.
//
// The package holds no state, knows no roles and runs no tasks. Authorization is up to the
// services, which find the signer with [CallerFrom].
//
// # Errors
//
// A service rejects a request with an [*Error], whose reason is one of [Reasons]. That table
// is the only mapping from reasons to Connect codes, and docs/ERRORS.md is generated from it.
// Every error response carries a cerberus.v1.ErrorDetail, except when Connect cannot read the
// message of a unary call and responds itself. Any other error is logged and reported as
// "internal", without its text.
package api
