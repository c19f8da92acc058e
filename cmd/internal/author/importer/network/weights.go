package network

import (
	"bytes"
	"encoding/binary"
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
)

// fracMax bounds the fractional bits of weights: a Plan's constants have scales of about as many.
const fracMax = 40

// weights are the tensors of the model's file.
type weights struct {
	bits    int
	tensors []abi.Tensor
	blob    bytes.Buffer
	// fracMax, if not 0, bounds the fractional bits.
	fracMax int
}

// fraction returns the most fractional bits with which the values fit into integers of that size.
func fraction(values []float64, bits int) int {
	_, exponent := math.Frexp(num.MaxAbs(values))
	frac := min(bits-1-exponent, fracMax)
	if math.RoundToEven(math.Ldexp(num.MaxAbs(values), frac)) > math.Ldexp(1, bits-1)-1 {
		frac--
	}
	return max(frac, 0)
}

// rounded returns the values quantised to fixed-point numbers of that size.
func rounded(values []float64, bits int) []float64 {
	frac := fraction(values, bits)
	out := make([]float64, len(values))
	for i, v := range values {
		out[i] = math.Ldexp(math.RoundToEven(math.Ldexp(v, frac)), -frac)
	}
	return out
}

// put quantises values and adds them as a tensor.
func (w *weights) put(name string, values []float64, bits int, shape ...int) {
	kind := map[int]abi.NumberType{8: abi.Int8, 16: abi.Int16, 32: abi.Int32}[bits]
	frac := fraction(values, bits)
	if w.fracMax != 0 {
		frac = min(frac, w.fracMax)
	}

	w.tensors = append(w.tensors, abi.Tensor{
		Name: name, Type: kind, Offset: int64(w.blob.Len()), Shape: shape, Frac: frac,
	})
	var raw []byte
	for _, v := range values {
		n := int64(math.RoundToEven(math.Ldexp(v, frac)))
		switch bits {
		case 8:
			raw = append(raw, byte(n))
		case 16:
			raw = binary.LittleEndian.AppendUint16(raw, uint16(n))
		default:
			raw = binary.LittleEndian.AppendUint32(raw, uint32(n))
		}
	}

	w.blob.Write(raw)
}
