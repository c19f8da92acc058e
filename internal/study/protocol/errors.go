package protocol

import (
	"errors"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

var (
	// ErrFormat is returned for a message or a blob that cannot be encoded or decoded.
	ErrFormat = errors.New("invalid message of a study")
	// ErrLog is returned when a node's account of a study is forged or contradicts the study's file.
	ErrLog = errors.New("the node's record of the study is not authentic")
	// ErrWaiting is returned, as a [*WaitingError], when a step needs messages that are not in the
	// log.
	ErrWaiting = errors.New("the study is waiting")
	// ErrRole is returned when the study's file does not give a party the role that a step needs.
	ErrRole = errors.New("the study does not allow this step")
	// ErrKey is returned for an aggregator's key that is not the one that it published.
	ErrKey = errors.New("the stored key is not the one that was published for the study")
	// ErrNotEndorsed is returned for a study of people that its issuer has not endorsed.
	ErrNotEndorsed = errors.New("the issuer has not endorsed the study")
	// ErrEarly is returned for a check before the study's end.
	ErrEarly = errors.New("the study has not reached its end")
	// ErrUnfit is returned, in a [*FaultError], for a site whose contribution is inconsistent.
	ErrUnfit = errors.New("the contribution does not fit")
	// ErrTooFew is returned when fewer people than the study's minimum remain.
	ErrTooFew = errors.New("fewer people than the minimum remain")
	// ErrRefusals is returned when the other aggregators refuse more than one in twenty of the people
	// that this one accepted.
	ErrRefusals = errors.New("other aggregators refuse more than one person in twenty")
	// ErrShare is returned, in a [*FaultError], for an aggregator whose share is wrong.
	ErrShare = errors.New("the share is wrong")
	// ErrNotReader is returned for a key to which the study's shares are not sealed.
	ErrNotReader = errors.New("only the owner and the aggregators can read the result")
	// ErrResult is returned for a result file that does not verify.
	ErrResult = errors.New("invalid result of a study")
)

// A FaultError names the party that signed a wrong key, contribution or share.
type FaultError struct {
	Party abi.Address
	Err   error
}

func (f *FaultError) Error() string { return fmt.Sprintf("%s: %v", f.Party, f.Err) }

// Unwrap returns Err.
func (f *FaultError) Unwrap() error { return f.Err }

// WaitingError names the parties whose messages a step still needs.
type WaitingError struct {
	// For is "acceptance", "contribution", "check" or "share".
	For     string
	Parties []abi.Address
}

func (w *WaitingError) Error() string {
	names := make([]string, len(w.Parties))
	for i, p := range w.Parties {
		names[i] = p.String()
	}
	return fmt.Sprintf("%v for the %s of %s", ErrWaiting, w.For, strings.Join(names, ", "))
}

// Unwrap returns [ErrWaiting].
func (w *WaitingError) Unwrap() error { return ErrWaiting }
