package rollback

import (
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/typed"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

func units(micro uint64) string { return typed.Amount(micro).String() + " units" }

func balances(v *state.View) (list []record) {
	const pageSize = 1 << 16
	for page := v.Purses(abi.Address{}, pageSize); len(page) > 0; {
		for _, p := range page {
			if total := p.Free + p.Held + p.Bonded + p.Locked + p.Open; total > 0 {
				list = append(list, record{kind: "balance", name: p.Address.String(), value: units(total)})
			}
			if p.Bonded > 0 {
				list = append(list, record{kind: "bond", name: p.Address.String(), value: units(p.Bonded)})
			}
		}
		page = v.Purses(page[len(page)-1].Address, pageSize)
	}
	return list
}

func limits(v *state.View) (list []record) {
	for _, a := range v.AllAllowances() {
		list = append(list, record{
			kind: "allowance", name: a.Spender.String(), owner: a.Payer,
			value: fmt.Sprintf("%s a month and %s a question until %s", units(a.Monthly),
				units(a.MaxPrice), time.Unix(int64(a.Until), 0).UTC().Format(time.DateOnly)),
		})
	}
	for _, who := range v.Budgets() {
		b, _ := v.Budget(who)
		list = append(list, record{
			kind: "budget", name: who.String(), owner: b.Payer,
			value: fmt.Sprintf("%d work a month", b.MonthlyWork),
		})
	}
	return list
}

func roles(v *state.View) (list []record) {
	for _, a := range v.Accounts() {
		_, member := v.Node(a.Address)
		for _, role := range a.Roles.List() {
			if member && role == state.RoleNode {
				continue // the node's own record covers it
			}
			list = append(list, record{
				kind: "role", name: role.String(), owner: a.Address, value: "granted",
				redo:   fmt.Sprintf("To grant it again: `cerberus role grant %s %s`", a.Address, role),
				remove: fmt.Sprintf("To revoke it again: `cerberus role revoke %s %s`", a.Address, role),
			})
		}
	}
	return list
}

func nodes(v *state.View) (list []record) {
	for _, n := range v.Nodes() {
		list = append(list, record{
			kind: "node", name: n.Address.String(), value: n.Endpoint,
			redo:   "It must join again, with a new token and another data directory",
			update: "Restart it to announce its endpoint",
			remove: fmt.Sprintf("To remove it again: `cerberus cluster remove %s`", n.Address),
		})
	}
	for _, token := range v.Tokens() {
		list = append(list, record{
			kind: "token", name: token.Short(), value: "admits a node until it expires",
		})
	}
	return list
}

func settings(v *state.View) []record {
	const kind = "setting"
	return []record{
		{
			kind: kind, name: "policy", content: fmt.Sprint(v.Policy()),
			redo: "Check it with `cerberus cluster policy`",
		},
		{
			kind: kind, name: "network", content: fmt.Sprint(v.Terms()),
			redo: "Check it with `cerberus network`",
		},
		{
			kind: kind, name: "setup", content: v.Setup().Digest.String(),
			redo: "Check the nodes' setups with `cerberus doctor`",
		},
	}
}

func slots(v *state.View) (list []record) {
	for id := abi.BrainID(1); id <= abi.BrainsMax; id++ {
		name := fmt.Sprintf("for slot %d", id)
		if l, ok := v.Licence(id); ok {
			list = append(list, record{kind: "licence", name: name, value: "owner " + l.Owner.String()})
		}
		if price := v.Price(id); price > 0 {
			list = append(list, record{
				kind: "price", name: name, value: units(price),
				redo: "Its owner must set it again with `cerberus brain price`, or with --price for a seal",
			})
		}
	}
	return list
}

func libraries(v *state.View) (list []record) {
	for _, l := range v.Libraries() {
		list = append(list, record{
			kind: "library", name: l.Name, owner: l.Author,
			value: fmt.Sprintf("serial %d", l.Newest().Serial), content: l.Newest().Header.String(),
			redo:   "Its author must publish the newest file again: `cerberus library publish FILE`",
			remove: fmt.Sprintf("To remove it again: `cerberus library remove %q`", l.Name),
		})
	}
	return list
}

func seals(v *state.View) (list []record) {
	for _, s := range v.Seals() {
		price := "" // without it, the quotas that the author's store keeps would be free
		if p := v.Price(s.Brain); p > 0 {
			price = fmt.Sprintf(" --price %s --brain %d", typed.Amount(p), s.Brain)
		}
		list = append(list, record{
			kind: "seal", name: s.Name, owner: s.Author,
			value: fmt.Sprintf("serial %d", s.Serial), content: s.Subject.String(),
			redo: fmt.Sprintf("Its author must publish the newest file again: `cerberus seal publish "+
				"FILE --name %q%s`", s.Name, price),
			update: fmt.Sprintf("Its author must renew it: `cerberus seal set %q%s`", s.Name, price),
			remove: fmt.Sprintf("To remove it again: `cerberus seal remove %q`", s.Name),
		})
	}
	return list
}

func studies(v *state.View) (list []record) {
	for _, s := range v.Studies() {
		r := record{
			kind: "study", name: s.Name, owner: s.Owner, id: s.Study.String(),
			value: fmt.Sprintf("running with %d steps done", steps(&s)),
			redo:  "Its owner must open it again: `cerberus study open FILE`",
			update: "Its parties must repeat their later steps, including withdrawals: see " +
				"`cerberus study show " + s.Name + "`",
		}
		// A share replaces the key with which a party could repeat its earlier steps.
		if slices.ContainsFunc(s.Parties, func(p state.StudyParty) bool { return p.Shared() }) {
			r.update = "If it waits only for shares, its parties can send them again. Otherwise its " +
				"owner must end it with `cerberus study leave " + s.Name + "`, and open it again"
		}
		if s.End.Cause != 0 {
			r.value, r.redo = "ended without a result", ""
			r.update = "To end it again: `cerberus study leave " + s.Name + "`"
		} else if s.EndedMS != 0 {
			r.value, r.redo = "complete", "Its result is lost unless a reader has saved it"
		}
		list = append(list, r)
	}
	return list
}

// steps counts the signed steps that followed the opening of a study.
func steps(s *state.Study) int {
	n := s.Contributions + s.Withdrawn
	if !s.Endorsement.Members.IsZero() {
		n++
	}
	for _, p := range s.Parties {
		for _, done := range []bool{p.Accepted(), p.Checked(), p.Shared()} {
			if done {
				n++
			}
		}
	}
	return n
}

func pools(v *state.View) (list []record) {
	for _, p := range v.Pools() {
		r := record{
			kind: "pool", name: p.Address.String(), owner: p.Account, value: "admitted",
			content: fmt.Sprint(p.Miner, p.Validator, p.Brain),
			redo:    "An admin must add it again: `cerberus pool add FILE --roles ROLES`",
			remove:  fmt.Sprintf("To remove it again: `cerberus pool remove %s`", p.Address),
		}
		if p.Bonded() {
			r.value, r.redo = "a bond of "+units(p.Bond), "Its owner must restart a worker with --bond"
		}
		list = append(list, r)
	}
	return list
}

// members returns the settings that admit bonded pools.
func members(v *state.View) []record {
	list := []record{{
		kind: "setting", name: "stake", value: units(v.PoolStake()),
		redo: "An admin must set it again with `cerberus pool stake`",
	}}
	for _, b := range v.Brains() {
		miners, validators := v.Members(b.ID, false), v.Members(b.ID, true)
		if miners.Anyone || validators.Anyone || len(miners.Accounts)+len(validators.Accounts) > 0 {
			check := fmt.Sprintf("Its owner must check `cerberus brain members %d`", b.ID)
			list = append(list, record{
				kind: "membership", name: "of Brain " + b.Name, value: "admits bonded pools",
				content: fmt.Sprint(miners, validators), redo: check, remove: check,
			})
		}
	}
	return list
}
