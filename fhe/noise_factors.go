package fhe

import (
	"errors"

	"github.com/cerberus-host/cerberus/abi"
)

// factorBits is the largest logarithm of a [Compiled.FactorMax].
const factorBits = 30

// BoundFactors sets FactorMax if the Plan needs it for [Noise.Check] to pass: to the largest power
// of two with which it does.
//
// The growth of an error in a product depends on how large its factors are. The bounds of the
// inputs alone allow factors that no real request has, and each layer of a network multiplies them.
// A client evaluates the Program before it encrypts, so it can hold the factors to a bound instead.
//
// If no bound suffices, none is set, and the check reports the shortfall. The errors are those of
// [Compiled.Noise].
func (c *Compiled) BoundFactors(outputs []abi.Output, toleranceBits int) (err error) {
	c.FactorMax = 0
	if c.cache == nil {
		c.cache = &noiseCache{walks: make(map[walkKey]*foundNoise)}
	}
	if toleranceBits == 0 || len(c.Factors) == 0 {
		return nil
	}
	constants, passed := make(map[int]constantSlots), false
	defer func() {
		if err == nil && passed { // saves transforming the constants again in every verification
			_, err = c.cachedWalk(constants, true)
		}
	}()
	enough := func(most int) (bool, error) {
		c.FactorMax = most
		noise, err := c.noise(constants)
		if err != nil {
			return false, err
		}
		err = noise.Check(outputs, toleranceBits)
		if err != nil && !errors.Is(err, ErrNoise) {
			return false, err
		}
		passed = passed || err == nil
		return err == nil, nil
	}
	if ok, err := enough(0); ok || err != nil {
		return err
	}
	low, high := -1, factorBits // 2^low is enough, or nothing is known to be
	for low < high {
		middle := (low + high + 1) / 2
		ok, err := enough(1 << middle)
		if err != nil {
			return err
		}
		if ok {
			low = middle
		} else {
			high = middle - 1
		}
	}
	c.FactorMax = 0
	if low >= 0 {
		c.FactorMax = 1 << low
	}
	return nil
}
