package host

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/opening"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// TestReplaces: a node's setup never takes the place of another node's, nor of a setup that
// needs less trust.
func TestReplaces(t *testing.T) {
	key := abi.SumDigest([]byte("key"))
	development := state.Setup{Digest: key, Kind: state.SetupDevelopment, Key: key}
	ceremony := state.Setup{Digest: key, Kind: state.SetupCeremony, Key: key}
	operator := state.Setup{Digest: key, Kind: state.SetupOperator, Key: key}
	for _, c := range []struct {
		has   state.Setup
		kind  opening.SetupKind
		nodes int
		want  bool
	}{
		{state.Setup{}, opening.SetupDevelopment, 1, true},
		{state.Setup{}, opening.SetupCeremony, 3, false},
		{development, opening.SetupDevelopment, 1, true},
		{development, opening.SetupCeremony, 1, true},
		{ceremony, opening.SetupCeremony, 1, true},
		{ceremony, opening.SetupDevelopment, 1, false},
		{development, opening.SetupOperator, 1, true},
		{operator, opening.SetupOperator, 1, true},
		{operator, opening.SetupCeremony, 1, true},
		{operator, opening.SetupDevelopment, 1, false},
		{ceremony, opening.SetupOperator, 1, false},
		{development, opening.SetupDevelopment, 2, false},
		{development, opening.SetupCeremony, 2, false},
	} {
		if got := replaces(c.has, c.kind, c.nodes); got != c.want {
			t.Errorf("%s over %s of %d nodes: %t", c.kind, c.has.Kind, c.nodes, got)
		}
	}
}
