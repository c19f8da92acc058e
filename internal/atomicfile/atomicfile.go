// Package atomicfile writes files so that a reader, or a restart after a crash, finds either the
// previous state or the complete new file.
//
// The content goes to a temporary file in the same directory, which is synced and then given its
// name. The directory is synced last, so the file survives a power failure once the call returns.
// A process that is killed can leave the temporary file behind; its name begins with [TempPrefix].
//
// The raft log and the blob store do not use this package, because tests inject faults into their
// file systems.
package atomicfile

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
)

// TempPrefix begins the names of temporary files.
const TempPrefix = ".tmp-"

// Write creates or replaces the file at path. The umask does not apply to mode.
func Write(path string, data []byte, mode fs.FileMode) error {
	return system().replace(tempName(path), path, mode, content(data))
}

// WriteFunc is like [Write] for the content that fill writes. If fill fails, path is unchanged.
func WriteFunc(path string, mode fs.FileMode, fill func(*os.File) error) error {
	return system().replace(tempName(path), path, mode, fill)
}

// WriteVia is like [Write] with the given temporary file, which it removes first. Crashes thus
// leave at most one such file. No other writer may use temp.
func WriteVia(temp, path string, data []byte, mode fs.FileMode) error {
	if err := os.Remove(temp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return system().replace(temp, path, mode, content(data))
}

// WriteCache is like [Write] but does not sync. A power failure can leave the file incomplete, so
// its reader must be able to detect that and rebuild it.
func WriteCache(path string, data []byte, mode fs.FileMode) error {
	d := system()
	d.sync = func(*os.File) error { return nil }
	return d.replace(tempName(path), path, mode, content(data))
}

// Create writes a new file, with mode before the umask. If path exists, the error wraps
// [fs.ErrExist]; of several concurrent callers, exactly one succeeds.
func Create(path string, data []byte, mode fs.FileMode) error {
	return system().create(path, mode, content(data))
}

// Remove deletes a file, and the temporary links to it that an interrupted [Create] left behind.
// Those would keep its content, possibly a secret key, on disk.
func Remove(path string) error { return system().remove(path) }

// MkdirAll is like [os.MkdirAll], and makes the new directories durable.
func MkdirAll(dir string, mode fs.FileMode) error { return system().mkdirAll(dir, mode) }

// SyncDir makes the names in a directory durable, where the file system supports that.
func SyncDir(dir string) error { return system().syncDir(dir) }

// disk holds the system calls that tests observe or replace.
type disk struct {
	sync    func(*os.File) error
	link    func(oldname, newname string) error
	readDir func(name string) ([]fs.DirEntry, error)
}

func system() disk { return disk{sync: (*os.File).Sync, link: os.Link, readDir: os.ReadDir} }

func tempName(path string) string {
	return filepath.Join(filepath.Dir(path), TempPrefix+rand.Text())
}

func content(data []byte) func(*os.File) error {
	return func(f *os.File) error {
		_, err := f.Write(data)
		return err
	}
}

func (d disk) replace(temp, path string, mode fs.FileMode, fill func(*os.File) error) error {
	return d.write(temp, path, mode, os.Rename, func(f *os.File) error {
		// The umask may have removed permissions. File systems without modes reject the call.
		_ = f.Chmod(mode)
		return fill(f)
	})
}

func (d disk) create(path string, mode fs.FileMode, fill func(*os.File) error) error {
	if _, err := os.Lstat(path); err == nil {
		return &fs.PathError{Op: "open", Path: path, Err: fs.ErrExist}
	}
	return d.write(tempName(path), path, mode, d.renameNew, fill)
}

// renameNew is like [os.Rename], but fails if path exists.
func (d disk) renameNew(temp, path string) error {
	err := d.link(temp, path)
	if err == nil {
		// Another process may already have removed the new file with all its links.
		if err := os.Remove(temp); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	if !linksUnsupported(err) {
		return err
	}

	// Without a link the file is briefly empty, which a reader or a crash can expose.
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err = f.Close(); err == nil {
		err = os.Rename(temp, path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// linksUnsupported reports whether a link has failed because the file system has no hard links.
// FAT, shared folders and network file systems each have their own way to say so.
func linksUnsupported(err error) bool {
	const windowsInvalidFunction = syscall.Errno(1)
	if runtime.GOOS == "windows" && errors.Is(err, windowsInvalidFunction) {
		return true
	}

	causes := []error{
		errors.ErrUnsupported, fs.ErrPermission, syscall.EXDEV, syscall.EMLINK, syscall.EINVAL,
	}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

func (d disk) remove(path string) error {
	// The directory must be read first. Temporary names are never reused, so a listed file that still
	// exists has held its inode ever since. In the other order, another process could remove path in
	// between, and a third one get its inode for an unrelated temporary file.
	dir := filepath.Dir(path)
	entries, err := d.readDir(dir)
	if err != nil {
		return err
	}
	file, err := os.Lstat(path)
	if err != nil {
		return err
	}

	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), TempPrefix) {
			continue
		}
		temp, err := entry.Info()
		if err != nil || !os.SameFile(file, temp) {
			continue // another write, which may end meanwhile
		}

		err = os.Remove(filepath.Join(dir, entry.Name()))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return os.Remove(path)
}

func (d disk) write(
	temp, path string, mode fs.FileMode,
	publish func(temp, path string) error, fill func(*os.File) error,
) error {
	f, err := os.OpenFile(temp, os.O_RDWR|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		if e, ok := errors.AsType[*fs.PathError](err); ok {
			e.Path = path // the caller does not know the temporary name
		}
		return err
	}
	if err = fill(f); err == nil {
		err = d.sync(f)
	}
	if closeErr := f.Close(); err == nil {
		err = closeErr
	}
	if err == nil {
		err = publish(temp, path)
	}
	if err != nil {
		_ = os.Remove(temp) // err is the cause to report
		return err
	}
	return d.syncDir(filepath.Dir(path))
}

func (d disk) mkdirAll(dir string, mode fs.FileMode) error {
	var parents []string // of the directories that are missing
	for name := filepath.Clean(dir); name != filepath.Dir(name); name = filepath.Dir(name) {
		if _, err := os.Stat(name); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		parents = append(parents, filepath.Dir(name))
	}
	if err := os.MkdirAll(dir, mode); err != nil {
		return err
	}
	for _, parent := range parents {
		if err := d.syncDir(parent); err != nil {
			return err
		}
	}
	return nil
}

func (d disk) syncDir(dir string) error {
	if runtime.GOOS == "windows" || runtime.GOOS == "js" {
		return nil
	}
	f, err := os.Open(dir)
	if errors.Is(err, fs.ErrPermission) { // a directory can be writable without being readable
		return nil
	}
	if err != nil {
		return err
	}
	if err = d.sync(f); errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		err = nil
	}
	return errors.Join(err, f.Close())
}
