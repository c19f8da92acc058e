package state

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// languageScript leads through all levels and ends with the commands of level 5.
const languageScript = clusterScript + levelScript + libraryScript + networkScript + promiseScript +
	`raise by=alice level=5
role by=Alice who=Dora role=author
blob by=Dora name=talk kind=module holders=n1,n2
blob by=Dora name=first kind=model holders=n1,n2
blob by=Dora name=second kind=model holders=n1,n2
register by=Dora brain=2 name=talk module=talk params=masked-11 variants=none model=first parts=second
activate by=Dora brain=2 module=talk
price by=Dora brain=2 price=1500
redeem by=N6 client=Eve payer=Dora brain=2 session=s1 count=3 work=300 amount=4500 quarters=9
redeem by=n1 client=Fay brain=2 session=s2 amount=1500
`

// redemption makes the command of a line such as
//
//	redeem by=n1 client=Dora payer=Bob session=s1 count=4 amount=40 work=8 quarters=6
//
// quarters is the used work in quarters of a unit, by default all of it. The client signs what the
// line says, except for the fields that signed-node, signed-payer, signed-brain, signed-subject,
// signed-count, signed-work and signed-amount replace.
func (x *script) redemption(f fields) (*raftlogv1.Command, error) {
	session := abi.SumDigest([]byte(f["session"]))
	r := Request{
		Signer: abi.Address(x.address(f["by"])), Nonce: session[:],
		ExpiryMS: f.num("expires", 3000) * millisPerSecond,
	}
	voucher := func(prefix string) *typed.Voucher {
		g := fields{"node": f["by"], "payer": f["client"], "subject": "talk"}
		for _, name := range []string{"node", "payer", "brain", "subject", "count", "work", "amount"} {
			if value := cmp.Or(f[prefix+name], f[name]); value != "" {
				g[name] = value
			}
		}
		return &typed.Voucher{
			Payer: abi.Address(x.address(g["payer"])), Node: abi.Address(x.address(g["node"])),
			Brain: uint64(g.num("brain", 1)), Subject: x.voucherSubject(g["subject"]),
			Count: uint64(g.num("count", 1)), Work: uint64(g.num("work", 0)),
			Amount: typed.Amount(g.num("amount", 0)),
		}
	}
	v, signed := voucher(""), r
	signed.Signer = abi.Address(x.address(f["client"]))
	f["signed-by"] = cmp.Or(f["signed-by"], f["client"])
	signature := x.sign(f, signed, voucher("signed-"))
	f["signed-by"] = "no" // the node signs nothing beside the command
	return NewCommand(r, &raftlogv1.Redeem{
		Client: signed.Signer[:], Payer: v.Payer[:], Brain: uint32(v.Brain), SubjectDigest: v.Subject[:],
		Count: v.Count, Work: v.Work, Amount: uint64(v.Amount), Signature: signature,
		Used: uint64(f.num("quarters", 4*int64(v.Count))) * (order.Unit / 4),
	})
}

// showCalls prints the receipts of calls from a number on, and the used part of each budget.
func (x *script) showCalls(f fields) string {
	var b strings.Builder
	name := func(a abi.Address) string { return cmp.Or(x.names[a.String()], "-") }
	for i, e := range x.s.network.journal.open {
		if e.Kind != receipt.Calls || int64(i) < f.num("from", 0) {
			continue
		}
		fmt.Fprintf(&b, "%d: %s at %s, %s of slot %d, work=%d; %s pays %d: %d to %s, %d to %s, %d to the fund",
			i, name(e.People.Client), e.Node, e.Module, e.Brain, e.Work, name(e.People.Payer), e.Amount,
			e.ToMiner, name(e.People.Payee), e.ToOwner, name(e.People.Owner), e.ToFund)
		if e.Refund == receipt.NotCovered {
			b.WriteString(", not covered")
		}
		b.WriteString("\n")
	}
	for _, p := range x.s.View().Purses(abi.Address{}, 100) {
		if budget := x.s.network.journal.budgets[p.Address]; budget.MonthlyWork > 0 {
			fmt.Fprintf(&b, "%s has used %d of %d\n", p.Address, budget.Used, budget.MonthlyWork)
		}
	}
	return b.String()
}
