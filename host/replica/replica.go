package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

// Defaults of a [Config].
const (
	// CacheBytesDefault is the size of the cache for blobs that other nodes hold.
	CacheBytesDefault = 16 << 30
	// GraceDefault is longer than the longest time between the first copy of a blob and the
	// log entry that names it: [CopyTimeoutMax] and the life of a signed request.
	GraceDefault = time.Hour
	// ChunkTimeoutDefault is how long another node may take for 1 MiB before the next one is tried.
	ChunkTimeoutDefault = 10 * time.Second
	// RepairIntervalDefault is the time between repair passes.
	RepairIntervalDefault = time.Minute
	// RepairDelayDefault is how long a node may be away before its copies are replaced.
	RepairDelayDefault = 10 * time.Minute
	// ScrubDefault is how many bytes are read again in a second.
	ScrubDefault = 16 << 20
	// AuditIntervalDefault is the least time between two audits of other holders.
	AuditIntervalDefault = 10 * time.Second
)

// Config configures a [Store]. Fields without a default are required.
type Config struct {
	// Local is this node's own store, and Journal the history of its contents.
	Local   *blob.Store
	Journal *holdings.Journal
	// Directory and Peers connect it with the cluster.
	Directory Directory
	Peers     Peers
	// Self is this node, and Sign signs with its key.
	Self abi.Address
	Sign func(abi.Digest) attest.Signature
	Now  func() time.Time
	Log  *slog.Logger
	// Dir is a directory for plans and progress, on FS.
	Dir string
	FS  blob.FS

	// Cold, if not nil, gets a copy of every blob that this node holds. The copies on the disk may
	// then be evicted.
	Cold Cold

	// CacheBytesMax bounds the copies that this node fetched and does not hold, and those that
	// are in the cold store, too; 0 means [CacheBytesDefault], a negative number none. One blob
	// may be larger.
	CacheBytesMax int64
	// Grace is how long a blob is kept that the log does not know, if an entry that names it
	// may be on its way; 0 means [GraceDefault].
	Grace time.Duration
	// The rest has its default if it is 0: ChunkTimeout, RepairInterval, RepairDelay, and
	// ScrubBytesPerSecond, of which a negative number means that nothing is checked.
	ChunkTimeout, RepairInterval, RepairDelay time.Duration
	ScrubBytesPerSecond                       int64
	// AuditInterval is [AuditIntervalDefault] if it is 0. A negative one disables regular audits.
	AuditInterval time.Duration
}

func (c Config) withDefaults() (Config, error) {
	if c.Local == nil || c.Journal == nil || c.Directory == nil || c.Peers == nil ||
		c.Self.IsZero() || c.Sign == nil || c.Now == nil || c.Log == nil || c.FS == nil {
		return Config{}, fmt.Errorf("%w: a required field is missing", ErrConfig)
	}
	c.CacheBytesMax = cmp.Or(c.CacheBytesMax, CacheBytesDefault)
	c.Grace = cmp.Or(c.Grace, GraceDefault)
	c.ChunkTimeout = cmp.Or(c.ChunkTimeout, ChunkTimeoutDefault)
	c.RepairInterval = cmp.Or(c.RepairInterval, RepairIntervalDefault)
	c.RepairDelay = cmp.Or(c.RepairDelay, RepairDelayDefault)
	c.AuditInterval = cmp.Or(c.AuditInterval, AuditIntervalDefault)
	c.ScrubBytesPerSecond = cmp.Or(c.ScrubBytesPerSecond, ScrubDefault)
	return c, nil
}

// Store gives one node access to all blobs of the cluster. It is safe for concurrent use.
type Store struct {
	cfg    Config
	local  *blob.Store
	claims *claims
	cache  *cache
	fresh  *fresh
	offers *offers
	holds  *holds
	counts counts

	archive archive
	// complaints keeps the log readable.
	complaints complaints
	finished   finished
	collector  collector
	// waits is guarded by repairing, which one survey holds from begin to end.
	repairing sync.Mutex
	waits     waits
	// changed wakes the repair loop.
	changed chan struct{}

	mu      sync.Mutex
	fetches map[abi.Digest]*fetch

	// life ends with Close.
	life context.Context //nolint:containedctx // it is the store's own life
	stop context.CancelFunc
	work sync.WaitGroup
}

// New returns the store after reconciling the journal with the disk.
func New(cfg Config) (*Store, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	s := &Store{
		cfg: cfg, local: cfg.Local, claims: newClaims(), cache: newCache(),
		fresh: newFresh(), offers: newOffers(), holds: newHolds(),
		fetches: make(map[abi.Digest]*fetch), changed: make(chan struct{}, 1),
	}
	s.life, s.stop = context.WithCancel(context.Background())
	return s, s.reconcile()
}

// Close cancels pending operations and waits for them. The local store and the journal stay open.
func (s *Store) Close() {
	s.mu.Lock()
	s.stop()
	s.mu.Unlock()
	s.work.Wait()
}

// background runs fn beside the caller, unless the store is closed.
func (s *Store) background(fn func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.life.Err() == nil {
		s.work.Go(fn)
	}
}

// reconcile notes what a crash left between the store and its journal.
func (s *Store) reconcile() error {
	planned, err := s.readFile(planFile, planHeader)
	if err != nil {
		return fmt.Errorf("read the deletion plan: %w", err)
	}
	slices.SortFunc(planned, compareDigests)
	s.collector.left, s.collector.planned = planned, planned
	noted := make(map[abi.Digest]bool)
	for _, d := range s.cfg.Journal.Present() {
		noted[d] = true
		if _, here := s.local.Has(d); !here && s.cfg.Cold != nil {
			s.archive.add(d, 0) // until the cold store says what it has
		}
	}
	at := s.moment()
	var events []holdings.Event
	for _, d := range s.local.Digests() {
		if !noted[d] {
			events = append(events, holdings.Event{Blob: d, Why: holdings.Found, At: at})
		}
	}
	if err := s.cfg.Journal.Add(events...); err != nil || s.cfg.Cold != nil {
		return err
	}
	return s.noteLost()
}

// instant is now, for promises.
func (s *Store) instant() instant { return instant{s.moment().LogMS, s.cfg.Now()} }

// moment is now, for the journal. Log time is 0 while the state cannot be read.
func (s *Store) moment() attest.Moment {
	m := attest.Moment{ClockMS: max(0, s.cfg.Now().UnixMilli())}
	if c, err := s.cfg.Directory.Cluster(); err == nil {
		m.LogMS = c.LogMS
	}
	return m
}

// note records that a blob came or went.
func (s *Store) note(d abi.Digest, why holdings.Why) error {
	return s.cfg.Journal.Add(holdings.Event{Blob: d, Why: why, At: s.moment()})
}

// admit runs publish, which stores a blob and calls matched when it has the right bytes; the
// journal notes from then on that it came. Both are durable when admit returns nil.
func (s *Store) admit(
	d abi.Digest, why holdings.Why, publish func(matched func()) error,
) error {
	var noted chan error
	err := publish(func() {
		if s.archive.has(d) {
			return // it never went
		}
		noted = make(chan error, 1)
		go func() { noted <- s.note(d, why) }()
	})
	if noted == nil {
		return err
	}
	err = errors.Join(err, <-noted)
	if _, here := s.local.Has(d); err != nil && !here {
		err = errors.Join(err, s.note(d, holdings.Lost))
	}
	return err
}

// Put stores a blob that this node made, durably, and returns its digest. It is kept for
// [Config.Grace]; [Store.Publish] makes it last.
func (s *Store) Put(ctx context.Context, data []byte, why holdings.Why) (abi.Digest, error) {
	return s.PutSummed(ctx, blob.Sum(data), why)
}

// PutSummed is [Store.Put] for bytes whose digest is known.
func (s *Store) PutSummed(
	ctx context.Context, b blob.Summed, why holdings.Why,
) (abi.Digest, error) {
	d := b.Digest()
	release, err := s.claims.use(ctx, d)
	if err != nil {
		return d, err
	}
	defer release()
	s.fresh.promise(d, s.instant())
	err = s.admit(d, why, func(matched func()) error {
		matched()
		return s.room(ctx, func() error {
			_, err := s.local.PutSummed(b, why == holdings.Run)
			return err
		})
	})
	return d, err
}

// ReadAll reads a blob of at most limit bytes, from another node if it is not here. It verifies the
// digest. why is the reason that the journal records for a fetched copy.
func (s *Store) ReadAll(ctx context.Context, d abi.Digest, limit int64, why holdings.Why) (
	data []byte, err error,
) {
	err = s.read(ctx, d, limit, why, func() error {
		data, err = s.local.ReadAll(d, limit)
		return err
	})
	return data, err
}

// ReadRange reads at most limit bytes from offset on, and returns them and the size of the
// whole, which is fetched first if it is not here.
func (s *Store) ReadRange(
	ctx context.Context, d abi.Digest, offset int64, limit int, why holdings.Why,
) (data []byte, total int64, err error) {
	err = s.read(ctx, d, blob.BytesMax, why, func() error {
		data, total, err = s.local.ReadRange(d, offset, limit)
		return err
	})
	return data, total, err
}

// Open returns a reader of a whole, checked blob and its size. The caller closes it.
func (s *Store) Open(ctx context.Context, d abi.Digest, why holdings.Why) (
	r io.ReadCloser, total int64, err error,
) {
	err = s.read(ctx, d, blob.BytesMax, why, func() error {
		r, total, err = s.local.Open(d)
		return err
	})
	return r, total, err
}

// Fetch copies blobs to this node, so that later reads need not wait for other nodes.
func (s *Store) Fetch(ctx context.Context, why holdings.Why, digests ...abi.Digest) error {
	for _, d := range digests {
		if _, here := s.local.Has(d); here {
			s.cache.use(d)
			continue
		}
		if err := s.fetch(ctx, d, blob.BytesMax, why); err != nil {
			return err
		}
	}
	return nil
}

// read calls local, and again after the blob was fetched if it is not here or damaged.
func (s *Store) read(
	ctx context.Context, d abi.Digest, limit int64, why holdings.Why, local func() error,
) error {
	err := local()
	for range 2 {
		damaged := errors.Is(err, blob.ErrDamaged)
		if !damaged && !errors.Is(err, blob.ErrUnknown) {
			break
		}
		if damaged {
			s.damaged(ctx, d, err)
		}
		missing := s.fetch(ctx, d, limit, why)
		if missing != nil && damaged {
			return fmt.Errorf("%w; here: %w", missing, err)
		}
		if missing != nil {
			return missing
		}
		err = local()
	}
	s.cache.use(d)
	return err
}

// damaged records that a blob of this node was moved aside.
func (s *Store) damaged(ctx context.Context, d abi.Digest, err error) {
	s.counts.damaged.Add(1)
	s.cfg.Log.ErrorContext(ctx, "a stored blob is corrupt", "blob", d, "error", err)
	s.cache.drop(d)
	if s.archive.has(d) {
		return // it is still behind the disk
	}
	if err := s.note(d, holdings.Damaged); err != nil {
		s.cfg.Log.ErrorContext(ctx, "recording the corruption in the journal failed",
			"blob", d, "error", err)
	}
}

// Reader reads from the store for one purpose. Its calls end only when the store is closed; a
// caller that needs cancellation calls [Store.Fetch] first.
type Reader struct {
	store *Store
	why   holdings.Why
}

// For returns the store for one reason.
func (s *Store) For(why holdings.Why) Reader { return Reader{s, why} }

// ReadAll is [Store.ReadAll].
func (r Reader) ReadAll(d abi.Digest, limit int64) ([]byte, error) {
	return r.store.ReadAll(r.store.life, d, limit, r.why)
}

// Open is [Store.Open].
func (r Reader) Open(d abi.Digest) (io.ReadCloser, int64, error) {
	return r.store.Open(r.store.life, d, r.why)
}

// Put is [Store.Put].
func (r Reader) Put(data []byte) (abi.Digest, error) {
	return r.store.Put(r.store.life, data, r.why)
}
