package replica_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/replica"
)

func TestFullNodeReadsIntoMemory(t *testing.T) {
	inWorld(t, 2, []string{"eu", "eu", "eu", "us"}, func(t *testing.T, w *world) {
		data := content(1, fourChunks)
		d := abi.SumDigest(data)
		if _, err := w.nodes[0].publish(data, "eu"); err != nil {
			t.Fatal(err)
		}

		_, holders := w.outsider(d)
		readAt := func(m *member, limit int64) error {
			got, err := m.store.ReadAllEvenIfFull(t.Context(), d, limit, holdings.Run)
			if err == nil && !bytes.Equal(got, data) || m.has(data) {
				t.Error("the blob is wrong, or was stored")
			}
			return err
		}

		var reader *member
		for _, m := range w.nodes {
			if m.has(data) {
				continue
			}

			m.bytesMax = 1
			m.restart()
			if m.region == "eu" {
				reader = m
			}
		}
		wantError(t, read(reader, data), blob.ErrStoreFull)
		wantError(t, readAt(reader, fourChunks-1), blob.ErrSize)
		wantError(t, readAt(w.nodes[3], fourChunks), replica.ErrRegion)

		for i, f := range []fault{lying, gone} {
			holders[i].set(f)
			holders[1-i].set(none)
			if err := readAt(reader, fourChunks); err != nil {
				t.Errorf("with one faulty holder: %v", err)
			}
		}

		// A holder that is known to be down must not delay the read. The clock is simulated.
		for i, holder := range holders {
			holder.set(silent)
			holders[1-i].set(none)
			w.mu.Lock()
			holder.dead, holders[1-i].dead = true, false
			w.mu.Unlock()

			began := time.Now()
			if err := readAt(reader, fourChunks); err != nil || time.Since(began) > 0 {
				t.Errorf("with a holder that is down: %v after %v", err, time.Since(began))
			}
		}

		holders[0].set(lying)
		holders[1].set(gone)
		wantError(t, readAt(reader, fourChunks), replica.ErrUnavailable)
	})
}
