//go:build !amd64

package opening

import "github.com/consensys/gnark-crypto/ecc/bn254"

// newAffineArithmetic returns the fastest arithmetic that takes the inputs as they are.
func newAffineArithmetic(inputs []bn254.G1Affine) arithmetic {
	return newPortableArithmetic(inputs)
}

// tableArithmetic returns a constructor of the fastest arithmetic for inputs that many sums share.
func tableArithmetic(inputs []bn254.G1Affine) func() arithmetic {
	return func() arithmetic { return newPortableArithmetic(inputs) }
}
