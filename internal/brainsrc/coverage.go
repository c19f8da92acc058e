package brainsrc

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// gapsShown is how many ranges of unused bytes a warning lists.
const gapsShown = 5

// A span is the range of a model's bytes from start up to, but not including, end.
type span struct{ start, end int64 }

// A layout is where a manifest puts its tensors in a model of a given size.
type layout struct {
	// tensors are in the order of their offsets.
	tensors []typedTensor
	size    int64
}

// A typedTensor is a tensor with the type that its author declared.
type typedTensor struct {
	abi.Tensor

	declared numberType
}

// newLayout returns the layout of a model. floats is that of [findings].
func newLayout(m *abi.Model, floats map[int]bool, size int64) layout {
	l := layout{size: size}
	for i, t := range m.Tensors {
		declared := numberType{size: t.Type.Size(), float: floats[i]}
		if t.Type == abi.Rows8 {
			declared = numberType{}
		}
		l.tensors = append(l.tensors, typedTensor{t, declared})
	}

	slices.SortFunc(l.tensors, func(a, b typedTensor) int { return cmp.Compare(a.Offset, b.Offset) })
	return l
}

// gaps returns the bytes that belong to no tensor.
func (l layout) gaps() (gaps []span) {
	var end int64
	for _, t := range l.tensors {
		if t.Offset > end {
			gaps = append(gaps, span{end, t.Offset})
		}
		end = t.Offset + t.Bytes()
	}

	if l.size > end {
		gaps = append(gaps, span{end, l.size})
	}
	return gaps
}

// unused returns the number of bytes that belong to no tensor.
func (l layout) unused() (bytes int64) {
	for _, gap := range l.gaps() {
		bytes += gap.end - gap.start
	}
	return bytes
}

// uniform returns the type that all tensors have, and the count of their numbers. The count is 0 if
// their types differ.
func (l layout) uniform() (declared numberType, count int64) {
	declared = l.tensors[0].declared
	for _, t := range l.tensors {
		if t.declared != declared || declared.size == 0 {
			return numberType{}, 0
		}
		count += int64(t.Count())
	}
	return declared, count
}

// fittingType names the type with which the tensors would fill the model, as a clause to append to
// a message. It returns "" if there is none.
func (l layout) fittingType() string {
	declared, count := l.uniform()
	for _, size := range []int{1, 2, 4, 8} {
		fitting := numberType{size: size, float: declared.float && size > 1}
		if count > 0 && size != declared.size && count*int64(size) == l.size {
			return fmt.Sprintf("; its %d bytes would fit %s instead of %s", l.size, fitting, declared)
		}
	}
	return ""
}

// warnings describes the bytes that belong to no tensor.
func (l layout) warnings() []string {
	gaps := l.gaps()
	if len(gaps) == 0 {
		return nil
	}

	var ranges []string
	for _, gap := range gaps[:min(len(gaps), gapsShown)] {
		ranges = append(ranges, fmt.Sprintf("%d to %d", gap.start, gap.end-1))
	}
	if len(gaps) > gapsShown {
		ranges = append(ranges, "and others")
	}

	return []string{fmt.Sprintf("%d of the model's %d bytes belong to no tensor: %s%s; unless they are "+
		"unused on purpose, correct the types, shapes and offsets in the manifest", l.unused(), l.size,
		strings.Join(ranges, ", "), l.fittingType())}
}

// ModelWarnings describes the signs that the manifest of a module misreads its model. If model is
// nil, it reports only the bytes that belong to no tensor.
//
// It refuses nothing, because nodes run every module that was built. It cannot see a fault in a
// file of floats, which [Read] replaces with integers.
func ModelWarnings(m *abi.Manifest, model []byte) []string {
	sourced := func(t abi.Tensor) bool { return t.From != nil }
	if m.Model == nil || slices.ContainsFunc(m.Model.Tensors, sourced) {
		return nil
	}

	size := m.Model.Size()
	if m.IsSealed() {
		size -= abi.SealedRandomBytes
	}

	l := newLayout(m.Model, nil, size)
	if int64(len(model)) < max(size, m.Model.TensorsEnd()) {
		return l.warnings()
	}

	warnings, err := l.check(model[:max(size, m.Model.TensorsEnd())])
	if err != nil {
		return []string{"the model " + err.Error()}
	}
	return append(warnings, l.zeroWarnings(model)...)
}

// check compares a model with its layout, whose tensors must be within it. An error means that the
// model is evidently of another type, and continues a sentence that names the file.
func (l layout) check(model []byte) (warnings []string, _ error) {
	if err := l.checkFormat(model); err != nil {
		return nil, err
	}
	if err := l.checkTypes(model); err != nil {
		return nil, err
	}

	declared, _ := l.uniform()
	if l.unused() == 0 && declared == (numberType{size: 4}) && distinctFloats(model, 4) >= floatsMin {
		return []string{"the model's numbers look like f32, but the manifest says i32; if they are " +
			"floats, set the tensors' type to f32"}, nil
	}
	return l.warnings(), nil
}

// zeroWarnings reports if the largest tensor of a model of integers has only zeros. Smaller tensors
// may be biases, which often are 0.
func (l layout) zeroWarnings(model []byte) []string {
	byCount := func(a, b typedTensor) int { return cmp.Compare(a.Count(), b.Count()) }
	t := slices.MaxFunc(l.tensors, byCount)
	if t.declared.size == 0 {
		return nil
	}

	if slices.ContainsFunc(model[t.Offset:][:t.Bytes()], func(b byte) bool { return b != 0 }) {
		return nil
	}
	return []string{fmt.Sprintf("tensor %q has only zeros; small weights become 0 if they are "+
		"cast to integers or get too low a frac, so write them as f32 and omit frac", t.Name)}
}
