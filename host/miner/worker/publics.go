package worker

import (
	"errors"
	"fmt"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/proofs/identity"
)

// sharedPublics lets the tasks of a [Batch] that name one key set read and expand it once. The zero
// value is empty; it is safe for concurrent use.
type sharedPublics struct {
	mu      sync.Mutex
	entries map[publicsID]func() (*identity.Publics, error)
}

// publicsID identifies the constants and keys of a task.
type publicsID struct {
	compiled *fhe.Compiled
	keySet   abi.Digest
}

// get calls read once for each id, and returns a value of the caller's own that shares its result.
func (s *sharedPublics) get(
	id publicsID, read func() (*identity.Publics, error),
) (*identity.Publics, error) {
	s.mu.Lock()
	if s.entries == nil {
		s.entries = make(map[publicsID]func() (*identity.Publics, error))
	}
	entry, ok := s.entries[id]
	if !ok {
		entry = sync.OnceValues(read)
		s.entries[id] = entry
	}
	s.mu.Unlock()
	public, err := entry()
	if err != nil {
		return nil, err
	}
	return public.Share(), nil
}

// publics returns the constants and keys of a task, without inputs and outputs. shared is nil for a
// task that is proved alone.
func (w *Worker) publics(
	v *registry.Variant, keySet abi.Digest, shared *sharedPublics,
) (*identity.Publics, error) {
	read := func() (_ *identity.Publics, err error) {
		plan := v.Compiled.Plan
		public := &identity.Publics{Params: plan.Params, Constants: v.Compiled.Encoded}
		if !plan.KeyNeed().IsEmpty() {
			if public.Keys, err = w.keySet(plan.Params, keySet); err != nil {
				return nil, err
			}
		}
		return public, nil
	}
	if shared == nil {
		return read()
	}
	return shared.get(publicsID{v.Compiled, keySet}, read)
}

// keySet reads the polynomials of a key set, which the engine's form does not give back.
func (w *Worker) keySet(params *fhe.Params, digest abi.Digest) (*fhe.KeySet, error) {
	r, _, err := w.cfg.Blobs.Open(digest)
	if err != nil {
		return nil, fmt.Errorf("read key set: %w", err)
	}
	set, err := fhe.ReadKeySet(r, params)
	if err := errors.Join(err, r.Close()); err != nil {
		return nil, badInput("key_set", err)
	}
	return set, nil
}
