package job

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/filelock"
	"github.com/cerberus-host/cerberus/cmd/internal/safeguard"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/internal/clock"
)

const (
	// lockInterval is the time between two attempts to lock an entry.
	lockInterval = 100 * time.Millisecond
	// fileBytesMax bounds a file of a cache.
	fileBytesMax = 1 << 30
	// finished is the position of the file that has all rows.
	finished = "all"
)

// A DamagedError reports a file of a cache that was altered, truncated or put in another's place.
type DamagedError struct{ Path string }

// Error implements error.
func (e *DamagedError) Error() string {
	return fmt.Sprintf("the cache file %s is damaged, or from a later release; remove it, and its "+
		"rows are paid for again", e.Path)
}

// An Entry holds the result of one job in a cache, which is a directory that several machines may
// share.
//
// A finished entry is the file NAME.scores, which is read without a lock. Until then, the
// directory NAME.partial has a lock, the client's journal, and a file for each group of answered
// rows, which is named by the index of its first row. A group is on disk before the journal forgets
// its payment, so after a kill every paid row is in one of the two.
//
// If the file system has no locks, two processes can both pay, and replace each other's groups.
// The result is still correct, because every group is authenticated together with its position.
type Entry struct {
	// Result has the first rows of the job, or all of them if the entry is finished.
	Result

	// RowBytes is the result of [RowBytes] for the job's model. It must be set before rows are added.
	RowBytes int

	keys Keys
	dir  string
	name Name
	// required are the safeguards under which new rows are accepted.
	required safeguard.Set
	// lock is nil if the entry is finished.
	lock *os.File
}

// Open returns the entry of a job in the cache dir, which must exist. While another caller has the
// unfinished entry open, Open waits, and calls onWait once. The caller must close the entry.
func (k Keys) Open(ctx context.Context, dir string, name Name, onWait func()) (*Entry, error) {
	// Creating the directory would hide a missing mount, and each machine would pay for itself.
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return nil, fmt.Errorf("%w: the cache %s is not a directory on this machine; create it on "+
			"storage that all workers mount at that path", client.ErrUsage, dir)
	}

	e := &Entry{keys: k, dir: dir, name: name}
	for attempt := 0; ; attempt++ {
		ready, err := e.tryOpen()
		if err != nil {
			e.Close()
			return nil, err
		}
		if ready {
			return e, nil
		}

		if attempt == 0 {
			onWait()
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(lockInterval):
		}
	}
}

// tryOpen reads the finished entry, or locks and reads the unfinished one. It reports false if
// another caller has the lock.
func (e *Entry) tryOpen() (bool, error) {
	if found, err := e.readFinished(); found || err != nil {
		return found, err
	}
	if locked, err := e.tryLock(); !locked {
		return false, err
	}

	// The previous holder of the lock may have just finished.
	if found, err := e.readFinished(); found || err != nil {
		if found {
			e.removePartial()
		}
		return found, err
	}

	for {
		if found, err := e.read(strconv.Itoa(len(e.Rows))); !found {
			return true, err
		}
	}
}

func (e *Entry) tryLock() (bool, error) {
	err := atomicfile.MkdirAll(e.partialDir(), 0o700)
	var lock *os.File
	if err == nil {
		lock, err = os.OpenFile(filepath.Join(e.partialDir(), "lock"), os.O_RDWR|os.O_CREATE, 0o600)
	}
	if errors.Is(err, fs.ErrNotExist) && e.exists(finished) {
		return false, nil // Another caller has just finished, and removed the directory.
	}
	if err != nil {
		return false, fmt.Errorf("lock the cache: %w", err)
	}

	if !filelock.TryLock(lock) {
		return false, lock.Close()
	}
	e.lock = lock
	return true, nil
}

func (e *Entry) exists(position string) bool {
	_, err := os.Stat(e.path(position))
	return err == nil
}

// readFinished reads the file with all rows, and records its use in its modification time.
func (e *Entry) readFinished() (found bool, err error) {
	if found, err = e.read(finished); found {
		now := clock.System()
		_ = os.Chtimes(e.path(finished), now, now) // A read-only cache still serves its entries.
	}
	return found, err
}

// read appends the rows of the file at a position, if there is one.
func (e *Entry) read(position string) (found bool, _ error) {
	path := e.path(position)
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("read the cache: %w", err)
	case !info.Mode().IsRegular() || info.Size() > fileBytesMax:
		return false, &DamagedError{path}
	}

	file, err := os.Open(path)
	if err != nil {
		return false, fmt.Errorf("read the cache: %w", err)
	}
	data, err := io.ReadAll(io.LimitReader(file, fileBytesMax))
	if err := errors.Join(err, file.Close()); err != nil {
		return false, fmt.Errorf("read the cache: %w", err)
	}

	group, ok := e.keys.decrypt(e.name, position, data)
	if !ok {
		return false, &DamagedError{path}
	}
	e.add(group)
	return true, nil
}

// Finished reports whether the entry has all rows.
func (e *Entry) Finished() bool { return e.lock == nil }

// Journal returns the [client.Stream.Journal] and [client.Stream.JournalDir] of an unfinished
// entry.
func (e *Entry) Journal() (name, dir string) {
	return e.name.String(), filepath.Join(e.partialDir(), "journal")
}

// Append adds the next rows to an unfinished entry. They are on disk when it returns.
func (e *Entry) Append(group Result) error {
	group.Safeguards = &e.required
	if err := e.write(strconv.Itoa(len(e.Rows)), group); err != nil {
		return err
	}
	e.add(group)
	return nil
}

// Finish records that an unfinished entry has all rows.
func (e *Entry) Finish() error {
	if err := e.write(finished, e.Result); err != nil {
		return err
	}
	e.removePartial()
	return nil
}

func (e *Entry) write(position string, r Result) error {
	if len(r.Rows) == 0 {
		return nil
	}

	data, err := e.keys.encrypt(e.name, position, r, e.RowBytes)
	if err == nil {
		err = atomicfile.Write(e.path(position), data, 0o600)
	}
	if err != nil {
		return fmt.Errorf("write the cache: %w", err)
	}
	return nil
}

// removePartial releases the lock, and removes the files that the finished entry replaces.
func (e *Entry) removePartial() {
	e.Close()
	_ = os.RemoveAll(e.partialDir()) // No reader looks at a directory that stays.
}

// Close releases the entry's lock.
func (e *Entry) Close() {
	if e.lock != nil {
		_ = e.lock.Close() // Nothing was written to it.
		e.lock = nil
	}
}

func (e *Entry) partialDir() string { return filepath.Join(e.dir, e.name.String()+".partial") }

func (e *Entry) path(position string) string {
	if position == finished {
		return filepath.Join(e.dir, e.name.String()+".scores")
	}
	return filepath.Join(e.partialDir(), position)
}
