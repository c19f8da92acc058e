package opening

import (
	"math/rand/v2"
	"os"
	"runtime/debug"
	"syscall"
	"testing"
	"unsafe"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"golang.org/x/sys/cpu"
)

// guarded copies a list to memory that begins, or ends, at an inaccessible page.
func guarded[T any](t *testing.T, list []T, atEnd bool) []T {
	t.Helper()
	page, bytes := os.Getpagesize(), len(list)*int(unsafe.Sizeof(list[0]))
	size := (bytes + page - 1) / page * page
	memory, err := syscall.Mmap(-1, 0, size+2*page, syscall.PROT_NONE,
		syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := syscall.Munmap(memory); err != nil {
			t.Error(err)
		}
	})
	open := memory[page : page+size]
	if err := syscall.Mprotect(open, syscall.PROT_READ|syscall.PROT_WRITE); err != nil {
		t.Fatal(err)
	}
	if atEnd {
		open = open[size-bytes:]
	}
	out := unsafe.Slice((*T)(unsafe.Pointer(&open[0])), len(list))
	copy(out, list)
	return out
}

// guardedArithmetics returns the vector arithmetics, with no more memory than n pairs may use.
func guardedArithmetics(t *testing.T, points []bn254.G1Affine, n int, atEnd bool) []arithmetic {
	t.Helper()
	var list []arithmetic
	if cpu.X86.HasAVX2 {
		a := newAVX2Arithmetic(guarded(t, limbPointsOf(points), atEnd))
		a.sums = guarded(t, make([]limbPoint, (n+avx2Lanes-1)/avx2Lanes*avx2Lanes), atEnd)
		a.memory = &guarded(t, make([]limbMemory, 1), atEnd)[0]
		list = append(list, a)
	}
	if hasIFMA() {
		groups := (n + ifmaLanes - 1) / ifmaLanes
		a := &ifmaArithmetic{kept: guarded(t, make([]eightPairs, groups), atEnd)}
		a.inputs = guarded(t, points, atEnd)
		a.sums = guarded(t, make([]bn254.G1Affine, groups*ifmaLanes), atEnd)
		list = append(list, a)
	}
	return list
}

// TestKernelsStayInBounds uses the first and the last input, beside guard pages.
func TestKernelsStayInBounds(t *testing.T) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	r := rand.New(rand.NewPCG(1, 2))
	points := distinctPoints(3)
	for _, n := range []int{1, 2, 3, 4, 5, 6, 7, 8, 9, additionsMax} {
		for _, atEnd := range []bool{false, true} {
			for _, a := range guardedArithmetics(t, points, n, atEnd) {
				pairs := append(randomPairs(r, a, len(points), n), make([]pair, pairsSpare)...)
				pairs[0] = pair{inputPlace(0), inputPlace(len(points) - 1)}
				checkSums(t, a, 0, guarded(t, pairs, atEnd)[:n])
			}
		}
	}
}
