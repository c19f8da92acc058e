package form

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/port"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// levelsMax bounds the nodes whose level is remembered: whoever has the token can pass for many.
const levelsMax = 1024

// note remembers the highest level that the program of a node knows, which showed the token. It
// refuses a program that is too old.
func (m *Meeting) note(node abi.Address, level uint32) error {
	if level < m.cfg.OldestLevel {
		return refuse("%s", port.Obsolete(node))
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if _, known := m.levels[node]; known || len(m.levels) < levelsMax {
		m.levels[node] = level
	}
	return nil
}

// Level returns the highest level that the programs of some nodes all know, as they announced
// themselves to this one since it was started. One that did not counts as knowing none.
func (m *Meeting) Level(nodes []abi.Address) uint32 {
	m.mu.Lock()
	defer m.mu.Unlock()
	level := m.cfg.Level
	for _, n := range nodes {
		if n != m.self {
			level = min(level, m.levels[n])
		}
	}
	return level
}

// checkLevel refuses a node that joins with a program which does not know the cluster's level. The
// code is one that every program can read.
func checkLevel(cluster, known uint32) error {
	if known >= cluster {
		return nil
	}
	return &state.Error{Code: state.CodeUnsupported, Message: fmt.Sprintf(
		"the cluster has level %d and this node's binary supports %d: install a newer cerberus here",
		cluster, known)}
}
