package brain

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
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func NewBrains(env *cli.Env) *cobra.Command {
	var words string
	c := &cobra.Command{
		Use:   "brains [BRAIN]",
		Short: "List the Brains, libraries and lists, or describe one",
		Example: "  cerberus brains\n" +
			"  cerberus brains medical\n" +
			"  cerberus brains --find \"read handwriting\"",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: env.CompleteBrains,
		RunE: func(c *cobra.Command, args []string) error {
			switch finding := c.Flags().Changed("find"); {
			case finding && (len(args) > 0 || strings.TrimSpace(words) == ""):
				return usage.Errorf(`--find takes its words in quotes, as in --find "read handwriting"`)
			case finding:
				return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
					return findBrains(ctx, env, conn, words)
				})(c, nil)

			case len(args) == 0 && env.Brief():
				return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
					return listBriefly(ctx, env, conn)
				})(c, args)

			case len(args) == 0:
				return listBrains(env)(c, args)
			}
			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				return describeBrain(ctx, env, conn, args[0])
			})(c, nil)
		},
	}

	c.Flags().StringVar(&words, "find", "",
		"list the five nearest to these `words`, which no node sees")
	env.AddWait(c)
	env.AddStale(c)
	return c
}

// describeBrain tells those who ask a Brain what it takes, in their language where the author did.
func describeBrain(ctx context.Context, env *cli.Env, conn *cli.Conn, ref string) error {
	brain, err := env.OpenBrain(ctx, conn, ref, client.OpenOptions{})
	if gateway.IsList(err) {
		return describeList(ctx, env, conn, ref)
	}
	if err != nil {
		return err
	}

	var quota *client.Quota
	if brain.Sealed() {
		_, quota, _ = conn.Gateway.Quota(ctx, brain.Name()) // The description is useful without it.
	}

	conn.Progress.Done()
	words := brain.About(cli.UserLanguage())
	if env.JSON {
		return env.PrintJSON(struct {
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

	if err := env.NoticeIgnored(words); err != nil {
		return err
	}

	text, err := toolchain.Describe(brain.Manifest(), words)
	if err != nil {
		return err
	}

	for line := range strings.Lines(text) {
		if err := env.Printf("%s\n", display.Plain(strings.TrimSuffix(line, "\n"))); err != nil {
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
	return env.Printf("%s", terms)
}

func newBrainList(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "list",
		Short:   "List the cluster's Brains with all their versions",
		Example: "  cerberus brain list",
		Args:    cobra.NoArgs,
		RunE:    listBrains(env),
	}

	env.AddWait(c)
	env.AddStale(c)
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

func listBrains(env *cli.Env) func(*cobra.Command, []string) error {
	return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
		brains, empty, err := conn.Slots(ctx)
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

		seals, err := gateway.Seals(ctx, conn.Client, "")
		if err != nil {
			return err
		}

		rows = withSeals(rows, seals)
		slices.SortStableFunc(rows, func(a, b brainRow) int { return cmp.Compare(a.Brain, b.Brain) })
		conn.Progress.Done()
		if env.JSON {
			return env.PrintJSON(rows)
		}
		return printBrains(env, rows)
	})
}

// printBrains shows prices and licences only where there are any.
func printBrains(env *cli.Env, rows []brainRow) error {
	headers := []string{"brain", "name", "version", "state", "params", "module"}
	priced := slices.ContainsFunc(rows, func(r brainRow) bool { return r.Price != "" })
	licensed := slices.ContainsFunc(rows, func(r brainRow) bool { return r.Licence != nil })
	if priced {
		headers = append(headers, "price")
	}
	if licensed {
		headers = append(headers, "owner", "licence")
	}
	t := cli.NewTable(headers...)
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

		t.Row(cells...)
	}

	err := t.Print(env)
	for _, r := range rows {
		if r.RenewsKeys != nil && !*r.RenewsKeys {
			err = cmp.Or(err, env.NoticeLine("keys for "+display.Plain(r.Name)+" are "+
				gateway.RenewalText(false)))
		}
	}
	return err
}

func moduleState(s cerberusv1.ModuleState) string {
	return strings.ToLower(strings.TrimPrefix(s.String(), "MODULE_STATE_"))
}
