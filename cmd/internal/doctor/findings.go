package doctor

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// A Finding is the outcome of one check, in the JSON form of "cerberus doctor".
type Finding struct {
	Check  string `json:"check"`
	OK     bool   `json:"ok"`
	Detail string `json:"detail"`
	// Warning marks a check that passed but needs attention, Skipped one that did not run.
	Warning bool `json:"warning,omitempty"`
	Skipped bool `json:"skipped,omitempty"`
	err     error
}

// Findings are the outcomes of checks, in the order in which they ran.
type Findings []Finding

// Err returns nil if no check failed. Otherwise it wraps the first failure, which decides the exit
// code.
func (f *Findings) Err() error {
	failed := 0
	var first error
	for _, finding := range *f {
		if !finding.OK {
			failed++
			first = cmp.Or(first, finding.err)
		}
	}

	if failed == 0 {
		return nil
	}
	return fmt.Errorf("%d of %d checks failed: %w", failed, len(*f), first)
}

// add records a check. If it failed, the error replaces the detail.
func (f *Findings) add(check string, err error, detail string) {
	if err != nil {
		detail = strings.ReplaceAll(err.Error(), "\n", "; ")
	}
	*f = append(*f, Finding{Check: check, OK: err == nil, Detail: display.Plain(detail), err: err})
}

// fail records a check that is listed only if it fails.
func (f *Findings) fail(check string, err error) {
	if err != nil {
		f.add(check, err, "")
	}
}

func (f *Findings) warn(check, detail string) {
	*f = append(*f, Finding{Check: check, OK: true, Warning: true, Detail: display.Plain(detail)})
}

func (f *Findings) skip(check, why string) {
	*f = append(*f, Finding{Check: check, OK: true, Skipped: true, Detail: display.Plain(why)})
}

// problems returns an error that lists the faults and then the fix, or nil if there are none.
func problems(faults []string, fix string) error {
	if len(faults) == 0 {
		return nil
	}
	return errors.New(strings.Join(faults, "; ") + "; " + fix)
}
