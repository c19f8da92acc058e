package miner

import (
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/prover"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// versionLevel is the cluster's level from which on every validator can check a version of
// proofs. A version without a line here waits for the newest level, which is never too early.
func versionLevel(v identity.Version) int {
	switch v.Number() {
	case 1:
		return 0
	case 2:
		return level.BatchProofs
	case 3:
		return level.SummedProofs
	default:
		return state.Level
	}
}

// proofVersion returns the newest version of proofs that this program makes, that every validator
// of a cluster of that level can check, and that the client can: known is what its task says.
// If there is none, it returns the client's, which the prover refuses.
func proofVersion(clusterLevel int, known uint32) identity.Version {
	client := identity.Version(max(1, known))
	for _, v := range prover.Versions() {
		if v <= client && versionLevel(v) <= clusterLevel {
			return v
		}
	}
	return client
}

// version returns the version of the proof that a task gets.
func (a *attester) version(known uint32) identity.Version {
	clusterLevel := 0
	// The level never sinks: an older state, or none, leads to an older version at most.
	_ = a.Raft.ReadStale(func(v *state.View) error {
		clusterLevel = v.Level()
		return nil
	})
	return proofVersion(clusterLevel, known)
}
