package sim

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/raftstore"
)

var (
	// errFull is what a full disk answers.
	errFull = errors.New("no space left on device")
	// errSync is what a failing fsync answers.
	errSync = errors.New("input/output error")
)

// Times that a disk takes, and how often it takes the longer one.
const (
	syncQuick     = 200 * time.Microsecond
	syncSlow      = 20 * time.Millisecond
	slowPerMille  = 20
	sectorBytes   = 512
	roomBytes     = 1 << 40
	tightBytes    = 1 << 26
	tornBytesLeft = 2 // a torn write leaves one of so many sectors out
	// writeBackMax is how long a write stays in the cache at most.
	writeBackMax = 5 * time.Second
)

// Disk is a simulated disk with a cache in front of it. Processes reach it through [Disk.Attach];
// all other methods act on it from outside. It is safe for concurrent use.
type Disk struct {
	rand  *Rand
	tally *Tally

	mu sync.Mutex
	// owner is the process that has the tables open.
	owner *Process
	// cached and durable are the tables as the system and as the disk have them; writing is
	// what a transaction is making durable. They are nil where there are none.
	cached, durable, writing *image
	files                    directory
	failing                  int
	full, tight              bool
	// stalled is closed when writes go on; nil while they do.
	stalled chan struct{}
	// lazy acknowledges writes that are in the cache only; outages counts the losses of power,
	// after which the system has nothing to write back any more.
	lazy    bool
	outages int
	// rewrite changes a file's content when it gets its last name.
	rewrite func(name string, content []byte) []byte
}

func newDisk(rand *Rand, tally *Tally) *Disk {
	return &Disk{rand: rand, tally: tally, files: newDirectory()}
}

// FailSync makes the next fsync fail.
func (d *Disk) FailSync() { d.with(func() { d.failing = 1 }) }

// Fill takes away the disk's room. With tight, the tables still find room among their own pages,
// and only files cannot be written; else every write fails.
func (d *Disk) Fill(tight bool) { d.with(func() { d.full, d.tight = !tight, true }) }

// Empty makes room again.
func (d *Disk) Empty() { d.with(func() { d.full, d.tight = false, false }) }

// Stall lets writes hang until [Disk.Unstall].
func (d *Disk) Stall() {
	d.with(func() {
		if d.stalled == nil {
			d.stalled = make(chan struct{})
		}
	})
}

// Unstall lets writes go on.
func (d *Disk) Unstall() {
	d.with(func() {
		if d.stalled != nil {
			close(d.stalled)
			d.stalled = nil
		}
	})
}

// Lazy makes the disk lie: from now on a write counts as durable when it is in the cache.
// It is there to show that the simulation notices.
func (d *Disk) Lazy() { d.with(func() { d.lazy = true }) }

// Rewrite has every file pass through fn when it is renamed, from now on. It is there to show
// that the simulation notices.
func (d *Disk) Rewrite(fn func(name string, content []byte) []byte) {
	d.with(func() { d.rewrite = fn })
}

// Wipe replaces the disk by an empty one.
func (d *Disk) Wipe() {
	d.with(func() {
		d.cached, d.durable, d.writing, d.files = nil, nil, nil, newDirectory()
	})
}

func (d *Disk) with(fn func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	fn()
}

// Rot flips one bit of a value or a file that is durable, and says of which; false if there is
// nothing.
func (d *Disk) Rot() (string, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.durable == nil {
		return "", false
	}
	what, ok := "", false
	if d.rand.Chance(300) {
		what, ok = d.files.rot(d.rand)
	}
	if !ok {
		table := raftstore.Table(d.rand.IntN(len(d.durable.tables)))
		if what, ok = d.durable.tables[table].rot(d.rand); !ok {
			return "", false
		}
		what = fmt.Sprintf("table %d, %s", table, what)
		// The cache gives the page up sooner or later.
		if d.cached != nil {
			cached := *d.cached
			cached.tables[table] = cached.tables[table].replaced(d.durable.tables[table])
			d.cached = &cached
		}
	}
	d.tally.strike(FaultRot)
	return what, true
}

// powerOff forgets the cache, and says what was lost.
func (d *Disk) powerOff() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.owner = nil
	d.outages++
	lost := "nothing lost"
	switch {
	case d.writing == nil:
	case d.rand.Chance(500):
		// All of it had reached the disk, and only the answer is missing.
		d.durable = d.writing
	default:
		// Pages of it were written, but nothing that leads to them.
		d.tally.strike(FaultTornWrite)
		lost = "a transaction torn"
	}
	if d.cached != d.durable {
		d.tally.strike(FaultLostWrite)
		lost = "transactions lost"
	}
	d.cached, d.writing = d.durable, nil
	if torn := d.files.powerOff(d.rand, d.tally); torn != "" {
		lost += ", " + torn
	}
	return lost
}

// detach releases the tables of a killed process. What it was writing is in the cache, all of
// it or nothing; the next fsync makes it durable.
func (d *Disk) detach() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.owner = nil
	if d.writing != nil && d.rand.Chance(500) {
		d.cached = d.writing
	}
	d.writing = nil
}

// writeBack makes durable what was in the cache, as the system does in its own time; the lock is
// held.
func (d *Disk) writeBack(cached *image) {
	outages := d.outages
	time.AfterFunc(d.rand.Between(0, writeBackMax), func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.outages == outages && (d.durable == nil || d.durable.number < cached.number) {
			d.durable = cached
		}
	})
}

// FreeBytes returns the room that is left.
func (d *Disk) FreeBytes() (uint64, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.tight {
		return tightBytes, nil
	}
	return roomBytes, nil
}

// Attach gives a process access until it ends.
func (d *Disk) Attach(p *Process) raftstore.Disk { return &mount{d, p} }

// mount is a disk as one process has it.
type mount struct {
	disk    *Disk
	process *Process
}

var _ raftstore.Disk = (*mount)(nil)

// write waits until the disk takes a write, for as long as that takes.
func (m *mount) write() error {
	d := m.disk
	for {
		d.mu.Lock()
		stalled := d.stalled
		d.mu.Unlock()
		if stalled == nil {
			break
		}
		d.tally.strike(FaultStall)
		select {
		case <-stalled:
		case <-m.process.dead:
			return ErrKilled
		}
	}
	took := d.rand.Between(syncQuick/4, syncQuick)
	if d.rand.Chance(slowPerMille) {
		took = d.rand.Between(syncQuick, syncSlow)
	}
	return m.process.wait(took)
}

// trouble returns the error that the next write or fsync ends with; the lock is held.
func (d *Disk) trouble() error {
	switch {
	case d.full:
		d.tally.strike(FaultFull)
		return errFull
	case d.failing > 0:
		d.failing--
		d.tally.strike(FaultSync)
		return errSync
	}
	return nil
}
