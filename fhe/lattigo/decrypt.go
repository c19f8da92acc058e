package lattigo

import (
	"fmt"
	"math/big"

	"github.com/tuneinsight/lattigo/v5/ring"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

// DecryptVector decrypts one of a Plan's outputs and returns its Length values. Level and scale are
// the Plan's; a ciphertext that says otherwise is refused with [fhe.ErrOperand], a malformed one
// with [fhe.ErrFormat], a wiped key with [ErrSecret].
//
// The values are for the key holder only. They carry the noise, and with it the secret (IND-CPA-D),
// so a party that has the ciphertexts may see only a bounded number of them, and only rounded.
func DecryptVector(s *SecretKey, out fhe.PlanOutput, ct fhe.Ciphertext,
) (values []float64, err error) {
	defer guard(&err)
	p := s.rings.params
	if ct.Packing != out.Packing || ct.Length != out.Length || ct.Period != out.Period ||
		ct.Level != out.Level || ct.Scale != out.Scale {
		return nil, fmt.Errorf("%w: the ciphertext's metadata do not match output %q",
			fhe.ErrOperand, out.Name)
	}
	if out.Level < 0 || out.Level > p.MaxLevel() || out.Scale.IsZero() ||
		out.Length < 1 || out.Length > p.N() {
		return nil, fmt.Errorf("%w: output %q at level %d has length %d", fhe.ErrRange, out.Name,
			out.Level, out.Length)
	}
	for c, part := range ct.C {
		if err := part.Check(p.N(), p.Moduli(out.Level)); err != nil {
			return nil, fmt.Errorf("output %q, component %d: %w", out.Name, c, err)
		}
	}
	if ct.Seeded && p.TransformedInputs() { // It is an input, and not the result of a run.
		for c := range ct.C {
			ct.C[c] = ct.C[c].Clone()
			s.rings.q.AtLevel(out.Level).INTT(poly(ct.C[c]), poly(ct.C[c]))
		}
	}
	at := s.rings.q.AtLevel(out.Level)
	secret, err := s.transformedIn(at)
	if err != nil {
		return nil, err
	}
	defer wipe(secret)
	message, c0 := at.NewPoly(), at.NewPoly()
	defer wipe(message)
	at.NTT(poly(ct.C[1]), message)
	at.MulCoeffsMontgomery(message, secret, message)
	at.NTT(poly(ct.C[0]), c0)
	at.Add(message, c0, message)
	if out.Packing == abi.PackCoeffs {
		at.INTT(message, message)
		return s.decodeCoeffs(out, message)
	}
	return s.decodeSlots(out, message)
}

// decodeCoeffs reads the first coefficients of a polynomial, centred.
func (s *SecretKey) decodeCoeffs(out fhe.PlanOutput, message ring.Poly) ([]float64, error) {
	// If both operands are exact as float64, its division rounds as the exact one below does.
	q := s.rings.params.Q(0)
	if scale, accuracy := out.Scale.Float().Float64(); out.Level == 0 && accuracy == big.Exact &&
		q < 1<<54 {
		values := make([]float64, out.Length)
		for i, c := range message.Coeffs[0][:out.Length] {
			above := (q/2 - c) >> 63 // 1 if the residue stands for a negative number
			values[i] = float64(int64(c-above*q)) / scale
		}
		return values, nil
	}
	basis, err := rns.NewBasis(s.rings.params.Moduli(out.Level))
	if err != nil {
		return nil, fmt.Errorf("output %q: %w", out.Name, err)
	}
	first := make([][]uint64, out.Level+1)
	for l := range first {
		first[l] = message.Coeffs[l][:out.Length]
	}
	coeffs, err := basis.ReconstructPoly(first)
	if err != nil {
		return nil, fmt.Errorf("output %q: %w", out.Name, err)
	}
	values := make([]float64, out.Length)
	scale := out.Scale.Float()
	for i, c := range coeffs {
		v := new(big.Float).SetPrec(scale.Prec()).SetInt(c)
		values[i], _ = v.Quo(v, scale).Float64()
	}
	return values, nil
}

// decodeSlots averages the repetitions of the vector, whose noise is independent.
func (s *SecretKey) decodeSlots(out fhe.PlanOutput, message ring.Poly) ([]float64, error) {
	if out.Period < out.Length || out.Period > s.rings.params.Slots() ||
		out.Period&(out.Period-1) != 0 {
		return nil, fmt.Errorf("%w: output %q has %d values of period %d", fhe.ErrRange, out.Name,
			out.Length, out.Period)
	}
	values := make([]float64, out.Period)
	pt := s.plaintext(out.Level, out.Period, out.Scale, message)
	if err := s.encoder.ShallowCopy().Decode(pt, values); err != nil {
		return nil, fmt.Errorf("%w: decode: %w", ErrLibrary, err)
	}
	return values[:out.Length], nil
}
