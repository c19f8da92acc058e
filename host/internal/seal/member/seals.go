package member

import (
	"bytes"
	"context"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// LoadedMax bounds the secrets in memory, each of which may have a compiled Brain attached.
	LoadedMax = 16
	// envelopeTimeout bounds the fetching of an envelope.
	envelopeTimeout = time.Minute
)

// An entry is a seal that names this member, by an author whom the operator has named.
type entry struct {
	record *seal.Signed
	// opening is held while the envelope is being opened.
	opening ctxmutex.Mutex
	// faces is nil until the module of a Brain has been read.
	faces atomic.Pointer[face.Module]
	// unpaid counts the compilations for calls that were not paid for.
	unpaid atomic.Int64
	// trial is nil until the member has tried to compile the garbled program.
	trial atomic.Pointer[trial]
	// warmed is set once the Plan for one row has had its turn to be compiled in advance.
	warmed atomic.Bool

	// The fields below are guarded by Member.mu. Once the envelope has been tried, terms or invalid
	// is set for good, so that a caller without quota cannot make the member decrypt it again.
	terms   *terms
	invalid error
	// open is nil unless the entry is in Member.loaded.
	open *opened
}

// terms is the part of an envelope that stays in memory when its secret is evicted.
type terms struct {
	quotas seal.Quotas
	// secret is the ID of the secret.
	secret abi.Digest
}

// opened is a seal with its secret, which must not be changed. Records of the same model share it.
type opened struct {
	record *seal.Signed
	secret []byte

	// attaching guards attached.
	attaching ctxmutex.Mutex
	attached  io.Closer
	// users counts the admitted calls, and the entries in Member.loaded that share it. It is guarded
	// by Member.mu.
	users int
}

// attach returns the value that open has returned for this seal, and calls open if there is none.
// The value is closed once the secret has left the cache and its last call has been released.
func (o *opened) attach(
	ctx context.Context, open func(context.Context) (io.Closer, error),
) (io.Closer, error) {
	if err := o.attaching.LockContext(ctx); err != nil {
		return nil, err
	}
	defer o.attaching.Unlock()
	if o.attached == nil {
		value, err := open(ctx)
		if err != nil {
			return nil, err
		}
		o.attached = value
	}
	return o.attached, nil
}

// find is [Member.findSeal] for a request that has not been checked for a replay.
func (m *Member) find(
	ctx context.Context, caller api.Caller, call *cerberusv1.SealCall,
) (*entry, Listing, error) {
	if err := m.cfg.CheckReplay(caller); err != nil {
		return nil, Listing{}, err
	}
	return m.findSeal(ctx, caller, call)
}

// findSeal returns the seal that a call names, if this member serves it now.
func (m *Member) findSeal(
	ctx context.Context, caller api.Caller, call *cerberusv1.SealCall,
) (*entry, Listing, error) {
	self := m.cfg.Key.Address()
	if named := abi.Address(call.GetMember()); named != self {
		return nil, Listing{}, api.Refuse(api.NotAMember, "call.member",
			"the call is for node %s, but this is node %s", named, self)
	}
	listing, err := m.cfg.Cluster.Find(ctx, caller, call.GetName())
	if err != nil {
		return nil, Listing{}, err
	}
	e, err := m.entry(listing.Record)
	if err != nil {
		return nil, Listing{}, err
	}
	r := e.record
	if r.Digest() != abi.Digest(call.GetSealDigest()) {
		return nil, Listing{}, api.Refuse(api.SealReplaced, "",
			"the call is not for the newest seal of %s, which has serial %d", r.Name, r.Serial)
	}
	switch err := r.Check(m.cfg.Cluster.ID(), call.GetName(), m.cfg.Now()); {
	case errors.Is(err, seal.ErrExpired):
		return nil, Listing{}, api.Refuse(api.SealExpired, "", "the last day of %s was %s", r.Name,
			r.LastDay.Format(time.DateOnly))
	case err != nil:
		return nil, Listing{}, api.Refuse(api.SealInvalid, "", "%s", err)
	}
	return e, listing, m.storeError(ctx, m.store.advance(r))
}

// entry returns the entry of a record. It verifies a record that it has not seen.
func (m *Member) entry(text []byte) (*entry, error) {
	digest := abi.SumDigest(text)
	m.mu.Lock()
	e := m.entries[digest]
	m.mu.Unlock()
	if e != nil {
		return e, nil
	}
	record, err := seal.Parse(text)
	if err != nil {
		return nil, api.Refuse(api.SealInvalid, "", "%s", err)
	}
	if err := m.checkAuthor(record.Author); err != nil {
		return nil, err
	}
	if self := m.cfg.Key.Address(); !record.HasMember(self) {
		return nil, api.Refuse(api.NotAMember, "", "node %s is not a member of %s", self, record.Name)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.entries[digest] == nil {
		m.entries[digest] = &entry{record: record, opening: ctxmutex.New()}
	}
	return m.entries[digest], nil
}

// quota returns a caller's allowance for a seal at this member.
func (m *Member) quota(ctx context.Context, e *entry, caller abi.Address) (quota, error) {
	t, err := m.terms(ctx, e)
	if err != nil {
		return quota{}, err
	}
	return quota{e.record, t.secret, e.record.Allowance(t.quotas, m.cfg.Key.Address(), caller)}, nil
}

// terms returns the terms of a seal, and opens its envelope if that has never been tried.
func (m *Member) terms(ctx context.Context, e *entry) (*terms, error) {
	for {
		m.mu.Lock()
		t := e.terms
		m.mu.Unlock()
		if t != nil {
			return t, nil
		}
		o, err := m.acquire(ctx, e)
		if err != nil {
			return nil, err
		}
		m.release(o)
	}
}

// acquire returns a seal with its secret. The caller must release it.
func (m *Member) acquire(ctx context.Context, e *entry) (*opened, error) {
	if err := e.opening.LockContext(ctx); err != nil {
		return nil, err
	}
	defer e.opening.Unlock()
	if o, err := m.cached(e); o != nil || err != nil {
		return o, err
	}
	// A caller that hangs up must not be able to make the member start over.
	fetch, cancel := context.WithTimeout(context.WithoutCancel(ctx), envelopeTimeout)
	defer cancel()
	defer context.AfterFunc(m.cfg.Serving, cancel)()
	envelope, err := m.cfg.Cluster.Envelope(fetch, e.record.Envelope, seal.EnvelopeBytesMax)
	if err != nil {
		return nil, err
	}
	contents, err := e.record.Open(envelope, m.store.key)
	if err != nil {
		m.cfg.Log.WarnContext(ctx, "the envelope of a seal is invalid", "seal", e.record.Name,
			"author", e.record.Author, "serial", e.record.Serial)
		// The cause is withheld, because it could describe the envelope of another seal.
		err = api.Refuse(api.EnvelopeInvalid, "", "the envelope of %s was not made for this seal and "+
			"this member's seal key", e.record.Name)
		m.mu.Lock()
		defer m.mu.Unlock()
		e.invalid = err
		return nil, err
	}
	return m.load(e, contents), nil
}

// cached returns the seal if its secret is in memory, or the reason not to open its envelope.
func (m *Member) cached(e *entry) (*opened, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return nil, errStopping()
	}
	if e.open != nil {
		e.open.users++
		i := slices.Index(m.loaded, e)
		m.loaded = append(slices.Delete(m.loaded, i, i+1), e)
	}
	return e.open, e.invalid
}

// load caches the contents of an envelope, and returns them acquired.
func (m *Member) load(e *entry, contents *seal.Contents) *opened {
	o := &opened{record: e.record, secret: contents.Secret, attaching: ctxmutex.New(), users: 1}
	t := &terms{quotas: contents.Quotas, secret: e.record.SecretID(contents.Secret)}
	m.mu.Lock()
	e.terms = t
	// Every sale replaces the record, which must not cost a compilation and the clients' keys.
	if i := slices.IndexFunc(m.loaded, func(other *entry) bool {
		return sameModule(other.record, e.record) &&
			subtle.ConstantTimeCompare(other.open.secret, o.secret) == 1
	}); i >= 0 {
		o = m.loaded[i].open
		o.users++
	}
	// The seal may have been removed meanwhile.
	if !m.closed && m.entries[e.record.Digest()] == e {
		e.open, m.loaded = o, append(m.loaded, e)
		o.users++
	}
	m.mu.Unlock()
	m.evict(func(old *entry) bool {
		return m.entries[old.record.Digest()] != old && e.open != nil && sameModule(old.record, e.record)
	})
	m.evict(func(*entry) bool {
		var total int64
		for _, e := range m.loaded {
			total += int64(len(e.open.secret))
		}
		return len(m.loaded) > LoadedMax || len(m.loaded) > 1 && total > m.cfg.MemoryBytes
	})
	return o
}

// sameModule reports whether two records offer the same sealed Brain of one author.
func sameModule(a, b *seal.Signed) bool {
	return a.Kind == seal.Brain && b.Kind == a.Kind && b.Author == a.Author && b.Subject == a.Subject
}

// release ends one use of a seal.
func (m *Member) release(o *opened) {
	m.mu.Lock()
	o.users--
	last := o.users == 0
	m.mu.Unlock()
	if last && o.attached != nil {
		if err := o.attached.Close(); err != nil {
			m.cfg.Log.Warn("unloading a sealed Brain failed", "seal", o.record.Name)
		}
	}
}

// evict removes the secrets for which drop returns true from the cache, and reports whether there
// were any. It calls drop with m.mu held, for the least recently used entry first.
func (m *Member) evict(drop func(*entry) bool) bool {
	var evicted []*opened
	m.mu.Lock()
	for _, e := range slices.Clone(m.loaded) {
		if drop(e) {
			evicted, e.open = append(evicted, e.open), nil
			m.loaded = slices.DeleteFunc(m.loaded, func(x *entry) bool { return x == e })
		}
	}
	m.mu.Unlock()
	for _, o := range evicted {
		m.release(o)
	}
	return len(evicted) > 0
}

// Shrink evicts the stored answers, or else some key sets, or else the least recently used secret.
// It reports whether there was anything to evict.
func (m *Member) Shrink() bool {
	if m.runs.shrink() || m.runner.keys.Shrink() {
		return true
	}

	seen := 0
	return m.evict(func(*entry) bool {
		seen++
		return seen == 1
	})
}

// Hear forgets a seal that has been replaced or removed, and a key set that has been revoked.
func (m *Member) Hear(e state.Event) {
	if e.Kind == state.EventSeal {
		m.Wake()
	}
	if e.Kind == state.EventBlobForgotten {
		m.runner.forgetKeys(e.Blob)
	}
}

// Wake forgets all seals that are no longer in the log. Their counts and serials remain.
func (m *Member) Wake() {
	m.prune()
	select {
	case m.changed <- struct{}{}:
	default:
	}
}

func (m *Member) prune() {
	if m.store != nil {
		m.retain(m.cfg.Cluster.Records())
	}
}

// retain forgets all seals but those with the given records. A replaced Brain stays loaded if one
// of the records offers it at this member, until a call names that record.
func (m *Member) retain(records [][]byte) {
	digests := make([]abi.Digest, len(records))
	for i, text := range records {
		digests[i] = abi.SumDigest(text)
	}
	kept := make(map[abi.Digest]*entry)
	m.mu.Lock()
	for _, digest := range digests {
		if e := m.entries[digest]; e != nil {
			kept[digest] = e
		}
	}
	m.entries = kept
	m.mu.Unlock()
	m.evict(func(e *entry) bool {
		subject := hex.AppendEncode(nil, e.record.Subject[:])
		return m.entries[e.record.Digest()] != e && !slices.ContainsFunc(records, func(text []byte) bool {
			if !bytes.Contains(text, subject) { // Parsing verifies a signature, which is slow.
				return false
			}
			r, err := seal.Parse(text)
			return err == nil && sameModule(e.record, r) && r.HasMember(m.cfg.Key.Address())
		})
	})
}
