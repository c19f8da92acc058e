package disk

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// cacheTime is how long the kernel may remember names and attributes. Nobody else changes
// them.
const cacheTime = time.Hour

// unmountTries and unmountPause bound the waiting for the last user of a disk.
const (
	unmountTries = 200
	unmountPause = 10 * time.Millisecond
)

// Counts are how often a disk did what; a test that wants a fault asks whether it struck.
type Counts struct {
	// Changes are writes, fsyncs, and changes of names and sizes that were asked for.
	Changes int
	// Syncs are those fsyncs among them that succeeded, SyncsFailed those that did not.
	Syncs, SyncsFailed int
	// Full are changes that were refused for lack of space.
	Full int
	// Stalled are changes that had to wait.
	Stalled int
	// PagesLost were written and gone, or torn, after the power went; NamesLost are changes of
	// names that were undone.
	PagesLost, NamesLost int
}

// Disk is a mounted disk. Its methods are safe for concurrent use, but for Unplug, Plug and
// Close, which one goroutine calls.
type Disk struct {
	dir    string
	now    func() time.Time
	server *fuse.Server

	mu   sync.Mutex
	root *file
	// renames are the changes of names that are not safe yet, in their order.
	renames []rename
	inodes  uint64
	used    int64 // pages
	// capacity is in pages.
	capacity  int64
	failSyncs bool
	lying     bool
	unplugged bool
	counts    Counts
	// stalled is not nil while changes wait; it is closed when they go on.
	stalled chan struct{}
	// stallAt is the number of the change that stalls the disk, 0 for none, and cut is closed
	// when it does.
	stallAt int
	cut     chan struct{}
}

// rename is one change of names, as what they meant before.
type rename []entry

// entry is a name in a directory and what it means; nil for nothing.
type entry struct {
	dir  *file
	name string
	file *file
}

func (e entry) set() {
	if e.file == nil {
		delete(e.dir.entries, e.name)
		return
	}
	e.dir.entries[e.name] = e.file
}

// Mount mounts an empty disk on a directory that exists. now is the clock of its files'
// times. The caller closes the disk.
func Mount(dir string, now func() time.Time) (*Disk, error) {
	d := &Disk{dir: dir, now: now, capacity: math.MaxInt32}
	d.root = d.newFile(syscall.S_IFDIR|0o700, 0, 0)
	d.root.links = 1
	return d, d.mount()
}

func (d *Disk) mount() error {
	forLong := cacheTime
	server, err := fs.Mount(d.dir, &node{disk: d, file: d.root}, &fs.Options{
		MountOptions: fuse.MountOptions{
			FsName: "faulty", Name: "faulty", DirectMountStrict: true, DisableXAttrs: true,
			ExplicitDataCacheControl: true, MaxWrite: 1 << 20,
		},
		EntryTimeout: &forLong, AttrTimeout: &forLong,
		RootStableAttr: &fs.StableAttr{Ino: d.root.ino, Gen: 1},
	})
	if err != nil {
		return fmt.Errorf("mount %s: %w", d.dir, err)
	}
	d.server = server
	return nil
}

// Dir returns where the disk is mounted.
func (d *Disk) Dir() string { return d.dir }

// Counts returns how often what happened so far.
func (d *Disk) Counts() Counts {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.counts
}

// FailSyncs makes every fsync fail, or none. What a failed one was about is not on stable
// storage, although later ones succeed.
func (d *Disk) FailSyncs(on bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.failSyncs = on
}

// Lie makes fsyncs succeed without effect, or ends that. No program can bear such a disk: a
// test that does not fail on it finds nothing.
func (d *Disk) Lie(on bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.lying = on
}

// SetFree makes the disk one that has so many bytes left, rounded down to pages. A negative
// number ends the shortage.
func (d *Disk) SetFree(bytes int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.capacity = math.MaxInt32; bytes >= 0 {
		d.capacity = d.used + bytes/pageBytes
	}
}

// Stall holds up every change until Resume: writes, fsyncs, names, sizes. Reads go on.
func (d *Disk) Stall() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stall()
}

func (d *Disk) stall() {
	if d.stalled == nil {
		d.stalled = make(chan struct{})
	}
}

// StallAfter stalls the disk before its n-th change from now, and closes the channel when it
// does.
func (d *Disk) StallAfter(n int) <-chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stallAt, d.cut = d.counts.Changes+n, make(chan struct{})
	return d.cut
}

// Resume lets changes go on.
func (d *Disk) Resume() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stallAt = 0
	if d.stalled != nil {
		close(d.stalled)
		d.stalled = nil
	}
}

// Unplug fails every change from now on, those that wait included. Whoever worked on the disk
// has to end before [Disk.Plug], and must have been killed before this, so that it sees none
// of these errors.
func (d *Disk) Unplug() {
	d.mu.Lock()
	d.unplugged = true
	d.mu.Unlock()
	d.Resume()
}

// Plug mounts an unplugged disk again, with what its stable storage has. Each change that was
// not safe is there or not, as pick chooses, which returns a number from 0 to below n: changes
// of names up to one of them, pages independently of each other, a page up to one of its
// sectors.
func (d *Disk) Plug(pick func(n int) int) error {
	if !d.unplugged {
		return ErrPlugged
	}
	if err := d.unmount(); err != nil {
		return err
	}
	d.mu.Lock()
	safe := pick(len(d.renames) + 1)
	for _, r := range slices.Backward(d.renames[safe:]) {
		for _, e := range slices.Backward(r) {
			e.set()
		}
		d.counts.NamesLost++
	}
	d.renames = nil
	d.used = 0
	d.settle(d.root, pick, map[*file]bool{})
	d.unplugged, d.failSyncs = false, false
	d.mu.Unlock()
	return d.mount()
}

// settle returns a file, and what is below it, to what is on stable storage.
func (d *Disk) settle(f *file, pick func(n int) int, seen map[*file]bool) {
	if seen[f] {
		f.links++
		return
	}
	seen[f], f.links = true, 1
	d.counts.PagesLost += f.lose(pick)
	d.used += int64(len(f.pages))
	for _, name := range f.names() {
		d.settle(f.entries[name], pick, seen)
	}
}

// Close unmounts the disk; what was on it is gone. Nobody may work on it any more.
func (d *Disk) Close() error {
	d.Unplug()
	return d.unmount()
}

// unmount waits for what a killed process had started: it dies a moment later.
func (d *Disk) unmount() error {
	err := d.server.Unmount()
	for range unmountTries {
		if err == nil {
			return nil
		}
		<-time.After(unmountPause)
		err = d.server.Unmount()
	}
	return fmt.Errorf("unmount %s: %w", d.dir, err)
}

// begin is called before each change. It waits while the disk is stalled, and refuses when it
// is unplugged. If it returns 0, the caller holds the lock.
func (d *Disk) begin() syscall.Errno {
	d.mu.Lock()
	d.counts.Changes++
	if d.stallAt != 0 && d.counts.Changes >= d.stallAt {
		d.stallAt = 0
		d.stall()
		close(d.cut)
	}
	if d.stalled != nil {
		d.counts.Stalled++
	}
	for d.stalled != nil {
		goesOn := d.stalled
		d.mu.Unlock()
		<-goesOn
		d.mu.Lock()
	}
	if d.unplugged {
		d.mu.Unlock()
		return syscall.EIO
	}
	return 0
}

func (d *Disk) newFile(mode, uid, gid uint32) *file {
	d.inodes++
	f := &file{
		ino: d.inodes, mode: mode, uid: uid, gid: gid, mtime: d.now().UnixNano(),
		pages: map[int64]*page{}, stable: map[int64]*page{}, missed: map[int64]*page{},
	}
	if f.isDir() {
		f.entries = map[string]*file{}
	}
	return f
}

// write stores data and returns how much of it there was room for.
func (d *Disk) write(f *file, data []byte, off int64) int {
	done := 0
	for done < len(data) {
		at := off + int64(done)
		if f.pages[at/pageBytes] == nil && f.links > 0 {
			if d.used >= d.capacity {
				break
			}
			d.used++
		}
		done += copy(f.change(at / pageBytes)[at%pageBytes:], data[done:])
	}
	if done > 0 {
		f.size = max(f.size, off+int64(done))
		f.mtime = d.now().UnixNano()
	}
	return done
}

// rename changes names, all of them or, after a loss of power, none.
func (d *Disk) rename(changes ...entry) {
	r := make(rename, len(changes))
	for i, c := range changes {
		r[i] = entry{c.dir, c.name, c.dir.entries[c.name]}
		c.set()
		c.dir.mtime = d.now().UnixNano()
	}
	d.renames = append(d.renames, r)
}

// unlink takes a name from a file, which frees its space if it was the last.
func (d *Disk) unlink(f *file) {
	if f.links--; f.links == 0 {
		d.used -= int64(len(f.pages))
	}
}

// syncDir makes the changes of names in a directory safe, and all that came before them.
func (d *Disk) syncDir(dir *file) {
	for i, r := range slices.Backward(d.renames) {
		if slices.ContainsFunc(r, func(e entry) bool { return e.dir == dir }) {
			d.renames = d.renames[i+1:]
			return
		}
	}
}
