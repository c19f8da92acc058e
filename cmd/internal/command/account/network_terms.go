package account

import (
	"fmt"
	"strings"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// paidOn is the event that makes a price due, as JSON spells it.
type paidOn string

const (
	paidOnNothing paidOn = "nothing"
	paidOnResult  paidOn = "result"
	paidOnProof   paidOn = "proof"
)

// termsView is the JSON form of the rules for units.
type termsView struct {
	PaidOn paidOn `json:"paid_on"`
	// The shares of a price are in hundredths.
	Miner      uint32 `json:"miner_share"`
	Validators uint32 `json:"validator_share"`
	Owner      uint32 `json:"owner_share"`
	Fund       uint32 `json:"fund_share"`
	BondPrices uint32 `json:"bond_prices"`
	Licences   bool   `json:"licences"`
	Transfers  bool   `json:"transfers"`
}

func newTermsView(t *cerberusv1.Terms) termsView {
	return termsView{
		paidOnWord(t.GetPaidOn()), t.GetMinerShare(), t.GetValidatorShare(), t.GetOwnerShare(),
		t.GetFundShare(), t.GetBondPrices(), t.GetLicences(), t.GetTransfers(),
	}
}

func paidOnWord(p cerberusv1.PaidOn) paidOn {
	switch p {
	case cerberusv1.PaidOn_PAID_ON_RESULT:
		return paidOnResult
	case cerberusv1.PaidOn_PAID_ON_PROOF:
		return paidOnProof
	default:
		return paidOnNothing
	}
}

// meaning says what the rules mean for those who ask and those who answer.
func (v termsView) meaning() []string {
	if v.PaidOn == paidOnNothing {
		return []string{"nothing has a price"}
	}

	when := "when the answer is there"
	if v.PaidOn == paidOnProof {
		when = "when validators accepted the result"
	}

	list := []string{
		"a question's price is paid " + when + ", and given back otherwise",
		"of 100 units " + v.shares(),
	}
	if v.BondPrices > 0 {
		list = append(list, fmt.Sprintf("a node gets questions with a price while its bond is %d times "+
			"what it has open", v.BondPrices))
	}
	if v.Licences {
		list = append(list, "a Brain's number takes a licence")
	}
	if !v.Transfers {
		list = append(list, "only admins move units")
	}
	return list
}

// shares says who gets how much of 100 units.
func (v termsView) shares() string {
	var parts []string
	for _, s := range []struct {
		who  string
		part uint32
	}{
		{"the node gets", v.Miner},
		{"the validators get", v.Validators},
		{"the Brain's owner gets", v.Owner},
		{"the fund gets", v.Fund},
	} {
		if s.part > 0 {
			parts = append(parts, fmt.Sprintf("%s %d", s.who, s.part))
		}
	}
	return strings.Join(parts, ", ")
}

// rows are the rules, each with its name.
func (v termsView) rows() [][2]string {
	yes := map[bool]string{true: "yes", false: "no"}
	part := func(n uint32) string { return fmt.Sprintf("%d %%", n) }
	return [][2]string{
		{"a price is paid on", string(v.PaidOn)},
		{"the node's part of it", part(v.Miner)},
		{"the validators' part", part(v.Validators)},
		{"the Brain's owner's part", part(v.Owner)},
		{"the fund's part", part(v.Fund)},
		{"a bond covers", fmt.Sprintf("%d prices", v.BondPrices)},
		{"Brains take a licence", yes[v.Licences]},
		{"accounts send units", yes[v.Transfers]},
	}
}
