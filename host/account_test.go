package host_test

import (
	"errors"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestNodeSignsThatItDoesLess: where there are units, every replica looks for a node's own
// signature before it believes that the node judges or runs tasks no longer.
func TestNodeSignsThatItDoesLess(t *testing.T) {
	t.Parallel()
	n := hosttest.Start(t, time.Now, nil)
	if err := host.Signed(t.Context(), n.Node, n.Admin.Key, host.PaidOnResult()); err != nil {
		t.Fatal(err)
	}
	n = n.Restart(func(o *host.Options) { o.Config.Roles = []string{config.RoleVoter} })
	list, err := n.Admin.Nodes.ListNodes(t.Context(), &cerberusv1.ListNodesRequest{})
	if err != nil || len(list.GetNodes()) != 1 || list.GetNodes()[0].GetMiner() {
		t.Errorf("%v, %v", list, err)
	}
}

// TestFullClientPays: a client that fills its quota while a node runs its question has the answer,
// and the node has its price.
func TestFullClientPays(t *testing.T) {
	t.Parallel()
	ctx, g := t.Context(), newGate()
	defer g.release()
	n := hosttest.Start(t, time.Now, gated(g.wait, nil))
	n.Install(1, hosttest.Square(t, "square"))
	c, admin := n.Stranger(), n.Admin.Key
	asker := c.Key.Address()
	req, q := submission(t, c)
	req.MaxPrice = "1"
	task, err := logcmd.SubmitTask(statusOf(t, n).GetClusterId(), asker, req)
	price := &raftlogv1.Act{What: &raftlogv1.Act_SetPrice{
		SetPrice: &raftlogv1.SetPrice{Brain: 1, Price: 5},
	}}
	for _, err := range []error{
		err, host.Signed(ctx, n.Node, admin, host.PaidOnResult()),
		host.Signed(ctx, n.Node, admin, &raftlogv1.IssueUnits{To: asker[:], Amount: 5}),
		host.Signed(ctx, n.Node, admin, price), host.Signed(ctx, n.Node, c.Key, task),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	<-g.entered
	if err := host.Signed(ctx, n.Node, admin, &raftlogv1.SetPolicy{
		Policy: &raftlogv1.Policy{OpenClients: true, BlobBytesPerOwnerMax: 1},
	}); err != nil {
		t.Fatal(err)
	}
	g.release()
	done := c.Await(task.GetTaskId())
	wantState(t, done, cerberusv1.TaskState_TASK_STATE_DONE)
	wantSquares(t, c.Decrypt(q, done), []float64{1, 2, 3})
	purse, err := c.Accounts.GetAccount(ctx, &cerberusv1.GetAccountRequest{})
	if err != nil || purse.GetPurse().GetFree() != "0" || purse.GetPurse().GetOpen() != "0" {
		t.Errorf("the client has %v, %v", purse, err)
	}
}

// TestSpenderSeesHisAllowance: whoever may spend from an account sees what it has, and of all that
// others may spend only his own part.
func TestSpenderSeesHisAllowance(t *testing.T) {
	t.Parallel()
	ctx, n := t.Context(), hosttest.Start(t, time.Now, nil)
	owner, spender, other := n.Stranger(), n.Stranger(), n.Stranger()
	who := owner.Key.Address()
	commands := []error{
		host.Signed(ctx, n.Node, n.Admin.Key, host.PaidOnResult()),
		host.Signed(ctx, n.Node, n.Admin.Key, &raftlogv1.IssueUnits{To: who[:], Amount: 5}),
	}
	for _, c := range []*hosttest.Client{spender, other} {
		key := c.Key.Address()
		commands = append(commands, host.Signed(ctx, n.Node, owner.Key, &raftlogv1.Act{
			What: &raftlogv1.Act_Allow{Allow: &raftlogv1.Allow{
				Spender: key[:], Monthly: 5, MaxPrice: 5, Until: 1 << 35,
			}},
		}))
	}
	if err := errors.Join(commands...); err != nil {
		t.Fatal(err)
	}
	for c, want := range map[*hosttest.Client]int{owner: 2, spender: 1, other: 1, n.Stranger(): 0} {
		got, err := c.Accounts.GetAccount(ctx, &cerberusv1.GetAccountRequest{Address: who[:]})
		list := got.GetPurse().GetAllowances()
		if len(list) != want || (err != nil) != (want == 0) {
			t.Errorf("%d allowances instead of %d, %v", len(list), want, err)
		}
	}
}

// TestOldActStaysOut: anybody may hand in what others signed, and nobody can fill the log with it
// when it counts no longer.
func TestOldActStaysOut(t *testing.T) {
	t.Parallel()
	n := hosttest.Start(t, time.Now, nil)
	key := n.Admin.Key
	d := typed.Data{
		Cluster: typed.Cluster(statusOf(t, n).GetClusterId()), From: key.Address(),
		What: &typed.ReleaseBrain{Brain: 1}, Expires: uint64(time.Now().Add(-time.Hour).Unix()),
	}
	signature := key.Sign(d.Digest())
	before := n.LogEntries()
	for range 9 {
		_, err := n.Admin.Accounts.Act(t.Context(), &cerberusv1.ActRequest{
			From: d.From[:], Expires: d.Expires, Nonce: d.Nonce[:], Signature: signature[:],
			What: &cerberusv1.ActRequest_ReleaseBrain{
				ReleaseBrain: &cerberusv1.ReleaseBrain{Brain: 1},
			},
		})
		want(t, "an old act", err, "request_expired", "expires")
	}
	if n := n.LogEntries() - before; n >= 9 {
		t.Errorf("the log has %d entries more", n)
	}
}
