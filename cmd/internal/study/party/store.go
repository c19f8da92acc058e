package party

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/lockedfile"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
)

const (
	storeDir  = "studies"
	sharedDir = "shared"
	lockFile  = "lock"
	// formatFile has the version of all files in the store, which is storeFormat.
	formatFile, storeFormat = "format", "1"
	// expiryFile has the time at which a folder's keys are erased.
	expiryFile = "expires.json"
	// keySuffix ends the names of the files that expire.
	keySuffix = ".key"

	// retention is how long after its end a study can still be completed and read.
	retention = 30 * 24 * time.Hour
)

// Store is the directory "studies" in a user's home, with one folder for each study. Its files are
// readable only by their owner. It is safe for use by several processes.
type Store struct {
	root  string
	files client.Store
}

// OpenStore opens the store of a home directory, and creates it if necessary.
func OpenStore(home string) (*Store, error) {
	if _, err := client.NewDirStore(home); err != nil {
		return nil, err
	}
	files, err := client.NewDirStore(filepath.Join(home, storeDir))
	if err != nil {
		return nil, err
	}
	s := &Store{root: files.Root(), files: files}
	if err := s.checkFormat(); err != nil {
		return nil, err
	}
	return s, nil
}

// checkFormat records the format of a new store, and refuses any other.
func (s *Store) checkFormat() error {
	format, err := s.files.Read(formatFile)
	if errors.Is(err, fs.ErrNotExist) {
		if err = s.files.Create(formatFile, []byte(storeFormat+"\n")); !errors.Is(err, fs.ErrExist) {
			return err
		}
		format, err = s.files.Read(formatFile) // another process was faster
	}
	if found := strings.TrimSpace(string(format)); err == nil && found != storeFormat {
		return fmt.Errorf("%w: %s has format %.20q, but this binary reads format %s: install a newer "+
			"release", client.ErrStore, s.root, found, storeFormat)
	}
	return err
}

// Lock returns the folder of a study with an exclusive lock, which also ends with the process. The
// caller must not wait for other parties while it holds the lock.
func (s *Store) Lock(ctx context.Context, study abi.Digest) (*Folder, error) {
	return s.lock(ctx, hex.EncodeToString(study[:]))
}

// Shared locks the folder of the files that belong to no study. A caller that also needs a study's
// folder locks this one first.
func (s *Store) Shared(ctx context.Context) (*Folder, error) { return s.lock(ctx, sharedDir) }

func (s *Store) lock(ctx context.Context, name string) (*Folder, error) {
	f := &Folder{store: s, name: name}
	if err := os.MkdirAll(f.path(""), 0o700); err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrStore, err)
	}
	locked := make(chan error)
	go func() {
		var err error
		f.lock, err = lockedfile.OpenFile(f.path(lockFile), os.O_RDWR|os.O_CREATE, 0o600)
		select {
		case locked <- err:
		case <-ctx.Done():
			f.Unlock()
		}
	}()
	select {
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for the lock of %s: %w", f.path(""), ctx.Err())
	case err := <-locked:
		if err == nil {
			err = f.recover()
		}
		if err != nil {
			f.Unlock()
			return nil, fmt.Errorf("%w: %w", client.ErrStore, err)
		}
		return f, nil
	}
}

// update calls change with the locked folder of a study.
func (s *Store) update(ctx context.Context, study abi.Digest, change func(*Folder) error) error {
	f, err := s.Lock(ctx, study)
	if err != nil {
		return err
	}
	defer f.Unlock()
	return change(f)
}

// Studies returns the digests of the studies that have a folder.
func (s *Store) Studies() ([]abi.Digest, error) {
	entries, err := os.ReadDir(s.root)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrStore, err)
	}
	var list []abi.Digest
	for _, e := range entries {
		if b, err := hex.DecodeString(e.Name()); err == nil && len(b) == len(abi.Digest{}) {
			list = append(list, abi.Digest(b))
		}
	}
	return list, nil
}

// eraseExpired removes the keys of the studies that ended more than [retention] before now.
func (s *Store) eraseExpired(ctx context.Context, now time.Time) error {
	list, err := s.Studies()
	if err != nil {
		return err
	}
	for _, study := range list {
		var expires time.Time
		found, err := s.peek(study, expiryFile, &expires)
		if found && now.After(expires) {
			err = s.update(ctx, study, (*Folder).eraseKeys)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// peek is [Folder.ReadJSON] without the lock, which another process may hold for a long step.
func (s *Store) peek(study abi.Digest, name string, v any) (bool, error) {
	return (&Folder{store: s, name: hex.EncodeToString(study[:])}).ReadJSON(name, v)
}

// A Folder is a locked directory of a [Store]. Each change is atomic, and is on disk when its
// method returns.
type Folder struct {
	store *Store
	name  string
	lock  *lockedfile.File
}

// Unlock releases the folder, which must not be used afterwards. Further calls do nothing.
func (f *Folder) Unlock() {
	if f.lock != nil {
		_ = f.lock.Close() // nothing was written to it
		f.lock = nil
	}
}

// Read returns the content of a file, or an error that wraps [fs.ErrNotExist].
func (f *Folder) Read(name string) ([]byte, error) {
	return f.store.files.Read(f.name + "/" + name)
}

// Write replaces the content of a file.
func (f *Folder) Write(name string, data []byte) error {
	if err := f.store.files.Write(f.name+"/"+name, data); err != nil {
		return err
	}
	return f.sync()
}

// Remove deletes a file if it exists.
func (f *Folder) Remove(name string) error {
	if err := f.store.files.Remove(f.name + "/" + name); err != nil {
		return err
	}
	return f.sync()
}

// ReadJSON decodes a file into v, and reports whether it succeeded. A missing file is no error.
func (f *Folder) ReadJSON(name string, v any) (found bool, err error) {
	data, err := f.Read(name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if err := json.Unmarshal(data, v); err != nil {
		return false, fmt.Errorf("%w: %s is corrupt: %w", client.ErrStore, f.path(name), err)
	}
	return true, nil
}

// WriteJSON replaces the content of a file with the encoding of v.
func (f *Folder) WriteJSON(name string, v any) error {
	data, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("encode %s: %w", f.path(name), err)
	}
	return f.Write(name, append(data, '\n'))
}

// Expire records the end of the folder's study. Any session erases the files named *.key once that
// is 30 days past. Call it before writing such a file.
func (f *Folder) Expire(ends time.Time) error {
	return f.WriteJSON(expiryFile, ends.Add(retention))
}

func (f *Folder) eraseKeys() error {
	err := f.removeIf(func(name string) bool { return strings.HasSuffix(name, keySuffix) })
	if err != nil {
		return err
	}
	return f.Remove(expiryFile)
}

func (f *Folder) path(name string) string { return filepath.Join(f.store.root, f.name, name) }

// recover finishes the work of a process that was killed while it held the lock. A temporary file
// could hold a key or a share, and a rename must be on disk before anything relies on it.
func (f *Folder) recover() error {
	temporary := func(name string) bool { return strings.HasPrefix(name, atomicfile.TempPrefix) }
	if err := f.removeIf(temporary); err != nil {
		return err
	}
	return atomicfile.SyncDir(f.path(""))
}

func (f *Folder) removeIf(matches func(name string) bool) error {
	entries, err := os.ReadDir(f.path(""))
	if err != nil {
		return fmt.Errorf("%w: %w", client.ErrStore, err)
	}
	for _, e := range entries {
		if !matches(e.Name()) {
			continue
		}
		if err := os.Remove(f.path(e.Name())); err != nil {
			return fmt.Errorf("%w: %w", client.ErrStore, err)
		}
	}
	return nil
}

// sync makes the folder's names durable, and the folder itself, which may be new.
func (f *Folder) sync() error {
	return errors.Join(atomicfile.SyncDir(f.path("")), atomicfile.SyncDir(f.store.root),
		atomicfile.SyncDir(filepath.Dir(f.store.root)))
}
