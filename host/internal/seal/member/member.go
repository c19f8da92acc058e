package member

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/internal/voucher"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

const (
	// slotsPerCore lets one call be counted while another computes.
	slotsPerCore = 2
	// CountingSlots is the number of further slots for garbled calls. Such a call can compute for less
	// time than it waits for the disk, so many must be able to share a commit.
	CountingSlots = 64
	// spareSlots admit another buyer while one holds all slots, which can last for a compilation.
	spareSlots = 1
)

// Listing is the log's record of a seal.
type Listing struct {
	// Record is the text of the signed record, not yet verified.
	Record []byte
	// Brain is the seal's slot, or 0 if its calls take no vouchers.
	Brain abi.BrainID
	// Price is that of one question, in micro-units.
	Price uint64
	// BlobBytesLeft is the remainder of the caller's quota for blobs.
	BlobBytesLeft uint64
}

// Cluster is the node's view of its cluster. Its errors are refusals.
type Cluster interface {
	// ID returns the cluster's id in hexadecimal digits.
	ID() string
	// Find returns the seal of a name. It refuses a caller that is neither a client nor the seal's
	// author.
	Find(ctx context.Context, caller api.Caller, name string) (Listing, error)
	// Records returns the records of all seals in the node's replica.
	Records() [][]byte
	// Envelope reads a blob of at most limit bytes, and fetches it if the node lacks it.
	Envelope(ctx context.Context, digest abi.Digest, limit int64) ([]byte, error)
}

// Sessions is the part of a [voucher.Book] that a [Member] uses.
type Sessions interface {
	Hold(token []byte) (release func())
	Raise(client abi.Address, token []byte, v *cerberusv1.Voucher) error
	Lookup(token []byte) (voucher.Session, error)
	Deduct(token []byte, work uint64) (settle func(served bool), err error)
	CountMax(price uint64) uint64
	Redemption(id [typed.NonceBytes]byte) []byte
	Restore(redemption []byte)
	Redeem(ctx context.Context, redemption []byte) (receipt uint64, _ error)
	Settled() bool
}

// Config configures a [Member]. All fields but Authors are required.
type Config struct {
	// Dir is the directory of the seal key and the counts. It is used only if there are Authors.
	Dir string
	// Authors are the accounts whose seals the node serves.
	Authors []abi.Address
	// Key is the node's identity.
	Key      *identity.Key
	Cluster  Cluster
	Sessions Sessions
	// CheckReplay consumes the nonce of a signed call, or refuses the call.
	CheckReplay func(api.Caller) error
	// Booked returns the amount of a receipt.
	Booked func(ctx context.Context, receipt uint64) (typed.Amount, error)
	// Now returns cluster time.
	Now func() time.Time
	Log *slog.Logger
	// Serving ends when the node stops serving.
	Serving context.Context //nolint:containedctx // it is the node's life, not a request's
	// MemoryBytes bounds the secrets in memory. The most recently used one always stays. Stored
	// answers take up to a quarter as much, or the size of one.
	MemoryBytes int64
	Run         RunConfig
}

// Member is the backend of MemberService. It is safe for concurrent use.
type Member struct {
	cfg Config
	// store is nil if there are no authors. Every call is then refused before it needs one.
	store *store
	// slots bounds the admitted calls, except for those that have reserved memory, which take
	// reservedSlots.
	slots, reservedSlots *fairSemaphore

	runner   *runner
	runs     *runTable
	attempts *attemptTable
	// recovered is set once the redemptions of the previous process are booked or expired.
	recovered atomic.Bool

	counted     [uses]atomic.Uint64
	refused     atomic.Uint64
	garbledSent atomic.Uint64
	// changed wakes Audit.
	changed chan struct{}

	// mu guards the fields below, and those of entries and opened seals that say so.
	mu sync.Mutex
	// entries holds the seals that calls have named, by the digest of their record.
	entries map[abi.Digest]*entry
	// loaded lists the entries whose secret is in memory, the least recently used first.
	loaded []*entry
	closed bool
	// unserved is the result of the latest audit.
	unserved []*cerberusv1.RefusedSeal
}

var _ cerberusv1connect.MemberServiceHandler = (*Member)(nil)

// Open returns the node's Member, which the caller must close. If there are authors, it disables
// core dumps for the process, and opens or creates the seal key.
func Open(cfg Config) (_ *Member, err error) {
	slots := int64(slotsPerCore * runtime.GOMAXPROCS(0))
	m := &Member{
		cfg: cfg, slots: newFairSemaphore(slots, spareSlots),
		reservedSlots: newFairSemaphore(slots+CountingSlots, spareSlots),
		entries:       make(map[abi.Digest]*entry), runner: newRunner(cfg.Run, cfg.Now, cfg.Log),
		changed: make(chan struct{}, 1), runs: newRunTable(cfg.MemoryBytes / 4),
	}
	m.runs.pinnedBytesMax = cfg.Run.MemoryBytes / 8
	m.attempts = newAttemptTable(m.runs, m.BuyerOf)
	if len(cfg.Authors) == 0 {
		return m, nil
	}
	if err := disableCoreDumps(); err != nil {
		return nil, fmt.Errorf("disable core dumps: %w", err)
	}
	if m.store, err = openStore(cfg.Dir, cfg.Sessions); err != nil {
		return nil, err
	}

	for _, redemption := range m.store.recovered {
		cfg.Sessions.Restore(redemption)
	}
	return m, nil
}

// Close drops all secrets and closes the database. Calls in progress fail or finish.
func (m *Member) Close() error {
	m.mu.Lock()
	m.closed = true
	m.mu.Unlock()
	m.runs.close()
	m.retain(nil)
	if m.store == nil {
		return nil
	}
	return errors.Join(m.forgetRedeemed(), m.store.db.Close())
}

// Stats holds the figures for a node's metrics. They name no seal and no account.
type Stats struct {
	// Questions and Signatures are the counted uses, and Refused the calls that were not admitted.
	Questions, Signatures, Refused uint64
	// Loaded is the number of secrets in memory.
	Loaded int
	// RunBytes is the stated memory of the large runs in progress.
	RunBytes int64
	// GarbledReserved is the memory of garbled calls, and GarbledWaiting counts the calls that wait
	// for some.
	GarbledReserved, GarbledWaiting int64
	// GarbledSent counts the bytes of garbled answers in responses.
	GarbledSent uint64
	// Commits counts the transactions that have written counts.
	Commits uint64
	// KeyMisses counts the key sets that were not in the cache, and KeyBytes is the size of that.
	KeyMisses uint64
	KeyBytes  int64
}

// Stats returns the figures since the node started.
func (m *Member) Stats() Stats {
	m.mu.Lock()
	defer m.mu.Unlock()

	stats := Stats{
		Questions: m.counted[useAnswer].Load(), Signatures: m.counted[useSignature].Load(),
		Refused: m.refused.Load(), Loaded: len(m.loaded), RunBytes: m.runner.runBytes.Load(),
		GarbledReserved: m.runner.budget.reserved.Load(), GarbledWaiting: m.runner.budget.waiting.Load(),
		GarbledSent: m.garbledSent.Load(),
		KeyMisses:   m.runner.keyMisses.Load(), KeyBytes: m.runner.keys.Bytes(),
	}
	if m.store != nil {
		stats.Commits = m.store.commits.Load()
	}
	return stats
}

// GetRecipient implements MemberService.
func (m *Member) GetRecipient(
	ctx context.Context, _ *cerberusv1.GetRecipientRequest,
) (*cerberusv1.GetRecipientResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := m.checkAuthor(caller.Address); err != nil {
		return nil, err
	}
	r := m.store.key.Recipient(m.cfg.Cluster.ID(), m.cfg.Key)
	return &cerberusv1.GetRecipientResponse{Recipient: r.Text, Signature: r.Signature}, nil
}

// checkAuthor refuses an author whom the operator has not named.
func (m *Member) checkAuthor(author abi.Address) error {
	if slices.Contains(m.cfg.Authors, author) {
		return nil
	}
	return &api.Error{
		Reason:  api.NotAMember,
		Message: fmt.Sprintf("node %s does not serve the seals of %s", m.cfg.Key.Address(), author),
		Fix:     fmt.Sprintf("Ask its operator to start it with --seals-of %s.", author),
	}
}

// GetQuota implements MemberService.
func (m *Member) GetQuota(
	ctx context.Context, req *cerberusv1.GetQuotaRequest,
) (*cerberusv1.GetQuotaResponse, error) {
	caller := api.CallerFrom(ctx)
	e, listing, err := m.find(ctx, caller, req.GetCall())
	if err != nil {
		return nil, err
	}
	q, err := m.quota(ctx, e, caller.Address)
	if err != nil {
		return nil, err
	}
	if err := m.runner.checkMemory(e); err != nil {
		return nil, err
	}
	left, err := m.store.left(q)
	if err != nil {
		return nil, m.storeError(ctx, err)
	}

	resp := &cerberusv1.GetQuotaResponse{
		QuestionsLeft: left[useAnswer], SignaturesLeft: left[useSignature],
		QuestionsPerSession: m.cfg.Sessions.CountMax(listing.Price), Online: true,
	}
	for _, p := range protocols() {
		p.offer(ctx, m, e, listing, resp)
	}

	if left != (tally{}) {
		m.warm(e)
	}
	return resp, nil
}

// storeError passes a refusal on, and turns a failure of the database into one.
func (m *Member) storeError(ctx context.Context, err error) error {
	if _, ok := errors.AsType[*api.Error](err); ok || err == nil || ctx.Err() != nil {
		return err
	}
	if m.cfg.Serving.Err() != nil {
		return errStopping()
	}
	m.cfg.Log.ErrorContext(ctx, "the counts of seals cannot be read or written", "dir", m.cfg.Dir,
		"error", err)
	return api.Refuse(api.StorageFailed, "", "this member cannot record its counts")
}

func errStopping() error { return api.Refuse(api.NotReady, "", "the node is stopping") }
