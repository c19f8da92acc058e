package client

import (
	"errors"
	"strconv"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

// Problem says for programs what an error is about, so that they can explain it in their own words
// and offer a way on:
//
//	var p client.Problem
//	if errors.As(err, &p) && p.Code == client.ProblemBrainChanged {
//		// show p.Values["old"] and p.Values["new"]
//	}
//
// The error itself has the text to show where a program has none, and wraps the same Err… values as
// ever. Errors that nobody but the caller can explain have no problem.
type Problem struct { //nolint:errname // it is about an error
	// Code is one of the constants below.
	Code string
	// Values are named beside each code; one that is not known is missing. Some are texts of others:
	// they are fit for a terminal, and a page has to escape them.
	Values map[string]string
}

// The codes of a [Problem]. Later versions may add some.
const (
	// ProblemBrainChanged: a Brain runs another module than at first use. Values: brain, old, new.
	// [OpenOptions.AcceptNew] goes on.
	ProblemBrainChanged = "brain_changed"
	// ProblemClusterChanged: another cluster is at a node's address. Values: node, old, new.
	ProblemClusterChanged = "cluster_changed"
	// ProblemCertificateChanged: another node is at an address. Values: node, old, new, which are
	// addresses of nodes, or "authority" for a certificate of one.
	ProblemCertificateChanged = "certificate_changed"
	// ProblemSetupChanged: a cluster proves under another setup than at first use, or, without new,
	// no more. Values: old, new.
	ProblemSetupChanged = "setup_changed"
	// ProblemLibraryChanged: a library has another author, or other texts than newer ones. Values:
	// library; author and old_author if that is it.
	ProblemLibraryChanged = "library_changed"
	// ProblemOneNode: two nodes have to sign the answers of a library, list or sealed Brain, and
	// one does. Values: library, list or seal; node. The option OneNode goes on.
	ProblemOneNode = "one_node"
	// ProblemSetupUntrusted: the user does not trust the setup of a proof. Values: digest, kind.
	// [Client.TrustSetupDigest] goes on.
	ProblemSetupUntrusted = "setup_untrusted"
	// ProblemDevelopmentSetup: whoever made the setup can forge proofs. Values: digest, kind.
	// [OpenOptions.AllowDevelopmentSetup] goes on.
	ProblemDevelopmentSetup = "development_setup"
	// ProblemProof: a proof does not hold. Nothing was decrypted.
	ProblemProof = "proof_wrong"
	// ProblemUnproven: there is no proof, because the cluster gave up or has not made it yet.
	ProblemUnproven = "not_proven"
	// ProblemRange: a number of the request makes no sense to the Brain. Values: field, with the key
	// of a numbers field as "field.key"; value, min, max, unit; and limits, such as "18 to 120". If
	// the value would be right in another unit, other_unit names that, and write is what it is then.
	ProblemRange = "number_range"
	// ProblemRequest: the request lacks something, or has something else than the Brain takes. Values:
	// field, reason.
	ProblemRequest = "request"
	// ProblemInput: a table, a row or a picture cannot be read. Values: kind, one of [InputKinds];
	// line and column, and cell in a workbook; and, depending on the kind, field, name, other,
	// columns, choices and sheets.
	ProblemInput = "input"
	// ProblemDeclined: the Brain cannot answer this request. Values: reason, in its author's words,
	// which may quote the request.
	ProblemDeclined = "declined"
	// ProblemWithheld: a sealed Brain's answer was decrypted and discarded, because its range flag is
	// raised or a score exceeds its bound. The question was counted. Do not repeat or reword it: that
	// tells the nodes one bit, which can depend on the request or the secret key.
	ProblemWithheld = "withheld"
	// ProblemMisdescribed: the node told something else about a Brain than its module does. Values:
	// brain. The client does not open this version any more.
	ProblemMisdescribed = "misdescribed"
	// ProblemPrice: a question costs more than was agreed to. Values: brain, price, allowed.
	// [Brain.Paying] goes on.
	ProblemPrice = "price"
	// ProblemNoKey: there is no secret key of this name. Values: key, params.
	ProblemNoKey = "no_key"
	// ProblemUnreachable: no node answers, or none is ready. Values: reason, message.
	ProblemUnreachable = "unreachable"
	// ProblemRefused: the node refused, or a task failed. Values: reason, one of docs/ERRORS.md;
	// message, field and fix in the node's words.
	ProblemRefused = "refused"
	// ProblemStore: the client's own files are damaged, or cannot be read or written. Values: file.
	ProblemStore = "store"
)

// Error implements error, which errors.As asks for.
func (p Problem) Error() string { return p.Code }

// into is the As method of errors that have a problem.
func (p Problem) into(target any) bool {
	switch t := target.(type) {
	case *Problem:
		*t = p
	case **Problem:
		*t = &p
	default:
		return false
	}
	return true
}

// explained is an error with its problem.
type explained struct {
	error

	problem Problem
}

// Unwrap implements errors.Is and errors.As.
func (e *explained) Unwrap() error { return e.error }

// As implements errors.As for a [Problem].
func (e *explained) As(target any) bool { return e.problem.into(target) }

// explain gives an error a problem. values are names, each with its value.
func explain(err error, code string, values ...string) error {
	return &explained{err, newProblem(code, values...)}
}

func newProblem(code string, values ...string) Problem {
	p := Problem{Code: code, Values: make(map[string]string)}
	for i := 0; i+1 < len(values); i += 2 {
		if values[i+1] != "" {
			p.Values[values[i]] = clean(values[i+1])
		}
	}
	return p
}

// kind is an Err… value that is a problem wherever it is wrapped.
type kind struct{ text, code string }

// Error implements error.
func (k *kind) Error() string { return k.text }

// As implements errors.As for a [Problem].
func (k *kind) As(target any) bool { return newProblem(k.code).into(target) }

// As implements errors.As for a [Problem].
func (e *RPCError) As(target any) bool {
	code := ProblemRefused
	if errors.Is(e.kind, ErrUnreachable) {
		code = ProblemUnreachable
	}
	return newProblem(code, "reason", e.Reason, "message", e.Message, "field", e.Field,
		"fix", e.Fix).into(target)
}

// requestProblem gives the error of a request the problem that it has.
func requestProblem(err error) error {
	if e, ok := errors.AsType[*hostcall.DeclinedError](err); ok {
		return explain(err, ProblemDeclined, "reason", e.Reason)
	}
	if e, ok := errors.AsType[*hostcall.RequestError](err); ok {
		return explain(err, ProblemRequest, "field", e.Field, "reason", e.Problem)
	}
	e, ok := errors.AsType[*about.RangeError](err)
	if !ok {
		return err
	}
	text := func(v *float64) string {
		if v == nil {
			return ""
		}
		return strconv.FormatFloat(*v, 'f', -1, 64)
	}
	values := []string{
		"field", e.Field, "value", text(&e.Value), "min", text(e.Range.Min), "max", text(e.Range.Max),
		"unit", e.Unit, "limits", e.Range.Limits(),
	}
	if unit, v, found := e.Converted(); found {
		values = append(values, "other_unit", unit, "write", text(&v))
	}
	return explain(err, ProblemRange, values...)
}
