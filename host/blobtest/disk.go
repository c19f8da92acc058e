package blobtest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/host/blob"
)

// ErrDead is returned by every operation after the process or the machine ended.
var ErrDead = errors.New("the process that used this disk has ended")

// pageBytes is what a disk writes at once.
const pageBytes = 4096

// inode is a file's content. synced is what is on stable storage.
type inode struct{ data, synced []byte }

// change is a change of names that is not on stable storage yet. from is empty for a new file
// or directory, to for a removal.
type change struct {
	from, to string
	node     *inode
	dir      bool
}

// names are files and directories by path.
type names struct {
	files map[string]*inode
	dirs  map[string]bool
}

func (n names) clone() names { return names{maps.Clone(n.files), maps.Clone(n.dirs)} }

func (n names) apply(c change) {
	switch {
	case c.dir:
		n.dirs[c.to] = true
	case c.to == "":
		delete(n.files, c.from)
	default:
		delete(n.files, c.from)
		n.files[c.to] = c.node
	}
}

// Disk is a file system in memory that implements [blob.FS]. It is safe for concurrent use. The
// exported fields may be changed while the disk is not in use.
type Disk struct {
	// FreeBytes is the answer to the question for free space; 0 means plenty.
	FreeBytes int64
	// SyncErr, if not nil, is returned by every sync of a file.
	SyncErr error
	// WriteErr, if not nil, is returned by every write to a file.
	WriteErr error

	mu      sync.Mutex
	seen    names
	durable names
	pending []change
	changes int
	limit   int
	dead    bool
}

var _ blob.FS = (*Disk)(nil)

// New returns an empty disk.
func New() *Disk {
	empty := names{make(map[string]*inode), map[string]bool{".": true, "/": true}}
	return &Disk{seen: empty, durable: empty.clone(), limit: math.MaxInt}
}

// DieAfter makes the disk dead after that many more changes. A write, a sync and a change of
// a name count one each.
func (d *Disk) DieAfter(changes int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.changes, d.limit = 0, changes
}

// Changes counts the changes since [Disk.DieAfter], or since the disk is there.
func (d *Disk) Changes() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.changes
}

// Kill ends the process that uses the disk and returns the disk that the next one finds.
func (d *Disk) Kill() *Disk { return d.restart(func(int) int { return -1 }) }

// PowerLoss ends the machine and returns the disk that it finds when it starts again. random
// decides which of the unsynced changes survived; it returns a number below its argument.
func (d *Disk) PowerLoss(random func(n int) int) *Disk { return d.restart(random) }

// restart copies what survived; random returning a negative number stands for all.
func (d *Disk) restart(random func(n int) int) *Disk {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.dead = true
	next := New()
	survived := random(len(d.pending) + 1)
	if survived < 0 {
		survived = len(d.pending)
	}
	for _, c := range d.pending[:survived] {
		d.durable.apply(c)
	}
	next.seen.dirs = maps.Clone(d.durable.dirs)
	for _, name := range slices.Sorted(maps.Keys(d.durable.files)) {
		if !d.durable.dirs[filepath.Dir(name)] {
			continue // its directory was never synced
		}
		data := d.durable.files[name].survivor(random)
		next.seen.files[name] = &inode{data: data, synced: bytes.Clone(data)}
	}
	next.durable = next.seen.clone()
	return next
}

// survivor mixes the pages that were synced with those that were not.
func (n *inode) survivor(random func(n int) int) []byte {
	if random(2) < 0 {
		return bytes.Clone(n.data)
	}
	long, short := bytes.Clone(n.data), n.synced
	if random(2) == 0 {
		long = long[:min(len(long), len(short))]
	}
	for at := 0; at < len(long); at += pageBytes {
		if random(2) == 0 {
			page := long[at:min(at+pageBytes, len(long))]
			clear(page)
			if at < len(short) {
				copy(page, short[at:])
			}
		}
	}
	return long
}

// Damage silently flips one bit of a file, as a failing disk does.
func (d *Disk) Damage(name string, offset int) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	n, ok := d.seen.files[filepath.Clean(name)]
	if !ok || offset >= len(n.data) {
		return &fs.PathError{Op: "damage", Path: name, Err: fs.ErrNotExist}
	}
	n.data[offset] ^= 1
	n.synced = bytes.Clone(n.data)
	return nil
}

// Files lists the paths of all files, sorted.
func (d *Disk) Files() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Sorted(maps.Keys(d.seen.files))
}

// step counts a change, or refuses it. The caller holds mu.
func (d *Disk) step() error {
	if d.dead || d.changes >= d.limit {
		d.dead = true
		return ErrDead
	}
	d.changes++
	return nil
}

func (d *Disk) alter(c change) {
	d.seen.apply(c)
	d.pending = append(d.pending, c)
}

// MkdirAll implements [blob.FS].
func (d *Disk) MkdirAll(dir string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	dir = filepath.Clean(dir)
	if d.seen.dirs[dir] {
		return nil
	}
	if err := d.step(); err != nil {
		return err
	}
	var missing []string
	for at := dir; !d.seen.dirs[at]; at = filepath.Dir(at) {
		missing = append(missing, at)
	}
	for _, at := range slices.Backward(missing) {
		d.alter(change{to: at, dir: true})
	}
	return nil
}

// Create implements [blob.FS].
func (d *Disk) Create(name string) (blob.File, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	name = filepath.Clean(name)
	if _, ok := d.seen.files[name]; ok {
		return nil, &fs.PathError{Op: "create", Path: name, Err: fs.ErrExist}
	}
	if !d.seen.dirs[filepath.Dir(name)] {
		return nil, &fs.PathError{Op: "create", Path: name, Err: fs.ErrNotExist}
	}
	if err := d.step(); err != nil {
		return nil, err
	}
	n := &inode{}
	d.alter(change{to: name, node: n})
	return &file{d, n}, nil
}

// OpenWrite implements [blob.FS].
func (d *Disk) OpenWrite(name string) (blob.File, error) { return d.Open(name) }

// Open implements [blob.FS].
func (d *Disk) Open(name string) (blob.File, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	n, ok := d.seen.files[filepath.Clean(name)]
	switch {
	case d.dead:
		return nil, ErrDead
	case !ok:
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return &file{d, n}, nil
}

// Rename implements [blob.FS].
func (d *Disk) Rename(from, to string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	from, to = filepath.Clean(from), filepath.Clean(to)
	n, ok := d.seen.files[from]
	if !ok || !d.seen.dirs[filepath.Dir(to)] {
		return &fs.PathError{Op: "rename", Path: from, Err: fs.ErrNotExist}
	}
	if err := d.step(); err != nil {
		return err
	}
	d.alter(change{from: from, to: to, node: n})
	return nil
}

// Remove implements [blob.FS].
func (d *Disk) Remove(name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	name = filepath.Clean(name)
	if _, ok := d.seen.files[name]; !ok {
		return &fs.PathError{Op: "remove", Path: name, Err: fs.ErrNotExist}
	}
	if err := d.step(); err != nil {
		return err
	}
	d.alter(change{from: name})
	return nil
}

// ReadDir implements [blob.FS].
func (d *Disk) ReadDir(dir string) ([]fs.DirEntry, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	dir = filepath.Clean(dir)
	if d.dead {
		return nil, ErrDead
	}
	if !d.seen.dirs[dir] {
		return nil, &fs.PathError{Op: "read", Path: dir, Err: fs.ErrNotExist}
	}
	var list []fs.DirEntry
	for name, n := range d.seen.files {
		if filepath.Dir(name) == dir {
			list = append(list, entry{name: filepath.Base(name), size: int64(len(n.data))})
		}
	}
	for name := range d.seen.dirs {
		if name != dir && filepath.Dir(name) == dir {
			list = append(list, entry{name: filepath.Base(name), dir: true})
		}
	}
	slices.SortFunc(list, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return list, nil
}

// SyncDir implements [blob.FS].
func (d *Disk) SyncDir(dir string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.step(); err != nil {
		return err
	}
	dir = filepath.Clean(dir)
	d.pending = slices.DeleteFunc(d.pending, func(c change) bool {
		here := (c.from != "" && filepath.Dir(c.from) == dir) ||
			(c.to != "" && filepath.Dir(c.to) == dir)
		if here {
			d.durable.apply(c)
		}
		return here
	})
	return nil
}

// Free implements [blob.FS].
func (d *Disk) Free(string) (int64, error) {
	if d.FreeBytes != 0 {
		return d.FreeBytes, nil
	}
	return math.MaxInt64 / 2, nil
}

type file struct {
	disk *Disk
	node *inode
}

// ReadAt implements io.ReaderAt.
func (f *file) ReadAt(b []byte, off int64) (int, error) {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	if f.disk.dead {
		return 0, ErrDead
	}
	if off >= int64(len(f.node.data)) {
		return 0, io.EOF
	}
	n := copy(b, f.node.data[off:])
	if n < len(b) {
		return n, io.EOF
	}
	return n, nil
}

// WriteAt implements io.WriterAt.
func (f *file) WriteAt(b []byte, off int64) (int, error) {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	if f.disk.WriteErr != nil {
		return 0, fmt.Errorf("write: %w", f.disk.WriteErr)
	}
	if err := f.disk.step(); err != nil {
		return 0, err
	}
	if end := int(off) + len(b); end > len(f.node.data) {
		f.node.data = append(f.node.data, make([]byte, end-len(f.node.data))...)
	}
	return copy(f.node.data[off:], b), nil
}

// Sync implements [blob.File].
func (f *file) Sync() error {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	if f.disk.SyncErr != nil {
		return fmt.Errorf("sync: %w", f.disk.SyncErr)
	}
	if err := f.disk.step(); err != nil {
		return err
	}
	f.node.synced = bytes.Clone(f.node.data)
	return nil
}

// Close implements io.Closer.
func (f *file) Close() error { return nil }

type entry struct {
	name string
	size int64
	dir  bool
}

// Name implements fs.DirEntry.
func (e entry) Name() string { return e.name }

// IsDir implements fs.DirEntry.
func (e entry) IsDir() bool { return e.dir }

// Type implements fs.DirEntry.
func (e entry) Type() fs.FileMode { return e.Mode().Type() }

// Info implements fs.DirEntry.
func (e entry) Info() (fs.FileInfo, error) { return e, nil }

// Size implements fs.FileInfo.
func (e entry) Size() int64 { return e.size }

// Mode implements fs.FileInfo.
func (e entry) Mode() fs.FileMode {
	if e.dir {
		return fs.ModeDir | 0o700
	}
	return 0o600
}

// ModTime implements fs.FileInfo.
func (e entry) ModTime() time.Time { return time.Time{} }

// Sys implements fs.FileInfo.
func (e entry) Sys() any { return nil }
