package challenge

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// StandardParams names the parameter set that miners are measured with, the one that the
// Brains of this repository use.
const StandardParams = "ckks-13"

// mixLayers is how often a round turns and adds before it weighs. It makes a round so long,
// compared with the expansion of its input, that even a fast engine is measured and not the
// hash function.
const mixLayers = 8

// weightsFrac is the number of fractional bits of the weights.
const weightsFrac = 4

// turns returns the distances that a round rotates by. There are few, because every one
// needs a key, and keys are expanded and loaded once per challenge.
func turns() []int { return []int{1, 8, 64} }

// record returns the Program of one round for a parameter set with at least three levels:
//
//	y = x * turn(x, 1)
//	y = y + the sum of turn(y, t) over all turns t, mixLayers times
//	z = the sum of weights_t * turn(y, t) over all turns t
//	output z * z
//
// A key switch decomposes and rounds, which nothing linear can imitate to the bit: layers
// cannot be put together into fewer.
func record(p *fhe.Params) (*fhe.Program, error) {
	r := &recorder{b: fhe.NewBuilder(p)}
	x := r.keep(r.b.Input(abi.Input{
		Name: "x", Packing: abi.PackSlots, Length: p.Slots(), Bound: 1,
	}))
	y := r.keep(r.b.Mul(x, r.keep(r.b.Rotate(x, turns()[0]))))
	for range mixLayers {
		sum := y
		for _, t := range turns() {
			sum = r.keep(r.b.Add(sum, r.keep(r.b.Rotate(y, t))))
		}
		y = sum
	}
	var z fhe.NodeID
	for i, t := range turns() {
		weights := r.keep(r.b.Constant(weights(p.Slots(), t), weightsFrac))
		term := r.keep(r.b.MulPlain(r.keep(r.b.Rotate(y, t)), weights))
		if i == 0 {
			z = term
		} else {
			z = r.keep(r.b.Add(z, term))
		}
	}
	out := r.keep(r.b.Mul(z, z))
	if r.err == nil {
		r.err = r.b.Output("z", out)
	}
	if r.err != nil {
		return nil, fmt.Errorf("record the standard challenge: %w", r.err)
	}
	return r.b.Finish()
}

// weights returns small numbers of both signs that no two turns share.
func weights(length, turn int) []int64 {
	out := make([]int64, length)
	for i := range out {
		out[i] = int64((i*(2*turn+1)+turn)%17 - 8)
	}
	return out
}

// recorder keeps the first error of a Builder, so that a Program reads like one.
type recorder struct {
	b   *fhe.Builder
	err error
}

func (r *recorder) keep(id fhe.NodeID, err error) fhe.NodeID {
	if r.err == nil {
		r.err = err
	}
	return id
}
