package host_test

import (
	"crypto/rand"
	"net/http"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// pricedLanguage puts a language Brain with a model of 5 bytes into slot 1, at 0.1 units for a unit
// of work, and gives the payer one unit. n must be the leader.
func pricedLanguage(t *testing.T, n *hosttest.Node, payer abi.Address) (module abi.Digest) {
	t.Helper()
	ctx, key, author := t.Context(), n.Admin.Key, n.Admin.Key.Address()
	module = n.Admin.Upload(cerberusv1.BlobKind_BLOB_KIND_MODULE, hosttest.Square(t, "talk"))
	model := n.Admin.Upload(cerberusv1.BlobKind_BLOB_KIND_MODEL, []byte("model"))
	for _, err := range []error{
		host.Signed(ctx, n.Node, key, &raftlogv1.RegisterModule{
			Name: "talk", ModuleDigest: module[:], ManifestDigest: module[:], ModelDigest: model[:],
			Params: abi.ParamsMasked, Author: author[:],
		}),
		host.Signed(ctx, n.Node, key, &raftlogv1.ActivateModule{Brain: 1, ModuleDigest: module[:]}),
		host.Signed(ctx, n.Node, key, host.PaidOnResult()),
		host.Signed(ctx, n.Node, key, &raftlogv1.IssueUnits{To: payer[:], Amount: 1_000_000}),
		host.Signed(ctx, n.Node, key, &raftlogv1.Act{What: &raftlogv1.Act_SetPrice{
			SetPrice: &raftlogv1.SetPrice{Brain: 1, Price: 100_000},
		}}),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	return module
}

// firstVoucher returns the request that opens a session of two units of work at a node.
func firstVoucher(
	cluster []byte, key *identity.Key, node abi.Address, module abi.Digest,
) *cerberusv1.PayRequest {
	v := &typed.Voucher{
		Payer: key.Address(), Node: node, Brain: 1, Subject: module, Count: 2, Work: 2 * 64 * 5,
		Amount: 200_000,
	}
	data := typed.Data{
		Cluster: typed.Cluster(cluster), From: key.Address(), What: v,
		Expires: uint64(time.Now().Add(50 * time.Minute).Unix()),
	}
	_, _ = rand.Read(data.Nonce[:])
	signature := key.Sign(data.Digest())
	return &cerberusv1.PayRequest{Voucher: &cerberusv1.Voucher{
		Session: data.Nonce[:], Payer: v.Payer[:], Brain: 1, Subject: module[:], Count: v.Count,
		Work: v.Work, Amount: "0.2", Expires: data.Expires, Signature: signature[:],
	}}
}

// vouchersAt returns a client of one node's VoucherService.
func vouchersAt(
	t *testing.T, c *hosttest.Cluster, node int, key *identity.Key,
) cerberusv1connect.VoucherServiceClient {
	t.Helper()
	base := &http.Transport{DialContext: c.Connect}
	t.Cleanup(base.CloseIdleConnections)

	signer := identity.NewTransport(base, key, time.Now, rand.Reader)
	signer.SetCluster(statusOf(t, c.Node(node)).GetClusterId())
	return cerberusv1connect.NewVoucherServiceClient(&http.Client{Transport: signer},
		"http://"+c.Endpoint(node))
}

// TestVouchersAtAFollower checks that a follower redeems its sessions although the leader fails,
// and when it stops.
func TestVouchersAtAFollower(t *testing.T) {
	t.Parallel()
	ctx, key := t.Context(), hosttest.Key(t)
	c := hosttest.StartCluster(t, time.Now, 3, func(_ int, o *host.Options) {
		o.Heartbeat = 0 // the leader fails
	})
	leader := c.Leader(0)
	follower, third := c.Others(leader)[0], c.Others(leader)[1]
	c.Await("the founders' level", func() bool { return statusOf(t, c.Node(leader)).GetLevel() >= 5 })
	module, n := pricedLanguage(t, c.Node(leader), key.Address()), c.Node(follower)
	cluster := statusOf(t, n).GetClusterId()
	vouchers := vouchersAt(t, c, follower, key)
	serve := func(work uint64) []byte {
		t.Helper()
		paid, err := vouchers.Pay(ctx, firstVoucher(cluster, key, n.Address(), module))
		if err == nil {
			err = n.Spend(ctx, paid.GetToken(), work)
		}
		if err != nil {
			t.Fatal(err)
		}
		return paid.GetToken()
	}

	_, err := vouchers.Pay(ctx, firstVoucher(cluster, key, c.Node(third).Address(), module))
	want(t, "a voucher for another node", err, api.InvalidSignature, "voucher.signature")
	token := serve(3 << 31)
	c.Kill(leader)
	_, err = vouchers.CloseSession(ctx, &cerberusv1.CloseSessionRequest{Token: token})
	if err != nil {
		t.Fatal(err)
	}
	asker := c.Node(third).As(key)
	awaitFree := func(amount string) {
		t.Helper()
		c.Await("a balance of "+amount, func() bool {
			purse, _ := asker.Accounts.GetAccount(ctx, &cerberusv1.GetAccountRequest{})
			return purse.GetPurse().GetFree() == amount
		})
	}
	awaitFree("0.85")
	c.Restart(leader, nil)
	serve(1 << 32)
	c.Stop(follower)
	awaitFree("0.75")

	list, err := asker.Accounts.ListReceipts(ctx, &cerberusv1.ListReceiptsRequest{Brain: 1})
	if err != nil || len(list.GetReceipts()) != 2 {
		t.Fatalf("the receipts are %v, %v", list, err)
	}
	r := list.GetReceipts()[1]
	if r.GetKind() != cerberusv1.ReceiptKind_RECEIPT_KIND_CALLS || r.GetProven() ||
		r.GetAmount() != "0.15" || r.GetWork() != 480 || abi.Address(r.GetPayee()) != n.Address() {
		t.Errorf("the first receipt is %v", r)
	}
}
