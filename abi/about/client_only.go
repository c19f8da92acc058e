package about

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// ClientOnly names parts of an answer that depend on no decrypted value. The client computes them
// alone, so no proof, rerun or signature covers them.
type ClientOnly struct {
	// When restricts the entry to tasks with these public arguments; empty means all.
	When map[string]string `json:"when,omitempty"`
	// Numbers has names from the manifest's answer.
	Numbers []string `json:"numbers,omitempty"`
	Label   bool     `json:"label,omitempty"`
}

// ClientOnlyFor returns what the client computes alone in a task with these public arguments. For
// nil it returns what holds in every task. The result has no When, and only parts that the manifest
// declares, in its order. A nil Section has none.
func (s *Section) ClientOnlyFor(m *abi.Manifest, args abi.Args) ClientOnly {
	if s == nil {
		return ClientOnly{}
	}

	var parts ClientOnly
	var names []string
	for _, entry := range s.ClientOnly {
		if args.Match(entry.When) {
			names = append(names, entry.Numbers...)
			parts.Label = parts.Label || entry.Label && len(m.Answer.Labels) > 0
		}
	}

	for _, name := range m.Answer.Numbers {
		if slices.Contains(names, name) {
			parts.Numbers = append(parts.Numbers, name)
		}
	}
	return parts
}
