package runtime

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	goruntime "runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A run writes to a few dozen of a memory's thousands of pages. So the snapshot is kept in a file
// in memory, of which each instance has a private mapping. The kernel copies a page at its first
// write, and /proc/self/pagemap tells the copies from the file's own pages. A restore rewrites the
// copies and keeps them, which spares the next run its page faults.

// Bits of an entry of the pagemap, which has eight bytes.
const (
	pagePresent, pageSwapped, pageOfFile = 1 << 63, 1 << 62, 1 << 61
	entryBytes                           = 8
)

const (
	// A mapping drops its copies if they exceed copiedBytesMax, or if those that the last run has left
	// unchanged exceed the others by staleBytesMax. Otherwise one run could slow all later restores.
	copiedBytesMax = 8 << 20
	staleBytesMax  = 512 << 10
)

// An image is the memory of a snapshot as a file. The garbage collector frees it.
type image struct {
	file, pagemap *os.File
	// content is a read-only view of the file, and zeros has one page.
	content, zeros []byte
}

// newImage returns an image of a memory, and its content, which is valid while the image is
// reachable. Both are nil if the system refuses a step, or does not report written pages.
func newImage(memory []byte) (*image, []byte) {
	m := &image{zeros: make([]byte, os.Getpagesize())}
	if m.open(memory) != nil || !m.reportsWrites() {
		_, _ = m.file.Close(), m.pagemap.Close() // They may be nil.
		return nil, nil
	}
	return m, m.content
}

func (m *image) open(memory []byte) (err error) {
	if m.pagemap, err = os.Open("/proc/self/pagemap"); err != nil {
		return err
	}

	fd, err := unix.MemfdCreate("snapshot", unix.MFD_CLOEXEC)
	if err != nil {
		return err
	}
	m.file = os.NewFile(uintptr(fd), "snapshot")
	if err := m.write(memory); err != nil {
		return err
	}

	if m.content, err = unix.Mmap(fd, 0, len(memory), unix.PROT_READ, unix.MAP_SHARED); err != nil {
		return err
	}
	goruntime.AddCleanup(m, unmap, m.content)
	return nil
}

// write fills the file. Pages of zeros stay holes, which take no memory.
func (m *image) write(memory []byte) error {
	size := len(m.zeros)
	for at := 0; at < len(memory); at += size {
		page := memory[at : at+size]
		if bytes.Equal(page, m.zeros) {
			continue
		}
		if _, err := m.file.WriteAt(page, int64(at)); err != nil {
			return err
		}
	}
	return m.file.Truncate(int64(len(memory)))
}

// reportsWrites tests a restore, within the file and beyond it. An emulated kernel may have a
// pagemap that does not describe this process, and a run would then see the data of another.
func (m *image) reportsWrites() bool {
	size := len(m.content)
	probe := m.newMapping(uint64(size + pageBytes))
	if probe == nil {
		return false
	}
	defer probe.free()

	probe.bytes[0]++
	probe.bytes[size]++
	err := probe.restore(len(probe.bytes))
	return err == nil && probe.bytes[0] == m.content[0] && probe.bytes[size] == 0
}

// A mapping is the room for one instance's memory: a private view of an image, followed by zeros.
type mapping struct {
	image *image
	bytes []byte
	// entries is a buffer for the pagemap.
	entries []uint64
	// cleanup frees the mapping of an instance that was never closed.
	cleanup goruntime.Cleanup
}

// newMapping returns a mapping of that many bytes, or nil if the system refuses it.
func (m *image) newMapping(size uint64) *mapping {
	const access = unix.PROT_READ | unix.PROT_WRITE
	room, err := unix.Mmap(-1, 0, int(size), access,
		unix.MAP_PRIVATE|unix.MAP_ANONYMOUS|unix.MAP_NORESERVE)
	if err != nil {
		return nil
	}

	start := unsafe.Pointer(&room[0]) //nolint:gosec // The file replaces the start of the room.
	_, err = unix.MmapPtr(int(m.file.Fd()), 0, start, uintptr(len(m.content)), access,
		unix.MAP_PRIVATE|unix.MAP_FIXED)
	if err != nil {
		unmap(room)
		return nil
	}

	// One write would make 512 pages count as written. A kernel without huge pages refuses this.
	_ = unix.Madvise(room, unix.MADV_NOHUGEPAGE)

	v := &mapping{image: m, bytes: room}
	v.cleanup = goruntime.AddCleanup(v, unmap, room)
	return v
}

// restore gives the first bytes of the mapping the content that they had when it was made.
func (v *mapping) restore(length int) error {
	defer goruntime.KeepAlive(v)

	size := len(v.image.zeros)
	entries, err := v.readPagemap(length / size)
	if err != nil {
		return fmt.Errorf("restore memory: %w", err)
	}

	var changed, stale int
	for k, entry := range entries {
		if entry&pageSwapped == 0 && entry&(pagePresent|pageOfFile) != pagePresent {
			continue
		}

		page, want := v.bytes[k*size:][:size], v.image.zeros
		if k*size < len(v.image.content) {
			want = v.image.content[k*size:][:size]
		}

		if bytes.Equal(page, want) {
			stale += size
		} else {
			changed += copy(page, want)
		}
	}

	if changed+stale > copiedBytesMax || stale > changed+staleBytesMax {
		_ = unix.Madvise(v.bytes, unix.MADV_DONTNEED) // The content is right either way.
	}
	return nil
}

// readPagemap returns the entries of the mapping's first pages.
func (v *mapping) readPagemap(pages int) ([]uint64, error) {
	if pages == 0 {
		return nil, errors.New("the memory is empty")
	}
	if len(v.entries) < pages {
		v.entries = make([]uint64, pages)
	}

	//nolint:gosec // The kernel writes numbers in the machine's own byte order.
	buffer := unsafe.Slice((*byte)(unsafe.Pointer(&v.entries[0])), pages*entryBytes)
	address := uintptr(unsafe.Pointer(&v.bytes[0])) //nolint:gosec // It only selects the entries.

	first := int64(address / uintptr(len(v.image.zeros)))
	_, err := v.image.pagemap.ReadAt(buffer, first*entryBytes)
	return v.entries[:pages], err
}

// free unmaps the bytes.
func (v *mapping) free() {
	v.cleanup.Stop()
	unmap(v.bytes)
}

// unmap ignores the error, which only a range that is not mapped can cause.
func unmap(mapped []byte) { _ = unix.Munmap(mapped) }
