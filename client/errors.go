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
	// ErrRefused is returned when the node, the module or the client itself refuses to go
	// on: an unknown Brain, a failed task, a changed digest that was not accepted.
	ErrRefused = errors.New("refused")
	// ErrNoAnswer is returned, beside the cause, when a task ran but the module or its ranges refused
	// the request or its result. A node must not learn of this, so go on exactly as after an answer.
	ErrNoAnswer = errors.New("no answer")
	// ErrVerification is returned when something that a node sent does not check out: wrong
	// bytes for a digest, a Plan that differs from the one derived here.
	ErrVerification = errors.New("verification failed")
	// ErrUnreachable is returned when no node answers, also before the caller's deadline: look at
	// the context first.
	ErrUnreachable error = &kind{"node unreachable", ProblemUnreachable}
	// ErrClosed is returned when a client is used after [Client.Close].
	ErrClosed = errors.New("client closed")
	// ErrAttestation is returned, wrapped in ErrVerification, when a result's attestation does
	// not verify or did not come. Then nothing was decrypted.
	ErrAttestation error = &kind{"attestation", ProblemProof}
	// ErrUnproven is returned when the cluster shows no proof of a result: none was asked for,
	// it is not made yet, or the cluster gave up. A request that waits for the proof wraps it
	// in ErrAttestation, an export in ErrRefused.
	ErrUnproven error = &kind{"not proven", ProblemUnproven}
	// ErrSetup is returned, wrapped in ErrVerification, when attestations are made under a
	// setup that this client does not trust, or under a development setup without permission.
	ErrSetup = errors.New("proving setup")
	// ErrMissing is returned when something that a verification needs is nowhere to be found, and,
	// wrapped in ErrUsage, when there is no key of the name that the caller gave.
	ErrMissing = errors.New("missing")
	// ErrPrice is returned, wrapped in ErrRefused, when a question costs more than the caller agreed
	// to. Then nothing was sent.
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
