package client

import (
	"errors"

	"github.com/cerberus-host/cerberus/fhe/lattigo"
)

var (
	// ErrUsage is returned when the caller's request or reference is malformed.
	ErrUsage = errors.New("usage")
	// ErrStore is returned when the client's store is unusable or holds corrupt data.
	ErrStore error = &kind{"client store", ProblemStore}
	// ErrRefused is returned when the node, the module or the client itself refuses to proceed, for
	// example after an unknown Brain, a failed task, or a changed digest that was not accepted.
	ErrRefused = errors.New("refused")
	// ErrNoAnswer is returned, together with the cause, when a task ran but the module or its ranges
	// refused the request or its result. A node must not learn of this, so continue exactly as after
	// an answer.
	ErrNoAnswer = errors.New("no answer")
	// ErrVerification is returned when data from a node fails verification, such as a blob that does
	// not match its digest, or a Plan that differs from the locally derived one.
	ErrVerification = errors.New("verification failed")
	// ErrUnreachable is returned when no node responds. The caller's deadline can cause it too, so
	// check the context first.
	ErrUnreachable error = &kind{"node unreachable", ProblemUnreachable}
	// ErrClosed is returned when a client is used after [Client.Close].
	ErrClosed = errors.New("client closed")
	// ErrAttestation is returned, wrapped in ErrVerification, when a result's attestation is invalid
	// or never arrived. Nothing was decrypted.
	ErrAttestation error = &kind{"attestation", ProblemProof}
	// ErrUnproven is returned when the cluster has no proof of a result: none was requested, it is
	// not ready yet, or the cluster gave up. A request that waits for the proof wraps it in
	// ErrAttestation, and an export wraps it in ErrRefused.
	ErrUnproven error = &kind{"not proven", ProblemUnproven}
	// ErrSetup is returned, wrapped in ErrVerification, when attestations are made under a
	// setup that this client does not trust, or under a development setup without permission.
	ErrSetup = errors.New("proving setup")
	// ErrMissing is returned when data that a verification needs cannot be found. It is also
	// returned, wrapped in ErrUsage, when the named key does not exist.
	ErrMissing = errors.New("missing")
	// ErrPrice is returned, wrapped in ErrRefused, when a question costs more than the caller agreed
	// to. Nothing was sent.
	ErrPrice = errors.New("price")
	// ErrChanged is returned, wrapped in ErrRefused, when a pinned digest or cluster
	// changed and the change was not accepted.
	ErrChanged = errors.New("changed since first use")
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
