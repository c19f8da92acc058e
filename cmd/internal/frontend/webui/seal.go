package webui

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// sealView is the page of a sealed Brain or list.
type sealView struct {
	*publish.SealStatus

	Title, Summary string
	// Valid is the seal's last day.
	Valid string
	// Usage is nil unless the user is the seal's author.
	Usage *usageView
}

// usageView shows an author how much each client has asked and paid.
type usageView struct {
	// Part is the author's part of a question's price.
	Part string
	// Complete reports that all members have reported their counts.
	Complete bool
	Clients  []clientUsage
	// MonthMS is the start of the month of the earnings, and Earned their sum.
	MonthMS int64
	Earned  billing.Quantity
}

// clientUsage is a row of a [usageView]. An empty Account is the pool.
type clientUsage struct {
	Account string
	Asked   uint64
	// Granted is the quota, or a dash if the account has none of its own or if this computer has not
	// published the seal.
	Granted string
	Earned  billing.Quantity
}

// showSeal shows the terms of a seal, and its usage to its author.
func (s *Server) showSeal(v *visit, name string) (part, error) {
	status, err := s.brains.SealStatus(v.Context(), name)
	if err != nil {
		return part{}, err
	}
	out := sealView{SealStatus: status, Title: name, Valid: status.LastDay.Format(time.DateOnly)}
	if d, err := s.brains.describe(v.Context(), name); err == nil { // A list has no description.
		words := d.About(v.lang)
		out.Title, out.Summary = cmp.Or(words.Title, name), words.Summary
	}
	if status.Author == s.units.Address() {
		out.Usage, err = s.usage(v.Context(), status)
	}
	return part{template: "seal", data: out}, err
}

// usage joins the members' counts with the author's quotas and this month's receipts.
func (s *Server) usage(ctx context.Context, status *publish.SealStatus) (*usageView, error) {
	month, _ := billing.ParseMonth("", s.guard.now()) // The current month is valid.
	earned, err := billing.Earnings(ctx, s.units.BookedReceipts, status.Author, status.Name, month)
	if err != nil {
		return nil, err
	}
	out := &usageView{
		Complete: len(status.Unconfirmed()) == 0, MonthMS: month.Begin.UnixMilli(), Earned: "0",
	}
	if price, err := typed.ParseAmount(status.Price); err == nil {
		network, err := s.units.Network(ctx)
		if err != nil {
			return nil, err
		}
		out.Part = billing.Part(price, network.GetTerms().GetOwnerShare())
	}
	quotas := cmp.Or(status.Quotas, new(publish.SealQuotas))
	asked, pool := make(map[abi.Address]uint64), clientUsage{Granted: "–", Earned: "0"}
	for account := range quotas.Accounts {
		asked[account] = 0
	}
	for _, report := range status.Reports {
		pool.Asked += report.AskedByAnybody
		for account, n := range report.Asked {
			asked[account] += n
		}
	}
	for _, account := range slices.SortedFunc(maps.Keys(asked), seal.CompareAddresses) {
		key := billing.AddressText(account[:])
		row := clientUsage{Account: key, Asked: asked[account], Earned: cmp.Or(earned[key], "0")}
		row.Granted = "–"
		if quota, found := quotas.Accounts[account]; found {
			row.Granted = grouped(strconv.FormatUint(quota, 10))
		}
		delete(earned, key)
		out.Clients = append(out.Clients, row)
	}
	for _, amount := range earned { // These clients have no count of their own.
		if err := pool.Earned.Add(amount); err != nil {
			return nil, err
		}
	}
	if status.Quotas != nil {
		pool.Granted = grouped(strconv.FormatUint(quotas.Anybody, 10))
	}
	if pool.Asked > 0 || quotas.Anybody > 0 || pool.Earned != "0" {
		out.Clients = append(out.Clients, pool)
	}
	for _, row := range out.Clients {
		if err := out.Earned.Add(row.Earned); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// quota returns the remainder of the user's quota for a seal, or nil if that is unknown or
// unlimited.
func (s *Server) quota(ctx context.Context, name string) *client.Quota {
	if _, quota, _ := s.gateway().Quota(ctx, name); quota != nil && !quota.Unlimited {
		return quota
	}
	return nil
}
