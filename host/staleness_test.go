package host_test

import (
	"context"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestStaleReads: a node that was cut off answers who allows for its age, says so to who does not,
// and never takes what it knows for the newest.
func TestStaleReads(t *testing.T) {
	c := hosttest.StartCluster(t, time.Now, 3, nil)
	away := c.Others(c.Leader(0))[0]
	list := func(age string) error {
		ctx, call := connect.NewClientContext(t.Context())
		timeout := 2 * time.Second // Only a call for the newest state waits for the leader.
		if age != "" {
			call.RequestHeader().Set(api.StalenessHeader, age)
			timeout = hosttest.Patience
		}
		ctx, stop := context.WithTimeout(ctx, timeout)
		defer stop()
		_, err := c.Node(away).Admin.Nodes.ListNodes(ctx, &cerberusv1.ListNodesRequest{})
		return err
	}
	c.Await("an answer of a follower", func() bool { return list("60000") == nil })
	c.Isolate(away)
	c.Await("the refusal of an old answer", func() bool {
		err := list("1000")
		if err != nil {
			want(t, "a second later", err, api.TooStale, "")
		}
		return err != nil
	})
	if err := list("3600000"); err != nil {
		t.Errorf("an answer that may be old: %v", err)
	}
	if err := list(""); err == nil {
		t.Error("a node that was cut off told the newest state")
	}
	c.Heal()
	c.Await("the newest state", func() bool { return list("") == nil })
}
