// Package integral decides whether all results of a model are integers.
//
// A model is a sum or a product of terms, such as trees, each of which takes one of a list of
// values. The terms count as independent, so a fraction in a combination that no row can reach
// also rules out integers.
package integral

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

const (
	// ErrorMax is the error from which rounding may give the wrong integer.
	ErrorMax = 0.5
	// driftMax is the distance from an integer that is attributed to 64-bit arithmetic.
	driftMax = 1e-9
	// magnitudeMax is the largest result for which a float64 has enough bits for a fraction.
	magnitudeMax = 1 << 40
)

// A Sum describes the results of a sum of terms. The zero value has no terms.
//
// All results are integers if the smallest one is, and the values of each term differ by integers.
// The values themselves may have fractions, as when a constant is spread over the terms.
type Sum struct {
	low, high float64
	// drift bounds the distance from an integer of a result's difference from low.
	drift float64
}

// Add adds a term that takes one of the given values. There must be at least one.
func (s *Sum) Add(values ...float64) {
	least := slices.Min(values)
	drift := 0.0
	for _, v := range values {
		drift = max(drift, fraction(v-least))
	}

	s.low += least
	s.high += slices.Max(values)
	s.drift += drift
}

// Magnitude returns the largest absolute value of a result.
func (s *Sum) Magnitude() float64 { return max(-s.low, s.high) }

// Integers reports whether all results are integers. They must include two different ones, so that
// tiny results, such as the rates of a rare event, are not taken for zero.
func (s *Sum) Integers() bool {
	varies := math.Round(s.high-s.low) >= 1
	return varies && s.drift+fraction(s.low) <= driftMax && s.Magnitude() <= magnitudeMax
}

// fraction returns the distance to the nearest integer.
func fraction(v float64) float64 { return math.Abs(v - math.Round(v)) }

// A Product describes the results of a product of decimal numbers. The zero value has no terms.
//
// The denominator of a decimal has only the prime factors 2 and 5. So all results are integers if,
// for both primes, the lowest exponents of the terms add up to at least zero.
type Product struct{ twos, fives int }

// Multiply adds a term that takes one of the given values, which must be positive and finite. There
// must be at least one.
func (p *Product) Multiply(values ...float64) {
	twos, fives := math.MaxInt, math.MaxInt
	for _, v := range values {
		twos = min(twos, exponentOf(2, v))
		fives = min(fives, exponentOf(5, v))
	}

	p.twos += twos
	p.fives += fives
}

// Integers reports whether all results are integers.
func (p *Product) Integers() bool { return p.twos >= 0 && p.fives >= 0 }

// exponentOf returns the exponent of the prime 2 or 5 in the shortest decimal that denotes v.
func exponentOf(prime uint64, v float64) int {
	mantissa, power, _ := strings.Cut(strconv.FormatFloat(v, 'e', -1, 64), "e")
	first, decimals, _ := strings.Cut(mantissa, ".")
	digits, _ := strconv.ParseUint(first+decimals, 10, 64) // There are at most 17.
	exponent, _ := strconv.Atoi(power)

	for digits != 0 && digits%prime == 0 {
		digits /= prime
		exponent++
	}
	return exponent - len(decimals)
}
