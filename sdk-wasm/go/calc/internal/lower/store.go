package lower

import (
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

const (
	// FractionBits is the number of fractional bits of every constant.
	FractionBits = 44
	// constantError bounds the rounding of a constant, and constantMax its size.
	constantError = 2.0 / (1 << FractionBits)
	constantMax   = 1 << (62 - FractionBits)
	// constantsMax bounds the constants of one Program, and termsMax the terms of the forms that exist
	// at one time.
	constantsMax = 1 << 20
	termsMax     = constantsMax

	// outputBoundMax is the largest number that fits a Program's last level.
	outputBoundMax = 16
	// boostGain is the size at which [Choices.Boost] computes a sum.
	boostGain = 256
	// room keeps a register within its bound although its constants are rounded. It is small because
	// a series is fitted to a function that is constant there, and so has a corner near each end.
	room = 1 + 0x1p-26
)

// scaleFor returns a scale that fills a register up to gain. Unless centred is set, it avoids an
// offset where that loses little, since a product of such registers needs no further terms.
func scaleFor(values interval.Interval, gain float64, centred bool) Scale {
	// Subtracting the offset rounds, which matters for a range that is narrow for its size.
	values = values.Widen(16*floatError*values.Magnitude() + 0x1p-500)

	if centred || values.Radius() < values.Magnitude()/8 {
		return Scale{values.Middle(), values.Radius() * room / gain}
	}
	return Scale{0, values.Magnitude() * room / gain}
}

// unified returns one scale for all elements if theirs differ only in the last digits. Their
// weights then stay equal, so that a mean of them is a sum.
func unified(scales []Scale) []Scale {
	const alike = 0x1p-30

	common := scales[0]
	for _, s := range scales {
		if math.Abs(s.Offset-common.Offset)+math.Abs(s.Factor-common.Factor) > alike*common.Factor {
			return scales
		}
	}

	common.Factor *= 1 + 4*alike
	return slices.Repeat([]Scale{common}, len(scales))
}

// withRoomFor widens a scale that fills a register up to gain, if some forms have so many constants
// that their rounding needs more than the usual room.
func (s Scale) withRoomFor(gain float64, forms ...form) Scale {
	needed := room
	for _, f := range forms {
		// With [Choices.Boost], they are stored twice.
		needed = max(needed, 1+2*roundingOf(f)/gain)
	}

	s.Factor *= needed / room
	return s
}

// emit appends a step, and returns its index.
func (l *lowering) emit(step Step, constants []int64) int {
	step.Offset, step.Count = len(l.Constants), len(constants)
	l.Constants = append(l.Constants, constants...)
	l.Plan.Steps = append(l.Plan.Steps, step)
	return len(l.Plan.Steps) - 1
}

// reserve returns that many constants for a step.
func (l *lowering) reserve(count int) []int64 {
	l.checkRoom(count)
	return make([]int64, count)
}

// checkRoom fails unless the Program can have that many more constants.
func (l *lowering) checkRoom(count int) {
	if len(l.Constants)+count > constantsMax {
		l.fail("the node would need more than " + strconv.Itoa(constantsMax) + " constants, " +
			"which is the limit of a Brain; use shorter vectors or fewer rows, or do more before Encrypt")
	}
}

// quantise rounds a weight to a constant of the model.
func (l *lowering) quantise(w weight) int64 {
	if !(w.limits.Magnitude() < constantMax) {
		l.fail("the range of this value is too narrow beside that of its parts, which almost cancel; " +
			"subtract them before Encrypt")
	}
	if w.limits.IsPoint() {
		return int64(math.RoundToEven(math.Ldexp(w.limits.Low, FractionBits)))
	}

	value := w.value
	if l.tables == nil {
		value = w.limits.Magnitude()
	}

	// The compiler has shortcuts for zeros, and for matrices whose weights all have one size. Clients
	// would see them in the keys that they are asked for. So secret constants are in turn odd and
	// twice an odd number, which moves each by at most two units.
	l.secrets++
	unit := float64(1 + l.secrets%2)
	odd := 2*int64(math.Floor(math.Ldexp(value, FractionBits)/(2*unit))) + 1
	return odd * int64(unit)
}

// store computes forms into a new register with these scales, which takes one level. It returns
// the same numbers as forms of that register.
func (l *lowering) store(forms []form, scales []Scale) []form {
	sources := make(map[int]*register)
	for _, f := range forms {
		for i, t := range f.terms {
			if i == 0 || t.register != f.terms[i-1].register {
				sources[t.register.step] = t.register
			}
		}
	}
	if len(sources) == 0 {
		l.fail("this value is the same for every request; use a constant instead")
	}

	sum := -1
	for _, step := range slices.Sorted(maps.Keys(sources)) {
		part := l.weigh(matrix{forms, scales, sources[step]})
		if sum >= 0 {
			part = l.emit(Step{Op: Add, A: sum, B: part}, nil)
		}
		sum = part
	}

	offsets := l.reserve(len(forms))
	slots := make([]slot, len(forms))
	for i, f := range forms {
		f = f.sub(constantForm(public(scales[i].Offset))).times(public(1 / scales[i].Factor))
		offsets[i] = l.quantise(f.constant)
		slots[i] = slot{f.exact, f.deviation().plus(1, deviation{roundingOf(f)})}
	}
	if slices.ContainsFunc(offsets, func(offset int64) bool { return offset != 0 }) {
		sum = l.emit(Step{Op: Shift, A: sum}, offsets)
	}

	r := &register{step: sum, slots: slots}
	stored := make([]form, len(forms))
	for i := range forms {
		stored[i] = slotForm(r, i, scales[i])
		stored[i].exact = forms[i].exact
	}
	return stored
}

// roundingOf bounds the error that rounded constants add to a form.
func roundingOf(f form) float64 {
	magnitudes := 1.0
	for _, t := range f.terms {
		magnitudes += t.slot().magnitude()
	}
	return constantError * magnitudes
}

// storePrecisely is like store for a register that must stay within a small bound. Each rotation of
// a sum leaves a node some room, which [Choices.Boost] shrinks together with the sum.
func (l *lowering) storePrecisely(forms []form, scales []Scale, bound float64) []form {
	boost := l.choices.Boost && aligned(forms) == nil
	if boost && len(forms) == 1 {
		// A sum is as large as its terms make it, and no rounded constant multiplies them.
		summed := l.summed(forms[0])
		inVector := func(t term) bool { return len(t.register.slots) > 1 }
		boost = len(summed.terms) == len(forms[0].terms) || slices.ContainsFunc(summed.terms, inVector)
		forms = []form{summed}
	}

	if boost {
		large := slices.Clone(scales)
		for i := range large {
			large[i].Factor *= bound / boostGain
		}
		forms = l.store(forms, large)
	}

	forms = l.store(forms, scales)
	if !(aligned(forms).magnitude() <= bound) {
		l.fail("the range of this value is too narrow for its size, so rounding would hide it; subtract " +
			"its usual value before Encrypt")
	}
	return forms
}

// gain returns the size of factors and of the results of series. With the least, their product is
// still small enough for an output.
func (l *lowering) gain() float64 { return max(float64(l.choices.Gain), 4) }
