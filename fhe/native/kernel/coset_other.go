//go:build !amd64 && !arm64

package kernel

func newCosetArithmetic(p *Prime, factors []uint64) cosetArithmetic {
	return newPortableCoset(p.modulus, factors)
}
