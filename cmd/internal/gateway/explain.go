package gateway

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/cerberus-host/cerberus/client"
)

// Explain returns an error as programs receive it, or nil for nil. The client's messages are
// written for the command line; where their advice does not fit a program, the text has other
// advice.
func Explain(err error) *Error {
	if err == nil {
		return nil
	}
	if p, ok := errors.AsType[paidError](err); ok {
		e := *Explain(p.error)
		e.Values = maps.Clone(e.Values)
		e.Values["paid"] = p.paid.String()
		return &e
	}
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	p, _ := errors.AsType[client.Problem](err)
	e := &Error{Kind: KindOf(err), Values: make(map[string]string), causes: []error{err}}
	maps.Copy(e.Values, p.Values)
	e.Code = codeOf(err, p, e.Kind)
	e.Text = advise(e, withoutKinds(err.Error()))
	return e
}

func codeOf(err error, p client.Problem, kind Kind) string {
	switch {
	case errors.Is(err, client.ErrClosed):
		return CodeClosed
	case errors.Is(err, client.ErrContext):
		return CodeContext
	case kind == KindFailure && errors.Is(err, context.Canceled):
		return CodeCanceled
	case kind == KindFailure && errors.Is(err, context.DeadlineExceeded):
		return CodeTimeout
	case refusedFor(err, "allowance_spent"):
		return CodeAllowance
	case refusedFor(err, CodeDiskFull):
		return CodeDiskFull
	case refusedFor(err, CodeStorageQuota):
		return CodeStorageQuota
	case refusedFor(err, CodeUnknownBrain, CodeUnknownLibrary):
		return p.Values["reason"]
	case p.Code != "":
		return p.Code
	case errors.Is(err, client.ErrPrice):
		return client.ProblemPrice
	default:
		return string(kind)
	}
}

// withoutKinds removes the prefixes of a message that kind and code already express.
func withoutKinds(text string) string {
	kinds := []error{client.ErrUsage, client.ErrRefused, client.ErrPrice, client.ErrChanged}
	for _, kind := range kinds {
		text = strings.TrimPrefix(text, kind.Error()+": ")
	}
	return text
}

// advise returns the text of an error whose message is text.
func advise(e *Error, text string) string {
	const again = "start the client again with "
	switch v := e.Values; e.Code {
	case client.ProblemBrainChanged:
		if v["earlier"] != "" { // The message about a seal names both choices.
			return text
		}
		return fmt.Sprintf("Brain %s now runs %s, not %s as at first use; review it with `cerberus "+
			"brains %[1]s@%[2]s`, then accept it by asking once with `cerberus ask %[1]s REQUEST "+
			"--accept-new`, using the same --home and --node", v["brain"], v["new"], v["old"])
	case client.ProblemPrice:
		return text + "; " + again + "a higher price limit (--max-price), or ask the payer to raise " +
			"that of the allowance"
	case client.ProblemUnreachable:
		return text + "; check the node's address (--node) and that the node runs: `cerberus dev` " +
			"starts one on this machine"
	case CodeUnknownBrain:
		text = v["message"]
		if unknown, ok := errors.AsType[unknownError](e); ok {
			text = unknown.text()
		}
		return text + "; find a Brain by words, or list all with `cerberus brains`"
	case CodeUnknownLibrary:
		return v["message"] + "; list the libraries with `cerberus library list`"
	case CodeCanceled:
		return "the call was cancelled"
	case CodeTimeout:
		return "the call did not finish in time; allow it more time"
	case CodeClosed:
		return "the client is closed; open a new one"
	default:
		return strings.ReplaceAll(text, "retry with --", again+"--")
	}
}
