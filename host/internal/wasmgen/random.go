package wasmgen

// A Source supplies random bits, as those of math/rand/v2 do.
type Source interface {
	Uint64() uint64
}

// random makes the choices of a generator.
type random struct{ Source }

// below returns a number from 0 to n-1.
func (r random) below(n int) int { return int(r.Uint64() % uint64(n)) }

// oneIn returns true once in n calls, and never if n is 0.
func (r random) oneIn(n int) bool { return n > 0 && r.below(n) == 0 }

// weighted returns an index, with a probability in proportion to its weight.
func (r random) weighted(weights []int) int {
	total := 0
	for _, weight := range weights {
		total += weight
	}

	index := 0
	for rest := r.below(total); rest >= weights[index]; index++ {
		rest -= weights[index]
	}
	return index
}

// pick returns one of the choices.
func pick[T any](r random, choices ...T) T { return choices[r.below(len(choices))] }

// sample returns n of the choices, and may repeat some.
func sample[T any](r random, n int, choices []T) []T {
	chosen := make([]T, n)
	for i := range chosen {
		chosen[i] = pick(r, choices...)
	}
	return chosen
}
