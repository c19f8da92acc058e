//go:build next

package abi

// next has a field that a later release could add. Tests of how a cluster gets there build with it.
type next struct {
	// Next stands for what only members of level 10 know.
	Next string `json:"next,omitempty"`
}

func (n next) level() int {
	if n.Next != "" {
		return 10
	}
	return 0
}
