package fhe

import (
	"encoding/binary"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
)

// NarrowBits bounds the coefficients of a narrow constant: their absolute values are below
// 2^NarrowBits.
//
// A constant of period p is a polynomial with 2p coefficients c_k in X^(N/2p). The narrow form is
// a [Poly] with one limb that holds these integers in two's complement. With [ArrangeSlots] it has
// only the first p, because c_p = 0 and c_(2p-k) = -c_k.
const NarrowBits = 48

// Shape returns the number of limbs of the encoded constant, and the length of each.
func (c PlanConstant) Shape(p *Params) (limbs, length int) {
	switch {
	case !c.Narrow:
		return len(c.Moduli(p)), p.N()
	case c.Arrangement == ArrangeComplex:
		return 1, 2 * c.Period
	default:
		return 1, c.Period
	}
}

// checkEncoded returns [ErrFormat] unless poly is canonical and has the constant's shape.
func (c PlanConstant) checkEncoded(p *Params, poly Poly) error {
	if !c.Narrow {
		return poly.Check(p.N(), c.Moduli(p))
	}
	limbs, length := c.Shape(p)
	if err := checkLimbs(poly, length, limbs); err != nil {
		return fmt.Errorf("%w: %w", ErrFormat, err)
	}
	for i, word := range poly.Limbs[0] {
		if v := int64(word); v <= -1<<NarrowBits || v >= 1<<NarrowBits {
			return fmt.Errorf("%w: coefficient %d has more than %d bits", ErrFormat, i, NarrowBits)
		}
	}
	return nil
}

func (c PlanConstant) narrowDigest(p *Params, poly Poly) (abi.Digest, error) {
	if err := c.checkEncoded(p, poly); err != nil {
		return abi.Digest{}, err
	}
	data := make([]byte, 0, wordBytes*len(poly.Limbs[0]))
	for _, word := range poly.Limbs[0] {
		data = binary.LittleEndian.AppendUint64(data, word)
	}
	return abi.SumDigest(data), nil
}

// Widen returns a checked, encoded constant with a limb for each of [PlanConstant.Moduli]. That is
// poly itself unless the constant is narrow.
func (c PlanConstant) Widen(p *Params, poly Poly) Poly {
	if !c.Narrow {
		return poly
	}
	moduli, stride := c.Moduli(p), p.Slots()/c.Period
	out := NewPoly(p.N(), len(moduli))
	for i, limb := range out.Limbs {
		q := int64(moduli[i])
		for k, word := range poly.Limbs[0] {
			v := int64(word) % q
			limb[k*stride] = uint64(v + q&(v>>63))
			if k > 0 && c.Arrangement == ArrangeSlots {
				limb[p.N()-k*stride] = uint64(-v + q&(-v>>63))
			}
		}
	}
	return out
}
