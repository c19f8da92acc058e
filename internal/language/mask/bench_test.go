//go:build unix

package mask

import (
	"bytes"
	"context"
	"fmt"
	"syscall"
	"testing"
	"time"
)

// smolLM2 has the shapes of SmolLM2-135M, and how often each occurs.
var smolLM2 = []struct {
	Shape
	count int
}{
	{Shape{960, 576}, 30},
	{Shape{576, 576}, 30},
	{Shape{3072, 576}, 30},
	{Shape{576, 1536}, 30},
	{Shape{49152, 576}, 1},
}

// benchModel is a model of those shapes. Every matrix has its own memory, as in a real model, so
// that no cache holds the weights.
type benchModel struct {
	// pairs has one entry for each shape, and matrices one for each matrix.
	pairs    []*pair
	matrices []*Matrix
}

func newBenchModel() *benchModel {
	m := &benchModel{}
	for _, s := range smolLM2 {
		some := longRows(Shape{64, s.Cols}, seeded(1))
		for i, w := range some {
			some[i] = byte(int8(w) / 4)
		}
		p := newPair(s.Shape, bytes.Repeat(some, s.Rows/64))
		m.pairs = append(m.pairs, p)
		for range s.count {
			matrix := *p.matrix
			matrix.body = bytes.Clone(matrix.body)
			m.matrices = append(m.matrices, &matrix)
		}
	}
	return m
}

// perToken runs a pass over the model that serves some tokens, and reports the time for each.
func perToken(b *testing.B, name string, tokens int, pass func()) {
	b.Run(name, func(b *testing.B) {
		b.ReportAllocs()
		start := cpuTime()
		for b.Loop() {
			pass()
		}
		b.ReportMetric((cpuTime()-start).Seconds()*1000/float64(b.N*tokens), "cpu-ms/token")
	})
}

// BenchmarkNode measures the methods of Matrix on one core.
func BenchmarkNode(b *testing.B) {
	m, zeros, dst := newBenchModel(), make([]byte, 8<<20), make([]byte, 18<<20)
	x, y := make([]int32, Batch*1536), make([]int32, Batch*49152)
	each := func(do func(*Matrix)) func() {
		return func() {
			for _, matrix := range m.matrices {
				do(matrix)
			}
		}
	}
	perToken(b, "Prepare", Batch, each(func(matrix *Matrix) {
		request, _, _ := matrix.shape.PrepareBytes()
		must(matrix.Prepare(context.Background(), nil, dst[:0], zeros[:request]))
	}))
	for _, vectors := range []int{1, Batch} {
		perToken(b, fmt.Sprint("Multiply", vectors), vectors, each(func(matrix *Matrix) {
			request, _ := matrix.shape.MultiplyBytes(vectors)
			must(matrix.Multiply(nil, dst[:0], zeros[:request], vectors))
		}))
		perToken(b, fmt.Sprint("Product", vectors), vectors, each(func(matrix *Matrix) {
			matrix.Product(nil, y, x[:vectors*matrix.shape.Cols])
		}))
	}
	perToken(b, "Hint", 1, each(func(matrix *Matrix) { matrix.Hint(nil, testPublic) }))
}

// BenchmarkClient measures the methods of Stock without the node's part. Its matrices are zero, so
// that zeros are the right answer to every call; the client's time does not depend on the values.
func BenchmarkClient(b *testing.B) {
	zeros := make([]byte, 49152*576)
	var stocks []*Stock
	enrol := func() {
		stocks = stocks[:0]
		for _, s := range smolLM2 {
			for range s.count {
				key := must(NewKey(testPublic, testSecret, s.Shape, bytes.NewReader(zeros)))
				stocks = append(stocks, NewStock(key))
			}
		}
	}
	enrol()
	perToken(b, "NewKey", 1, enrol)
	perToken(b, "Prepare", Batch, func() {
		for _, s := range stocks {
			must(0, s.Prepare(func(_, result, hint []byte) error {
				clear(result)
				clear(hint)
				return nil
			}))
			s.spare, s.batches = s.batches[0].products, s.batches[:0]
		}
	})
	x, y := make([]int32, Batch*1536), make([]int32, Batch*49152)
	for _, vectors := range []int{1, Batch} {
		perToken(b, fmt.Sprint("Multiply", vectors), vectors, func() {
			for _, s := range stocks {
				if s.Len() < vectors {
					s.batches = s.batches[:0]
					s.add(batch{masks: must(newStream(&[32]byte{})), products: s.allocate()}, 0)
				}
				must(0, s.Multiply(y, x[:vectors*s.key.shape.Cols], func(_, response []byte) error {
					clear(response)
					return nil
				}))
			}
		})
	}
}

// BenchmarkKernels times each kernel on operands that fit in a cache. The matrix is as wide as
// those of all-MiniLM-L6-v2.
func BenchmarkKernels(b *testing.B) {
	run := func(name string, do func()) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				do()
			}
		})
	}
	s, e := Shape{128, 384}, must(detectedEngine())
	weights := make([]byte, s.Rows*s.Cols)
	m, in, out := must(NewMatrix(s, weights)), make([]int32, 32*s.Cols), make([]int32, 32*s.Rows)
	m.Product(nil, out, in) // allocates the scratch memory
	run("Product/32", func() { m.Product(nil, out, in) })
	run("Product/1", func() { m.Product(nil, out, in[:s.Cols]) })
	run("square", func() { e.square(weights[:4096]) })
	x, y, factors := make([]uint64, degree), make([]uint64, degree), extremes(32, seeded(1))
	run("loadWeights", func() { e.loadWeights(x, weights) })
	run("split", func() { e.split(x, y, q/3) })
	run("join", func() { e.join(x, y, q/3) })
	run("mulAdd", func() { e.mulAdd(x, y, factors) })
	run("accumulate", func() { e.accumulate(x, Batch, y, termsMax, y[:termsMax*accumulateLanes]) })
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	must(0, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
