package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func newBrains(g *globals) *cobra.Command {
	var words string
	c := &cobra.Command{
		Use:   "brains [BRAIN]",
		Short: "List the Brains, libraries and lists, or describe one",
		Example: "  cerberus brains\n" +
			"  cerberus brains medical\n" +
			"  cerberus brains --find \"read handwriting\"",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: g.completeBrains,
		RunE: func(c *cobra.Command, args []string) error {
			switch finding := c.Flags().Changed("find"); {
			case finding && (len(args) > 0 || strings.TrimSpace(words) == ""):
				return usage.Errorf(`--find takes its words in quotes, as in --find "read handwriting"`)
			case finding:
				return g.withClient(func(ctx context.Context, o *opened, _ []string) error {
					return g.findBrains(ctx, o, words)
				})(c, nil)
			case len(args) == 0 && g.brief():
				return g.withClient(g.listBriefly)(c, args)
			case len(args) == 0:
				return g.listBrains()(c, args)
			}
			return g.withClient(func(ctx context.Context, o *opened, _ []string) error {
				return g.describeBrain(ctx, o, args[0])
			})(c, nil)
		},
	}
	c.Flags().StringVar(&words, "find", "",
		"list the five nearest to these `words`, which no node sees")
	g.addWait(c)
	g.addStale(c)
	return c
}

// describeBrain tells those who ask a Brain what it takes, in their language where the author did.
func (g *globals) describeBrain(ctx context.Context, o *opened, ref string) error {
	brain, err := g.openBrain(ctx, o, ref, client.OpenOptions{})
	if gateway.IsList(err) {
		return g.describeList(ctx, o, ref)
	}
	if err != nil {
		return err
	}
	var quota *client.Quota
	if brain.Sealed() {
		_, quota, _ = o.gateway.Quota(ctx, brain.Name()) // The description is useful without it.
	}
	o.progress.done()
	words := brain.About(userLanguage())
	if g.json {
		return g.printJSON(struct {
			*abi.Manifest

			About        about.Words   `json:"about"`
			Price        string        `json:"price,omitempty"`
			Module       abi.Digest    `json:"module"`
			Quota        *client.Quota `json:"quota,omitempty"`
			RenewsKeys   *bool         `json:"renews_keys,omitempty"`
			GarbledBytes int           `json:"garbled_bytes,omitempty"`
		}{
			brain.Manifest(), words, brain.Price(), brain.Module(), quota, gateway.RenewsKeys(brain),
			brain.GarbledBytes(),
		})
	}
	if err := g.noticeIgnored(words); err != nil {
		return err
	}
	text, err := toolchain.Describe(brain.Manifest(), words)
	if err != nil {
		return err
	}
	for line := range strings.Lines(text) {
		if err := g.printf("%s\n", display.Plain(strings.TrimSuffix(line, "\n"))); err != nil {
			return err
		}
	}
	var terms string
	if brain.Sealed() {
		terms = fmt.Sprintf("  sealed   the model stays with the members in `cerberus seal show %s`\n"+
			"  module   %s\n", display.Plain(brain.Name()), brain.Module())
		terms += "  keys     " + gateway.RenewalText(brain.RenewsKeys()) + "\n"
	}
	if brain.GarbledBytes() > 0 {
		terms += "  garbled  " + display.GarbledOffer(brain.GarbledBytes()) + "\n"
	}
	if brain.Price() != "" {
		terms += "  price    " + display.Plain(brain.Price()) + " units for a question\n"
	}
	if text := display.Quota(quota); text != "" {
		terms += "  quota    you have " + text + "\n"
	}
	return g.printf("%s", terms)
}

func newBrainList(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use:     "list",
		Short:   "List the cluster's Brains with all their versions",
		Example: "  cerberus brain list",
		Args:    cobra.NoArgs,
		RunE:    g.listBrains(),
	}
	g.addWait(c)
	g.addStale(c)
	return c
}

// brainRow is one module version in the listing.
type brainRow struct {
	Brain   uint32 `json:"brain"`
	Name    string `json:"name"`
	Version string `json:"version"`
	// ModelVersion is the author's version of a sealed Brain, whose Version is the seal's serial.
	ModelVersion string `json:"model_version,omitempty"`
	Module       string `json:"module"`
	State        string `json:"state"`
	Params       string `json:"params"`
	Plans        int    `json:"plans"`
	// Quorum is how many validators have to agree about a proof.
	Quorum uint32 `json:"verdict_quorum"`
	// RenewsKeys is that of [gateway.Match].
	RenewsKeys *bool `json:"renews_keys,omitempty"`
	slotRow
}

func (g *globals) listBrains() func(*cobra.Command, []string) error {
	return g.withClient(func(ctx context.Context, o *opened, _ []string) error {
		brains, empty, err := o.Slots(ctx)
		if err != nil {
			return err
		}
		rows := []brainRow{}
		for _, b := range brains {
			for _, v := range b.GetVersions() {
				rows = append(rows, brainRow{
					Brain: b.GetNumber(), Name: b.GetName(), Version: v.GetVersion(),
					Module: display.Digest(v.GetModuleDigest()), State: moduleState(v.GetState()),
					Params: v.GetParams(), Plans: len(v.GetPlans()), Quorum: b.GetVerdictQuorum(),
					slotRow: newSlotRow(b),
				})
			}
		}
		for _, b := range empty {
			rows = append(rows, brainRow{Brain: b.GetNumber(), State: "empty", slotRow: newSlotRow(b)})
		}
		seals, err := gateway.Seals(ctx, o.Client, "")
		if err != nil {
			return err
		}
		rows = withSeals(rows, seals)
		slices.SortStableFunc(rows, func(a, b brainRow) int { return cmp.Compare(a.Brain, b.Brain) })
		o.progress.done()
		if g.json {
			return g.printJSON(rows)
		}
		return printBrains(g, rows)
	})
}

// printBrains shows prices and licences only where there are any.
func printBrains(g *globals, rows []brainRow) error {
	headers := []string{"brain", "name", "version", "state", "params", "module"}
	priced := slices.ContainsFunc(rows, func(r brainRow) bool { return r.Price != "" })
	licensed := slices.ContainsFunc(rows, func(r brainRow) bool { return r.Licence != nil })
	if priced {
		headers = append(headers, "price")
	}
	if licensed {
		headers = append(headers, "owner", "licence")
	}
	t := newTable(headers...)
	for _, r := range rows {
		cells := []any{r.Brain, r.Name, cmp.Or(r.ModelVersion, r.Version), r.State, r.Params, r.Module}
		if r.Brain == 0 { // A seal needs no slot.
			cells[0] = "-"
		}
		if priced {
			cells = append(cells, cmp.Or(r.Price, "0"))
		}
		if licensed {
			cells = append(cells, r.Licence.owner(), r.Licence.text())
		}
		t.row(cells...)
	}

	err := t.print(g)
	for _, r := range rows {
		if r.RenewsKeys != nil && !*r.RenewsKeys {
			err = cmp.Or(err, g.noticeLine("keys for "+display.Plain(r.Name)+" are "+gateway.RenewalText(false)))
		}
	}
	return err
}

func moduleState(s cerberusv1.ModuleState) string {
	return strings.ToLower(strings.TrimPrefix(s.String(), "MODULE_STATE_"))
}
