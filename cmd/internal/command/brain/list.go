package brain

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func newList(env *cli.Env) *cobra.Command {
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
	// LastTask is when the newest task of an active or kept version was submitted, if the cluster
	// remembers one.
	LastTask time.Time `json:"last_task,omitzero"`
	// Quorum is how many validators have to agree about a proof.
	Quorum uint32 `json:"verdict_quorum"`
	// RenewsKeys is that of [gateway.Match].
	RenewsKeys *bool `json:"renews_keys,omitempty"`
	slotRow
}

func listBrains(env *cli.Env) func(*cobra.Command, []string) error {
	return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
		brains, empty, err := admin.New(conn.Client).Slots(ctx)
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
					LastTask: lastTask(v), slotRow: newSlotRow(b),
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

func lastTask(v *cerberusv1.ModuleVersion) time.Time {
	if v.GetLastTaskMs() == 0 {
		return time.Time{}
	}
	return time.UnixMilli(v.GetLastTaskMs()).UTC()
}

func (r brainRow) isKept() bool {
	return r.State == moduleState(cerberusv1.ModuleState_MODULE_STATE_KEPT)
}

// lastTaskText tells whether a version is still in use.
func (r brainRow) lastTaskText() string {
	switch {
	case !r.LastTask.IsZero():
		return r.LastTask.Format(time.RFC3339)
	case r.isKept():
		return "none known"
	}
	return "-"
}

// withSeals adds seals to the listing of versions. In JSON, a seal without a slot has the number
// 0.
func withSeals(rows []brainRow, seals []gateway.Sealed) []brainRow {
	for _, sealed := range seals {
		s := sealed.Seal
		row := brainRow{
			Brain: uint32(s.Brain), Name: s.Name, Version: fmt.Sprint(s.Serial),
			Module: s.Subject.String(), State: "sealed " + s.Kind,
		}

		row.Price = s.Price
		row.ModelVersion = sealed.Version
		row.RenewsKeys = sealed.RenewsKeys
		i := slices.IndexFunc(rows, func(r brainRow) bool { return r.Brain == row.Brain })
		if s.Brain != 0 && i >= 0 && rows[i].Module == "" { // the slot has no module of its own
			row.slotRow, rows = rows[i].slotRow, slices.Delete(rows, i, i+1)
		}

		rows = append(rows, row)
	}
	return rows
}

// printBrains shows prices, licences and the use of kept versions only where there are any.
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
	keeps := slices.ContainsFunc(rows, brainRow.isKept)
	if keeps {
		headers = append(headers, "last task")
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
		if keeps {
			cells = append(cells, r.lastTaskText())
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
