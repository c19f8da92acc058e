package member

import (
	"encoding/binary"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// BenchmarkCount counts paid calls from concurrent callers, at a member that remembers many earlier
// ones. It measures the disk of the temporary directory.
func BenchmarkCount(b *testing.B) {
	for _, remembered := range []int{400_000, 4_000_000} {
		b.Run(fmt.Sprint("remembered=", remembered), func(b *testing.B) {
			w := newWorld(b, 1)
			s := w.publish("watch", allow(seal.QuotaMax))
			w.listings["watch"] = Listing{Record: s.Text(), Brain: 7, Price: 100}
			w.sessions["paid"] = voucher.Session{Client: alice(), Brain: 7, Module: s.ID(), Price: 100}
			w.covered = 1 << 63
			w.remember(w.members[0], remembered)

			var serial atomic.Uint64
			for _, callers := range []int{1, 64} {
				b.Run(fmt.Sprint("callers=", callers), func(b *testing.B) {
					w.countConcurrently(s, callers, b.N, &serial)
					b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "calls/s")
				})
			}
		})
	}
}

// countConcurrently counts some new calls at the first member.
func (w *world) countConcurrently(s *seal.Signed, callers, calls int, serial *atomic.Uint64) {
	m := w.members[0]
	call := callOf(m, s)
	call.Session = []byte("paid")
	last := serial.Load() + uint64(calls)

	var counting sync.WaitGroup
	for range callers {
		counting.Go(func() {
			for number := serial.Add(1); number <= last; number = serial.Add(1) {
				if number%10 == 0 {
					w.wait(time.Millisecond)
				}

				a := must(m.identify(w.t.Context(), question{
					caller: w.caller(alice()), call: call, kind: seal.List, count: 1,
					digest: abi.SumDigest(binary.BigEndian.AppendUint64(nil, number)),
				}))
				must(0, a.count(w.t.Context()))
			}
		})
	}
	counting.Wait()
}

// remember fills a member's table with calls that were counted during the last minutes.
func (w *world) remember(m *Member, n int) {
	const batch, perMillisecond = 10_000, 10
	for done := 0; done < n; done += batch {
		must(0, m.store.db.Update(func(tx *bbolt.Tx) error {
			calls := m.store.recent.table(tx)
			tx.OnCommit(calls.publish)

			for i := done; i < done+batch; i++ {
				call := recentCall{countedMS: w.now().UnixMilli() - int64(n-i)/perMillisecond}
				must(0, calls.put(abi.SumDigest(fmt.Append(nil, "earlier ", i)), call))
			}
			return nil
		}))
	}
}
