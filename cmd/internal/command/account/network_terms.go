package account

import (
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// presetName returns the name of the preset with some terms, or "own".
func presetName(t *cerberusv1.Terms) string {
	for _, p := range billing.Presets() {
		if terms, _ := billing.PresetTerms(p.Name); newTermsView(terms) == newTermsView(t) {
			return p.Name
		}
	}
	return "own"
}

// shares are the percentages of a price that --shares names.
type shares struct{ node, validators, owner, fund uint32 }

// parseShares reads values such as "owner=90". A party that is not named gets nothing.
func parseShares(values []string) (s shares, _ error) {
	parties := map[string]*uint32{
		"owner": &s.owner, "author": &s.owner, "node": &s.node, "miner": &s.node,
		"validators": &s.validators, "fund": &s.fund,
	}

	seen := make(map[*uint32]bool)
	for _, text := range values {
		name, value, _ := strings.Cut(text, "=")
		percent, err := strconv.ParseUint(strings.TrimSuffix(value, "%"), 10, 8)
		share := parties[strings.TrimSpace(name)]
		if err != nil || share == nil || seen[share] {
			return s,
				usage.Errorf("invalid --shares %.40q: name each of owner, node, validators and fund at "+
					"most once, with a whole percentage, as in owner=80,node=20", text)
		}
		*share, seen[share] = uint32(percent), true
	}

	if sum := s.node + s.validators + s.owner + s.fund; sum != 100 {
		return s, usage.Errorf("the --shares add up to %d, not to 100", sum)
	}
	return s, nil
}

// apply returns a copy of some terms with these shares.
func (s shares) apply(t *cerberusv1.Terms) (*cerberusv1.Terms, error) {
	if t.GetPaidOn() == cerberusv1.PaidOn_PAID_ON_UNSPECIFIED {
		return nil, usage.Errorf("--shares needs terms with prices; name a preset such as vendor")
	}
	return &cerberusv1.Terms{
		PaidOn: t.GetPaidOn(), MinerShare: s.node, ValidatorShare: s.validators, OwnerShare: s.owner,
		FundShare: s.fund, BondPrices: t.GetBondPrices(), Licences: t.GetLicences(),
		Transfers: t.GetTransfers(),
	}, nil
}
