package client_test

import (
	"sync/atomic"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// A sale changes the quotas, which come in a new envelope that a full member cannot store.
func TestFullMemberFollowsASale(t *testing.T) {
	t.Parallel()
	var full atomic.Bool
	r := &listRig{memberRig: startMembers(t, 3, 1, func(o *host.Options) {
		isMember := len(o.Config.SealsOf) > 0
		o.FreeBytes = func() (int64, error) {
			if isMember && full.Load() {
				return o.Config.DiskFloorBytes / 2, nil
			}
			return 1 << 40, nil
		}
	})}
	r.publish(t, "watch", 1, list.Name, 0)

	full.Store(true)
	r.cluster.Await("another node leads", func() bool { return r.cluster.Leader(2) != 0 })

	buyer := r.user()
	terms := publish.SealTerms{Allow: map[abi.Address]uint64{buyer.Address(): 1}}
	if _, err := publish.New(r.author).SetSeal(t.Context(), "watch", terms); err != nil {
		t.Fatal(err)
	}

	l := openList(t, buyer, "watch", client.ListOptions{})
	expectAnswers(t, screen(t, l, acme), acmeFound)
}
