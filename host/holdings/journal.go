package holdings

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

const (
	fileName = "holdings"
	tempName = "holdings.tmp"
	// batchMax bounds the records that one fsync makes durable: what a crash can tear.
	batchMax = 256
)

// RecordsMaxDefault is how many records the file has before it is written anew: 64 MiB.
const RecordsMaxDefault = 1 << 20

// Event records that one blob was added or removed.
type Event struct {
	Blob abi.Digest
	Why  Why
	At   attest.Moment
}

// Config configures a [Journal]. Dir, FS and Now are required.
type Config struct {
	// Dir is an existing directory in which the journal has its file.
	Dir string
	FS  blob.FS
	// Now is the time that a new journal begins at.
	Now attest.Moment
	// RecordsMax is how many records the file may have before it is written anew; an eighth
	// of it is how many stays that ended are then kept. 0 means [RecordsMaxDefault].
	RecordsMax int64
	// Fail, if not nil, is told of a failed fsync, once; it returns the error to go on with.
	Fail func(doing string, err error) error
}

// stay is a time during which a blob was here; cameWhy and wentWhy say why, and wentWhy is 0
// while it lasts.
type stay struct {
	came, went       attest.Moment
	cameWhy, wentWhy Why
}

// batch is what the next fsync will make durable. err is set before done is closed.
type batch struct {
	events []Event
	done   chan struct{}
	err    error
}

// Journal is the custody journal of one node. It is safe for concurrent use.
type Journal struct {
	cfg Config

	mu    sync.Mutex
	stays map[abi.Digest][]stay
	since attest.Moment
	// waiting is the batch that still takes events; writing tells whether somebody writes.
	waiting *batch
	writing bool
	idle    *sync.Cond
	failure error

	// The rest belongs to whoever writes: the open file, its records, and with how many it is
	// written anew.
	file          blob.File
	records, full int64
}

// Open opens or creates the journal in a directory. It returns [ErrFormat] if the file is not a
// journal.
func Open(cfg Config) (*Journal, error) {
	if cfg.RecordsMax == 0 {
		cfg.RecordsMax = RecordsMaxDefault
	}
	j := &Journal{cfg: cfg, stays: make(map[abi.Digest][]stay), since: cfg.Now}
	j.idle = sync.NewCond(&j.mu)
	f, err := cfg.FS.OpenWrite(j.path(fileName))
	if errors.Is(err, fs.ErrNotExist) {
		return j, j.rewrite()
	}
	if err != nil {
		return nil, fmt.Errorf("open custody journal: %w", err)
	}
	j.file, j.full = f, cfg.RecordsMax
	sound, err := j.load(f)
	if err == nil && !sound {
		err = j.rewrite()
	}
	if err != nil {
		return nil, errors.Join(err, j.closeFile())
	}
	return j, nil
}

func (j *Journal) closeFile() error {
	if j.file == nil {
		return nil
	}
	f := j.file
	j.file = nil
	return f.Close()
}

func (j *Journal) path(name string) string { return filepath.Join(j.cfg.Dir, name) }

// load reads the file and reports whether every record in it is sound. A crash tears the
// records of the last batch at most, which nobody was told to be durable; what is damaged
// before that was lost.
func (j *Journal) load(f blob.File) (bool, error) {
	r := bufio.NewReaderSize(io.NewSectionReader(f, 0, 1<<62), 1<<16)
	b := make([]byte, recordBytes)
	if _, err := io.ReadFull(r, b); err != nil {
		return false, fmt.Errorf("%w: %w", ErrFormat, err)
	}
	since, ok := parseHeader(b)
	if !ok {
		return false, fmt.Errorf("%w: %s; move it away", ErrFormat, j.path(fileName))
	}
	j.since = since
	var firstBad int64
	for {
		_, err := io.ReadFull(r, b)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
			return false, fmt.Errorf("read custody journal: %w", err)
		}
		j.records++
		e, ok := parseRecord(b, j.records)
		if err == nil && ok {
			j.apply(e)
		} else if firstBad == 0 {
			firstBad = j.records
		}
		if err != nil {
			break
		}
	}
	if firstBad != 0 && firstBad <= j.records-batchMax {
		j.since = j.cfg.Now
	}
	return firstBad == 0, nil
}

// apply notes an event. A blob that comes twice came the first time; one that is not here
// cannot go.
func (j *Journal) apply(e Event) {
	list := j.stays[e.Blob]
	n := len(list)
	here := n > 0 && list[n-1].wentWhy == 0
	switch {
	case e.Why.went() && here:
		list[n-1].went, list[n-1].wentWhy = e.At, e.Why
	case !e.Why.went() && !here:
		j.stays[e.Blob] = append(list, stay{came: e.At, cameWhy: e.Why})
	}
}

// Add records events, in order, and returns when they are on stable storage. It returns
// [ErrFailed] when that cannot be known any more; after another error nothing was recorded.
func (j *Journal) Add(events ...Event) error {
	for part := range slices.Chunk(events, batchMax) {
		if err := j.add(part); err != nil {
			return err
		}
	}
	return nil
}

func (j *Journal) add(events []Event) error {
	j.mu.Lock()
	for j.waiting != nil && len(j.waiting.events)+len(events) > batchMax && j.failure == nil {
		j.idle.Wait()
	}
	if j.failure != nil {
		defer j.mu.Unlock()
		return j.failure
	}
	if j.waiting == nil {
		j.waiting = &batch{done: make(chan struct{})}
	}
	b := j.waiting
	b.events = append(b.events, events...)
	if !j.writing {
		j.writing = true
		go j.write()
	}
	j.mu.Unlock()
	<-b.done
	return b.err
}

// write makes waiting batches durable, one after the other, until none waits.
func (j *Journal) write() {
	j.mu.Lock()
	defer j.mu.Unlock()
	for j.waiting != nil {
		b := j.waiting
		j.waiting = nil
		j.idle.Broadcast()
		j.mu.Unlock()
		b.err = j.append(b.events)
		j.mu.Lock()
		if b.err == nil {
			for _, e := range b.events {
				j.apply(e)
			}
		}
		if errors.Is(b.err, ErrFailed) {
			j.failure = b.err
		}
		close(b.done)
		if b.err == nil && j.records >= j.full {
			j.full += batchMax // when the next try is due, should this one come to nothing
			if err := j.shorten(); errors.Is(err, ErrFailed) {
				j.failure = err
			}
		}
	}
	j.writing = false
	j.idle.Broadcast()
}

func (j *Journal) append(events []Event) error {
	if err := j.Err(); err != nil {
		return err
	}
	var b []byte
	for i, e := range events {
		b = appendRecord(b, e, j.records+1+int64(i))
	}
	if _, err := j.file.WriteAt(b, (j.records+1)*recordBytes); err != nil {
		return fmt.Errorf("write custody journal: %w", err)
	}
	if err := j.file.Sync(); err != nil {
		return j.failed("sync custody journal", err)
	}
	j.records += int64(len(events))
	return nil
}

func (j *Journal) failed(doing string, err error) error {
	if j.cfg.Fail != nil {
		err = j.cfg.Fail(doing, err)
	}
	return fmt.Errorf("%w: %s: %w", ErrFailed, doing, err)
}

// shorten drops the oldest of the stays that ended and writes the file anew. The caller holds
// mu and is the one who writes.
func (j *Journal) shorten() error {
	var ended []int64
	for _, list := range j.stays {
		for _, s := range list {
			if s.wentWhy != 0 {
				ended = append(ended, s.went.ClockMS)
			}
		}
	}
	if excess := len(ended) - int(j.cfg.RecordsMax/8); excess > 0 {
		slices.Sort(ended)
		j.drop(ended[excess-1])
	}
	return j.rewrite()
}

// drop forgets the stays that ended at a time of the node's clock or before.
func (j *Journal) drop(untilMS int64) {
	for d, list := range j.stays {
		list = slices.DeleteFunc(list, func(s stay) bool {
			old := s.wentWhy != 0 && s.went.ClockMS <= untilMS
			if old {
				j.since.LogMS = max(j.since.LogMS, s.went.LogMS)
				j.since.ClockMS = max(j.since.ClockMS, s.went.ClockMS)
			}
			return old
		})
		if len(list) == 0 {
			delete(j.stays, d)
		} else {
			j.stays[d] = slices.Clip(list)
		}
	}
}

// rewrite puts a new file with all that is known in the place of the old one. It needs to be
// the only writer. Before the old file is given up an error leaves everything as it was.
func (j *Journal) rewrite() error {
	b, records := j.encode()
	if err := j.writeTemp(b); err != nil {
		return err
	}
	// Not every system lets go of the name of an open file.
	if err := j.closeFile(); err != nil {
		return j.failed("close custody journal", err)
	}
	if err := j.cfg.FS.Rename(j.path(tempName), j.path(fileName)); err != nil {
		return j.failed("rename custody journal", err)
	}
	if err := j.cfg.FS.SyncDir(j.cfg.Dir); err != nil {
		return j.failed("sync directory", err)
	}
	f, err := j.cfg.FS.OpenWrite(j.path(fileName))
	if err != nil {
		return j.failed("open custody journal", err)
	}
	j.file, j.records = f, records
	j.full = max(j.cfg.RecordsMax, 2*records)
	return nil
}

func (j *Journal) writeTemp(b []byte) error {
	temp := j.path(tempName)
	if err := j.cfg.FS.Remove(temp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove old custody journal: %w", err)
	}
	f, err := j.cfg.FS.Create(temp)
	if err != nil {
		return fmt.Errorf("create custody journal: %w", err)
	}
	if _, err := f.WriteAt(b, 0); err != nil {
		return errors.Join(fmt.Errorf("write custody journal: %w", err), f.Close())
	}
	if err := f.Sync(); err != nil {
		return errors.Join(j.failed("sync custody journal", err), f.Close())
	}
	return f.Close()
}

// encode returns the whole file, sorted by digest, and the number of its records.
func (j *Journal) encode() ([]byte, int64) {
	var events []Event
	for d, list := range j.stays {
		for _, s := range list {
			events = append(events, Event{Blob: d, Why: s.cameWhy, At: s.came})
			if s.wentWhy != 0 {
				events = append(events, Event{Blob: d, Why: s.wentWhy, At: s.went})
			}
		}
	}
	// The events of one blob stay in their order, whatever the clock did.
	slices.SortStableFunc(events, func(a, b Event) int {
		return slices.Compare(a.Blob[:], b.Blob[:])
	})
	b := header(j.since)
	for i, e := range events {
		b = appendRecord(b, e, int64(i)+1)
	}
	return b, int64(len(events))
}

// Stays returns the times during which the blob was here, in order: the newest
// attest.StaysMax of them, and how many were before.
func (j *Journal) Stays(d abi.Digest) (list []attest.Stay, omitted int64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	stays := j.stays[d]
	if n := len(stays) - attest.StaysMax; n > 0 {
		stays, omitted = stays[n:], int64(n)
	}
	for _, s := range stays {
		list = append(list, attest.Stay{
			Came: attest.Change{Moment: s.came, Why: s.cameWhy.String()},
			Went: attest.Change{Moment: s.went, Why: s.wentWhy.String()},
		})
	}
	return list, omitted
}

// Has reports whether a blob is here as far as the journal knows.
func (j *Journal) Has(d abi.Digest) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	list := j.stays[d]
	return len(list) > 0 && list[len(list)-1].wentWhy == 0
}

// Since returns the moment from which on no stay is missing.
func (j *Journal) Since() attest.Moment {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.since
}

// Present lists the blobs that are here as far as the journal knows, those that came first at
// the front; equal ones are sorted by digest.
func (j *Journal) Present() []abi.Digest {
	j.mu.Lock()
	defer j.mu.Unlock()
	var here []Event
	for d, list := range j.stays {
		if last := list[len(list)-1]; last.wentWhy == 0 {
			here = append(here, Event{Blob: d, At: last.came})
		}
	}
	slices.SortFunc(here, func(a, b Event) int {
		return cmp.Or(cmp.Compare(a.At.ClockMS, b.At.ClockMS),
			slices.Compare(a.Blob[:], b.Blob[:]))
	})
	digests := make([]abi.Digest, len(here))
	for i, e := range here {
		digests[i] = e.Blob
	}
	return digests
}

// Err returns nil, or an error that wraps [ErrFailed].
func (j *Journal) Err() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.failure
}

// Close waits for events under way and closes the file. [Journal.Add] returns [ErrFailed] from then
// on; records already loaded can still be queried. It may be called more than once.
func (j *Journal) Close() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	for j.writing {
		j.idle.Wait()
	}
	if j.failure == nil {
		j.failure = fmt.Errorf("%w: it is closed", ErrFailed)
	}
	return j.closeFile()
}
