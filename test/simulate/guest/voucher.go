package main

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// languageBrain is the Brain that takes vouchers, and blockPrice the price of its unit of work.
	languageBrain = abi.BrainsMax
	blockPrice    = 3 * unit
)

// registerLanguage adds the language Brain. The cluster must not require licences yet.
func (r *run) registerLanguage() bool {
	module := blobOf(raftlogv1.BlobKind_BLOB_KIND_MODULE)
	return must(r, admin, &raftlogv1.RegisterModule{
		Brain: languageBrain, Name: "language", ModuleDigest: module, ManifestDigest: module,
		ModelDigest: blobOf(raftlogv1.BlobKind_BLOB_KIND_MODEL), Params: abi.ParamsMasked,
		Author: admin[:],
	}) && must(r, admin, &raftlogv1.ActivateModule{Brain: languageBrain, ModuleDigest: module})
}

// redeem has a node redeem a voucher of a client. No node checks that the payer covers it, and the
// other payer often has no allowance left.
func (r *run) redeem(client, other abi.Address) {
	members := r.present()
	node, payer := members[r.rand.IntN(len(members))].at.Address, client
	if r.rand.Chance(500) {
		payer = other
	}
	count := 1 + r.rand.IntN(8)
	resp, ok := ask(r.ctx, r, nil, node, &raftlogv1.Redeem{
		Client: client[:], Payer: payer[:], Brain: languageBrain,
		SubjectDigest: blobOf(raftlogv1.BlobKind_BLOB_KIND_MODULE), Count: uint64(count),
		Amount: uint64(count) * blockPrice, Used: uint64(1+r.rand.IntN(count)) << 32,
	})
	if ok && resp.Code == state.CodeOK {
		r.count("vouchers redeemed")
	}
}

// signVoucher adds the client's signature to the command of a request.
func signVoucher(m *raftlogv1.Redeem, request state.Request, client *person) {
	data := typed.Data{
		Cluster: typed.ClusterOf(clusterID), From: client.Address,
		Expires: uint64(request.ExpiryMS / 1000), Nonce: [typed.NonceBytes]byte(request.Nonce),
		What: &typed.Voucher{
			Payer: abi.Address(m.GetPayer()), Node: request.Signer, Brain: uint64(m.GetBrain()),
			Subject: abi.Digest(m.GetSubjectDigest()), Count: m.GetCount(), Work: m.GetWork(),
			Amount: typed.Amount(m.GetAmount()),
		},
	}
	signature := client.sign(data.Digest())
	m.Signature = signature[:]
}

// countCalls compares a receipt of calls with the voucher that was redeemed for it, and moves the
// units in the model: 80 parts of 100 to the node, 10 to the owner and 10 to the fund.
func (t *tally) countCalls(number uint64, e *receipt.Entry) error {
	o, ok := t.vouchers[number]
	near := func(part, percent uint64) bool { return part-e.Amount*percent/100 <= 1 }
	switch {
	case !ok:
		return fmt.Errorf("no voucher was redeemed for the calls at %s", e.Node)
	case e.Amount > o.price || (e.Amount < o.price) != (e.Refund == receipt.NotCovered):
		return fmt.Errorf("calls for %d were paid with %d and marked %d", o.price, e.Amount, e.Refund)
	case !near(e.ToMiner, 80) || !near(e.ToOwner, 10) || e.ToMiner+e.ToOwner+e.ToFund != e.Amount:
		return fmt.Errorf("the price of calls was shared as %+v", e.Receipt)
	}
	t.worth[o.payer] -= int64(e.Amount)
	t.worth[e.Node] += int64(e.ToMiner)
	t.worth[admin] += int64(e.ToOwner)
	return nil
}
