package client_test

import (
	"math"
	"math/big"
	"math/bits"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// An honest node that is shown the answers to its tasks can solve for the secret key, unless they
// are rounded and the key is renewed.
func TestShownAnswersRevealNoKey(t *testing.T) {
	slowtest.Only(t)
	m := hosttest.SquareManifest("lengths")
	m.Params = "insecure-10-4"
	m.Inputs[0].Length, m.Outputs[0].Length = 1, 1
	node, spy := spiedNode(t, lengthsOf(t, m))
	params := orPanic(fhe.ParamsByName(m.Params))

	for _, released := range []bool{true, false} {
		u := newUser(t, node.URL)
		if released {
			u.AskAsReleased()
		}
		b := openWith(t, u, "lengths", client.OpenOptions{})

		outputs := make(chan fhe.Ciphertext, 1)
		spy.watch(func(ct fhe.Ciphertext) {
			ct.C[0], ct.C[1] = ct.C[0].Clone(), ct.C[1].Clone()
			outputs <- ct
		})

		var equations [][]uint64
		for range params.N() {
			score, _ := orPanic(b.Ask(t.Context(), []byte("abc"))).Answer.Get("z")
			equations = append(equations, equationOf(<-outputs, score, params.Q(0)))
		}

		// Any other solution is a uniform vector, so only the key is ternary.
		ternary := 0
		for _, c := range solve(equations, params.Q(0)) {
			if c <= 1 || c == params.Q(0)-1 {
				ternary++
			}
		}

		if released && ternary != params.N() || !released && ternary > 0 {
			t.Errorf("as released: %t; %d of %d coefficients are ternary", released, ternary, params.N())
		}
	}
}

// equationOf returns the factors of the key's coefficients, and then their sum. A single score is
// the constant coefficient of c0 + c1·s, divided by the scale.
func equationOf(ct fhe.Ciphertext, score float64, q uint64) []uint64 {
	c0, c1 := ct.C[0].Limbs[0], ct.C[1].Limbs[0]
	n := len(c1)

	equation := make([]uint64, n+1)
	equation[0] = c1[0]
	for i := 1; i < n; i++ {
		equation[i] = (q - c1[n-i]) % q
	}

	scale, _ := ct.Scale.Float().Float64()
	equation[n] = (uint64(math.Round(score*scale)) + q - c0[0]) % q
	return equation
}

// solve solves a square system modulo a prime, by Gauss-Jordan elimination. Its entries are
// uniform, so no pivot is zero.
func solve(rows [][]uint64, q uint64) []uint64 {
	times := func(a, b uint64) uint64 {
		high, low := bits.Mul64(a, b)
		return bits.Rem64(high, low, q)
	}

	n, modulus := len(rows), new(big.Int).SetUint64(q)
	for i, pivot := range rows {
		inverse := new(big.Int).ModInverse(new(big.Int).SetUint64(pivot[i]), modulus).Uint64()
		for k := i; k <= n; k++ {
			pivot[k] = times(pivot[k], inverse)
		}

		for j, row := range rows {
			factor := q - row[i]
			for k := i; j != i && k <= n; k++ {
				row[k] = (row[k] + times(factor, pivot[k])) % q
			}
		}
	}

	solution := make([]uint64, n)
	for i, row := range rows {
		solution[i] = row[n]
	}
	return solution
}
