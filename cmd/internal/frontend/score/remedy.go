package score

import (
	"errors"
	"net/http"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/replies"
)

// retryHeader names the response header that says where repeating a request can help.
const retryHeader = "Cerberus-Retry"

// retryNever is its value if repeating changes nothing.
const retryNever = "never"

// A remedy tells a caller whether to repeat a request.
type remedy int

const (
	giveUp remedy = iota
	tryAgain
	tryElsewhere
	awaitRoom
	awaitRecovery
	awaitStart
)

// write sets the headers of a remedy.
//
// Only short waits are announced. A budget or the limit on losses also recovers, but a library that
// obeys Retry-After would sleep for hours although another replica can answer.
func (r remedy) write(h http.Header) {
	headers := map[remedy]struct{ where, seconds string }{
		giveUp:        {retryNever, ""},
		tryAgain:      {"here", ""},
		tryElsewhere:  {"elsewhere", ""},
		awaitRoom:     {"here", "1"},
		awaitRecovery: {"here", "5"},
		awaitStart:    {"elsewhere", "5"},
	}[r]

	h.Set(retryHeader, headers.where)
	if headers.seconds != "" {
		h.Set("Retry-After", headers.seconds)
	}
}

// remedyOf returns the remedy for the error of a call.
func remedyOf(err error) remedy {
	switch {
	case errors.Is(err, errNotStarted):
		return awaitStart
	case isOwnDespiteCode(err):
		return tryElsewhere
	}

	e := statusOf(err)
	found := remedyFor(e.Code().String(), codeOf(e))
	if found == giveUp && isVendorBusy(err) {
		return awaitRecovery
	}
	return found
}

// remedyFor returns the remedy for the name of a gRPC status and for a stable code, if any.
func remedyFor(status, code string) remedy {
	if why := reasonWithCode(code); why.code != reasonOther {
		return why.remedy
	}

	switch {
	case code == "busy":
		return awaitRoom
	case code == "price_rose":
		return tryElsewhere
	case status == connect.CodeUnavailable.String():
		return awaitRecovery
	case status == connect.CodeDeadlineExceeded.String(), status == connect.CodeCanceled.String(),
		status == connect.CodeInternal.String():
		// Such a call may have paid in vain, so only its caller should decide to pay again.
		return tryAgain
	default:
		return giveUp
	}
}

// isOwnDespiteCode reports whether an error concerns one replica, whatever its code says.
func isOwnDespiteCode(err error) bool {
	return errors.Is(err, errMoved) || errors.Is(err, client.ErrNotPinned) ||
		errors.Is(err, replies.ErrPassword)
}

// isVendorBusy reports whether a node has refused a request for lack of room, or has failed.
func isVendorBusy(err error) bool {
	if reasonOf(err).code != reasonOther { // The quota and the account have the same status.
		return false
	}

	refusal, ok := errors.AsType[*client.RPCError](err)
	return ok &&
		(refusal.Code == connect.CodeResourceExhausted || refusal.Code == connect.CodeInternal)
}

// A remedyWriter adds the remedy to the headers of a failure or of a call for scores, in every
// protocol.
//
// It takes the outcome from the recorder and not from the status, which can show that the model has
// refused a row or that a vendor has withheld one. A proxy that acted on that would reveal it. Such
// a call therefore has the same headers as a success.
type remedyWriter struct {
	*recorder

	// done is set when it is too late for headers, or if the response needs none.
	done bool
}

// WriteHeader implements [http.ResponseWriter].
func (w *remedyWriter) WriteHeader(status int) {
	w.status = status
	w.addRemedy()
	w.recorder.WriteHeader(status)
}

// Write implements [io.Writer].
func (w *remedyWriter) Write(p []byte) (int, error) {
	w.addRemedy()
	return w.recorder.Write(p)
}

// FlushError supports [http.ResponseController].
func (w *remedyWriter) FlushError() error {
	w.addRemedy()
	return http.NewResponseController(w.recorder).Flush()
}

func (w *remedyWriter) addRemedy() {
	if w.done || w.Header().Get(retryHeader) != "" {
		return
	}
	w.done = true

	if w.err != nil {
		remedyOf(w.err).write(w.Header())
	} else if status, code := w.outcome(); w.model != nil || status != codeOK {
		remedyFor(status, code).write(w.Header())
	}
}
