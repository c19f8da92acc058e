package disk

import (
	"maps"
	"slices"
	"syscall"
)

const (
	// pageBytes is the unit that is stored, counted and lost.
	pageBytes = 4096
	// sectorBytes is what a disk writes as a whole or not at all.
	sectorBytes = 512
)

type page [pageBytes]byte

// file is a plain file or a directory. The lock of its disk guards it.
type file struct {
	ino   uint64
	mode  uint32
	uid   uint32
	gid   uint32
	mtime int64 // nanoseconds since 1970

	size int64
	// pages lacks those that nothing was written to. A page that stable also refers to is not
	// written to again, but replaced.
	pages map[int64]*page
	// links counts the names of the file.
	links uint32

	// stable is what stable storage has where it differs: the pages before the first change
	// since the last fsync, nil for those that were not there, and the size.
	stable     map[int64]*page
	stableSize int64
	// missed are pages that an fsync failed to store. Later ones believe that they are stored.
	missed map[int64]*page

	// entries are a directory's; nil for a plain file.
	entries map[string]*file
}

func (f *file) isDir() bool { return f.mode&syscall.S_IFMT == syscall.S_IFDIR }

// change prepares a page for a change: it remembers what is on stable storage, and returns a
// copy that may be written to.
func (f *file) change(i int64) *page {
	old := f.pages[i]
	if _, ok := f.stable[i]; ok && old != nil {
		return old
	}
	if missed, ok := f.missed[i]; ok {
		f.stable[i] = missed
		delete(f.missed, i)
	} else if _, ok := f.stable[i]; !ok {
		f.stable[i] = old
	}
	fresh := new(page)
	if old != nil {
		*fresh = *old
	}
	f.pages[i] = fresh
	return fresh
}

// drop removes a page.
func (f *file) drop(i int64) {
	f.change(i)
	delete(f.pages, i)
}

// truncate sets the size. What lies beyond it is gone, also for a file that grows again.
func (f *file) truncate(size int64) {
	if size < f.size {
		whole := (size + pageBytes - 1) / pageBytes
		for i := range f.pages {
			if i >= whole {
				f.drop(i)
			}
		}
		if rest := size % pageBytes; rest != 0 && f.pages[size/pageBytes] != nil {
			clear(f.change(size / pageBytes)[rest:])
		}
	}
	f.size = size
}

// read copies from an offset and returns how many bytes there were.
func (f *file) read(dest []byte, off int64) int {
	if off >= f.size {
		return 0
	}
	dest = dest[:min(int64(len(dest)), f.size-off)]
	for done := 0; done < len(dest); {
		at := off + int64(done)
		part := dest[done:min(len(dest), done+pageBytes-int(at%pageBytes))]
		if p := f.pages[at/pageBytes]; p != nil {
			copy(part, p[at%pageBytes:])
		} else {
			clear(part)
		}
		done += len(part)
	}
	return len(dest)
}

// sync makes the content safe.
func (f *file) sync() {
	clear(f.stable)
	f.stableSize = f.size
}

// miss is an fsync that failed: nothing became safe, and the next one does not know.
func (f *file) miss() {
	maps.Copy(f.missed, f.stable)
	clear(f.stable)
}

// lose returns the file to what stable storage has, but for pages and sectors that pick
// chooses to have been written in time; it returns how many pages were lost or torn.
func (f *file) lose(pick func(n int) int) int {
	maps.Copy(f.stable, f.missed)
	lost := 0
	for _, i := range slices.Sorted(maps.Keys(f.stable)) {
		old, now := f.stable[i], f.pages[i]
		if old == nil {
			old = new(page)
		}
		kept := 0 // of a page that was cut off: a file is shortened as a whole or not at all
		if now != nil {
			kept = keep(pick)
		}
		if kept == pageBytes {
			continue
		}
		lost++
		if kept > 0 {
			torn := *old
			copy(torn[:kept], now[:kept])
			old = &torn
		}
		f.pages[i] = old
	}
	if f.size != f.stableSize && pick(2) == 0 {
		f.size = f.stableSize
	}
	for i := range f.pages {
		if i*pageBytes >= f.size {
			delete(f.pages, i)
		}
	}
	clear(f.stable)
	clear(f.missed)
	f.stableSize = f.size
	return lost
}

// keep chooses how many bytes of a page were written before the power went: none and all of
// them more often than a part.
func keep(pick func(n int) int) int {
	switch pick(5) {
	case 0, 1:
		return 0
	case 2, 3:
		return pageBytes
	default:
		return sectorBytes * (1 + pick(pageBytes/sectorBytes-1))
	}
}

// names lists a directory in order.
func (f *file) names() []string { return slices.Sorted(maps.Keys(f.entries)) }
