package billing

import (
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A Split divides a price among the parties, in percentages that add up to 100.
type Split struct{ node, validators, owner, fund uint32 }

// ParseSplit reads the values of --shares, such as "owner=90". A party that is not named gets
// nothing.
func ParseSplit(values []string) (*Split, error) {
	s := new(Split)
	parties := map[string]*uint32{
		"owner": &s.owner, "author": &s.owner, "node": &s.node, "miner": &s.node,
		"validators": &s.validators, "fund": &s.fund,
	}

	seen := make(map[*uint32]bool)
	for _, text := range values {
		name, value, _ := strings.Cut(text, "=")
		share := parties[strings.TrimSpace(name)]
		percent, err := strconv.ParseUint(strings.TrimSuffix(value, "%"), 10, 8)
		if err != nil || share == nil || seen[share] {
			return nil, usage.Errorf("invalid --shares %.40q: name each of owner, node, validators and "+
				"fund at most once, with a whole percentage, as in owner=80,node=20", text)
		}

		*share = uint32(percent)
		seen[share] = true
	}

	if sum := s.node + s.validators + s.owner + s.fund; sum != 100 {
		return nil, usage.Errorf("the --shares add up to %d, not to 100", sum)
	}
	return s, nil
}

// Apply returns a copy of some terms with this split.
func (s *Split) Apply(t *cerberusv1.Terms) (*cerberusv1.Terms, error) {
	if t.GetPaidOn() == cerberusv1.PaidOn_PAID_ON_UNSPECIFIED {
		return nil, usage.Errorf("--shares needs terms with prices; name a preset such as vendor")
	}

	return &cerberusv1.Terms{
		PaidOn:         t.GetPaidOn(),
		MinerShare:     s.node,
		ValidatorShare: s.validators,
		OwnerShare:     s.owner,
		FundShare:      s.fund,
		BondPrices:     t.GetBondPrices(),
		Licences:       t.GetLicences(),
		Transfers:      t.GetTransfers(),
	}, nil
}
