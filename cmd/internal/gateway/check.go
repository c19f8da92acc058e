package gateway

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// An Offer has the terms on which the nodes currently answer a Brain.
type Offer struct {
	// Price is in units, or empty if it is unknown.
	Price string
	// Seal and Quota are nil for a public Brain, and if they are unknown.
	Seal  *client.Seal
	Quota *client.Quota
	// Members is the number of usable members. The cluster of a public Brain counts as one.
	Members int
}

// CheckNodes returns the error with which the nodes would refuse one row of [Gateway.AskShared],
// apart from its payment. The Offer is valid even with an error. It pays nothing.
//
// Once regular checks have found a seal's members unreachable for the client's retry timeout, calls
// fail at once until a check succeeds.
func (g *Gateway) CheckNodes(ctx context.Context, ref string) (Offer, error) {
	var offer Offer
	err := g.withBrain(ctx, ref, "", func(b *client.Brain) (final bool, err error) {
		if b.Sealed() {
			offer, err = g.checkMembers(ctx, b)
		} else {
			offer, err = g.checkCluster(ctx, ref)
		}
		if err == nil && !b.OnlyGarbles() { // Garbled rows store nothing.
			err = checkRoom(ctx, b)
		}
		return false, err
	})
	return offer, err
}

func (g *Gateway) checkMembers(ctx context.Context, b *client.Brain) (Offer, error) {
	q := g.queues.enter(b, g.options.Open.Garbled)
	defer g.queues.leave(q)

	quota, err := q.session.Check(ctx)
	if ctx.Err() == nil {
		g.queues.recordCheck(q, err, g.client.RetryTimeout())
	}

	seal := b.Seal()
	return Offer{
		Price: cmp.Or(seal.Price, "0"), Seal: seal, Quota: quota, Members: q.session.Members(),
	}, err
}

func (g *Gateway) checkCluster(ctx context.Context, ref string) (Offer, error) {
	b, err := g.Current(ctx, ref)
	if err != nil {
		return Offer{}, err
	}
	return Offer{Price: cmp.Or(b.Price(), "0"), Members: 1}, g.checkRole(ctx)
}

// checkRoom returns an error if a disk or the quota is full. Other failures of the check say
// nothing about calls.
func checkRoom(ctx context.Context, b *client.Brain) error {
	if err := b.CheckRoom(ctx); refusedFor(err, CodeDiskFull, CodeStorageQuota) {
		return err
	}
	return nil
}

// checkRole returns an error unless the key may submit tasks.
func (g *Gateway) checkRole(ctx context.Context) error {
	roles, err := admin.New(g.client).Roles(ctx)
	if err != nil || roles.GetOpenToClients() {
		return err
	}

	key := g.client.Address()
	for _, a := range roles.GetAccounts() {
		mayAsk := slices.Contains(a.GetRoles(), cerberusv1.Role_ROLE_CLIENT) ||
			slices.Contains(a.GetRoles(), cerberusv1.Role_ROLE_ADMIN)
		if mayAsk && slices.Equal(a.GetAddress(), key[:]) {
			return nil
		}
	}
	return refusalf("permission_denied", "%s lacks the role client; check --identity, or ask an "+
		"admin to run `cerberus role grant %[1]s client`", key)
}

// CheckBudget returns an error unless the budget covers some questions. It does not block.
func (g *Gateway) CheckBudget(price string, questions int) error {
	amount, err := parsePrice(price)
	if err != nil {
		return err
	}

	g.budget.lock()
	defer g.budget.mu.Unlock()
	return g.budget.check(totalPrice(amount, questions))
}

// CheckPayment returns an error if the price limit, the balance or the allowance does not cover one
// row of a Brain. It pays nothing. Even with an error, funds has the units that the key can still
// draw from its payer, or is empty if those are unknown.
func (g *Gateway) CheckPayment(ctx context.Context, ref string) (funds string, _ error) {
	b, err := g.Open(ctx, ref)
	if err != nil {
		return "", err
	}
	current := priced(b)
	current.checkOnly = true
	if b.Sealed() {
		current.Price = current.seal.Price
	}

	p, err := g.Payment(ctx, current, 0, nil)
	if err != nil {
		g.payers.forgetAfter(err)
		return "", err
	}
	price, _ := parsePrice(current.Price) // Payment has checked it.
	if !covers(p, price) {
		return "", refusalf(client.ProblemPrice, "a question to %s costs %s units, which exceeds the "+
			"limit of %s (--max-price)", current.Name, price, p.MaxPrice)
	}

	purse, err := g.client.Account(ctx, p.Payer)
	if !p.Payer.IsZero() && refusedFor(err, "permission_denied") {
		return "0", errNoAllowance(current.Name, current.Price, g.client.Address())
	}
	if err != nil {
		return "", err
	}
	return checkPurse(purse, g.client.Address(), totalPrice(price, b.QuestionsMin()))
}

// checkPurse returns the units that a key can draw from an account, and an error if they do not
// cover a cost.
func checkPurse(purse *cerberusv1.Purse, key abi.Address, cost typed.Amount) (string, error) {
	own := slices.Equal(purse.GetAddress(), key[:])
	if limit := purse.GetWorkMonthly(); own && limit > 0 && purse.GetWorkUsed() >= limit {
		return "", refusalf("budget_spent", "the account's monthly work budget is spent; ask an "+
			"admin to raise it")
	}
	if cost == 0 {
		return "", nil
	}

	funds, _ := parsePrice(purse.GetFree()) // An invalid amount counts as zero.
	if !own {
		allowed := allowanceLeft(purse, key)
		if allowed < cost {
			return allowed.String(), refusalf(CodeAllowance, "a row costs %s units, but the allowance "+
				"has %s left; ask the payer to raise it (`cerberus account allow`)", cost, allowed)
		}
		funds = min(funds, allowed)
	}

	if funds < cost {
		return funds.String(), refusalf("too_few_units", "a row costs %s units, but the account has "+
			"%s; buy more units", cost, funds)
	}
	return funds.String(), nil
}

// allowanceLeft returns the remainder of this month's allowance that an account has given to a key.
func allowanceLeft(purse *cerberusv1.Purse, key abi.Address) typed.Amount {
	for _, a := range purse.GetAllowances() {
		if slices.Equal(a.GetSpender(), key[:]) && int64(a.GetUntil()) > clock.System().Unix() {
			monthly, _ := parsePrice(a.GetMonthly())
			used, _ := parsePrice(a.GetUsed())
			return monthly - min(used, monthly)
		}
	}
	return 0
}

func refusalf(code, format string, args ...any) error {
	return &Error{
		Kind: KindRefused, Code: code, Text: fmt.Sprintf(format, args...),
		Values: map[string]string{}, causes: []error{client.ErrRefused},
	}
}
