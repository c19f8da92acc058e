//go:build unix

package language

import "golang.org/x/sys/unix"

// allocate returns zeroed memory outside the Go heap.
func allocate(size int) ([]byte, error) {
	return unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
}

// free returns the memory of allocate to the operating system.
func free(memory []byte) {
	_ = unix.Munmap(memory) // it fails only for memory that is not mapped
}
