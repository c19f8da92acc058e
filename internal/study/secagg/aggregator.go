package secagg

import (
	"crypto/hpke"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// An Aggregator opens the envelopes for one key. It is safe for concurrent use.
type Aggregator struct {
	scheme *Scheme
	index  int
	key    hpke.PrivateKey
}

// Aggregator returns the aggregator with the given index in the scheme's Aggregators.
func (s *Scheme) Aggregator(index int, key Key) *Aggregator {
	return &Aggregator{scheme: s, index: index, key: key.private()}
}

// Check returns an error for each contribution that does not fit, and nil for the others. It
// verifies them in one batch, which is efficient from about a hundred contributions on.
func (a *Aggregator) Check(batch []Contribution) []error {
	errs := make([]error, len(batch))
	claims := make([][]claim, len(batch))
	for i, c := range batch {
		claims[i], errs[i] = a.claims(c)
	}
	a.scheme.bisect(claims, errs)
	return errs
}

// Add adds the part of a checked contribution to a share, which starts as [Scheme.NewSum].
func (a *Aggregator) Add(share fr.Vector, c Contribution) error {
	o, err := a.open(c)
	if err != nil {
		return err
	}
	share.Sub(share, o.mask)
	if a.index == 0 {
		share.Add(share, o.masked)
	}
	return nil
}

// opened is the decoded Data of a contribution, with this aggregator's mask.
type opened struct {
	mask, masked fr.Vector
	proof        *choiceProof
}

func (a *Aggregator) open(c Contribution) (opened, error) {
	s, r := a.scheme, reader{rest: c.Data}
	envelopes := r.take(len(s.Aggregators) * envelopeBytes)
	o := opened{masked: r.vector(s.width())}
	if len(s.Tables) > 0 {
		o.proof = r.choiceProof(s.width())
	}
	if !r.done() {
		return o, ErrFormat
	}
	recipient, err := hpke.NewRecipient(envelopes[a.index*envelopeBytes:][:envelopeBytes], a.key,
		hpke.HKDFSHA256(), hpke.ExportOnly(), s.envelopeContext(c.Contributor, a.index))
	if err != nil {
		return o, ErrMask
	}
	o.mask, err = s.mask(recipient.Export)
	return o, err
}

// claims returns the equations that hold if the contribution fits.
func (a *Aggregator) claims(c Contribution) ([]claim, error) {
	s, r := a.scheme, reader{rest: c.Commitments}
	commitments := make([]point, 1+len(s.Aggregators))
	var total bn254.G1Jac
	total.FromAffine(new(point))
	for i := range commitments {
		commitments[i] = r.point()
		total.AddMixed(&commitments[i])
	}
	if !r.done() {
		return nil, ErrFormat
	}
	o, err := a.open(c)
	if err != nil {
		return nil, err
	}
	one := fr.Vector{fr.One()}
	claims := []claim{
		{[]point{commitments[1+a.index]}, one, o.mask, ErrMask},
		{[]point{*new(point).FromJacobian(&total)}, one, o.masked, ErrVector},
	}
	if o.proof == nil {
		return claims, nil
	}
	more, err := s.choiceClaims(c.Contributor, commitments[0], o.proof)
	if err != nil {
		return nil, err
	}
	return append(claims, more...), nil
}

// A claim states that a linear combination of points is the commitment to a vector.
type claim struct {
	points  []point
	factors fr.Vector
	vector  fr.Vector
	// err describes the contribution if the claim is false.
	err error
}

// bisect sets errs[i] for each contribution i that has a false claim.
func (s *Scheme) bisect(claims [][]claim, errs []error) {
	if s.hold(slices.Concat(claims...)) {
		return
	}
	if half := len(claims) / 2; half > 0 {
		s.bisect(claims[:half], errs[:half])
		s.bisect(claims[half:], errs[half:])
		return
	}
	for _, c := range claims[0] {
		if !s.hold([]claim{c}) {
			errs[0] = c.err
			return
		}
	}
}

// hold checks all claims with one multi-exponentiation. Each gets a secret random weight, so false
// claims cannot cancel each other.
func (s *Scheme) hold(claims []claim) bool {
	if len(claims) == 0 {
		return true
	}
	points, factors := slices.Clone(s.basis()), s.NewSum()
	weights := random(len(claims))
	var t fr.Element
	for k, c := range claims {
		for i := range c.vector {
			factors[i].Sub(&factors[i], t.Mul(&c.vector[i], &weights[k]))
		}
		points = append(points, c.points...)
		for i := range c.factors {
			factors = append(factors, *t.Mul(&c.factors[i], &weights[k]))
		}
	}
	sum := combine(points, factors)
	return sum.IsInfinity()
}
