package gateway

import (
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/errcodes"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

var (
	// ErrBudget is returned, with [client.ErrRefused] and [client.ErrPrice], when the budget does not
	// cover a payment.
	ErrBudget = errors.New("the budget is exhausted")
	// ErrModule is returned, with [client.ErrRefused], when a Brain runs another version than the one
	// that a request names.
	ErrModule = errors.New("another version of the Brain")
	// ErrRow is returned when a row of a table has no answer, and the caller requires all answers.
	ErrRow = errors.New("no answer")
)

// The codes of an [Error] beyond those of [client.Problem]. An error that has none of either takes
// the name of its kind.
const (
	// CodeBudget is that of [ErrBudget]. Values: price, left, limit.
	CodeBudget = "budget"
	// CodeAllowance means that the key has no allowance, or that it is used up.
	CodeAllowance = "allowance"
	// CodePayers means that several accounts have given an allowance, and none was chosen.
	CodePayers = "several_payers"
	// CodeModule is that of [ErrModule]. Values: brain, old, new.
	CodeModule = "module_mismatch"
	// CodeRow is that of [ErrRow]. Values: index, from 0; line; cause, which is a code; and the
	// values of the cause.
	CodeRow = "row_refused"
	// CodeUnknownBrain and CodeUnknownLibrary mean that the cluster has no such name.
	CodeUnknownBrain   = "unknown_brain"
	CodeUnknownLibrary = "unknown_library"
	// CodeUnknownList means that the cluster has no sealed list of that name, and CodeIsList that a
	// call for Brains names one.
	CodeUnknownList = "unknown_list"
	CodeIsList      = "is_list"
	// CodeKeyNotAsked means that keys of a list were not asked. The kind is that of the first cause.
	// Values: count; cause, which is a code; and the values of the cause.
	CodeKeyNotAsked = "key_not_asked"
	// CodeContext is that of [client.ErrContext].
	CodeContext = "context_exceeded"
	// CodeCanceled and CodeTimeout mean that the call's context has ended.
	CodeCanceled = "canceled"
	CodeTimeout  = "timeout"
	// CodeCacheDamaged means that a file of a [Cache] has failed its authentication. Values: file.
	CodeCacheDamaged = "cache_damaged"
	// CodeDiskFull and CodeStorageQuota mean that the nodes' disks, or the identity's quota of blobs,
	// have no room for a question. A later attempt may succeed. Values: as [client.ProblemRefused].
	CodeDiskFull     = errcodes.DiskFull
	CodeStorageQuota = errcodes.BlobQuota
	// CodeClosed is that of [client.ErrClosed].
	CodeClosed = "closed"
)

// Kind is the class of an error. Each has its own exit code.
type Kind string

// The kinds, in the order of their exit codes.
const (
	KindFailure      Kind = "failure"
	KindUsage        Kind = "usage"
	KindRefused      Kind = "refused"
	KindVerification Kind = "verification"
	KindUnreachable  Kind = "unreachable"
	KindUnanswered   Kind = "unanswered"
)

// KindOf classifies an error.
func KindOf(err error) Kind {
	switch {
	case errors.Is(err, client.ErrUsage):
		return KindUsage
	case errors.Is(err, client.ErrVerification):
		return KindVerification
	case errors.Is(err, client.ErrUnreachable):
		return KindUnreachable
	case errors.Is(err, client.ErrRefused):
		return KindRefused
	case errors.Is(err, ErrRow):
		return KindUnanswered
	default:
		return KindFailure
	}
}

// ExitCode returns the exit code of a command that fails with an error of this kind.
func (k Kind) ExitCode() int {
	return max(1, map[Kind]int{
		KindUsage: 2, KindRefused: 3, KindVerification: 4, KindUnreachable: 5, KindUnanswered: 6,
	}[k])
}

// Error is an error as programs receive it. Kinds and codes are stable; texts are not.
type Error struct {
	Kind Kind   `json:"kind"`
	Code string `json:"code"`
	// Values depend on the code, and are never nil. They can be texts of authors and nodes.
	// If a question or a table has cost something, the value "paid" has the amount.
	Values map[string]string `json:"values"`
	// Text states the cause and the fix.
	Text string `json:"text"`

	causes []error
}

// Error implements error.
func (e *Error) Error() string { return e.Text }

// Unwrap implements errors.Is and errors.As.
func (e *Error) Unwrap() []error { return e.causes }

// paidError is the error of a call that has spent part of the budget.
type paidError struct {
	error

	paid typed.Amount
}

func (e paidError) Unwrap() error { return e.error }

func withPaid(err error, paid typed.Amount) error {
	if err == nil || paid == 0 {
		return err
	}
	return paidError{err, paid}
}

func budgetError(price, left, limit typed.Amount) error {
	text := fmt.Sprintf("the call needs %s units, but only %s of the budget of %s are left; ask less, "+
		"or start the client again with a larger budget (--budget)", price, left, limit)
	if limit == 0 {
		text = fmt.Sprintf("the call needs %s units, but the client has no budget; start it with one "+
			"(--budget)", price)
	}
	return &Error{
		Kind: KindRefused, Code: CodeBudget, Text: text,
		Values: map[string]string{
			"price": price.String(), "left": left.String(), "limit": limit.String(),
		},
		causes: []error{ErrBudget, client.ErrPrice, client.ErrRefused},
	}
}

func moduleError(brain, old, now string) error {
	const digestBytesMax = 80
	old = abi.Printable(old, digestBytesMax)
	return &Error{
		Kind: KindRefused, Code: CodeModule,
		Text: fmt.Sprintf("Brain %s runs %s, but the request is for %s; read its description again, "+
			"and check the request against it", brain, now, old),
		Values: map[string]string{"brain": brain, "old": old, "new": now},
		causes: []error{ErrModule, client.ErrRefused},
	}
}

func editionError(list, old, now string) error {
	const digestBytesMax = 80
	old = abi.Printable(old, digestBytesMax)
	return &Error{
		Kind: KindRefused, Code: CodeModule,
		Text: fmt.Sprintf("list %s has the edition %s, but the keys are for %s; read its description "+
			"again, and check the keys against it", list, now, old),
		Values: map[string]string{"brain": list, "old": old, "new": now},
		causes: []error{ErrModule, client.ErrRefused},
	}
}

func noListError(name string) error {
	return &Error{
		Kind: KindRefused, Code: CodeUnknownList, Values: map[string]string{},
		causes: []error{client.ErrRefused},
		Text:   fmt.Sprintf("no sealed list is named %.80q; `cerberus brains` shows all names", name),
	}
}

func isListError(name string) error {
	return &Error{
		Kind: KindUsage, Code: CodeIsList, Values: map[string]string{}, causes: []error{client.ErrUsage},
		Text: name + " is a sealed list, not a Brain; look up its keys with screen",
	}
}

func notAskedError(s *Screening, why error) error {
	cause := Explain(why)
	values := maps.Clone(cause.Values)
	values["count"], values["cause"] = strconv.Itoa(s.NotAsked), cause.Code
	text := "the key was not asked, so it may or may not be listed"
	if len(s.Answers) > 1 {
		text = fmt.Sprintf("%d of %d keys were not asked, so they may or may not be listed", s.NotAsked,
			len(s.Answers))
	}
	return &Error{
		Kind: cause.Kind, Code: CodeKeyNotAsked, Values: values, causes: []error{why},
		Text: text + ": " + strings.TrimPrefix(cause.Text, client.ErrNotAsked.Error()+": "),
	}
}

func rowError(index, line int, why error) error {
	cause := Explain(why)
	values := map[string]string{"line": strconv.Itoa(line)}
	maps.Copy(values, cause.Values)
	values["index"], values["cause"] = strconv.Itoa(index), cause.Code
	return &Error{
		Kind: KindUnanswered, Code: CodeRow, Values: values, causes: []error{ErrRow},
		Text: fmt.Sprintf("the row with index %d has no answer: %s; correct or remove the row", index,
			cause.Text),
	}
}

func errPayers() error {
	return &Error{
		Kind: KindUsage, Code: CodePayers, Values: map[string]string{},
		causes: []error{client.ErrUsage},
		Text:   "you have allowances from several accounts; choose one with --payer",
	}
}

func errNoAllowance(brain, price string, key abi.Address) error {
	return &Error{
		Kind: KindRefused, Code: CodeAllowance, causes: []error{client.ErrPrice, client.ErrRefused},
		Text: fmt.Sprintf("a question to %s costs %s units, and this key has no allowance; the owner "+
			"of an account can give one with `cerberus account allow %s --monthly UNITS "+
			"--max-price %[2]s`", brain, price, key),
		Values: map[string]string{"brain": brain, "price": price, "key": key.String()},
	}
}
