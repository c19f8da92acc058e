package squeeze

import (
	"github.com/cerberus-host/cerberus/fhe"
)

// StepWork is the work of one FHE step, the unit of account of savings: one number-theoretic
// transform of a limb of degree 2^14, 14 layers of 2^13 butterflies.
const StepWork = 14 << 13

// Counters holds the cost of a run of a Plan. It depends only on the Plan, so anyone can recompute
// it without keys or a clock.
type Counters struct {
	// Work counts products modulo one prime; see [Counters.Steps].
	Work int64 `json:"work"`
	// Relinearisations and the two kinds of rotations are the key switches. A hoisted
	// rotation takes digits that one of the Decompositions made for several.
	Relinearisations int `json:"relinearisations"`
	Rotations        int `json:"rotations"`
	HoistedRotations int `json:"hoisted_rotations"`
	Decompositions   int `json:"decompositions"`
	// CiphertextProducts multiply two ciphertexts, PlaintextProducts one with a constant or an
	// integer.
	CiphertextProducts int `json:"ciphertext_products"`
	PlaintextProducts  int `json:"plaintext_products"`
	Rescales           int `json:"rescales"`
	// ModDowns are the divisions by the special primes that are steps of their own; every key
	// switch that is not extended ends with one.
	ModDowns int `json:"mod_downs"`
	Depth    int `json:"depth"`
	// Bootstraps is the number of bootstraps. The other counters include their steps.
	Bootstraps int `json:"bootstraps,omitempty"`
	// The sizes are those of [fhe.Plan.Cost].
	InputBytes    int64 `json:"input_bytes"`
	OutputBytes   int64 `json:"output_bytes"`
	Keys          int   `json:"keys"`
	KeyBytes      int64 `json:"key_bytes"`
	RegisterBytes int64 `json:"register_bytes"`
	ConstantBytes int64 `json:"constant_bytes"`
}

// Count returns the counters of a Plan, which must be valid.
func Count(p *fhe.Plan) Counters {
	cost := p.Cost()
	c := Counters{
		Work: Work(p), Relinearisations: cost.Relins, Decompositions: cost.Decompositions,
		CiphertextProducts: cost.Tensors, PlaintextProducts: cost.MulConsts + cost.MulInts,
		Rescales: cost.Rescales, ModDowns: cost.ModDowns, Depth: cost.Depth, InputBytes: cost.InputBytes,
		OutputBytes: cost.OutputBytes, Keys: len(p.KeyNeed().Elements()), KeyBytes: cost.KeyBytes,
		RegisterBytes: cost.Peak, ConstantBytes: cost.EncodedBytes,
	}
	for _, s := range p.Steps {
		if (s.Op == fhe.StepRotate || s.Op == fhe.StepRotateExtended) && s.B != fhe.NoReg {
			c.HoistedRotations++
		}
		if s.Op == fhe.StepLift && s.Galois == fhe.LiftUpElement {
			c.Bootstraps++
		}
	}
	c.Rotations = cost.Rotations - c.HoistedRotations
	return c
}

// Steps returns the work in FHE steps of [StepWork].
func (c Counters) Steps() float64 { return float64(c.Work) / StepWork }

// KeySwitches returns the number of key switches of all kinds.
func (c Counters) KeySwitches() int {
	return c.Relinearisations + c.Rotations + c.HoistedRotations
}

// Work returns the work of a Plan, which must be valid, in products modulo one prime: a
// transform of a limb of degree 2^n takes n * 2^(n-1) of them, an element-wise product of
// two limbs 2^n. Additions, drops and the element-wise part of a rescale are not counted.
func Work(p *fhe.Plan) int64 { return workOf(p, workAt) }

// workOf adds up the steps of a Plan by what an operation costs at a level.
func workOf(p *fhe.Plan, at func(p *fhe.Params, level int) work) int64 {
	total, extended := int64(0), p.Extended()
	for _, s := range p.Steps {
		w := at(p.Params, s.Level)
		switch s.Op {
		case fhe.StepMulConst:
			if extended[s.A] {
				w = w.extended()
			}
			total += w.plaintextProduct()
			if p.Params.Bootstraps() && transformedOnUse(p.Params, p.Constants[s.Const].Period) ||
				p.Params.Forests() && p.Constants[s.Const].Narrow {
				total += w.limbs * w.transform
			}
		case fhe.StepLift:
			total += w.lift(s.Galois)
		case fhe.StepMulInt, fhe.StepExtend:
			total += w.plaintextProduct()
		case fhe.StepModDown:
			total += w.modDown()
		case fhe.StepRotateExtended:
			total += w.innerProduct()
			if s.B == fhe.NoReg {
				total += w.decompose()
			}
			if extended[s.A] {
				total += w.modDown() / 2 // of one component
			}
		case fhe.StepTensor:
			total += w.tensor()
		case fhe.StepRelin:
			total += w.keySwitch()
		case fhe.StepRotate:
			total += w.keySwitch()
			if s.B != fhe.NoReg {
				total -= w.decompose()
			}
		case fhe.StepDecompose:
			total += w.decompose()
		case fhe.StepRescale:
			// Level is the result's; the operand has a limb more.
			total += at(p.Params, s.Level+1).rescale()
		default: // additions and drops
		}
	}
	return total
}

// transformedOnUse reports whether a factor with that period is too large to keep transformed.
func transformedOnUse(p *fhe.Params, period int) bool {
	return p.Bootstraps() && period > p.Slots()/16
}

// work holds the sizes that the closed forms of a level depend on.
type work struct {
	limbs, special, digits int64
	// transform and elementwise are products per limb, constant and key those of products with
	// constants and keys.
	transform, elementwise, constant, key int64
}

// priceAt is [workAt] for choices between Plans that differ in how many constants and keys they
// read, where fewer products could take longer.
func (r *rules) priceAt(p *fhe.Params, level int) work {
	w := workAt(p, level)
	w.constant *= r.constantPrice
	w.key *= r.keyPrice
	return w
}

func workAt(p *fhe.Params, level int) work {
	n := int64(p.N())
	return work{
		limbs: int64(level + 1), special: int64(p.PCount()), digits: int64(p.Digits(level)),
		transform: int64(p.LogN()) * n / 2, elementwise: n, constant: n, key: n,
	}
}

// extended has the special primes among the limbs: products of extended ciphertexts.
func (w work) extended() work {
	w.limbs += w.special
	return w
}

// plaintextProduct counts the products of both components with a constant.
func (w work) plaintextProduct() int64 { return 2 * w.limbs * w.constant }

// tensor counts the products of two ciphertexts, component by component.
func (w work) tensor() int64 { return 4 * w.limbs * w.elementwise }

// rescale counts the transforms of a rescale of two components, whose operand has w.limbs.
func (w work) rescale() int64 { return 2 * w.limbs * w.transform }

// decompose counts the splitting of a polynomial into digits, each of which is extended to
// the primes that it lacks and transformed.
func (w work) decompose() int64 {
	extended := w.limbs + w.special
	return w.digits*extended*w.transform + w.digits*w.special*w.limbs*w.elementwise
}

// innerProduct counts the products of the digits with both components of a key.
func (w work) innerProduct() int64 {
	return 2 * w.digits * (w.limbs + w.special) * w.key
}

// modDown counts the division of two polynomials by the special primes.
func (w work) modDown() int64 {
	return 2 * ((w.limbs+w.special)*w.transform + w.special*w.limbs*w.elementwise)
}

// lift counts the transforms of both components, the product with a key, and any division.
func (w work) lift(key uint64) int64 {
	total := 2 * w.limbs * (w.transform + w.key)
	if key == fhe.LiftUpElement {
		total += w.special*(w.transform+2*w.key) + w.modDown()
	}
	return total
}

func (w work) keySwitch() int64 { return w.decompose() + w.innerProduct() + w.modDown() }

// hoisted counts a rotation whose digits are there already.
func (w work) hoisted() int64 { return w.innerProduct() + w.modDown() }
