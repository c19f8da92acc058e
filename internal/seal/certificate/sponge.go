package certificate

import (
	"slices"
	"sync"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	native "github.com/consensys/gnark-crypto/ecc/bn254/fr/poseidon2"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/std/permutation/poseidon2"
)

// The parameters of the Poseidon2 sponge, whose capacity is one element.
const (
	spongeWidth, fullRounds, partialRounds = 16, 8, 57
	spongeRate                             = spongeWidth - 1
)

//nolint:gochecknoglobals // It is immutable.
var permutation = sync.OnceValue(func() *native.Permutation {
	return native.NewPermutation(spongeWidth, fullRounds, partialRounds)
})

// hash returns the digest of a salt and some words. The capacity starts as the number of words,
// which separates pages from links and makes padding unnecessary.
func hash(salt fr.Element, words []fr.Element) fr.Element {
	var state [spongeWidth]fr.Element
	state[spongeRate].SetInt64(int64(len(words)))
	for block := range slices.Chunk(append([]fr.Element{salt}, words...), spongeRate) {
		for i := range block {
			state[i].Add(&state[i], &block[i])
		}
		_ = permutation().Permutation(state[:]) // It fails only for another width.
	}
	return state[0]
}

// assertHash constrains a digest to be the result of [hash].
func assertHash(api frontend.API, digest, salt variable, words []variable) error {
	p, err := poseidon2.NewPoseidon2FromParameters(api, spongeWidth, fullRounds, partialRounds)
	if err != nil {
		return err
	}
	state := append(zeros(spongeRate), len(words))
	for block := range slices.Chunk(append([]variable{salt}, words...), spongeRate) {
		for i, word := range block {
			state[i] = api.Add(state[i], word)
		}
		if err := p.Permutation(state); err != nil {
			return err
		}
	}
	api.AssertIsEqual(state[0], digest)
	return nil
}
