// Package mcp serves a gateway to an agent over the Model Context Protocol.
//
// [Serve] offers the tools find, describe, ask and search. Their definitions are fixed, so the list
// does not grow with the cluster, and no author's text stands where a model reads instructions.
// Verification, payment and the wording of errors are the gateway's. This package adds what an
// agent needs beyond them:
//
//   - A repeated call joins the first one, so a host's timeout does not lead to a second payment.
//   - Every text of an author or a node is returned inside a marked quotation.
//   - No argument can get around a pin, a limit or the list of libraries.
//
// The marks help a model to tell data from instructions. They cannot make it ignore a text.
package mcp
