package quotes

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/internal/sysinfo"
)

const (
	// NameBytes is the length of a name from [Recorder.Write].
	NameBytes = len(time.DateOnly) + len("/") + 26 + len(extension)

	// headerBytes is the room for a usual quote beside its answer.
	headerBytes = 16 << 10
	// spareBytes stay free, for longer headers and for other processes that write to the same disk.
	spareBytes = 64 << 20
	// probeInterval is the pause between two trials of a disk that has failed.
	probeInterval = time.Second
)

// ErrUnavailable is returned if quotes cannot be written.
var ErrUnavailable = errors.New("quotes cannot be recorded")

// A Recorder writes quotes. It is safe for concurrent use, and its fields must not change once it
// is in use.
type Recorder struct {
	Dir string
	Now func() time.Time
	// FreeDisk returns the bytes that a directory can still take.
	FreeDisk func(dir string) (int64, error)

	mu sync.Mutex
	// reserved is the room for the rows that may already be paid for.
	reserved int64
	// failure is the error of the last write, unless a probe has succeeded since.
	failure error
	probed  time.Time
}

// NewRecorder creates a record, or continues one. It returns an error unless it can write there.
func NewRecorder(dir string, now func() time.Time) (*Recorder, error) {
	r := &Recorder{Dir: dir, Now: now, FreeDisk: sysinfo.FreeDisk}
	return r, r.probe(0)
}

// Reserve sets room aside for some rows whose answers have a length, and returns the function to
// call when they are written or abandoned. It must precede their payment.
//
// After a failed write, it refuses all rows until a file of their size can be written again.
func (r *Recorder) Reserve(rows, answerBytes int) (release func(), _ error) {
	if err := r.checkFailure(answerBytes); err != nil {
		return nil, err
	}

	free, err := r.free()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	size := int64(rows) * int64(answerBytes+headerBytes)
	if needed := r.reserved + size + spareBytes; free < needed {
		return nil, fmt.Errorf("%w: the disk of --record has %s free, but needs %s; move or delete old "+
			"days, or send fewer rows at once", ErrUnavailable, display.Megabytes(free),
			display.Megabytes(needed))
	}

	r.reserved += size
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.reserved -= size
	}, nil
}

// free returns the free bytes of the record, which the user may have moved away to start a new one.
func (r *Recorder) free() (int64, error) {
	if err := atomicfile.MkdirAll(r.Dir, dirMode); err != nil {
		return 0, err
	}
	return r.FreeDisk(r.Dir)
}

// checkFailure returns the error of the last write, unless a probe shows that its cause is gone.
func (r *Recorder) checkFailure(answerBytes int) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	if now := r.Now(); r.failure != nil && now.Sub(r.probed).Abs() >= probeInterval {
		r.probed = now
		r.failure = r.probe(answerBytes)
	}
	return r.failure
}

// probe writes and removes a file where the next quote would be.
func (r *Recorder) probe(answerBytes int) error {
	name := path.Join(r.today(), atomicfile.TempPrefix+rand.Text())

	// Zeros would take no room on a disk that compresses.
	data := make([]byte, answerBytes+headerBytes)
	_, _ = rand.Read(data) // It never fails.

	err := r.create(name, data)
	if err == nil {
		err = os.Remove(filepath.Join(r.Dir, filepath.FromSlash(name)))
	}
	return writeError(err)
}

// Write stores a quote and its module durably, and returns the quote's name below the directory.
// Its work is the same for every result.
func (r *Recorder) Write(q *client.Quote, module []byte) (name string, _ error) {
	header, err := q.Header()
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrUnavailable, err)
	}

	name = path.Join(r.today(), rand.Text()+extension)
	err = r.create(name, header, q.Answer)
	if err == nil {
		err = storeModule(r.Dir, q.Module, module)
	}
	if err == nil {
		return name, nil
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.failure = writeError(err)
	r.probed = r.Now()
	return "", r.failure
}

func (r *Recorder) today() string { return r.Now().UTC().Format(time.DateOnly) }

// create writes a file from its parts.
func (r *Recorder) create(name string, parts ...[]byte) error {
	file := filepath.Join(r.Dir, filepath.FromSlash(name))
	if err := atomicfile.MkdirAll(filepath.Dir(file), dirMode); err != nil {
		return err
	}

	return atomicfile.WriteFunc(file, fileMode, func(f *os.File) error {
		for _, part := range parts {
			if _, err := f.Write(part); err != nil {
				return err
			}
		}
		return nil
	})
}

func writeError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w; check the disk and the directory of --record", ErrUnavailable, err)
}
