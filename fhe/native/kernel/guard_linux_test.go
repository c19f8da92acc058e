package kernel

import (
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"syscall"
	"testing"
	"unsafe"
)

// place says where between two pages without access a vector lies.
type place string

const (
	atEnd   place = "ends at the last word"
	atBegin place = "begins at the first word"
	// askew is a vector that no wide load finds aligned.
	askew place = "begins at the second word"
)

// wordBytes is the size of a residue.
const wordBytes = 8

// fenced is memory for vectors between pages without access: one access outside of a page that
// holds a vector is a fault.
type fenced struct {
	t     *testing.T
	where place
	rng   *rand.Rand
	// operands are the pages of vectors that must only be read.
	operands [][]byte
}

// vector returns n words, with the pages that hold them.
func (f *fenced) vector(n int) (v []uint64, pages []byte) {
	f.t.Helper()
	page := syscall.Getpagesize()
	size := (n*wordBytes + page - 1) / page * page
	if f.where == askew {
		size = (n*wordBytes + wordBytes + page - 1) / page * page
	}
	memory, err := syscall.Mmap(-1, 0, size+2*page, syscall.PROT_READ|syscall.PROT_WRITE,
		syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(func() {
		if err := syscall.Munmap(memory); err != nil {
			f.t.Error(err)
		}
	})
	for _, fence := range [][]byte{memory[:page], memory[page+size:]} {
		if err := syscall.Mprotect(fence, syscall.PROT_NONE); err != nil {
			f.t.Fatal(err)
		}
	}
	at := map[place]int{atBegin: page, askew: page + wordBytes, atEnd: page + size - n*wordBytes}
	first := (*uint64)(unsafe.Pointer(&memory[at[f.where]]))
	return unsafe.Slice(first, n), memory[page : page+size]
}

// result returns a vector to write to.
func (f *fenced) result(n int) []uint64 {
	f.t.Helper()
	v, _ := f.vector(n)
	return v
}

// operand returns a vector of numbers below a bound that [fenced.seal] makes read-only.
func (f *fenced) operand(n int, bound uint64) []uint64 {
	f.t.Helper()
	v, pages := f.vector(n)
	f.operands = append(f.operands, pages)
	return fill(v, bound, f.rng)
}

func (f *fenced) list(count, n int, bound uint64) [][]uint64 {
	f.t.Helper()
	v := make([][]uint64, count)
	for i := range v {
		v[i] = f.operand(n, bound)
	}
	return v
}

func (f *fenced) seal() {
	f.t.Helper()
	for _, pages := range f.operands {
		if err := syscall.Mprotect(pages, syscall.PROT_READ); err != nil {
			f.t.Fatal(err)
		}
	}
}

// fault returns what a call panicked with, access to a fence included.
func fault(do func()) (failure any) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() { failure = recover() }()
	do()
	return nil
}

func TestFencesCatchEveryWrongAccess(t *testing.T) {
	for _, where := range []place{atEnd, atBegin, askew} {
		f := &fenced{t: t, where: where, rng: rand.New(rand.NewPCG(1, 1))}
		v, first := f.operand(Lanes, 10), f.result(Lanes)
		before := unsafe.Slice((*uint64)(unsafe.Add(unsafe.Pointer(&v[0]), -wordBytes)), Lanes+2)
		f.seal()
		if fault(func() { first[0], first[Lanes-1] = v[0], v[Lanes-1] }) != nil {
			t.Errorf("%s: a rightful access is a fault", where)
		}
		if fault(func() { v[1] = 1 }) == nil {
			t.Errorf("%s: an operand can be written to", where)
		}
		var sum uint64
		if where == atBegin && fault(func() { sum += before[0] }) == nil {
			t.Errorf("%s: the word before can be read", where)
		}
		if where == atEnd && fault(func() { sum += before[Lanes+1] }) == nil {
			t.Errorf("%s: the word behind can be read, sum %d", where, sum)
		}
	}
}

// TestKernelsStayInBounds runs every method of every path on vectors between pages without access.
func TestKernelsStayInBounds(t *testing.T) {
	for _, path := range Paths() {
		for _, where := range []place{atEnd, atBegin, askew} {
			t.Run(fmt.Sprintf("%s/%s", path, where), func(t *testing.T) {
				f := &fenced{t: t, where: where, rng: rand.New(rand.NewPCG(5, 6))}
				for logN := minLogDegree; logN <= maxLogDegree; logN++ {
					f.transforms(path, f.prime(path, logN))
					f.transforms(path, f.smallPrime(path, logN))
				}
				for _, blocks := range []int{1, 2, 3, 8} {
					f.elementWise(path, blocks*Lanes)
					f.changesOfBasis(path, f.prime(path, minLogDegree), blocks*Lanes)
					f.changesOfBasis(path, f.smallPrime(path, minLogDegree), blocks*Lanes)
				}
				f.narrow(path)
			})
		}
	}
}

// run makes calls and fails the test where one has a fault.
func (f *fenced) run(n int, calls map[string]func()) {
	f.t.Helper()
	f.seal()
	for name, call := range calls {
		if failure := fault(call); failure != nil {
			f.t.Errorf("%s of %d words: %v", name, n, failure)
		}
	}
}

func (f *fenced) prime(path Path, logN int) *Prime {
	f.t.Helper()
	p, err := NewPrime(path, testPrimes(f.t, logN)[0], logN)
	if err != nil {
		f.t.Fatal(err)
	}
	return p
}

// smallPrime returns one of 40 bits, for which paths have other kernels.
func (f *fenced) smallPrime(path Path, logN int) *Prime {
	f.t.Helper()
	return primeOn(f.t, path, testPrimes(f.t, logN)[5], logN)
}

func (f *fenced) transforms(path Path, p *Prime) {
	f.t.Helper()
	logN, n, q := p.logN, 1<<p.logN, p.modulus.Value()
	src, dst, own := f.operand(n, q), f.result(n), f.result(n)
	a, err := NewAutomorphism(logN, 5)
	if err != nil {
		f.t.Fatal(err)
	}
	a.path = path
	moduli := testPrimes(f.t, minLogDegree)
	basis, err := NewBasis([]*Prime{
		primeOn(f.t, path, moduli[0], minLogDegree), primeOn(f.t, path, moduli[1], minLogDegree),
	})
	if err != nil {
		f.t.Fatal(err)
	}
	conversion, zeros := basis.To(p), f.result(n)
	// What is left of a lazy transform in place is no operand for the next call.
	f.run(n, map[string]func(){
		"Forward":              func() { p.Forward(dst, src) },
		"ForwardLazy":          func() { p.ForwardLazy(dst, src) },
		"Conversion.Forward":   func() { conversion.Forward(dst, [][]uint64{src, src}, zeros, src) },
		"ForwardCentred":       func() { p.ForwardCentred(dst, src, q, q/2, src[1:]) },
		"Inverse":              func() { p.Inverse(dst, src) },
		"Forward in place":     func() { p.Forward(own, own) },
		"ForwardLazy in place": func() { p.ForwardLazy(own, own); clear(own) },
		"Inverse in place":     func() { p.Inverse(own, own) },
		"Automorphism":         func() { a.Apply(dst, src) },
	})
	f.tiles(p)
}

func (f *fenced) tiles(p *Prime) {
	f.t.Helper()
	const tile = int(SmallTile)
	n, q := 1<<p.logN, p.modulus.Value()
	half, dst, v := f.operand(n/2, q), f.result(n), f.operand(tile, 4)
	a, short := f.list(3, tile, q), f.list(3, tile/Repeats, q)
	out, plus := [2][]uint64{f.result(tile), f.result(tile)}, [2][]uint64{a[0]}
	basis, c := &Basis{primes: []*Prime{p, p, p}}, &Conversion{to: p, by: []uint64{1, 2, 3}}
	f.run(n, map[string]func(){
		"StartSigned":        func() { p.StartSigned(dst, half, SmallTile) },
		"FinishForward":      func() { p.StartForward(dst, SmallTile); finishAll(p, dst, SmallTile) },
		"DotTwoAdd":          func() { p.DotTwoAdd(out, plus, a, a, a, short) },
		"DotTwoAdd repeated": func() { p.DotTwoAdd(out, plus, short, a, a, nil) },
		"ApplyAll":           func() { basis.ApplyAll(out[:], []*Conversion{c, c}, a, v) },
	})
}

func (f *fenced) elementWise(path Path, n int) {
	f.t.Helper()
	p := f.prime(path, minLogDegree)
	q := p.modulus.Value()
	a, b, lazy := f.operand(n, q), f.operand(n, q), f.operand(n, 1<<LazyBits)
	dst, second := f.result(n), f.result(n)
	calls := map[string]func(){
		"Add":         func() { p.Add(dst, a, b) },
		"Sub":         func() { p.Sub(dst, a, b) },
		"Mul":         func() { p.Mul(dst, a, b) },
		"Scale":       func() { p.Scale(dst, a, q-1) },
		"SubScale":    func() { p.SubScale(dst, a, lazy, q-2) },
		"SubScaleAdd": func() { p.SubScaleAdd(dst, a, lazy, q-2, b) },
		"Centre":      func() { p.Centre(dst, a, q, q/2) },
	}
	for _, terms := range []int{1, 2, 3, 5, 8, 9} {
		left := f.list(terms, n, 1<<LazyBits)
		right, other := f.list(terms, n, q), f.list(terms, n, q)
		calls[fmt.Sprintf("Dot of %d", terms)] = func() { p.Dot(dst, left, right) }
		calls[fmt.Sprintf("DotTwo of %d", terms)] = func() { p.DotTwo(dst, second, left, right, other) }
		repeated := f.list(terms, n/Repeats, 1<<LazyBits)
		calls[fmt.Sprintf("DotTwoRepeated of %d", terms)] = func() {
			p.DotTwoRepeated(dst, second, repeated, right, other)
		}
	}
	f.run(n, calls)
}

func (f *fenced) narrow(path Path) {
	f.t.Helper()
	n, err := NewNarrow(path, narrowPrimes[0])
	if err != nil {
		f.t.Fatal(err)
	}
	for _, terms := range []int{1, 2, 15, 16} {
		words := terms * NarrowLanes / 2
		var v [][]uint32
		for _, all := range f.list(8, words, narrowPrimes[0]) {
			v = append(v, unsafe.Slice((*uint32)(unsafe.Pointer(&all[0])), 2*words))
		}
		calls := map[string]func(){}
		for count := range v {
			dst := f.result(max(count, 1) * NarrowLanes)[:count*NarrowLanes]
			calls[fmt.Sprintf("Narrow of %d terms and %d vectors, in", terms, count)] = func() {
				n.Dot(dst, v[0], v[1:][:count]...)
			}
		}
		f.run(words, calls)
	}
}

func (f *fenced) changesOfBasis(path Path, to *Prime, n int) {
	f.t.Helper()
	moduli := testPrimes(f.t, minLogDegree)
	calls := map[string]func(){}
	var primes []*Prime
	for _, q := range moduli {
		p, err := NewPrime(path, q, minLogDegree)
		if err != nil {
			f.t.Fatal(err)
		}
		primes = append(primes, p)
		basis, err := NewBasis(primes)
		if err != nil {
			f.t.Fatal(err)
		}
		var x, y [][]uint64
		for _, from := range primes {
			x = append(x, f.operand(n, from.modulus.Value()))
			y = append(y, f.result(n))
		}
		v, dst, conversion := f.result(n), f.result(n), basis.To(to)
		calls[fmt.Sprintf("Split and Apply of %d", len(primes))] = func() {
			basis.Split(y, v, x)
			conversion.Apply(dst, y, v)
		}
	}
	f.run(n, calls)
}
