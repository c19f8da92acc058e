package client

import (
	"errors"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
)

var (
	// ErrUsage is returned when the caller's request or reference is malformed.
	ErrUsage = base.ErrUsage
	// ErrStore is returned when the client's store is unusable or holds corrupt data.
	ErrStore = base.ErrStore
	// ErrRefused is returned when the node, the module or the client itself refuses to proceed, for
	// example after an unknown Brain, a failed task, or a changed digest that was not accepted.
	ErrRefused = base.ErrRefused
	// ErrNoAnswer is returned, together with the cause, when a task ran but the module or its ranges
	// refused the request or its result. A node must not learn of this, so continue exactly as after
	// an answer.
	ErrNoAnswer = errors.New("no answer")
	// ErrVerification is returned when data from a node fails verification, such as a blob that does
	// not match its digest, or a Plan that differs from the locally derived one.
	ErrVerification = base.ErrVerification
	// ErrUnreachable is returned when no node responds. The caller's deadline can cause it too, so
	// check the context first.
	ErrUnreachable = base.ErrUnreachable
	// ErrClosed is returned when a client is used after [Client.Close].
	ErrClosed = base.ErrClosed
	// ErrAttestation is returned, wrapped in ErrVerification, when a result's attestation is invalid
	// or never arrived. Nothing was decrypted.
	ErrAttestation = base.NewKind("attestation", ProblemProof)
	// ErrUnproven is returned when the cluster has no proof of a result: none was requested, it is
	// not ready yet, or the cluster gave up. A request that waits for the proof wraps it in
	// ErrAttestation, and an export wraps it in ErrRefused.
	ErrUnproven = base.NewKind("not proven", ProblemUnproven)
	// ErrSetup is returned, wrapped in ErrVerification, when attestations are made under a
	// setup that this client does not trust, or under a development setup without permission.
	ErrSetup = errors.New("proving setup")
	// ErrMissing is returned when data that a verification needs cannot be found. It is also
	// returned, wrapped in ErrUsage, when the named key does not exist.
	ErrMissing = base.ErrMissing
	// ErrPrice is returned, wrapped in ErrRefused, when a question costs more than the caller agreed
	// to. Nothing was sent.
	ErrPrice = base.ErrPrice
	// ErrChanged is returned, wrapped in ErrRefused, when a pinned digest or cluster
	// changed and the change was not accepted.
	ErrChanged = base.ErrChanged
)

// noAnswerError adds [ErrNoAnswer] to an error and keeps its message.
type noAnswerError struct{ error }

func (e noAnswerError) Unwrap() error { return e.error }

func (noAnswerError) Is(target error) bool { return target == ErrNoAnswer }

// noAnswer marks the error of a request whose task ran, unless the key or the node caused it.
func noAnswer(err error) error {
	if err == nil || errors.Is(err, ErrVerification) || errors.Is(err, lattigo.ErrSecret) {
		return err
	}
	return noAnswerError{err}
}

// ErrNotAsked is returned, together with the cause, when the members of a seal gave no answer that
// can be trusted: the seal has expired or was changed, a member is absent or lies, or the quota is
// used up. Nothing was decrypted.
var ErrNotAsked = base.ErrNotAsked

// RPCError is a node's refusal, or why a task failed. It has these fields:
//
//	Doing   string       // the operation that failed
//	Code    connect.Code // 0 for a task that failed
//	Message string       // the node's message
//	Reason  string       // a stable word, listed in docs/ERRORS.md
//	Field   string       // the field at fault
//	Fix     string       // the remedy that the node suggests
//
// The texts are safe for a terminal. A *RPCError is an error with a [Problem]. It unwraps to
// [ErrRefused] or [ErrUnreachable], and to the transport's error if the node did not answer.
type RPCError = base.RPCError

// ProblemNotAsked is the [Problem] of [ErrNotAsked], unless the cause has a more specific one.
// Values: seal; reason, one of docs/ERRORS.md or "verification_failed"; message.
const ProblemNotAsked = "not_asked"
