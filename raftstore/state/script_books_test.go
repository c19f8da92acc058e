package state

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/attest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// buildBooks makes the command of a line about the rules for units, and nil for all others:
//
//	terms by=Alice preset=market bond-prices=0
//	issue by=Alice to=Dora amount=5 note=start fund=yes
//	correct by=Alice receipt=7 to=Dora takings=N1:5,N2:6
//	correct by=Alice receipt=7 issue=7 names=7 takings=Dora:5 fund=yes
func (x *script) buildBooks(verb string, f fields) (*raftlogv1.Command, error) {
	switch verb {
	case "terms":
		return NewCommand(x.request(f), &raftlogv1.SetNetwork{Terms: termsOf(f)})
	case "issue":
		return NewCommand(x.request(f), &raftlogv1.IssueUnits{
			To: x.address(f["to"]), Amount: uint64(f.num("amount", 0)), Note: f["note"],
			FromFund: f["fund"] == "yes",
		})
	case "correct":
		m := &raftlogv1.CorrectUnits{
			Receipt: uint64(f.num("receipt", 0)), To: x.address(f["to"]), Note: f["note"],
		}
		for _, w := range words(f["takings"]) {
			who, amount, _ := strings.Cut(w, ":")
			n, _ := strconv.ParseUint(amount, 10, 64)
			m.Takings = append(m.Takings, &raftlogv1.Taking{From: x.address(who), Amount: n})
		}
		if f["issue"] != "" {
			if m.Reversal = x.reversal(f); f["to"] == "" {
				m.To = nil
			}
		}
		if f["order"] != "as-is" {
			slices.SortFunc(m.GetTakings(), func(a, b *raftlogv1.Taking) int {
				return bytes.Compare(a.GetFrom(), b.GetFrom())
			})
		}
		return NewCommand(x.request(f), m)
	}
	return nil, nil //nolint:nilnil // it is another command
}

// reversal proves the open receipt that the field "issue" names, with its names or another's.
func (x *script) reversal(f fields) *raftlogv1.Reversal {
	number, j := f.num("issue", 0), &x.s.network.journal
	path, err := x.s.tree.Prove(uint64(number), j.size, nil)
	if err != nil {
		x.t.Fatal(err)
	}
	m := &raftlogv1.Reversal{
		Receipt: j.open[number].Append(nil), Names: j.open[f.num("names", number)].People.Append(nil),
		TreeSize: j.size, ToFund: f["fund"] == "yes",
	}
	for _, hash := range path {
		m.Path = append(m.Path, hash[:])
	}
	return m
}

// termsOf reads the terms of a preset, and changes to them.
func termsOf(f fields) *raftlogv1.Terms {
	var t ledger.Terms
	for _, p := range ledger.Presets() {
		if p.Name == f["preset"] {
			t = p.Terms
		}
	}
	flag := func(name string, otherwise bool) bool {
		return f[name] == "yes" || (f[name] == "" && otherwise)
	}
	return &raftlogv1.Terms{
		PaidOn:         raftlogv1.PaidOn(f.num("paid-on", int64(t.PaidOn))),
		MinerShare:     uint32(f.num("miner", int64(t.Miner))),
		ValidatorShare: uint32(f.num("validators", int64(t.Validators))),
		OwnerShare:     uint32(f.num("owner", int64(t.Owner))),
		FundShare:      uint32(f.num("fund", int64(t.Fund))),
		BondPrices:     uint32(f.num("bond-prices", int64(t.BondPrices))),
		Licences:       flag("licences", t.Licences), Transfers: flag("transfers", t.Transfers),
	}
}

// signVerdict signs a verdict whose validator has a key.
func (x *script) signVerdict(f fields, m *raftlogv1.JudgeTask) {
	key := x.keyOf(cmp.Or(f["signed-by"], f["by"]))
	if key == nil || f["signature"] != "" {
		return
	}
	v := attest.Verdict{
		Task: abi.TaskID(m.GetTaskId()), Statement: abi.Digest(m.GetStatementDigest()),
		Bundle: abi.Digest(m.GetBundleDigest()), Validator: abi.Address(m.GetValidator()),
		Accepted: m.GetAccepted(), Reason: m.GetReason(),
	}
	sig := key.Sign(v.SigningDigest())
	m.Signature = sig[:]
}

// showBooks prints where all units are, account by account.
func (x *script) showBooks() string {
	var b strings.Builder
	v := x.s.View()
	fmt.Fprintf(&b, "%+v\n", v.Books())
	for _, p := range v.Purses(abi.Address{}, 100) {
		fmt.Fprintf(&b, "%s free=%d held=%d", p.Address, p.Free, p.Held)
		for _, more := range []struct {
			name   string
			amount uint64
		}{{"bonded", p.Bonded}, {"locked", p.Locked}, {"open", p.Open}, {"earned", p.Earned}} {
			if more.amount > 0 {
				fmt.Fprintf(&b, " %s=%d", more.name, more.amount)
			}
		}
		b.WriteString("\n")
		for _, a := range v.Allowances(p.Address) {
			if a.Payer == p.Address {
				fmt.Fprintf(&b, "  %s may spend %d, %d for one, until %d; used %d\n", a.Spender, a.Monthly,
					a.MaxPrice, a.Until, a.Used)
			}
		}
		for _, n := range v.Backings(p.Address) {
			fmt.Fprintf(&b, "  %s has a bond of %d, needs %d", n.Node, n.Bond, n.Needed)
			if n.BarredMS > v.NowMS() {
				fmt.Fprintf(&b, ", barred until %d", n.BarredMS)
			}
			b.WriteString("\n")
		}
	}
	return b.String()
}
