package executor

import (
	"bytes"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

func TestClamp(t *testing.T) {
	inf, tiny := float32(math.Inf(1)), math.Nextafter32(0x1p-30, 0)
	in := []float32{
		0, math.Float32frombits(signBit), 1e-45, -1e-45, tiny, -tiny, 0x1p-30, -0x1p-30,
		1.5, -0x1p30, 0x1.000002p30, -3e38, inf, -inf, float32(math.NaN()),
		math.Float32frombits(math.MaxUint32),
	}
	want := []float32{
		0, 0, 0, 0, 0, 0, 0x1p-30, -0x1p-30,
		1.5, -0x1p30, 0x1p30, -0x1p30, 0x1p30, -0x1p30, 0x1p30, -0x1p30,
	}
	for _, k := range allKernels(t) {
		got := make([]float32, len(in))
		if k.limit(got, in); !sameBits(got, want) {
			t.Errorf("%T: %v", k, got)
		}
	}
}

// exercise calls every kernel on rows of n numbers and returns all results. Each result is followed
// by numbers that must stay unchanged.
func exercise(k kernels, n int, hostile bool) map[string][]float32 {
	r := rand.New(rand.NewPCG(uint64(n), 1))
	row := func(n int) []float32 {
		a := randomLogits(r, n)
		for i := 0; hostile && i < n; i++ {
			a[i] = clamp(math.Float32frombits(hostileBits(r)))
		}
		return a
	}
	results := map[string][]float32{}
	dst := func(name string) []float32 {
		results[name] = row(n + lanes)
		return results[name][:n]
	}
	a, b, scalars := row(n), row(n), row(2)
	live, integers, weights := make([]uint32, n), make([]int32, n), make([]int32, n)
	for i := range n {
		live[i], integers[i], weights[i] = -(r.Uint32() & 1), int32(r.Uint32()), 1<<30>>r.IntN(4)
	}
	k.add(dst("add"), a, b)
	k.mul(dst("mul"), a, b)
	k.affine(dst("affine"), a, scalars[0], scalars[1])
	k.restore(dst("restore"), integers, a, scalars[0])
	for kind := range abi.ActivationReLU {
		k.gated(dst("gated"+string('0'+rune(kind))), a, new(gateOf(kind)))
	}
	k.tanh(dst("tanh"), a)
	k.relu(dst("relu"), a)
	k.turn(dst("turn"), a, b, row(n), row(n))
	k.combine(dst("combine"), row(5), row(4*(n+3)+n), n+3)
	k.weigh(dst("weigh"), live, scalars[0], 0.7)
	results["reductions"] = []float32{k.sum(a), k.squares(a), k.maximum(a, live)}
	k.quantise(integers, a, 0.5)
	count, mass := k.tally(weights, 1<<28)
	for _, x := range slices.Concat(integers, []int32{int32(count), int32(mass), int32(mass >> 32)}) {
		results["integers"] = append(results["integers"], math.Float32frombits(uint32(x)))
	}
	return results
}

func TestKernelsAgree(t *testing.T) {
	if len(allKernels(t)) == 1 {
		t.Skip("this CPU has only the portable kernels")
	}
	lengths := []int{5000}
	for n := range 140 {
		lengths = append(lengths, n)
	}
	for _, n := range slices.Backward(lengths) {
		for _, hostile := range []bool{false, true} {
			want := exercise(portable{}, n, hostile)
			for name, got := range exercise(fastest(t), n, hostile) {
				if !sameBits(got, want[name]) {
					t.Fatalf("%s differs for %d numbers (hostile: %t)", name, n, hostile)
				}
			}
		}
	}
}

// The compiler fuses products with additions on arm64, which would change the bits there.
func TestCompilerFusesNothing(t *testing.T) {
	slowtest.Only(t)
	build := exec.Command("go", "build", "-gcflags=-S", ".")
	build.Env = append(os.Environ(), "GOOS=linux", "GOARCH=arm64")
	listing, err := build.CombinedOutput()
	if err != nil || !bytes.Contains(listing, []byte("FMULS")) {
		t.Fatalf("%v\n%.2000s", err, listing)
	}
	for _, line := range regexp.MustCompile(`.*\tFN?M(ADD|SUB)[SD]\t.*`).FindAll(listing, -1) {
		t.Errorf("%s", line)
	}
}

// BenchmarkKernels times each kernel on rows of 1,536 numbers.
func BenchmarkKernels(b *testing.B) {
	run := func(name string, do func()) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				do()
			}
		})
	}
	const n = 1536
	k, a, g := fastest(b), randomLogits(rand.New(rand.NewPCG(1, 1)), n), gateOf(0)
	dst, integers, live := make([]float32, n), make([]int32, n), make([]uint32, n)
	run("add", func() { k.add(dst, a, a) })
	run("affine", func() { k.affine(dst, a, 1, 2) })
	run("turn", func() { k.turn(dst, a, a, a, a) })
	run("tally", func() { k.tally(integers, 1) })
	run("quantise", func() { k.quantise(integers, a, 2) })
	run("restore", func() { k.restore(dst, integers, a, 2) })
	run("gated", func() { k.gated(dst, a, &g) })
	run("tanh", func() { k.tanh(dst, a) })
	run("relu", func() { k.relu(dst, a) })
	run("squares", func() { k.squares(a) })
	run("combine", func() { k.combine(dst[:32], a[:n/32], a, 32) })
	run("maximum", func() { k.maximum(a, live) })
	run("weigh", func() { k.weigh(dst, live, 1, 2) })
}
