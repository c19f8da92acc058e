package credential

import (
	"encoding/binary"
	"sync"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/poseidon2"
)

// The Merkle tree is kept as the roots of its subtrees of this height. They are few enough to
// cache, and a path then takes a few thousand hashes even in the longest list.
const (
	subtreeDepth  = 8
	subtreeLeaves = 1 << subtreeDepth
)

//nolint:gochecknoglobals // constants that are derived on first use
var permutation = sync.OnceValue(poseidon2.NewDefaultPermutation)

// compress is the two-to-one hash that the circuit uses.
func compress(left, right fr.Element) fr.Element {
	state := [2]fr.Element{left, right}
	_ = permutation().Permutation(state[:]) // fails only for another width
	return *state[1].Add(&state[1], &right)
}

func (m Member) leaf() fr.Element {
	var packed [fr.Bytes]byte
	for i, v := range m.Values {
		binary.BigEndian.PutUint32(packed[fr.Bytes-valueBytes*(Attributes-i):], v)
	}
	var key, values fr.Element
	return compress(*key.SetBytes(m.Key[:]), *values.SetBytes(packed[:]))
}

// climb hashes nodes up to the root that is height levels above them, and returns the siblings on
// the path from the node at index. An absent node is zero, of which no preimage is known.
func climb(nodes []fr.Element, height, index int) (root fr.Element, path []fr.Element) {
	at := func(i int) (node fr.Element) {
		if i < len(nodes) {
			node = nodes[i]
		}
		return node
	}
	for level := range height {
		path = append(path, at(index>>level^1))
		parents := make([]fr.Element, (len(nodes)+1)/2)
		for i := range parents {
			parents[i] = compress(at(2*i), at(2*i+1))
		}
		nodes = parents
	}
	return nodes[0], path
}

// subtree returns the root of the subtree that holds a member, and the member's path in it.
func (l *List) subtree(index int) (fr.Element, []fr.Element) {
	first := index - index%subtreeLeaves
	leaves := make([]fr.Element, min(subtreeLeaves, l.Len()-first))
	for i := range leaves {
		leaves[i] = l.member(first + i).leaf()
	}
	return climb(leaves, subtreeDepth, index-first)
}

func (l *List) subtreeCount() int { return (l.Len() + subtreeLeaves - 1) / subtreeLeaves }

func (l *List) subtreeRoots() []fr.Element {
	roots := make([]fr.Element, l.subtreeCount())
	for i := range roots {
		roots[i], _ = l.subtree(i * subtreeLeaves)
	}
	return roots
}
