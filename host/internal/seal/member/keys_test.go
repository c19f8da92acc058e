package member

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// askInTurn sends a question with each key set to the second member, and returns its new misses.
func (w *brainWorld) askInTurn(s *seal.Signed, keySets [][]byte) uint64 {
	before := w.members[1].Stats().KeyMisses
	for _, keySet := range keySets {
		req := w.question()
		req.KeySet = keySet
		must(w.run(1, s, req))
	}
	return w.members[1].Stats().KeyMisses - before
}

func TestKeyCacheFollowsTheMemory(t *testing.T) {
	const replicas = 7
	w := newBrainWorld(t)
	m, s := w.members[1], w.sealBrain("risk", w.brain, 200)

	var keySets [][]byte
	for range replicas {
		keySets = append(keySets, w.keys(w.brain.Face.Keys))
	}
	if first, second := w.askInTurn(s, keySets), w.askInTurn(s, keySets); first != 7 || second != 0 {
		t.Errorf("two rounds had %d and %d misses, want 7 and 0", first, second)
	}

	// A revoked key set leaves the cache at once.
	setBytes := m.Stats().KeyBytes / replicas
	m.Hear(state.Event{Kind: state.EventBlobForgotten, Blob: abi.Digest(keySets[0])})
	if got := m.Stats().KeyBytes; got != (replicas-1)*setBytes {
		t.Errorf("after a revocation, the cache has %d bytes, and a set %d", got, setBytes)
	}

	// With less memory, the keys give way to the program.
	program := m.runner.programs.Bytes()
	m.runner.MemoryBytes = program + 3*setBytes
	misses := w.askInTurn(s, keySets)
	if got := m.Stats().KeyBytes; misses == 0 || got == 0 || got > 3*setBytes {
		t.Errorf("with room for three sets, there were %d misses, and %d sets stay", misses, got/setBytes)
	}
	if m.runner.programs.Bytes() != program {
		t.Error("the keys have evicted the program")
	}

	// They also give way to a large run, except for the newest set.
	large := laneQueue{runner: m.runner, lane: m.runner.lanes[blockProtocol{}], bytes: 3 * setBytes}
	defer must(large.enqueue(admissionOf(alice())))()
	done := must(large.awaitTurn(t.Context(), admissionOf(alice())))
	defer done()
	if got := m.Stats().KeyBytes; got != setBytes {
		t.Errorf("%d sets stay beside a large run, want 1", got/setBytes)
	}
}

func TestUnusedKeysExpire(t *testing.T) {
	w := newBrainWorld(t)
	m, s := w.members[1], w.sealBrain("risk", w.brain, 200)
	keySets := [][]byte{w.keys(w.brain.Face.Keys), w.keys(w.brain.Face.Keys)}
	w.askInTurn(s, keySets)
	both, program := m.Stats().KeyBytes, m.ProgramBytes()

	m.Expire()
	misses := w.askInTurn(s, keySets[:1])
	m.Expire()
	if got := m.Stats().KeyBytes; misses != 0 || got != both/2 {
		t.Errorf("with one set in use, %d of %d bytes stay after %d misses", got, both, misses)
	}

	m.Expire()
	if keys := m.Stats().KeyBytes; keys != 0 || m.ProgramBytes() != program {
		t.Errorf("an idle member has %d bytes of keys, and %d of %d bytes of programs", keys,
			m.ProgramBytes(), program)
	}
	if misses := w.askInTurn(s, keySets); misses != 2 {
		t.Errorf("%d expired sets were loaded again, want 2", misses)
	}
}
