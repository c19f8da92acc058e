package about

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// ErrorLimits are the largest errors that an author accepts for a public Brain. Clients repeat each
// row of a table until its stated error is within them. They never change the stated error itself,
// so a reader may ignore them.
type ErrorLimits struct {
	// When restricts the entry to tasks with these public arguments; empty means all.
	When map[string]string `json:"when,omitempty"`
	// Outputs has the largest distance of each named output from the exact formula, after rounding.
	Outputs map[string]float64 `json:"outputs"`
}

// ErrorLimitsFor returns the limits of the first entry that applies to some public arguments, or
// nil. A nil Section has none.
func (s *Section) ErrorLimitsFor(args abi.Args) map[string]float64 {
	if s == nil {
		return nil
	}

	i := slices.IndexFunc(s.ErrorLimits, func(l ErrorLimits) bool { return args.Match(l.When) })
	if i < 0 {
		return nil
	}
	return s.ErrorLimits[i].Outputs
}
