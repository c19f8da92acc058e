// Package planmem estimates the memory that a Plan takes, before any of it is allocated.
package planmem

import (
	"runtime"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

// wordBytes is the memory of a residue.
const wordBytes = 8

// The native engine keeps constants with short periods transformed, up to a limit.
const transformedGrowth, transformedMax = 80, 256 << 20

// workingLimbs is the number of limbs that the native engine needs beside the Plan's registers, for
// converted digits and for sums that it computes ahead. Each core needs scratchLimbs more.
const workingLimbs, scratchLimbs = 680, 76

// Keys returns the memory of a Plan's decoded key set, which has one polynomial of each pair.
func Keys(p *fhe.Plan) (total int64) {
	need := squeeze.SharedKeys(p)
	for _, element := range need.Elements() {
		digits, moduli := p.Params.KeyShape(element, need.Level(p.Params))
		total += int64(digits*len(moduli)) * int64(p.Params.N()) * wordBytes
	}
	return total
}

// Run returns the memory for loading and running a Plan with narrow constants, which an engine does
// not copy. The decoded keys exist beside the engine's, which have both polynomials.
func Run(p *fhe.Plan) int64 {
	cost := p.Cost()
	transformed := min(transformedMax, transformedGrowth*cost.EncodedBytes)
	working := int64(workingLimbs+scratchLimbs*runtime.GOMAXPROCS(0)) * int64(p.Params.N()) * wordBytes
	return cost.EncodedBytes + transformed + 3*Keys(p) + cost.Peak + working
}

// Rerun is like [Run] for a client, which also holds the encoded key set.
func Rerun(p *fhe.Plan) int64 { return Run(p) + squeeze.SharedKeys(p).Bytes(p.Params) }

// Megabytes converts bytes for a message, rounding up.
func Megabytes(bytes int64) int64 { return (bytes + 1e6 - 1) / 1e6 }
