package cuda

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/cerberus-host/cerberus/fhe"
)

// memory is memory that both sides have: words behind a file without a name. Whoever has it closes
// it; the words are gone then.
type memory struct {
	words []uint64
	file  *os.File
	// secret makes the last close clear the words, which the other side then loses too.
	secret bool
	// shares counts the holders on this side, besides the first.
	shares atomic.Int32
}

// seals keep the file from changing its size, which would end whoever reads the memory.
const seals = unix.F_SEAL_SHRINK | unix.F_SEAL_GROW | unix.F_SEAL_SEAL

const wordBytes = 8

// newMemory makes memory for at least one word, all zero. Its errors wrap [fhe.ErrDeviceMemory], so
// that the CPU takes over.
func newMemory(words int) (_ *memory, err error) {
	defer func() {
		if err != nil {
			err = remoteError{errors.Join(fhe.ErrDeviceMemory, err), err.Error()}
		}
	}()
	words = max(words, 1)
	fd, err := unix.MemfdCreate("cerberus", unix.MFD_CLOEXEC|unix.MFD_ALLOW_SEALING)
	if err != nil {
		return nil, fmt.Errorf("create shared memory: %w", err)
	}
	file := os.NewFile(uintptr(fd), "shared memory")
	if err := file.Truncate(int64(words) * wordBytes); err != nil {
		return nil, errors.Join(fmt.Errorf("create shared memory: %w", err), file.Close())
	}
	if _, err := unix.FcntlInt(uintptr(fd), unix.F_ADD_SEALS, seals); err != nil {
		return nil, errors.Join(fmt.Errorf("seal shared memory: %w", err), file.Close())
	}
	return openMemory(file, uint64(words))
}

// openMemory maps what the other side sent. It takes the file, also if it fails.
func openMemory(file *os.File, words uint64) (*memory, error) {
	m, err := mapMemory(file, words)
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return m, nil
}

func mapMemory(file *os.File, words uint64) (*memory, error) {
	info, err := file.Stat()
	if err != nil {
		return nil, fmt.Errorf("open shared memory: %w", err)
	}
	if words == 0 || words > memoryMax || info.Size() != int64(words)*wordBytes {
		return nil, fmt.Errorf("%w: memory of %d bytes for %d words", errMessage, info.Size(), words)
	}
	have, err := unix.FcntlInt(file.Fd(), unix.F_GET_SEALS, 0)
	if err != nil || have&seals != seals {
		return nil, fmt.Errorf("%w: the memory is not sealed", errMessage)
	}
	data, err := unix.Mmap(int(file.Fd()), 0, int(words)*wordBytes, unix.PROT_READ|unix.PROT_WRITE,
		unix.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("map shared memory: %w", err)
	}
	return &memory{words: unsafe.Slice((*uint64)(unsafe.Pointer(&data[0])), words), file: file}, nil
}

// bytes returns the same memory.
func (m *memory) bytes() []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(&m.words[0])), len(m.words)*wordBytes)
}

// close ends the use of the memory. A nil one has nothing to close.
func (m *memory) close() {
	if m == nil || m.shares.Add(-1) >= 0 {
		return
	}
	if m.secret {
		clear(m.words)
	}
	_ = unix.Munmap(m.bytes())
	_ = m.file.Close()
	m.words = nil
}
