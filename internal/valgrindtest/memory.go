package valgrindtest

import (
	"fmt"
	"os"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"unsafe"
)

// These are the codes of client requests, from valgrind.h and memcheck.h.
const (
	runningOnValgrind = 0x1001
	registerStack     = 0x1501
	makeUndefined     = 0x4d430001
	makeDefined       = 0x4d430002
	getValidityBits   = 0x4d430008
)

func running() bool { return request(&[6]uintptr{runningOnValgrind}) != 0 }

// extent returns the address and the size of a slice's elements.
func extent[T any](s []T) (start, size uintptr) {
	return reflect.ValueOf(s).Pointer(), uintptr(len(s)) * reflect.TypeFor[T]().Size()
}

func mark[T any](code uintptr, s []T) {
	start, size := extent(s)
	request(&[6]uintptr{code, start, size})
	runtime.KeepAlive(s)
}

// Secret marks the elements of a slice as secret, and with them all that is computed from them.
func Secret[T any](s []T) { mark(makeUndefined, s) }

// Public removes the marks of a slice's elements, such as a ciphertext that is about to be sent.
func Public[T any](s []T) { mark(makeDefined, s) }

// IsSecret reports whether any bit of a slice's elements depends on a secret. A test calls it on
// its results, to show that its marks have reached the code under test.
func IsSecret[T any](s []T) bool {
	start, size := extent(s)
	undefined := make([]byte, size)
	destination, _ := extent(undefined)
	request(&[6]uintptr{getValidityBits, start, destination, size})
	runtime.KeepAlive(s)

	return slices.ContainsFunc(undefined, func(bits byte) bool { return bits != 0 })
}

// clearMarks makes all writable memory defined. Goroutines that ran earlier have left false marks,
// which the runtime may have copied anywhere.
func clearMarks() error {
	mappings, err := os.ReadFile("/proc/self/maps")
	if err != nil {
		return err
	}

	for line := range strings.Lines(string(mappings)) {
		var start, end uintptr
		var permissions string
		if _, err := fmt.Sscanf(line, "%x-%x %s", &start, &end, &permissions); err != nil {
			return fmt.Errorf("parse the mapping %q: %w", line, err)
		}

		if strings.HasPrefix(permissions, "rw") {
			request(&[6]uintptr{makeDefined, start, end - start})
		}
	}
	return nil
}

// onLargeStack calls f in the middle of a stack of 8 MiB.
//
// Memcheck takes a switch between two nearby stacks for a call or a return, and marks the heap
// between them as undefined or inaccessible. This stack does not move, and its frames are far from
// any other.
func onLargeStack(f func()) {
	descend(5<<20/frameBytes, func() {
		// Valgrind follows frame pointers only within a stack that it knows.
		var local byte
		here := uintptr(unsafe.Pointer(&local)) //nolint:gosec // Only Valgrind uses the address.
		request(&[6]uintptr{registerStack, here - 1<<20, here + 1<<20})

		f()
	})
}

const frameBytes = 32 << 10

//go:noinline
func descend(frames int, f func()) byte {
	if frames == 0 {
		f()
		return 0
	}

	// Variable indices keep the compiler from removing the array.
	var frame [frameBytes]byte
	frame[frames] = descend(frames-1, f)
	return frame[frames-1]
}
