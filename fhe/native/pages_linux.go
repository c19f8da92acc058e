package native

import (
	"bytes"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// hugePageBytes is the size of a huge page where ordinary pages have 4 KiB.
const hugePageBytes = 2 << 20

// allocate returns a vector of zeros, in huge pages if the system grants them on request. A run
// goes through far more memory than the TLB covers with ordinary pages.
//
// MADV_COLLAPSE, unlike MADV_HUGEPAGE, leaves no mark on the range that would outlive the vector
// and keep the Go runtime from returning single pages.
func allocate(words int) []uint64 {
	v := make([]uint64, words)
	size := words * wordBytes
	if size < 2*hugePageBytes || !hugePagesOnRequest() {
		return v
	}
	first := unsafe.Pointer(&v[0]) //nolint:gosec // the system call takes the vector's bytes
	skip := int(-uintptr(first) % hugePageBytes)
	pages := unsafe.Slice((*byte)(first), size)[skip:] //nolint:gosec // as above
	pages = pages[:len(pages)/hugePageBytes*hugePageBytes]
	for at := 0; at < len(pages); at += hugePageBytes {
		pages[at] = 0 // a range that was never written cannot be collapsed
	}
	_ = unix.Madvise(pages, unix.MADV_COLLAPSE) // ordinary pages work too
	return v
}

// mapWords returns a vector of zeros outside the Go heap, and a function that returns it to the
// system. On the heap, a vector of gigabytes would let as much garbage accumulate beside it.
func mapWords(words int) (v []uint64, free func(), err error) {
	pages, err := unix.Mmap(-1, 0, words*wordBytes, unix.PROT_READ|unix.PROT_WRITE,
		unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return nil, nil, err
	}
	_ = unix.Madvise(pages, unix.MADV_HUGEPAGE)                   // ordinary pages work too
	v = unsafe.Slice((*uint64)(unsafe.Pointer(&pages[0])), words) //nolint:gosec // pages are aligned
	return v, func() { _ = unix.Munmap(pages) }, nil
}

// hugePagesOnRequest reports whether transparent huge pages are in the mode "madvise", and whether
// a request may wait for the compaction of memory. MADV_COLLAPSE would override both settings, and
// in the mode "always" there is no need to ask.
func hugePagesOnRequest() bool {
	const dir = "/sys/kernel/mm/transparent_hugepage/"
	enabled, _ := os.ReadFile(dir + "enabled") // empty if the kernel has no huge pages
	defrag, _ := os.ReadFile(dir + "defrag")
	return bytes.Contains(enabled, []byte("[madvise]")) &&
		!bytes.Contains(defrag, []byte("[defer]")) && !bytes.Contains(defrag, []byte("[never]"))
}
