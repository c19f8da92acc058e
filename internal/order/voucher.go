package order

import "math/bits"

const (
	// Unit is one unit of work, in the fractions in which calls are counted.
	Unit = 1 << 32
	// CountMax bounds the units of work of a voucher.
	CountMax = 1 << 31
	// unitSlots is the number of slots that a language Brain computes for one unit of work.
	unitSlots = 64
)

// LanguageWork returns the work that one unit of a language Brain adds to a monthly budget: 1 for
// each slot and byte of the model.
func LanguageWork(modelBytes uint64) uint64 { return unitSlots * modelBytes }

// Prorate returns the part of total that falls on the used fractions of count units, rounded down.
// count must be between 1 and [CountMax], and used at most count units.
func Prorate(total, used, count uint64) uint64 {
	hi, lo := bits.Mul64(total, used)
	part, _ := bits.Div64(hi, lo, count*Unit)
	return part
}

// Times returns count times each, or false if the product is 2^63 or more.
func Times(count, each uint64) (uint64, bool) {
	hi, lo := bits.Mul64(count, each)
	return lo, hi == 0 && lo < 1<<63
}
