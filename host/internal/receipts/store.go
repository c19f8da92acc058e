package receipts

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

var (
	// ErrUnknown is returned for a receipt that is not there, or not any more.
	ErrUnknown = errors.New("no such receipt")
	// ErrSign is returned if this node does not sign a checkpoint.
	ErrSign = errors.New("this node declines to sign the checkpoint")
	// ErrMajority is returned if too few voters signed a checkpoint.
	ErrMajority = errors.New("too few voters signed the receipts")
)

// Log is the replicated log as this package sees it.
type Log interface {
	// Leading reports whether this node leads.
	Leading() bool
	// ReadStale shows the state that this node has, Read the newest.
	ReadStale(fn func(*state.View) error) error
	Read(ctx context.Context, fn func(*state.View) error) error
	// Each of these proposes a command as this node.
	SealPage(ctx context.Context, m *raftlogv1.SealPage) error
	EraseNames(ctx context.Context, m *raftlogv1.EraseNames) error
	ReplaceNames(ctx context.Context, m *raftlogv1.ReplaceNames) error
}

// Config configures a [Store]. All fields are required.
type Config struct {
	Log Log
	Key *identity.Key
	Now func() time.Time
	// Messages receives background errors.
	Messages *slog.Logger
	// Dir is the folder of the index.
	Dir string
	// Read returns a blob of at most limit bytes.
	Read func(ctx context.Context, d abi.Digest, limit int64) ([]byte, error)
	// Keep stores, spreads and records a blob of a page.
	Keep func(ctx context.Context, data []byte) (abi.Digest, error)
	// Sign asks a voter to sign a checkpoint.
	Sign func(ctx context.Context, voter abi.Address, text string) ([]byte, error)
}

// Store reads the receipts of a cluster. It is safe for concurrent use.
type Store struct {
	cfg Config

	pages   pageCache
	latest  signed
	growth  sync.Mutex
	figures figures
	// warned has the latest error of each part of [Store.Run].
	warned sync.Map
}

// New returns the store of a node.
func New(cfg Config) *Store { return &Store{cfg: cfg, figures: newFigures()} }

// where is what the state says about receipts, at one moment.
type where struct {
	state.Receipts

	open []*receipt.Entry
	// nowMS is log time.
	nowMS   int64
	rewinds state.Rewinds
}

// dated returns a receipt as it is listed and counted. One that was written under a wrong log time
// has the time of the repair; its leaf in the tree keeps the wrong one.
func (w *where) dated(number uint64, e *receipt.Entry) *receipt.Entry {
	ended := w.rewinds.Date(number, e.EndedMS)
	if ended == e.EndedMS {
		return e
	}
	dated := *e
	dated.AskedMS, dated.AnsweredMS = min(e.AskedMS, ended), min(e.AnsweredMS, ended)
	dated.EndedMS = ended
	return &dated
}

// look returns where the receipts are now, as far as this node knows.
func (s *Store) look() (w where, err error) {
	err = s.cfg.Log.ReadStale(func(v *state.View) error {
		w = where{v.Receipts(), v.OpenReceipts(), v.NowMS(), v.Rewinds()}
		return nil
	})
	return w, err
}

// lookBack returns where the receipts are that can be listed. Pages that nobody has any more, such
// as those of a cluster whose machines are lost, and all before them are left out.
func (s *Store) lookBack() (w where, err error) {
	err = s.cfg.Log.ReadStale(func(v *state.View) error {
		w = where{v.Receipts(), v.OpenReceipts(), v.NowMS(), v.Rewinds()}
		for i := len(w.Pages) - 1; i >= 0; i-- {
			if !held(v, w.Pages[i].Receipts) || !held(v, w.Pages[i].Names) {
				w.FirstPage += uint64(i) + 1
				w.Pages = w.Pages[i+1:]
				break
			}
		}
		return nil
	})
	return w, err
}

func held(v *state.View, d abi.Digest) bool {
	b, there := v.Blob(d)
	return there && len(b.Holders) > 0
}

// oldest returns the number of the first receipt that is still there.
func (w *where) oldest() uint64 { return w.FirstPage * receipt.PageLength }

// page returns the receipts of a page that is kept, sealed or not.
func (s *Store) page(ctx context.Context, w *where, number uint64) ([]*receipt.Entry, error) {
	if first := number * receipt.PageLength; first >= w.Sealed {
		begin := min(first-w.Sealed, uint64(len(w.open)))
		return w.open[begin:min(begin+receipt.PageLength, uint64(len(w.open)))], nil
	}
	at := w.Pages[number-w.FirstPage]
	if list, ok := s.pages.get(at.Names); ok {
		return list, nil
	}
	receipts, err := s.cfg.Read(ctx, at.Receipts, receipt.PageBytes)
	if err != nil {
		return nil, fmt.Errorf("read page %d of the receipts: %w", number, err)
	}
	names, err := s.cfg.Read(ctx, at.Names, receipt.PageNamesBytesMax)
	if err != nil {
		return nil, fmt.Errorf("read the names of page %d: %w", number, err)
	}
	list, err := receipt.ParsePage(number, receipts, names)
	if err != nil {
		return nil, err
	}
	s.pages.put(at.Names, list)
	return list, nil
}

// shown returns a receipt as it may be shown: without the names that are erased, although its page
// may have them still, and without those that are not the receipt's.
func (w *where) shown(number uint64, e *receipt.Entry) *receipt.Entry {
	next := *e
	if !next.People.Erased && next.People.Digest() != next.Names {
		next.People = receipt.Names{Erased: true}
	}
	for who, before := range w.Erased {
		if number < before && next.People.Has(who) {
			next.People = next.People.Erase(who)
		}
	}
	return &next
}

// pageCache has the pages that were read last.
type pageCache struct {
	mu   sync.Mutex
	list []cachedPage
}

type cachedPage struct {
	names   abi.Digest
	entries []*receipt.Entry
}

// pagesCached bounds it: a page takes about 6 MB.
const pagesCached = 4

func (c *pageCache) get(names abi.Digest) ([]*receipt.Entry, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.list {
		if p.names == names {
			return p.entries, true
		}
	}
	return nil, false
}

func (c *pageCache) put(names abi.Digest, entries []*receipt.Entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.list = append(c.list, cachedPage{names, entries}); len(c.list) > pagesCached {
		c.list = slices.Clone(c.list[1:])
	}
}
