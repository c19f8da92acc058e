// Package enclosure evaluates the decode section of a recipe in interval arithmetic. It bounds the
// answer for all outputs within a given distance, whether or not the section is monotone.
//
// The bounds hold up to the rounding of float64, and may differ between machines in the last bits.
package enclosure
