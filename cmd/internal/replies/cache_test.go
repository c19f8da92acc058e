package replies

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/internal/retry"
)

// A fault decides the fate of a command, which takes effect if run is called.
type fault func(ctx context.Context, run func()) error

func refused(context.Context, func()) error { return ErrUnavailable }

func unanswered(_ context.Context, run func()) error {
	run()
	return ErrUnavailable
}

func frozen(ctx context.Context, _ func()) error {
	<-ctx.Done()
	return ErrUnavailable
}

// A replica is a Cache with a faulty link to its store. It counts rows.
type replica struct {
	*Cache
	Store

	t          *testing.T
	fault      atomic.Pointer[fault]
	paid, lost atomic.Int64
}

func newReplica(t *testing.T, store Store) *replica {
	r := &replica{Store: store, t: t}
	r.Cache = New(Config{
		Shared: r, Secret: []byte("secret"), Log: slog.New(slog.DiscardHandler), Now: time.Now,
	})
	t.Cleanup(func() { r.Close(t.Context()) })
	return r
}

func (r *replica) fail(f fault) { r.fault.Store(&f) }
func (r *replica) heal()        { r.fault.Store(nil) }

func (r *replica) send(ctx context.Context, command func() error) (err error) {
	f := r.fault.Load()
	if f == nil {
		return command()
	}
	if failure := (*f)(ctx, func() { err = command() }); failure != nil {
		return failure
	}
	return err
}

func (r *replica) Load(ctx context.Context, name Name) (value []byte, leased bool, _ error) {
	err := r.send(ctx, func() (err error) {
		value, leased, err = r.Store.Load(ctx, name)
		return err
	})
	return value, leased, err
}

func (r *replica) Swap(ctx context.Context, name Name, old, v []byte, size int) (ok bool, _ error) {
	err := r.send(ctx, func() (err error) {
		ok, err = r.Store.Swap(ctx, name, old, v, size)
		return err
	})
	return ok, err
}

func (r *replica) Renew(ctx context.Context, name Name) error {
	return r.send(ctx, func() error { return r.Store.Renew(ctx, name) })
}

func (r *replica) request(key string, rows int) Request {
	return Request{
		Cluster: "c", Model: "m", Key: key, Rows: rows, RowBytes: 4, Price: 7,
		OnLoss: func(rows int, _ uint64, _ string) { r.lost.Add(int64(rows)) },
	}
}

// call asks about a row for each letter of answers, where "-" fails unpaid, and returns the results
// in the same form. It runs the hooks after paying.
func (r *replica) call(key, answers string, hooks ...func()) (string, error) {
	results, err := r.Do(r.t.Context(), r.request(key, len(answers)), func(open []int) [][]byte {
		fresh := make([][]byte, len(open))
		for k, i := range open {
			if answers[i] != '-' {
				fresh[k] = []byte{answers[i]}
				r.paid.Add(1)
			}
		}
		for _, hook := range hooks {
			hook()
		}
		return fresh
	})

	for i := range results {
		if results[i] == nil {
			results[i] = []byte("-")
		}
	}
	return string(bytes.Join(results, nil)), err
}

// want checks that a call returns a string or an error.
func (r *replica) want(want any, key, answers string, hooks ...func()) {
	r.t.Helper()
	got, err := r.call(key, answers, hooks...)
	if wantErr, _ := want.(error); !errors.Is(err, wantErr) || err == nil && got != want {
		r.t.Errorf("key %s: got %q, %v, want %v", key, got, err, want)
	}
}

func (r *replica) wantRows(paid, lost int64) {
	r.t.Helper()
	if r.paid.Load() != paid || r.lost.Load() != lost {
		r.t.Errorf("paid %d and lost %d, want %d and %d", r.paid.Load(), r.lost.Load(), paid, lost)
	}
}

// simulate runs two replicas under a fake clock.
func simulate(t *testing.T, f func(t *testing.T, a, b *replica)) {
	synctest.Test(t, func(t *testing.T) {
		store := newMemory(DefaultMemoryBytes, time.Now)
		f(t, newReplica(t, store), newReplica(t, store))
	})
}

func TestRetryWaitsForLiveClaim(t *testing.T) {
	simulate(t, func(t *testing.T, a, b *replica) {
		var retries sync.WaitGroup
		a.want("a", "k", "a", func() {
			for _, r := range []*replica{a, b} {
				retries.Go(func() { r.want("a", "k", "b") })
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				if _, err := r.Do(ctx, r.request("k", 1), nil); !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("got %v", err)
				}
				cancel()
			}
		})

		retries.Wait()
		a.wantRows(1, 0)
		b.wantRows(0, 0)
	})
}

func TestFrozenReplicaRepliesWithStoredResults(t *testing.T) {
	simulate(t, func(_ *testing.T, a, b *replica) {
		a.want("ba", "k", "aa", func() {
			a.fail(frozen)
			b.want("b-", "k", "b-")
			a.heal()
		})

		b.want("ba", "k", "cc")
		a.wantRows(2, 0)
		b.wantRows(1, 2)
	})
}

func TestEachExpiredClaimIsReported(t *testing.T) {
	simulate(t, func(t *testing.T, a, b *replica) {
		a.want("a--", "k", "a--")
		a.want(ErrUnavailable, "k", "aaa", func() { a.fail(refused) })
		b.want(ErrUnavailable, "k", "bbb", func() { b.fail(refused) })

		c := newReplica(t, a.Store)
		began := time.Now()
		c.want("acc", "k", "ccc", func() { c.wantRows(2, 2) })
		b.wantRows(2, 2)
		if waited := time.Since(began); waited > leaseTime {
			t.Errorf("the successor waited for %v", waited)
		}
	})
}

// The store fails from each command of a call on, briefly or for long.
func TestOutageCostsNoPayment(t *testing.T) {
	for _, outage := range []time.Duration{time.Second, time.Minute} {
		for _, f := range []fault{refused, unanswered, frozen} {
			for healthy := range int32(4) {
				simulate(t, func(t *testing.T, a, b *replica) {
					var commands atomic.Int32
					a.fail(func(ctx context.Context, run func()) error {
						if commands.Add(1) > healthy {
							return f(ctx, run)
						}
						run()
						return nil
					})
					time.AfterFunc(outage, a.heal)

					var calls sync.WaitGroup
					for range 2 {
						began := time.Now()
						for range 3 {
							calls.Go(func() {
								if _, err := a.call("k", "a"); (err != nil) != (outage > storeTimeout) {
									t.Errorf("an outage of %v after %d commands: got %v", outage, healthy, err)
								}
							})
						}
						calls.Wait()
						if waited := time.Since(began); waited > storeTimeout {
							t.Errorf("the callers waited for %v", waited)
						}
					}
					if healthy < 2 && outage > storeTimeout {
						a.wantRows(0, 0)
					}

					_ = retry.Sleep(t.Context(), outage)
					a.want("a", "k", "a")
					b.want("a", "k", "b")
					a.wantRows(1, 0)
				})
			}
		}
	}
}

func TestRandomFaults(t *testing.T) {
	for seed := range uint64(100) {
		simulate(t, func(t *testing.T, a, b *replica) {
			random := rand.New(rand.NewPCG(seed, 0))
			upTo := func(d time.Duration) time.Duration { return time.Duration(random.Int64N(int64(d))) }
			all := []*replica{a, b, newReplica(t, a.Store)}

			var seen sync.Map
			for i := range 18 {
				r := all[i%len(all)]
				f := []fault{refused, unanswered, frozen}[random.IntN(3)]
				answers := bytes.Repeat([]byte{'a' + byte(i)}, 3)
				answers[random.IntN(3)] = '-'
				work := upTo(20 * time.Second)

				time.AfterFunc(upTo(time.Minute), func() { r.fail(f) })
				time.AfterFunc(upTo(time.Minute), r.heal)
				time.AfterFunc(time.Minute, r.heal)
				time.AfterFunc(upTo(time.Minute), func() {
					got, _ := r.call("k", string(answers), func() { _ = retry.Sleep(t.Context(), work) })
					for row, result := range got {
						if result == '-' {
							continue
						}
						if first, _ := seen.LoadOrStore(row, result); first != result {
							t.Errorf("seed %d: row %d got %c and %c", seed, row, first, result)
						}
					}
				})
			}
			_ = retry.Sleep(t.Context(), 10*time.Minute)

			_, err := a.call("k", "zzz")
			unreported := int64(-3)
			for _, r := range all {
				unreported += r.paid.Load() - r.lost.Load()
			}
			if err != nil || unreported > 0 {
				t.Errorf("seed %d: %d unreported payments, %v", seed, unreported, err)
			}
		})
	}
}

func TestCloseStoresOrReports(t *testing.T) {
	simulate(t, func(t *testing.T, a, b *replica) {
		a.want(ErrUnavailable, "k", "a", func() { a.fail(refused) })
		time.AfterFunc(flushTimeout/2, a.heal)
		a.Close(t.Context())
		b.want("a", "k", "b")

		b.want(ErrUnavailable, "other", "b", func() { b.fail(frozen) })
		b.Close(t.Context())
		b.wantRows(1, 1)
	})
}

func TestOptionalStore(t *testing.T) {
	simulate(t, func(t *testing.T, a, b *replica) {
		a.config.Optional = true
		a.want("a", "during", "a", func() { a.fail(refused) })
		a.want("a", "during", "x")
		a.want("a", "after", "a")

		a.heal()
		a.want("a", "after", "x")
		b.want("a", "during", "b")
		a.wantRows(2, 0)
		if a.Fallbacks() != 2 {
			t.Errorf("got %d fallbacks, want 2", a.Fallbacks())
		}
	})
}

func TestLimitsPrecedePayment(t *testing.T) {
	simulate(t, func(t *testing.T, a, b *replica) {
		_, err := a.Do(t.Context(), a.request("k", EntryBytesMax/16), nil)
		if !errors.Is(err, ErrTooLarge) {
			t.Errorf("got %v", err)
		}
		a.held.TryAcquire(heldBytesMax - heldBytesMin)
		a.want(ErrUnavailable, "k", "a", func() { a.fail(refused) })
		a.want(ErrBusy, "other", "a")
		a.held.Release(heldBytesMax - heldBytesMin)
		a.heal()
		a.wantRows(1, 0)

		b.Cache = New(Config{MemoryBytes: 2 * int64(entrySize(1, 4)+itemBytes), Now: time.Now})
		for i, want := range []any{"a", "a", ErrFull} {
			b.want(want, fmt.Sprint(i), "a")
		}
		for range 2 {
			_ = retry.Sleep(t.Context(), Life/2)
			b.want("a", "0", "b")
		}
		b.want("b", "2", "b")
		b.wantRows(3, 0)
	})
}
