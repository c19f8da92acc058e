package webui

import (
	"bytes"
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// treasury is the part of a client that the pages about units use.
type treasury interface {
	billing.Cluster
	billing.Names

	Address() abi.Address
	Network(ctx context.Context) (*cerberusv1.GetNetworkResponse, error)
	Slots(ctx context.Context) (brains, empty []*cerberusv1.Brain, err error)
	Accounts(ctx context.Context) ([]*cerberusv1.Purse, error)
	Pools(context.Context, abi.BrainID, abi.Address) (*cerberusv1.ListPoolsResponse, error)
	TypedData(ctx context.Context, from abi.Address, what typed.What) (*typed.Data, error)
	ActSigned(
		ctx context.Context, d *typed.Data, signature []byte,
	) (*cerberusv1.ActResponse, error)
	Sign(digest abi.Digest) [signatureBytes]byte
}

func (s *Server) networkSection() section {
	return section{
		name: "network", show: s.showNetwork, there: func(p pulse) bool { return p.Units },
		calls: map[string]handler{
			"GET /view/receipts": s.showReceipts,
			"GET /view/act":      s.showAct, "POST /act": s.postAct,
			"GET /view/sign": s.showSign, "POST /sign": s.postSign,
			"POST /sign/cancel/{act}": s.cancelSign,
		},
		raw: map[string]http.HandlerFunc{"GET /receipts/{month}": s.saveReceipts},
	}
}

// networkView is the page Network.
type networkView struct {
	Address string
	Purse   *cerberusv1.Purse
	// HeldUntilMS is when all that is held now is free at the latest.
	HeldUntilMS int64
	Network     *cerberusv1.GetNetworkResponse
	Own         []*cerberusv1.Brain
	Pools       *poolsView
	Month       monthView
	Members     []member
	// More tells that there are more members.
	More bool
	// Earned reports whether this account may see the earnings of others.
	Earned bool
}

// member is a node, with its operator.
type member struct {
	*cerberusv1.Node

	// Operator is whose account it works for.
	Operator string
	// Earned is the account's total earnings, as far as this client may see them.
	Earned string
}

func (s *Server) showNetwork(v *visit) (part, error) {
	ctx, who := v.Context(), s.units.Address()
	out := networkView{Address: who.String(), HeldUntilMS: heldUntil(s.guard.now()).UnixMilli()}
	var err error
	if out.Network, err = s.units.Network(ctx); err != nil {
		return part{}, err
	}
	if out.Network.GetBooks() == nil {
		return part{template: "network-free"}, nil
	}
	if out.Purse, err = s.units.Account(ctx, who); err != nil {
		return part{}, err
	}
	brains, empty, err := s.units.Slots(ctx)
	if err != nil {
		return part{}, err
	}
	out.Own = ownBrains(slices.Concat(brains, empty), who)
	out.Pools = s.pools(v, 0)
	month, err := billing.ParseMonth("", s.guard.now())
	if err != nil {
		return part{}, err
	}
	if out.Month, err = s.month(ctx, month, brains); err != nil {
		return part{}, err
	}
	nodes, err := s.units.Nodes(ctx)
	if err != nil {
		return part{}, err
	}
	out.More = len(nodes) > rowsMax
	out.Members, out.Earned = s.members(ctx, nodes[:min(len(nodes), rowsMax)], out.Purse)
	return part{template: "network", data: out}, nil
}

// heldUntil is when everything that was earned until now can be spent: when the next day has ended,
// in UTC.
func heldUntil(now time.Time) time.Time {
	y, m, d := now.UTC().Date()
	return time.Date(y, m, d+2, 0, 0, 0, 0, time.UTC)
}

// ownBrains returns the Brains whose price and versions an address decides about: those that it has
// a licence for, or, where a Brain takes none, those that it made.
func ownBrains(all []*cerberusv1.Brain, who abi.Address) []*cerberusv1.Brain {
	var own []*cerberusv1.Brain
	for _, b := range all {
		owner := b.GetLicence().GetOwner()
		if b.GetLicence() == nil {
			for _, v := range b.GetVersions() {
				if bytes.Equal(v.GetModuleDigest(), b.GetActiveModule()) {
					owner = v.GetAuthor()
				}
			}
		}
		if bytes.Equal(owner, who[:]) {
			own = append(own, b)
		}
	}
	slices.SortFunc(own, func(a, b *cerberusv1.Brain) int {
		return cmp.Compare(a.GetNumber(), b.GetNumber())
	})
	return own[:min(len(own), rowsMax)]
}

// members returns nodes with their operators; all tells that it has the earnings of each.
func (s *Server) members(
	ctx context.Context, nodes []*cerberusv1.Node, own *cerberusv1.Purse,
) (list []member, all bool) {
	earned := map[string]string{string(own.GetAddress()): own.GetEarned()}
	purses, err := s.units.Accounts(ctx) // admins only
	for _, p := range purses {
		earned[string(p.GetAddress())] = p.GetEarned()
	}
	for _, n := range nodes {
		operator := n.GetAccount()
		if len(operator) == 0 {
			operator = n.GetAddress()
		}
		m := member{n, billing.AddressText(operator), earned[string(operator)]}
		if err == nil {
			m.Earned = string(billing.QuantityOf(m.Earned))
		}
		list = append(list, m)
	}
	return list, err == nil
}
