package replica_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/replica"
)

// The second node is listed before it can take copies, as a node that has just joined is.
func TestRepairFollowsTheNodes(t *testing.T) {
	inWorld(t, 2, []string{"", ""}, func(t *testing.T, w *world) {
		w.nodes[1].set(gone)
		w.run()
		data := content(1, 2000)
		if _, err := w.nodes[0].publish(data); err != nil {
			t.Fatal(err)
		}
		pass(2*time.Minute + 10*time.Second)
		w.mu.Lock()
		w.nodes[1].dead = false
		w.mu.Unlock()
		w.nodes[0].store.ClusterChanged()
		pass(2 * time.Second)
		w.nodes[1].set(none)
		pass(8 * time.Second)
		if got := w.holders(abi.SumDigest(data)); len(got) != 2 {
			t.Errorf("%d holders ten seconds after a node came", len(got))
		}
	})
}

func TestHandOver(t *testing.T) {
	for _, test := range []struct {
		via     int
		fault   fault
		regions []string
		holders int
		want    error
	}{
		{via: 0, holders: 2},
		{via: 1, holders: 2},
		{via: 1, holders: 1, fault: gone},
		{via: 1, holders: 1, regions: []string{"eu"}},
		{via: 1, holders: 1, fault: lying, want: replica.ErrCopies},
	} {
		inWorld(t, 1, []string{"eu", ""}, func(t *testing.T, w *world) {
			w.run()
			pass(70 * time.Second)
			data, leaving := content(1, 2000), w.nodes[0]
			if _, err := leaving.publish(data, test.regions...); err != nil {
				t.Fatal(err)
			}
			leaving.set(test.fault)
			ctx, stop := context.WithTimeout(t.Context(), 10*time.Second)
			defer stop()
			err := w.nodes[test.via].store.HandOver(ctx, leaving.address())
			got := len(w.holders(abi.SumDigest(data)))
			if got != test.holders || !errors.Is(err, test.want) {
				t.Errorf("%+v: %d holders, %v", test, got, err)
			}
		})
	}
}
