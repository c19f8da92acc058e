package replies

import (
	"errors"
	"sync"
	"testing"
	"testing/synctest"
)

// wantPinned checks the result of a call whose version answers with its own name. The request's
// digest begins with a byte. The hook, if not nil, runs after the payment.
func (r *replica) wantPinned(version string, digest byte, wantErr error, hook func()) {
	r.t.Helper()
	request := r.request("k", 1)
	request.Digest[0] = digest
	request.Pin = &Pin{version, func(result []byte) bool { return string(result) == version }}

	results, err := r.Do(r.t.Context(), request, func([]int) [][]byte {
		r.paid.Add(1)
		if hook != nil {
			hook()
		}
		return [][]byte{[]byte(version)}
	})
	if !errors.Is(err, wantErr) || err == nil && string(results[0]) != version {
		r.t.Errorf("%s got %q, %v, want the error %v", version, results, err, wantErr)
	}
}

func TestPinnedCallMeetsAnotherVersionInProgress(t *testing.T) {
	for _, digest := range []byte{0, 1} {
		simulate(t, func(_ *testing.T, a, b *replica) {
			var mirrored sync.WaitGroup
			a.wantPinned("v2", 0, nil, func() {
				mirrored.Go(func() { b.wantPinned("v1", digest, nil, nil) })
				synctest.Wait()
			})
			mirrored.Wait()

			b.wantPinned("v1", digest, nil, nil)
			a.wantRows(1, 0)
			b.wantRows(1, 0)
		})
	}
}

func TestPinnedCallMeetsItsOwnVersionWithOtherRows(t *testing.T) {
	simulate(t, func(_ *testing.T, a, b *replica) {
		var reused sync.WaitGroup
		a.wantPinned("v1", 0, nil, func() {
			reused.Go(func() { b.wantPinned("v1", 1, ErrReused, nil) })
			synctest.Wait()
		})
		reused.Wait()
		b.wantRows(0, 0)
	})
}

func TestFrozenPinnedReplicaKeepsItsOwnResults(t *testing.T) {
	simulate(t, func(_ *testing.T, a, b *replica) {
		a.wantPinned("v1", 0, nil, func() {
			a.fail(frozen)
			b.wantPinned("v2", 0, nil, nil)
			a.heal()
		})

		a.wantPinned("v1", 0, nil, nil)
		a.wantRows(1, 0)
	})
}
