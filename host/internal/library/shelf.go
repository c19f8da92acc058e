package library

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/scan"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	"github.com/cerberus-host/cerberus/library"
)

const (
	// PatienceDefault is how long a caller waits for a collection that is being loaded.
	PatienceDefault = 20 * time.Second
	// IdleMin is how long a collection must be unused before it is evicted for another.
	IdleMin = 10 * time.Minute
	// WaitingMax bounds the collections that wait to be loaded.
	WaitingMax = 16
)

// Blobs reads the blobs of the cluster. The returned data has been checked against the digest.
type Blobs interface {
	ReadAll(ctx context.Context, d abi.Digest, limit int64) ([]byte, error)
	ReadRange(ctx context.Context, d abi.Digest, offset int64, limit int) ([]byte, error)
}

// Config configures a [Shelf]. Blobs, Now and MemoryBytesMax are required.
type Config struct {
	Blobs Blobs
	Now   func() time.Time
	// MemoryBytesMax bounds the tables of all collections together.
	MemoryBytesMax int64
	// Patience is how long a caller waits; 0 means [PatienceDefault].
	Patience time.Duration
}

// Shelf is a node's in-memory cache of collections. It is safe for concurrent use.
type Shelf struct {
	cfg   Config
	limit limiter
	// loads lets one collection be loaded at a time, scans as many questions as there are cores.
	loads, scans chan struct{}

	// life ends with Close.
	life context.Context //nolint:containedctx // it is the shelf's own life
	stop context.CancelFunc
	work sync.WaitGroup

	mu sync.Mutex
	// volumes are those in memory and those on their way, by their header's digest.
	volumes map[abi.Digest]*volume
	used    int64
}

// volume is a collection in memory. done is closed when tables or err are set.
type volume struct {
	// read checks the parts against the header and builds the tables.
	read   func() (*library.Tables, error)
	bytes  int64
	done   chan struct{}
	tables *library.Tables
	err    error
	// asked and old are guarded by Shelf.mu: when it was wanted last, and whether a newer one took its
	// place.
	asked time.Time
	old   bool
}

// New returns an empty shelf.
func New(cfg Config) *Shelf {
	cfg.Patience = cmp.Or(cfg.Patience, PatienceDefault)
	s := &Shelf{
		cfg: cfg, loads: make(chan struct{}, 1),
		scans:   make(chan struct{}, runtime.GOMAXPROCS(0)),
		volumes: map[abi.Digest]*volume{},
	}
	s.life, s.stop = context.WithCancel(context.Background())
	return s
}

// Close waits for pending loads. After it the shelf answers nothing.
func (s *Shelf) Close() {
	s.mu.Lock()
	s.stop()
	s.mu.Unlock()
	s.work.Wait()
}

// Header reads the header of a collection. It returns [ErrRefused] for one that is none.
func (s *Shelf) Header(ctx context.Context, digest abi.Digest) (*library.Header, error) {
	text, err := s.cfg.Blobs.ReadAll(ctx, digest, library.HeaderBytesMax)
	if err != nil {
		return nil, fmt.Errorf("read the header: %w", err)
	}
	h, err := library.ParseHeader(string(text))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return h, nil
}

// Ready returns nil when a collection can be asked. It loads one that is not in memory, and returns
// [ErrLoading] if that takes long, [ErrMemory] if there is no room, and [ErrRefused] if its parts
// do not match the header.
func (s *Shelf) Ready(ctx context.Context, digest abi.Digest) error {
	_, err := s.open(ctx, digest)
	return err
}

// Answer multiplies encrypted questions with a table of a collection: that of rows if fetch is set,
// else that of searches. Its errors are those of [Shelf.Ready], and [ErrQuestion].
func (s *Shelf) Answer(
	ctx context.Context, digest abi.Digest, fetch bool, questions [][]byte,
) ([][]byte, error) {
	v, err := s.open(ctx, digest)
	if err != nil {
		return nil, err
	}
	select {
	case s.scans <- struct{}{}:
		defer func() { <-s.scans }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	table := v.tables.Search
	if fetch {
		table = v.tables.Fetch
	}
	if table == nil {
		return nil, fmt.Errorf("%w: a sealed list cannot be searched", ErrQuestion)
	}
	answers, err := table.Answer(ctx, questions...)
	if errors.Is(err, scan.ErrQuestion) {
		return nil, fmt.Errorf("%w: each has %d bytes", ErrQuestion, table.Shape().QuestionBytes())
	}
	return answers, err
}

// Prepare loads a collection in the background, and calls failed if that is not possible.
func (s *Shelf) Prepare(digest abi.Digest, failed func(error)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.life.Err() != nil {
		return
	}
	s.work.Go(func() {
		err := s.Ready(s.life, digest)
		if err != nil && !errors.Is(err, ErrLoading) && s.life.Err() == nil {
			failed(err)
		}
	})
}

// Replaced tells the shelf that a newer collection has the name of this one, which gives way first.
func (s *Shelf) Replaced(digest abi.Digest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if v, ok := s.volumes[digest]; ok {
		v.old = true
	}
}

// Drop takes a collection out of memory.
func (s *Shelf) Drop(digest abi.Digest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropLocked(digest)
}

// Bytes returns the memory of the collections that are loaded or loading.
func (s *Shelf) Bytes() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.used
}

// Held lists the collections that are loaded or loading.
func (s *Shelf) Held() []abi.Digest {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.volumes))
}

func (s *Shelf) dropLocked(digest abi.Digest) {
	if v, ok := s.volumes[digest]; ok {
		delete(s.volumes, digest)
		s.used -= v.bytes
	}
}

// open waits for a collection, and has it loaded if nobody did.
func (s *Shelf) open(ctx context.Context, digest abi.Digest) (*volume, error) {
	s.mu.Lock()
	v, ok := s.volumes[digest]
	s.mu.Unlock()
	if !ok {
		described, err := s.describe(ctx, digest)
		if err != nil {
			return nil, err
		}
		if v, err = s.begin(digest, described); err != nil {
			return nil, err
		}
	}
	patience := time.NewTimer(s.cfg.Patience)
	defer patience.Stop()
	select {
	case <-v.done:
	case <-patience.C:
		return nil, ErrLoading
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	v.asked = s.cfg.Now()
	return v, v.err
}

// describe returns the unloaded volume of a library's or a list's header.
func (s *Shelf) describe(ctx context.Context, digest abi.Digest) (*volume, error) {
	text, err := s.cfg.Blobs.ReadAll(ctx, digest, max(library.HeaderBytesMax, list.HeaderBytesMax))
	if err != nil {
		return nil, fmt.Errorf("read the header: %w", err)
	}
	if list.IsFile(text) {
		return s.describeList(text)
	}
	h, err := library.ParseHeader(string(text))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return &volume{
		read:  func() (*library.Tables, error) { return s.read(h) },
		bytes: h.SearchShape().TableBytes() + h.FetchShape().TableBytes(),
	}, nil
}

// begin makes room for a collection and loads it beside the caller.
func (s *Shelf) begin(digest abi.Digest, v *volume) (*volume, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if v, ok := s.volumes[digest]; ok {
		return v, nil
	}
	if err := s.life.Err(); err != nil {
		return nil, err
	}
	waiting := 0
	for _, v := range s.volumes {
		if v.tables == nil {
			waiting++
		}
	}
	if waiting >= WaitingMax {
		return nil, ErrLoading
	}
	v.done, v.asked = make(chan struct{}), s.cfg.Now()
	if err := s.makeRoomLocked(v.bytes); err != nil {
		return nil, err
	}
	s.volumes[digest] = v
	s.used += v.bytes
	s.work.Go(func() { s.load(digest, v) })
	return v, nil
}

// makeRoomLocked drops what may give way until there is room: first what was replaced, then what
// nobody asked for longest.
func (s *Shelf) makeRoomLocked(bytes int64) error {
	if bytes > s.cfg.MemoryBytesMax {
		return fmt.Errorf("%w: it needs %d bytes, the limit is %d",
			ErrMemory, bytes, s.cfg.MemoryBytesMax)
	}
	var idle []abi.Digest
	free := s.cfg.MemoryBytesMax - s.used
	for d, v := range s.volumes {
		if v.tables != nil && (v.old || s.cfg.Now().Sub(v.asked) >= IdleMin) {
			idle = append(idle, d)
			free += v.bytes
		}
	}
	if bytes > free {
		return fmt.Errorf("%w: it needs %d bytes, and the collections in use leave %d",
			ErrMemory, bytes, free)
	}
	slices.SortFunc(idle, func(a, b abi.Digest) int {
		x, y := s.volumes[a], s.volumes[b]
		if x.old != y.old {
			if x.old {
				return -1
			}
			return 1
		}
		return x.asked.Compare(y.asked)
	})
	for _, d := range idle {
		if s.used+bytes <= s.cfg.MemoryBytesMax {
			break
		}
		s.dropLocked(d)
	}
	return nil
}

// load reads a collection. One that failed is forgotten, so that the next caller tries again.
func (s *Shelf) load(digest abi.Digest, v *volume) {
	s.loads <- struct{}{}
	defer func() { <-s.loads }()
	tables, err := v.read()
	s.mu.Lock()
	defer s.mu.Unlock()
	v.tables, v.err = tables, err
	if err != nil && s.volumes[digest] == v {
		s.dropLocked(digest)
	}
	close(v.done)
}

// read holds the parts of a collection to its header, and returns what questions are answered from.
func (s *Shelf) read(h *library.Header) (*library.Tables, error) {
	if err := s.life.Err(); err != nil {
		return nil, err
	}
	open := func(b library.Blob) (io.ReaderAt, error) { return part{s.life, s.cfg.Blobs, b}, nil }
	if err := s.readRows(h, open); err != nil {
		return nil, refused(err)
	}
	tables, err := library.NewTables(h, open)
	if err != nil {
		return nil, refused(err)
	}
	return tables, nil
}

// refused tells a wrong collection from a blob that cannot be read now.
func refused(err error) error {
	if errors.Is(err, library.ErrFormat) || errors.Is(err, list.ErrFormat) ||
		errors.Is(err, scan.ErrVector) {
		return fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return err
}

// readRows opens every row as a client would.
func (s *Shelf) readRows(h *library.Header, open library.Open) error {
	raw, err := s.cfg.Blobs.ReadAll(s.life, h.Index, library.BlobBytesMax)
	if err != nil {
		return fmt.Errorf("read the index: %w", err)
	}
	index, err := library.ParseIndex(h, raw)
	if err != nil {
		return err
	}
	data, row := make([]byte, h.RowBytes), 0
	for _, b := range h.Blobs()[len(h.Vectors):][:len(h.Texts)] {
		from, err := open(b)
		if err != nil {
			return err
		}
		for at := int64(0); at < b.Bytes; at += int64(h.RowBytes) {
			if _, err := from.ReadAt(data, at); err != nil {
				return fmt.Errorf("read row %d: %w", row, err)
			}
			if _, err := index.Open(row, data); err != nil {
				return err
			}
			row++
		}
	}
	return s.life.Err()
}

// part reads a blob in pieces.
type part struct {
	ctx   context.Context //nolint:containedctx // io.ReaderAt takes none
	blobs Blobs
	blob  library.Blob
}

// ReadAt implements io.ReaderAt.
func (p part) ReadAt(to []byte, offset int64) (int, error) {
	n := 0
	for n < len(to) && offset < p.blob.Bytes {
		data, err := p.blobs.ReadRange(p.ctx, p.blob.Digest, offset, len(to)-n)
		if err != nil {
			return n, err
		}
		if len(data) == 0 {
			return n, fmt.Errorf("%w: the %s %s have fewer than %d bytes", library.ErrFormat, p.blob.What,
				p.blob.Digest, p.blob.Bytes)
		}
		n += copy(to[n:], data)
		offset += int64(len(data))
	}
	if n < len(to) {
		return n, io.EOF
	}
	return n, nil
}
