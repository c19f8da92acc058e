package opening

import (
	"errors"
	"fmt"
	"math/bits"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
)

// ErrDevice is returned when a device commits to something else than it should.
var ErrDevice = errors.New("the device returned a wrong commitment")

const (
	// deviceMultiples is how many multiples of each point a device wants.
	deviceMultiples = 8
	// deviceWords is the number of words of a point that it returns.
	deviceWords = 3 * fp.Limbs
)

// DeviceCommit returns the sum of the points of a basis times integers: x, y and z in Montgomery
// form of the point (x/z^2, y/z^3).
type DeviceCommit func(w []int64) ([deviceWords]uint64, error)

// Multiples returns the table of the basis that a device needs: 1 to 8 times each point, x and y in
// Montgomery form.
func (s *Setup) Multiples() []uint64 {
	points := s.basis.points
	sums := make([]bn254.G1Jac, deviceMultiples*len(points))
	for i := range points {
		of := sums[i*deviceMultiples:][:deviceMultiples]
		of[0].FromAffine(&points[i])
		for k := 1; k < len(of); k++ {
			of[k].Set(&of[k-1]).AddMixed(&points[i])
		}
	}
	words := make([]uint64, 0, 2*fp.Limbs*len(sums))
	for _, p := range bn254.BatchJacobianToAffineG1(sums) {
		words = append(append(words, p.X[:]...), p.Y[:]...)
	}
	return words
}

// WithDevice returns a prover for a setup that computes commitments to integers on a device, and
// falls back to the setup when the device fails. It returns [ErrDevice] if the first commitment is
// wrong.
func WithDevice(s *Setup, commit DeviceCommit) (Prover, error) {
	d := onDevice{Setup: s, commit: commit}
	w := make([]int64, s.verifier.size)
	for i := range w {
		// Digits of all kinds, in both signs.
		w[i] = int64(uint64(i+1) * 0x9E3779B97F4A7C15 >> (64 - commitBits))
		if i%2 == 1 {
			w[i] = -w[i]
		}
	}
	got, err := d.onDevice(w)
	if err != nil {
		return nil, fmt.Errorf("commit on the device: %w", err)
	}
	want, err := s.Commit(w)
	if err != nil {
		return nil, err
	}
	if !got.Equal(&want) {
		return nil, ErrDevice
	}
	return d, nil
}

type onDevice struct {
	*Setup

	commit DeviceCommit
}

// Commit implements [Prover].
func (d onDevice) Commit(w []int64) (bn254.G1Affine, error) {
	if len(w) <= d.verifier.size {
		if p, err := d.onDevice(w); err == nil {
			return p, nil
		}
	}
	return d.Setup.Commit(w)
}

func (d onDevice) onDevice(w []int64) (p bn254.G1Affine, err error) {
	for i, c := range w {
		if bits.Len64(magnitude(c)) > commitBits {
			return p, fmt.Errorf("%w: element %d exceeds %d bits", ErrVector, i, commitBits)
		}
	}
	sum, err := d.commit(w)
	if err != nil {
		return p, err
	}
	p.FromJacobian(&bn254.G1Jac{
		X: fp.Element(sum[:4]), Y: fp.Element(sum[4:8]), Z: fp.Element(sum[8:]),
	})
	if !p.IsOnCurve() {
		return p, ErrDevice
	}
	return p, nil
}
