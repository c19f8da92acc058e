package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/wording"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// describedSealsMax bounds the seals whose titles a listing reads: each takes a download.
const describedSealsMax = 32

// Sealed is a sealed list or Brain in a listing.
type Sealed struct {
	Seal *client.Seal
	// Summary has the name as its title if there is no other. A list's summary is its source.
	client.Summary
	// Version is that of a Brain's module; empty if it was not read.
	Version string
	// RenewsKeys is that of [Match].
	RenewsKeys *bool
}

// IsList reports whether the seal is that of a list.
func (s Sealed) IsList() bool { return s.Seal.Kind == client.SealList }

// Seals lists a cluster's seals, with the texts of sealed Brains in a language.
func Seals(ctx context.Context, c *client.Client, language string) ([]Sealed, error) {
	seals, err := c.Seals(ctx)
	if err != nil {
		return nil, err
	}
	out, described := make([]Sealed, len(seals)), 0
	for i, seal := range seals {
		name := client.SummaryText{Title: seal.Name}
		out[i] = Sealed{Seal: seal, Summary: client.Summary{
			Record: &cerberusv1.Brain{Number: uint32(seal.Brain), Name: seal.Name, Price: seal.Price},
			Text:   name, English: name,
		}}
		if described == describedSealsMax {
			continue
		}
		described++
		if out[i].IsList() {
			if l, err := c.OpenList(ctx, seal, client.ListOptions{}); err == nil {
				text := client.SummaryText{Title: cmp.Or(l.Info().Title, seal.Name), Summary: l.Info().Source}
				out[i].Text, out[i].English = text, text
			}
		} else if d, err := c.Describe(ctx, seal.Name); err == nil {
			summary := d.Summary(language)
			summary.Record = out[i].Record
			out[i].Summary, out[i].Version = summary, d.Manifest().Version
			out[i].RenewsKeys = RenewsKeys(d)
		}
	}
	return out, ctx.Err()
}

func (s Sealed) match() Match {
	m := brainMatch(s.Summary)
	m.Sealed, m.Module, m.Price = true, s.Seal.Subject.String(), cmp.Or(s.Seal.Price, "0")
	m.RenewsKeys = s.RenewsKeys
	if s.IsList() {
		m.Kind = KindList
	}
	return m
}

// IsList reports whether a Brain could not be opened because its name is that of a sealed list.
func IsList(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Code == CodeIsList
}

// unlessList returns the error of opening a Brain, unless the name is that of a sealed list. It
// calls a node, and so must not be given an error that can depend on a question or an answer.
func (g *Gateway) unlessList(ctx context.Context, ref string, err error) error {
	if err == nil || errors.Is(err, client.ErrUnreachable) || refusedFor(err, CodeUnknownBrain) {
		return err
	}
	seals, listErr := g.client.Seals(ctx)
	isList := errors.Is(err, wording.ErrSealedList)
	if isList && errors.Is(listErr, client.ErrUnreachable) {
		return listErr // the caller would have screened the list
	}
	for _, s := range seals {
		if s.Kind == client.SealList && (s.Name == ref || s.Brain != 0 && fmt.Sprint(s.Brain) == ref) {
			return isListError(s.Name)
		}
	}
	return err
}

// expiryWarnings warns of a seal that expires soon, once for each last day. s may be nil.
func (g *Gateway) expiryWarnings(ctx context.Context, s *client.Seal) []Warning {
	if s == nil {
		return nil
	}
	day := s.LastDay.Format(time.DateOnly)
	if warned, _ := g.expiries.Load(s.Name); warned == day || !g.client.ExpiresSoon(ctx, s) {
		return nil
	}
	g.expiries.Store(s.Name, day)
	return []Warning{{
		Code: WarningExpiry, Values: map[string]string{"name": s.Name, "last_day": day},
		Text: fmt.Sprintf("the seal of %s expires after %s (UTC); ask its author to renew it", s.Name,
			day),
	}}
}

// IsUnknownBrain reports whether the cluster has no Brain of that name.
func IsUnknownBrain(err error) bool {
	var refused *client.RPCError
	return errors.As(err, &refused) && refused.Reason == "unknown_brain"
}
