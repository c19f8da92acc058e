package base

// A Problem is a machine-readable description of an error. Users know it as client.Problem, so its
// fields and methods are public API.
type Problem struct { //nolint:errname // It describes an error.
	// Code is one of the Problem constants of package client.
	Code string
	// Values holds the details that each code documents.
	Values map[string]string
}

// The codes that the internal packages report. Package client documents them.
const (
	ProblemBrainChanged       = "brain_changed"
	ProblemCertificateChanged = "certificate_changed"
	ProblemClusterChanged     = "cluster_changed"
	ProblemLibraryChanged     = "library_changed"
	ProblemSetupChanged       = "setup_changed"
	ProblemNoKey              = "no_key"
	ProblemNotAsked           = "not_asked"
	ProblemOneNode            = "one_node"
	ProblemPrice              = "price"
	ProblemRefused            = "refused"
	ProblemSigner             = "signer"
	ProblemStore              = "store"
	ProblemUnreachable        = "unreachable"
	ProblemWithheld           = "withheld"
)

func newProblem(code string, values ...string) Problem {
	p := Problem{Code: code, Values: make(map[string]string)}
	for i := 0; i+1 < len(values); i += 2 {
		if values[i+1] != "" {
			p.Values[values[i]] = Clean(values[i+1])
		}
	}
	return p
}

// Error implements error, as errors.As requires.
func (p Problem) Error() string { return p.Code }

// assignTo implements the As method of an error that has the problem p.
func (p Problem) assignTo(target any) bool {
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

// Explain attaches a [Problem] to an error. values holds alternating names and values.
func Explain(err error, code string, values ...string) error {
	return &problemError{err, newProblem(code, values...)}
}

// NewKind returns a sentinel error that provides a [Problem] wherever it is wrapped.
func NewKind(text, code string) error { return &kindError{text, code} }

type problemError struct {
	error

	problem Problem
}

func (e *problemError) Unwrap() error { return e.error }

func (e *problemError) As(target any) bool { return e.problem.assignTo(target) }

type kindError struct{ text, code string }

func (e *kindError) Error() string { return e.text }

func (e *kindError) As(target any) bool { return newProblem(e.code).assignTo(target) }
