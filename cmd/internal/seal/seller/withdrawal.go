package seller

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
)

// A Withdrawal describes a replaced or removed version that buyers could still have used.
type Withdrawal struct {
	// Seal is the name that offered the version, and Price its price there, which can be "0".
	Seal, Price string
	// Buyers counts the accounts that have lost the rest of their own quota for the version. Pool
	// reports that the quota for all other accounts had a rest too.
	Buyers int
	Pool   bool
	// File is the archived module, relative to the home. It is empty if the home lacks the version.
	File string
}

// A Removal is the outcome of [Remove].
type Removal struct {
	// Unconfirmed is the result of [client.Client.RemoveSeal].
	Unconfirmed []abi.Address
	// Withdrawal is nil unless buyers have lost a model that they could still use. Members and
	// Quotas are then those of the removed seal. The zero address stands for the pool.
	Withdrawal *Withdrawal
	Members    []abi.Address
	Quotas     map[abi.Address]uint64
}

// Remove removes a seal, and finds what its buyers lose.
func Remove(ctx context.Context, c *client.Client, name string) (Removal, error) {
	var r Removal
	var removed *client.Seal

	seals, _ := c.Seals(ctx) // They only decide a warning.
	for _, s := range seals {
		if s.Kind == client.SealBrain && (s.Name == name || fmt.Sprint(s.Brain) == name) {
			removed = s
			r.Withdrawal = findWithdrawal(ctx, c, s, seals)
		}
	}

	if r.Withdrawal != nil {
		r.Quotas, _ = quotasOf(ctx, c, removed)
	}

	var err error
	r.Unconfirmed, err = publish.New(c).RemoveSeal(ctx, name)
	if err == nil && r.Withdrawal != nil {
		r.Withdrawal.File = archivedFile(c, removed.Subject)
		r.Members = removed.Members
	}
	return r, err
}

// findWithdrawal returns what buyers lose if a seal is replaced, or nil if they lose nothing. They
// keep a version that another of the listed seals offers them.
func findWithdrawal(
	ctx context.Context, c *client.Client, old *client.Seal, seals []*client.Seal,
) *Withdrawal {
	if old.Author != c.Address() {
		return nil
	}

	losers := accountsWithQuota(ctx, c, old)
	for _, other := range seals {
		sameVersion := other.Author == old.Author && other.Subject == old.Subject
		if sameVersion && other.Name != old.Name && len(losers) > 0 {
			served := accountsWithQuota(ctx, c, other)
			losers = slices.DeleteFunc(losers, func(a abi.Address) bool {
				return slices.Contains(served, a)
			})
		}
	}
	if len(losers) == 0 {
		return nil
	}

	w := &Withdrawal{Seal: old.Name, Price: cmp.Or(old.Price, "0"), Buyers: len(losers)}
	if slices.Contains(losers, abi.Address{}) {
		w.Pool = true
		w.Buyers--
	}
	return w
}

// accountsWithQuota returns the other accounts that can still ask a seal of this author. The zero
// address stands for the pool. The questions at an absent member count as not asked.
func accountsWithQuota(ctx context.Context, c *client.Client, s *client.Seal) []abi.Address {
	left, status := quotasOf(ctx, c, s)
	if left == nil {
		return nil
	}

	spend := func(account abi.Address, asked uint64) { left[account] -= min(asked, left[account]) }
	for _, report := range status.Reports {
		spend(abi.Address{}, report.AskedByAnybody)
		for account, asked := range report.Asked {
			spend(account, asked)
		}
	}

	maps.DeleteFunc(left, func(_ abi.Address, questions uint64) bool { return questions == 0 })
	return slices.Collect(maps.Keys(left))
}

// quotasOf returns the quotas of the other accounts and of the pool, or nil if they are unknown.
// They only decide a warning, so a failure must not prevent a publication or a removal.
func quotasOf(
	ctx context.Context, c *client.Client, s *client.Seal,
) (map[abi.Address]uint64, *publish.SealStatus) {
	status, err := publish.New(c).SealStatus(ctx, s.Name)
	if err != nil || status.Problem != "" || status.Quotas == nil {
		return nil, nil
	}

	quotas := map[abi.Address]uint64{{}: status.Quotas.Anybody}
	maps.Copy(quotas, status.Quotas.Accounts)
	delete(quotas, s.Author)
	return quotas, status
}

// archivedFile returns the name of a module in the home's archive, or "" if it cannot be found.
func archivedFile(c *client.Client, module abi.Digest) string {
	versions, _ := publish.New(c).ArchivedVersions() // The warning then names no file.
	for _, v := range versions {
		if v.Module == module && v.ModuleBytes > 0 {
			return v.File()
		}
	}
	return ""
}
