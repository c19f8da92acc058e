package webui

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// poolsShown is the length of a list of pools or members until the user asks for all.
	poolsShown = 10
	// poolsMax is the most pools that a cluster can have. It bounds the lists of a hostile node.
	poolsMax = 4096
)

// poolsView lists the pools and members of a Brain or, if Brain is 0, the user's pools.
type poolsView struct {
	Brain abi.BrainID
	// Filter is a part of an address.
	Filter string
	Roles  []roleView
	Rows   []poolRow
	// Matches counts the pools that pass the filter.
	Matches int
	// Long reports whether a list needs the filter, and Cut whether one is incomplete.
	Long, Cut bool
	// Stake is "0" if the cluster is closed to bonded pools.
	Stake   billing.Quantity
	Trouble *trouble
}

// roleView describes a Brain's miners or validators.
type roleView struct {
	// Title is the key of a text.
	Title  string
	Anyone bool
	// Pools and Members are totals. Accounts are the members that are shown.
	Pools, Members int
	Accounts       []string
}

type poolRow struct{ *cerberusv1.Pool }

// obstacleKeys maps phrases in a node's English description of an obstacle to the keys of texts.
func obstacleKeys() [][2]string {
	return [][2]string{
		{"the cluster is closed to bonded pools", "pools.closed"},
		{"need terms that pay on proof", "pools.terms"},
		{"has no Brain that runs as tasks", "pools.no-brain"},
		{"need a trusted miner", "pools.no-judges"},
		{"the Brain is closed to this account", "pools.no-member"},
		{"the bond has no free stake", "pools.no-stake"},
		{"its Brain has no price", "pools.no-price"},
		{"its role validator was revoked", "pools.revoked"},
	}
}

// Cause returns the key of the text that says why the pool gets no work.
func (p poolRow) Cause() string {
	for _, o := range obstacleKeys() {
		if strings.Contains(p.GetObstacle(), o[0]) {
			return o[1]
		}
	}
	return "pools.other"
}

// Detail returns the node's own description of the obstacle.
func (p poolRow) Detail() string { return abi.Printable(p.GetObstacle(), saidBytesMax) }

// listPools answers the form above a list of pools.
func (s *Server) listPools(v *visit) (part, error) {
	brain, err := strconv.ParseUint(v.PostFormValue("brain"), 10, 16)
	if err != nil {
		return part{}, fmt.Errorf("%w: invalid Brain number: %w", client.ErrUsage, err)
	}
	return part{template: "pools", data: s.pools(v, abi.BrainID(brain))}, nil
}

// pools returns nil if there are neither pools nor members. A failure is a part of the view, so
// that the rest of the page still appears.
func (s *Server) pools(v *visit, brain abi.BrainID) *poolsView {
	var account abi.Address
	if brain == 0 {
		account = s.units.Address()
	}
	resp, err := s.units.Pools(v.Context(), brain, account)
	if err != nil {
		return &poolsView{Brain: brain, Trouble: new(s.explain(v.lang, err))}
	}
	miners, validators := resp.GetMiners(), resp.GetValidators()
	longest := max(len(resp.GetPools()), len(miners.GetAccounts()), len(validators.GetAccounts()))
	if longest == 0 && !miners.GetAnyone() && !validators.GetAnyone() {
		return nil
	}
	out := &poolsView{
		Brain: brain, Filter: strings.ToLower(strings.TrimSpace(v.PostFormValue("address"))),
		Long: longest > poolsShown, Stake: billing.QuantityOf(resp.GetStake()),
	}
	limit := poolsShown
	if v.PostFormValue("all") != "" {
		limit = poolsMax
	}
	out.addPools(resp.GetPools(), limit)
	if brain != 0 {
		mining, validating := roleView{Title: "pools.miners"}, roleView{Title: "pools.validators"}
		for _, p := range resp.GetPools() {
			if p.GetMiner() {
				mining.Pools++
			}
			if p.GetValidator() {
				validating.Pools++
			}
		}
		out.addRole(mining, miners, limit)
		out.addRole(validating, validators, limit)
	}
	return out
}

func (v *poolsView) matches(address []byte) bool {
	return strings.Contains(billing.AddressText(address), v.Filter)
}

// addPools lists admitted pools first, and then the largest bonds.
func (v *poolsView) addPools(pools []*cerberusv1.Pool, limit int) {
	for _, p := range pools {
		if v.matches(p.GetAddress()) || v.matches(p.GetAccount()) {
			v.Rows = append(v.Rows, poolRow{p})
		}
	}
	slices.SortStableFunc(v.Rows, func(a, b poolRow) int {
		x, _ := billing.QuantityOf(a.GetBond()).Units() // an invalid bond sorts last
		y, _ := billing.QuantityOf(b.GetBond()).Units()
		return cmp.Or(cmp.Compare(min(a.GetBrain(), 1), min(b.GetBrain(), 1)), cmp.Compare(y, x))
	})
	v.Matches, v.Cut = len(v.Rows), len(v.Rows) > limit
	v.Rows = v.Rows[:min(v.Matches, limit)]
}

func (v *poolsView) addRole(role roleView, members *cerberusv1.BrainMembers, limit int) {
	role.Anyone, role.Members = members.GetAnyone(), len(members.GetAccounts())
	for _, account := range members.GetAccounts() {
		switch {
		case role.Anyone || !v.matches(account):
		case len(role.Accounts) == limit:
			v.Cut = true
		default:
			role.Accounts = append(role.Accounts, billing.AddressText(account))
		}
	}
	v.Roles = append(v.Roles, role)
}
