package squeeze

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// smaller is the pass [PassScale]: it plans the Program for every set that the allowance names, and
// returns the cheapest Plan of which the noise is small enough, which may be e itself. A run on
// every example says how much noise there is. What fits no set stays as it is.
func (r *relaxer) smaller(
	e *emitter, loss *Allowance, plan func(prog *fhe.Program) (*emitter, error),
) (*emitter, error) {
	var exact [][]int64
	best := e
	for _, p := range loss.Sets {
		if !fitsSlots(r.prog, p) {
			continue
		}
		moved := *r.prog
		moved.Params = p
		small, err := plan(&moved)
		if err != nil || Work(small.plan) >= Work(best.plan) || !small.constantsFit() {
			continue // too deep, or a value too large
		}
		if exact == nil {
			if exact, _, _, err = r.twin.run(r.prog, r.twin.start(r.prog), -1); err != nil {
				return nil, err
			}
		}
		if changed, ok := r.noisy(small, exact); ok {
			best, r.changed = small, changed
		}
	}
	if best != e {
		r.changes = append(r.changes, Change{
			Pass: PassScale, Before: e.plan.Params.ScaleBits(), After: best.plan.Params.ScaleBits(),
		})
	}
	return best, nil
}

// fitsSlots reports whether all vectors of a Program are slots of a ring.
func fitsSlots(prog *fhe.Program, p *fhe.Params) bool {
	for _, n := range prog.Nodes {
		if n.Type.Encrypted && (n.Type.Packing != abi.PackSlots || n.Type.Period() > p.Slots()) {
			return false
		}
	}
	return true
}

// noisy runs a Plan on every example, with errors like those of encryption, and reports whether
// they change no output by more than their share of the allowance. exact are the outputs without
// them; changed is how far the noisy ones are from those of the Program as it was.
func (r *relaxer) noisy(e *emitter, exact [][]int64) (changed []int64, ok bool) {
	cost := int64(len(e.plan.Steps)) * int64(e.plan.Params.Slots()) * int64(r.twin.examples)
	if cost > trialWorkMax {
		return nil, false
	}
	changed = make([]int64, len(exact))
	for example := range r.twin.examples {
		outputs, err := e.sample(r.twin.example(example), uint64(example))
		if err != nil {
			return nil, false // a value left the numbers' range
		}
		for i, values := range outputs {
			length, bound := len(exact[i])/r.twin.examples, uint64(r.bounds[i])
			noise, most := uint64(0), uint64(0)
			for k, v := range values {
				at := example*length + k
				noise = max(noise, magnitude(v-exact[i][at]))
				most = max(most, magnitude(v-r.want[i][at]))
			}
			if noise > uint64(r.allowed)/r.rules.noiseShare*bound {
				return nil, false
			}
			changed[i] = max(changed[i], int64((most+bound-1)/bound))
		}
	}
	return changed, true
}

// example returns the inputs of one example.
func (t *exactTwin) example(i int) map[string][]int64 {
	out := make(map[string][]int64, len(t.inputs))
	for name, values := range t.inputs {
		length := len(values) / t.examples
		out[name] = values[i*length : (i+1)*length]
	}
	return out
}
