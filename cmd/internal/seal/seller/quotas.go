package seller

import (
	"cmp"
	"maps"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
)

// imitationAnswers is the order of magnitude of the answers that imitate a small model. The
// import's own estimate depends on the model, and is not stored in the module.
const imitationAnswers = 100

// AllowsImitation reports whether the quotas of a Brain add up to enough answers to train an
// imitation.
func AllowsImitation(s *publish.SealStatus) bool {
	if s.Kind != client.SealBrain || s.Quotas == nil {
		return false
	}

	total := min(s.Quotas.Anybody, imitationAnswers)
	for _, quota := range s.Quotas.Accounts {
		total += min(quota, imitationAnswers)
	}
	return total >= imitationAnswers
}

// Granted returns the number of questions that an account may ask a seal in all.
func Granted(s *publish.SealStatus, account abi.Address) uint64 {
	quotas := cmp.Or(s.Quotas, new(publish.SealQuotas))
	return grantedQuotas(*quotas, s.Totals).Accounts[account]
}

// grantedQuotas returns the questions that each account may ask in all. They differ from the quotas
// that "seal set --keep-remainders" has set.
func grantedQuotas(
	q publish.SealQuotas, totals map[abi.Address]publish.QuotaTotal,
) publish.SealQuotas {
	granted := publish.SealQuotas{Accounts: map[abi.Address]uint64{}, Anybody: q.Anybody}
	maps.Copy(granted.Accounts, q.Accounts)

	for account, total := range totals {
		if account.IsZero() {
			granted.Anybody = total.Granted
		} else {
			granted.Accounts[account] = total.Granted
		}
	}
	return granted
}
