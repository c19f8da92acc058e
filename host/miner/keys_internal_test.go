package miner

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/identity"
)

func TestKeySetIsCommittedAtItsSecondProof(t *testing.T) {
	k := &keyCommitter{seen: make(map[keysFor]bool), wake: make(chan struct{}, 1)}
	for proof, want := range []int{0, 1, 1} {
		k.noteProof(abi.Digest{1}, identity.Batched)
		k.noteProof(abi.Digest{2, byte(proof)}, identity.Batched)

		if len(k.queue) != want {
			t.Errorf("after %d proofs the queue is %v", proof+1, k.queue)
		}
	}
}
