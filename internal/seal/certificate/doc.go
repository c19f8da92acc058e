// Package certificate proves the scores that a secret forest gives to disclosed rows.
//
// A module has a commitment to its [Model]. A requester, such as a buyer, generates Groth16 keys
// for a [Circuit] and sends them with some rows in a [Request]. The author answers with a
// [Certificate], which has the rounded scores and a proof for each page of the model.
//
// Neither party trusts the other. The author cannot forge a proof because it lacks the secrets of
// the keys, and the requester cannot forge the author's signature. The author checks that the keys
// hide the model. docs/security/protocol.md has the arguments, and docs/FORMATS.md the encodings.
package certificate

import "errors"

var (
	// ErrInvalid is returned for a request or certificate that is malformed or false.
	ErrInvalid = errors.New("invalid")
	// ErrUncommitted is returned for a module without a commitment.
	ErrUncommitted = errors.New("the module has no commitment")
	// ErrKey is returned if a proof fails under a request's key. That outcome can depend on the model,
	// so the author must not answer further requests of the same party.
	ErrKey = errors.New("the request's key is not the result of an honest setup")
)
