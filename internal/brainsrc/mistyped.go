package brainsrc

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
)

// A model file does not record its type, and may have padding or unused numbers. Its size is
// therefore no reason to refuse it: the bytes must also make sense as the other type, and not as
// the declared one.

const (
	// Integers that all look like floats are reported from floatsMin different ones on. They are
	// refused from floatsSure on, or as 64-bit numbers, where chance is much less likely.
	floatsMin, floatsSure = 3, 8
)

// A numberType is a way to store numbers. Its zero value stands for [abi.Rows8].
type numberType struct {
	size             int
	float, bigEndian bool
}

// String returns the name of the type in a manifest.
func (t numberType) String() string {
	name := "i"
	if t.float {
		name = "f"
	}
	if t.bigEndian {
		name = "big-endian " + name
	}
	return name + strconv.Itoa(8*t.size)
}

// numpy returns NumPy's name of a little-endian type.
func (t numberType) numpy() string { return "<" + t.String()[:1] + strconv.Itoa(t.size) }

// value returns the number in b, which has the type's size. A float has 32 or 64 bits.
func (t numberType) value(b []byte) float64 {
	var word [8]byte
	copy(word[:], b)
	if t.bigEndian {
		slices.Reverse(word[:t.size])
	}

	bits := binary.LittleEndian.Uint64(word[:])
	switch {
	case !t.float:
		spare := 64 - 8*t.size
		return float64(int64(bits) << spare >> spare)
	case t.size == 4:
		return float64(math.Float32frombits(uint32(bits)))
	default:
		return math.Float64frombits(bits)
	}
}

// all reports whether each number in data is 0, or has a magnitude from low to high.
func (t numberType) all(data []byte, low, high float64) bool {
	for b := range slices.Chunk(data, t.size) {
		if v := math.Abs(t.value(b)); v != 0 && !(v >= low && v <= high) {
			return false
		}
	}
	return true
}

// A mistypedError reports that a model, or one of its tensors, has another type than the declared.
type mistypedError struct {
	tensor           string
	actual, declared numberType
	// consequence is a clause, or empty.
	consequence string
}

func (e mistypedError) Error() string {
	text := fmt.Sprintf("holds %s numbers, but the manifest says %s%s: ", e.actual, e.declared,
		e.consequence)
	if e.tensor != "" {
		text = fmt.Sprintf("at tensor %q %s", e.tensor, text)
	}

	if !e.actual.bigEndian && (!e.actual.float || e.actual.size >= 4) {
		text += fmt.Sprintf("set the type to %s, with offsets for %d bytes a number, or ", e.actual,
			e.actual.size)
	}
	if e.actual.float && !e.declared.float {
		return text + "multiply the numbers by 2^frac, round them, and write them with NumPy's " +
			fmt.Sprintf("astype(%q)", e.declared.numpy())
	}
	return text + fmt.Sprintf("write the numbers with NumPy's astype(%q)", e.declared.numpy())
}

var (
	npyType    = regexp.MustCompile(`(?s)^\x{FFFD}NUMPY.{4,6}\{'descr': '([<>])([fi])([248])'`)
	numberText = regexp.MustCompile(`^[-+0-9eE\s\[\],;]*[0-9]\.[0-9][-+0-9.eE\s\[\],;]*$`)
)

// checkFormat refuses a file that has a header or is text, if the tensors take that for numbers.
func (l layout) checkFormat(model []byte) error {
	const headBytes = 256
	head := model[:min(len(model), headBytes)]
	declared, count := l.uniform()

	// The offsets may skip the header of a .npy file, which states the type.
	first, m := l.tensors[0].Offset, npyType.FindSubmatch(head)
	if m != nil && first > int64(bytes.Index(head, []byte(" \n"))+1) && first > int64(len(m[0])) {
		actual := numberType{size: int(m[3][0] - '0'), float: m[2][0] == 'f', bigEndian: m[1][0] == '>'}
		if count > 0 && actual != declared {
			return mistypedError{actual: actual, declared: declared}
		}
		return nil
	}

	// Other headers may be skipped too. Integers that fill their file can be any bytes, such as the
	// texts of tokens.
	if first > 0 && m == nil || l.unused() == 0 && !l.tensors[0].declared.float {
		return nil
	}
	name := formatOf(model, head)
	if name == "" {
		return nil
	}

	example := l.tensors[0].declared
	if example.size == 0 {
		return fmt.Errorf("is %s: write the numbers alone, in the types of the manifest", name)
	}
	return fmt.Errorf("is %s: write the numbers alone, as NumPy's array.astype(%q).tofile(name) does "+
		"for the manifest's type %s", name, example.numpy(), example)
}

// formatOf names the format of a file that begins with head, or returns "".
func formatOf(file, head []byte) string {
	for _, f := range []struct {
		offset      int
		magic, name string
	}{
		{0, "\x93NUMPY", "a NumPy .npy file, whose header would be read as weights"},
		{0, "PK\x03\x04", "a ZIP archive, as numpy.savez and torch.save write"},
		{0, "\x89HDF\r\n", "an HDF5 file"},
		{0, "\x1f\x8b\x08\x00", "compressed with gzip"},
		{0, "\x1f\x8b\x08\x08", "compressed with gzip"},
		{0, "version https://git-lfs", "a Git LFS pointer (run `git lfs pull`)"},
		{4, "\x00\x00\x00\x00{\"", "a safetensors file"},
	} {
		if len(head) > f.offset && bytes.HasPrefix(head[f.offset:], []byte(f.magic)) {
			return f.name
		}
	}

	switch {
	case len(file) < 16:
		return ""
	case file[0] == 0x80 && (file[1] == 4 || file[1] == 5) && file[2] == 0x95 &&
		file[len(file)-1] == '.':
		return "a Python pickle"
	case numberText.Match(head):
		return "text"
	}
	return ""
}

// checkTypes refuses a model whose numbers are evidently not of their declared type.
func (l layout) checkTypes(model []byte) error {
	if declared, _ := l.uniform(); declared.size > 0 {
		actual, found := l.widerType(model)
		if found {
			return mistypedError{actual: actual, declared: declared, consequence: fmt.Sprintf(
				", so %d of its %d bytes belong to no tensor", l.unused(), l.size)}
		}

		actual, found = sameWidthType(model, declared)
		if found && l.unused() == 0 {
			return mistypedError{actual: actual, declared: declared}
		}
	}

	// Each tensor is then compared with the bytes up to the next. A single number proves nothing.
	for i, t := range l.tensors {
		end := l.size
		if i+1 < len(l.tensors) {
			end = l.tensors[i+1].Offset
		}
		if t.declared.size == 0 || t.Count() == 1 || end <= t.Offset {
			continue
		}

		data := model[t.Offset:end]
		t.Offset = 0
		alone := layout{tensors: []typedTensor{t}, size: int64(len(data))}
		if actual, found := alone.widerType(data); found {
			return mistypedError{tensor: t.Name, actual: actual, declared: t.declared}
		}
	}
	return nil
}

// widerType returns the type of a model whose numbers are wider than those of all its tensors.
func (l layout) widerType(model []byte) (_ numberType, found bool) {
	declared, count := l.uniform()
	hasData := func(gap span) bool { return len(bytes.Trim(model[gap.start:gap.end], "\x00")) > 0 }
	if !slices.ContainsFunc(l.gaps(), hasData) {
		return numberType{}, false // Zeros are padding.
	}

	for size := 2 * declared.size; size <= 8; size *= 2 {
		float, integer := numberType{size: size, float: true}, numberType{size: size}
		fits := l.size == count*int64(size)

		// The low bytes of a small integer are the same number, so single ones are read correctly.
		misread := slices.ContainsFunc(l.tensors, func(t typedTensor) bool {
			return t.declared.float || t.Count() > 1 || t.Offset%int64(size) != 0
		})
		switch {
		case fits && misread && integer.all(model, 1, math.Ldexp(1, 8*declared.size-1)):
			return integer, true
		case l.size < count*int64(size) || l.size%int64(size) != 0:
		case declared.float && float.all(model, 0x1p-80, 0x1p40) && areLowHalves(model):
			return float, true
		case !declared.float && fits && size >= 4 && distinctFloats(model, size) >= 16/size:
			return float, true
		}
	}
	return numberType{}, false
}

// areLowHalves reports whether every other f32 of data, from the first on, looks like the low half
// of an f64. Those are 0 for round numbers. For others they are random bits, of which two thirds
// are too large or too small for a weight.
func areLowHalves(data []byte) bool {
	f32 := numberType{size: 4, float: true}
	var pairs, zeros, absurd int
	for pair := range slices.Chunk(data, 8) {
		low := pair[:4]
		switch {
		case f32.all(pair, 0, 0):
			continue
		case f32.all(low, 0, 0):
			zeros++
		case !f32.all(low, 0x1p-40, 0x1p40):
			absurd++
		}
		pairs++
	}
	return zeros == pairs || absurd > 0 && 4*absurd >= pairs-zeros
}

// sameWidthType returns the type of a model whose numbers have only the width of the declared.
func sameWidthType(model []byte, declared numberType) (_ numberType, found bool) {
	if declared.size < 4 || len(model)%declared.size != 0 {
		return numberType{}, false
	}

	float := numberType{size: declared.size, float: true}
	if !declared.float {
		distinct := distinctFloats(model, declared.size)
		return float, distinct >= floatsSure || declared.size == 8 && distinct > 1
	}
	if float.all(model, 0x1p-40, 0x1p40) {
		return numberType{}, false
	}

	swapped := numberType{size: declared.size, float: true, bigEndian: true}
	if len(model) > declared.size && swapped.all(model, 0x1p-20, 0x1p12) {
		return swapped, true
	}

	// As floats, such integers are subnormal or NaN.
	integer := numberType{size: declared.size}
	return integer, integer.all(model, 1, math.Ldexp(1, 7*declared.size-5))
}

// distinctFloats counts up to floatsSure different magnitudes in data, if all its numbers are usual
// weights when they are read as floats of that size. Fixed-point factors near 1 can have such bits
// too, so without a negative number it stays below floatsSure.
func distinctFloats(data []byte, size int) int {
	float := numberType{size: size, float: true}
	if !float.all(data, 0x1p-24, 0x1p12) {
		return 0
	}

	var seen []float64
	limit := floatsSure - 1
	for b := range slices.Chunk(data, size) {
		v := float.value(b)
		if v < 0 {
			limit = floatsSure
		}
		if v != 0 && len(seen) < floatsSure && !slices.Contains(seen, math.Abs(v)) {
			seen = append(seen, math.Abs(v))
		}
	}
	return min(len(seen), limit)
}
