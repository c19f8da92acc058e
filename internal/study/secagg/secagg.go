package secagg

import (
	"crypto/hpke"
	"fmt"
	"slices"
	"sync"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
)

// Shape determines the sizes of a study's contributions and shares.
type Shape struct {
	// Aggregators are in the order of their envelopes.
	Aggregators []abi.Address
	// Length is the number of values in a vector.
	Length int
	// Tables, if not empty, are positive numbers of cells that add up to Length. A contribution then
	// proves that each table has a 1 in one cell and 0 in the others.
	Tables []int
}

// width is the length of a vector with its blinding, which is element 0.
func (s Shape) width() int { return 1 + s.Length }

// ContributionBytes returns the length of a contribution's Data.
func (s Shape) ContributionBytes() int {
	n := len(s.Aggregators)*envelopeBytes + s.width()*fr.Bytes
	if len(s.Tables) > 0 {
		n += 3*pointBytes + (s.width()+1)*fr.Bytes
	}
	return n
}

// A Scheme is the aggregation of one study. It is safe for concurrent use.
type Scheme struct {
	Shape

	study abi.Digest
	// basis is computed on first use: many callers never need it, and it takes up to 0.3 s.
	basis func() []point
}

// New returns the scheme of the study with the given digest.
func New(study abi.Digest, shape Shape) *Scheme {
	basis := sync.OnceValue(func() []point { return hashBasis(shape.width()) })
	return &Scheme{Shape: shape, study: study, basis: basis}
}

// A Contribution is a masked vector.
type Contribution struct {
	Contributor abi.Address
	// Commitments are those to the vector and to each aggregator's mask.
	Commitments []byte
	// Data has the envelopes, the masked vector and the proof.
	Data []byte
}

// Mask hides values under a fresh mask for each aggregator's key. If the values are not one choice
// in each of the scheme's tables, the aggregators will refuse the contribution.
func (s *Scheme) Mask(by abi.Address, keys []PublicKey, values fr.Vector) (Contribution, error) {
	if len(values) != s.Length || len(keys) != len(s.Aggregators) {
		return Contribution{}, fmt.Errorf("%w: %d numbers for %d keys, want %d for %d",
			ErrFormat, len(values), len(keys), s.Length, len(s.Aggregators))
	}
	blinded := slices.Concat(random(1), values)
	commitment := s.commit(blinded)
	c := Contribution{Contributor: by, Commitments: appendPoints(nil, commitment)}
	masked := slices.Clone(blinded)
	for i, key := range keys {
		envelope, sender, err := hpke.NewSender(key.key, hpke.HKDFSHA256(), hpke.ExportOnly(),
			s.envelopeContext(by, i))
		if err != nil {
			return Contribution{}, fmt.Errorf("make an envelope: %w", err)
		}
		mask, err := s.mask(sender.Export)
		if err != nil {
			return Contribution{}, err
		}
		masked.Add(masked, mask)
		c.Commitments = appendPoints(c.Commitments, s.commit(mask))
		c.Data = append(c.Data, envelope...)
	}
	c.Data = AppendVector(c.Data, masked)
	if len(s.Tables) > 0 {
		c.Data = s.prove(by, commitment, blinded).append(c.Data)
	}
	return c, nil
}

// envelopeContext binds an envelope to the study, the contributor and the aggregator. A copy of the
// envelope yields an unrelated mask in any other context.
func (s *Scheme) envelopeContext(contributor abi.Address, aggregator int) []byte {
	d := abi.LabelledDigest("cerberus study envelope v1",
		s.study[:], contributor[:], s.Aggregators[aggregator][:])
	return d[:]
}

// mask expands the secret that an envelope's two ends share.
func (s *Scheme) mask(export func(string, int) ([]byte, error)) (fr.Vector, error) {
	seed, err := export("mask", secretBytes)
	if err != nil {
		return nil, fmt.Errorf("derive a mask: %w", err)
	}
	return expand(seed, s.width()), nil
}

// NewSum returns a vector of zeros to which shares are added. Element 0 of a share and of a sum is
// the blinding, and the values follow it.
func (s *Scheme) NewSum() fr.Vector { return make(fr.Vector, s.width()) }

// VerifySum returns nil if sum is the sum of the contributions' vectors. It reads only their
// Commitments.
func (s *Scheme) VerifySum(list []Contribution, sum fr.Vector) error {
	total, err := s.addCommitments(list, 0)
	if err != nil {
		return err
	}
	return s.opens(&total, sum)
}

// VerifyShare returns nil if share is the correct share of the aggregator with the given index. It
// reads only the contributions' Commitments.
func (s *Scheme) VerifyShare(list []Contribution, aggregator int, share fr.Vector) error {
	if aggregator > 0 {
		masks, err := s.addCommitments(list, 1+aggregator)
		if err != nil {
			return err
		}
		return s.opens(masks.Neg(&masks), share)
	}
	// The first share is the sum of the masked vectors without the first masks.
	total, err := s.addCommitments(list, 0)
	for i := 1; i < len(s.Aggregators) && err == nil; i++ {
		var masks bn254.G1Jac
		masks, err = s.addCommitments(list, 1+i)
		total.AddAssign(&masks)
	}
	if err != nil {
		return err
	}
	return s.opens(&total, share)
}

// addCommitments adds the commitment at one position of each contribution.
func (s *Scheme) addCommitments(list []Contribution, position int) (bn254.G1Jac, error) {
	var total bn254.G1Jac
	total.FromAffine(new(point))
	for _, c := range list {
		if len(c.Commitments) != (1+len(s.Aggregators))*pointBytes {
			return total, fmt.Errorf("%w of the commitments of %s", ErrFormat, c.Contributor)
		}
		r := reader{rest: c.Commitments[position*pointBytes:]}
		p := r.point()
		if r.invalid {
			return total, fmt.Errorf("%w of a commitment of %s", ErrFormat, c.Contributor)
		}
		total.AddMixed(&p)
	}
	return total, nil
}

func (s *Scheme) opens(commitment *bn254.G1Jac, v fr.Vector) error {
	if len(v) != s.width() {
		return ErrSum
	}
	if got := s.commit(v); !got.Equal(new(point).FromJacobian(commitment)) {
		return ErrSum
	}
	return nil
}
