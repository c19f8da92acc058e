package brainsrc

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

const (
	// weightBits are the bits that the largest weight of a tensor gets.
	weightBits = 24
	// fracMax bounds the fractional bits that are chosen.
	fracMax = 32
	// noiseBits: with coefficient packing, what an input's scale has to exceed the weights' by, for
	// both to lose as much precision.
	noiseBits = 4
	// signBits are those that a result needs beyond its bound.
	signBits = 2
)

// quantise makes integers of 32 bits of the tensors that hold floating-point numbers, whose bits
// are in the model, and lays out the model anew.
func (b *Brain) quantise(floats map[int]bool) error {
	tensors := b.Manifest.Model.Tensors
	values := make([][]float64, len(tensors))
	most := 0.0
	for i, t := range tensors {
		if !floats[i] {
			continue
		}
		var err error
		if values[i], err = floatsOf(t, b.Model); err != nil {
			return err
		}
		most = max(most, largest(values[i]))
	}
	limit := b.coefficientBits(most)
	b.rounding = make(map[int64][]float64)
	var model bytes.Buffer
	for i, t := range tensors {
		raw := b.Model[t.Offset : t.Offset+int64(t.Count()*t.Type.Size())]
		tensors[i].Offset = int64(model.Len())
		if !floats[i] {
			model.Write(raw)
			continue
		}
		frac := t.Frac
		if frac == 0 {
			frac = max(0, min(limit, weightBits-exponent(largest(values[i]))))
			b.notef("%s: the module has whole numbers of 2^-%d", t.Name, frac)
		}
		tensors[i].Type, tensors[i].Frac = abi.Int32, frac
		b.rounding[tensors[i].Offset] = values[i]
		for k, v := range values[i] {
			// Both steps are exact or rounded once: every machine gets the same integer.
			n := math.RoundToEven(math.Ldexp(v, frac))
			values[i][k] -= math.Ldexp(n, -frac)
			if math.Abs(n) > math.MaxInt32 {
				return fmt.Errorf("%w: tensor %q contains %v, which is too large with frac %d: check that "+
					"the file has the manifest's type and offsets, omit frac, or scale the weights down",
					ErrModel, t.Name, v, frac)
			}
			if err := binary.Write(&model, binary.LittleEndian, int32(n)); err != nil {
				return err
			}
		}
	}
	b.Model = model.Bytes()
	b.Manifest.Model.Bytes, b.Manifest.Model.Digest = int64(len(b.Model)), abi.SumDigest(b.Model)
	return nil
}

// Rounded reports whether the source has floating-point weights.
func (b *Brain) Rounded() bool { return b.rounding != nil }

// Rounding returns the rounding error of each weight in a part of one tensor, or nil if the source
// has them as integers.
func (b *Brain) Rounding(r fhe.ModelRange) []float64 {
	for offset, errs := range b.rounding {
		if at := int(r.Offset-offset) / abi.Int32.Size(); r.Offset >= offset && at+r.Count <= len(errs) {
			return errs[at:][:r.Count]
		}
	}
	return nil
}

func (b *Brain) notef(format string, args ...any) {
	b.Notes = append(b.Notes, fmt.Sprintf(format, args...))
}

// coefficientBits returns the most fractional bits that weights may have. Coefficient packing has
// no step that makes scales smaller: those of input and weights have to fit into the smallest
// modulus together, with the result. So they share what there is.
func (b *Brain) coefficientBits(most float64) int {
	m := b.Manifest
	for _, in := range m.Inputs {
		if in.Packing != abi.PackCoeffs {
			continue
		}
		params, err := fhe.ParamsByName(m.Params)
		if err != nil {
			return fracMax // the build refuses the name
		}
		room := bits.Len64(params.Q(0)-1) - signBits
		for _, o := range m.Outputs {
			room = min(room, bits.Len64(params.Q(0)-1)-signBits-bits.Len(uint(o.Bound-1)))
		}
		return max(0, min(fracMax, (room-noiseBits-exponent(most))/2))
	}
	return fracMax
}

// floatsOf reads the numbers of a tensor whose type stands for floating-point numbers of its size.
func floatsOf(t abi.Tensor, model []byte) ([]float64, error) {
	out := make([]float64, t.Count())
	for i := range out {
		at := model[t.Offset+int64(i*t.Type.Size()):]
		if t.Type == abi.Int32 {
			out[i] = float64(math.Float32frombits(binary.LittleEndian.Uint32(at)))
		} else {
			out[i] = math.Float64frombits(binary.LittleEndian.Uint64(at))
		}
		if math.IsNaN(out[i]) || math.IsInf(out[i], 0) {
			return nil, fmt.Errorf("%w: element %d of tensor %q is %v", ErrModel, i, t.Name, out[i])
		}
	}
	return out, nil
}

func largest(values []float64) float64 {
	most := 0.0
	for _, v := range values {
		most = max(most, math.Abs(v))
	}
	return most
}

// exponent returns the least e with |v| < 2^e; 0 for 0.
func exponent(v float64) int {
	_, e := math.Frexp(v)
	return e
}
