package toolchain

import (
	"fmt"
	"os"
	"strings"

	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

// Select removes all Plans from the report but the one for these public arguments.
func (r *SqueezeReport) Select(args string) error {
	var others []string
	for _, p := range r.Plans {
		if p.Args == args {
			r.Plans = []SqueezedPlan{p}
			return nil
		}
		others = append(others, fmt.Sprintf("%q", p.Args))
	}
	return fmt.Errorf("there is no Plan for %.80q, only for %s", args, strings.Join(others, ", "))
}

// Draw writes a picture of the report's first Plan to an SVG file.
func (r *SqueezeReport) Draw(path string) error {
	picture, err := squeeze.Picture(r.Plans[0].Plan)
	if err != nil {
		return fmt.Errorf("draw Plan: %w", err)
	}
	if err := os.WriteFile(path, []byte(picture), 0o644); err != nil {
		return fmt.Errorf("draw Plan: %w", err)
	}
	return nil
}
