package mask

import "math/bits"

// The functions of this file run in constant time.

const (
	logDegree = 11
	// degree is N, the degree of the ring Z_q[X]/(X^N+1).
	degree = 1 << logDegree

	// q is the ciphertext modulus, a prime that is 1 modulo 2N. Its residues are called wide.
	q     = 1<<qBits - qGap
	qBits = 44
	qGap  = 1<<14 - 1

	// t is the plaintext modulus, a prime. Its residues are called narrow.
	t     = 1<<tBits - 5
	tBits = 26

	// noiseCoins is the number of coin tosses in an error of the centred binomial distribution.
	noiseCoins = 42

	// The numbers of independent checks modulo q and modulo t.
	wideChecks   = 2
	narrowChecks = 3
)

// liftQ returns x modulo q for x in [-q, q).
func liftQ(x int64) uint64 { return uint64(x + q&(x>>63)) }

func addQ(x, y uint64) uint64 { return liftQ(int64(x+y) - q) }

func subQ(x, y uint64) uint64 { return liftQ(int64(x) - int64(y)) }

func mulQ(x, y uint64) uint64 { return reduceQ(bits.Mul64(x, y)) }

// reduceQ returns hi*2^64+lo modulo q, for a number below 2^108. Each step replaces 2^44 by qGap.
func reduceQ(hi, lo uint64) uint64 {
	const low = 1<<qBits - 1
	hi, folded := bits.Mul64(hi<<(64-qBits)|lo>>qBits, qGap)
	x := (hi<<(64-qBits)|folded>>qBits)*qGap + folded&low + lo&low
	return liftQ(int64(x>>qBits*qGap+x&low) - q)
}

// signedQ returns x modulo q.
func signedQ(x int64) uint64 { return liftQ(x % q) }

// liftT returns x modulo t for x in [-t, t).
func liftT(x int32) uint32 { return uint32(x + t&(x>>31)) }

// signedT returns x modulo t for |x| below 2^61.
func signedT(x int64) uint32 { return uint32(uint64(x+t<<36) % t) }

// centreT returns the integer in [-t/2, t/2] that is x modulo t, for x below t.
func centreT(x uint32) int32 { return int32(x) - t&((t/2-int32(x))>>31) }

// encode returns q*r/t, rounded to the nearest integer, for r below t.
func encode(r uint32) uint64 { return q/t*uint64(r) + (q%t*uint64(r)+t/2)/t }

// decode returns t*x/q modulo t, rounded to the nearest integer, for x below q. The quotient is
// less than 2^-20 too small before it is rounded.
func decode(x uint64) uint32 {
	whole, fraction := bits.Mul64(x, t<<64/q)
	return liftT(int32(whole+fraction>>63) - t)
}
