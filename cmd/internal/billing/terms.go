package billing

import (
	"math/big"
	"strings"

	"github.com/cerberus-host/cerberus/proofs/typed"
)

// Part returns a percentage of a price exactly, which can take two more decimals than an amount
// has. The cluster divides the sum of a session, so a single question's part is not rounded.
func Part(price typed.Amount, percent uint32) string {
	const microsPerUnit, decimals = 1_000_000, 8
	part := new(big.Rat).SetUint64(uint64(price))
	part.Mul(part, big.NewRat(int64(percent), 100*microsPerUnit))
	return strings.TrimSuffix(strings.TrimRight(part.FloatString(decimals), "0"), ".")
}
