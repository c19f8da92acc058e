package onnx

import "testing"

// BenchmarkMatMul measures the product of a dense layer for 200 rows.
func BenchmarkMatMul(b *testing.B) {
	x, w := ramp(200, 256), ramp(256, 84)
	b.SetBytes(200 * 256 * 84) // so MB/s are millions of multiplications a second
	for b.Loop() {
		if _, err := newRunner(runLimits(), 200).matMul(x, w); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkConv runs the second convolution of LeNet for 50 pictures.
func BenchmarkConv(b *testing.B) {
	in := []*Tensor{ramp(50, 6, 12, 12), ramp(16, 6, 5, 5), nil}
	b.SetBytes(50 * 16 * 64 * 6 * 25)
	for b.Loop() {
		if _, err := conv(newRunner(runLimits(), 50), &Node{}, in); err != nil {
			b.Fatal(err)
		}
	}
}

func ramp(shape ...int) *Tensor {
	t := &Tensor{Shape: shape, Values: make([]float64, count(shape))}
	for i := range t.Values {
		t.Values[i] = float64(i%17) - 7.5
	}
	return t
}
