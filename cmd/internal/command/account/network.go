package account

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const networkLong = `Network shows the cluster's payment rules, where its units are, and its activity
over the last 24 hours.

Units are the cluster's internal currency: clients pay them for questions, and
those who answer earn them. A new cluster is free: it has no units and only
records receipts. Use "cerberus network use" to change that.`

// NewNetwork returns the command "cerberus network".
func NewNetwork(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "network", Short: "Show or change the cluster's payment rules and unit supply",
		Example: "  cerberus network\n" +
			"  cerberus network use market --dry-run",
		Long: networkLong, Args: cobra.NoArgs,
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			n, err := admin.New(conn.Client).Network(ctx)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			v := newNetworkView(n)
			if env.JSON {
				return env.PrintJSON(v)
			}
			return v.print(env)
		}),
	}

	env.AddWait(c)
	env.AddStale(c)
	c.AddCommand(newNetworkUse(env), newNetworkIssue(env), newNetworkCheckpoint(env))
	return c
}

// networkView is the JSON form of the network.
type networkView struct {
	Preset string    `json:"preset"`
	Terms  termsView `json:"terms"`
	// Books is absent where there are no units.
	Books *booksView `json:"books,omitempty"`
	// BurnCost and StakeCost are what the next licence costs.
	BurnCost   string  `json:"burn_cost"`
	StakeCost  string  `json:"stake_cost"`
	Brains     uint32  `json:"brains"`
	Nodes      uint32  `json:"nodes"`
	NodesAlive uint32  `json:"nodes_alive"`
	Day        dayView `json:"last_24_hours"`
	Receipts   uint64  `json:"receipts"`
}

// booksView tells where all units are.
type booksView struct {
	Issued     string `json:"issued"`
	Free       string `json:"free"`
	Held       string `json:"held"`
	Bonded     string `json:"bonded"`
	Locked     string `json:"locked"`
	Open       string `json:"open"`
	Validators string `json:"validators"`
	Fund       string `json:"fund"`
	Burnt      string `json:"burnt"`
}

type dayView struct {
	Tasks         uint64 `json:"tasks"`
	Done          uint64 `json:"done"`
	Proven        uint64 `json:"proven"`
	LatencyMedian int64  `json:"latency_median_ms"`
	LatencyP95    int64  `json:"latency_p95_ms"`
	// Refunds counts them by reason.
	Refunds map[string]uint64 `json:"refunds"`
	words   []string
}

func newNetworkView(n *cerberusv1.GetNetworkResponse) *networkView {
	day := n.GetDay()
	v := &networkView{
		Preset:     billing.PresetName(n.GetTerms()),
		Terms:      newTermsView(n.GetTerms()),
		BurnCost:   n.GetBurnCost(),
		StakeCost:  n.GetStakeCost(),
		Brains:     n.GetBrains(),
		Nodes:      n.GetNodes(),
		NodesAlive: n.GetNodesAlive(),
		Receipts:   n.GetReceipts(),
		Day: dayView{
			Tasks: day.GetTasks(), Done: day.GetDone(), Proven: day.GetProven(),
			LatencyMedian: day.GetLatencyMedianMs(), LatencyP95: day.GetLatencyP95Ms(),
			Refunds: make(map[string]uint64),
		},
	}

	for _, r := range day.GetRefunds() {
		v.Day.Refunds[billing.RefundWord(r.GetReason())] = r.GetTasks()
		v.Day.words = append(v.Day.words,
			fmt.Sprintf("%d because %s", r.GetTasks(), client.RefundText(r.GetReason())))
	}

	if b := n.GetBooks(); b != nil {
		v.Books = &booksView{
			b.GetIssued(), b.GetFree(), b.GetHeld(), b.GetBonded(), b.GetLocked(), b.GetOpen(),
			b.GetValidators(), b.GetFund(), b.GetBurnt(),
		}
	}
	return v
}

func (v *networkView) print(env *cli.Env) error {
	lines := [][2]string{{"rules", v.Preset}}
	for _, m := range v.Terms.meaning() {
		lines = append(lines, [2]string{"", m})
	}

	lines = append(lines, v.Books.lines()...)
	if v.Terms.Licences {
		lines = append(lines, [2]string{"licence", fmt.Sprintf(
			"the next one costs %s units to burn, or %s to stake", v.BurnCost, v.StakeCost)})
	}

	day := fmt.Sprintf("%d questions, %d answered, %d proven", v.Day.Tasks, v.Day.Done, v.Day.Proven)
	if v.Day.Done > 0 {
		day += fmt.Sprintf("; half of them within %s, 95 of 100 within %s",
			seconds(v.Day.LatencyMedian), seconds(v.Day.LatencyP95))
	}

	lines = append(lines,
		[2]string{"Brains", fmt.Sprint(v.Brains)},
		[2]string{"nodes", fmt.Sprintf("%d, %d of them alive", v.Nodes, v.NodesAlive)},
		[2]string{"24 hours", day})

	if len(v.Day.words) > 0 {
		lines = append(lines, [2]string{"refunds", strings.Join(v.Day.words, "; ")})
	}

	lines = append(lines, [2]string{"receipts", fmt.Sprint(v.Receipts)})
	for _, l := range lines {
		if err := env.Printf("%-10s%s\n", l[0], display.Plain(l[1])); err != nil {
			return err
		}
	}

	return nil
}

// lines tell where units are, without the places that have none.
func (b *booksView) lines() [][2]string {
	if b == nil {
		return nil
	}

	lines := [][2]string{{"units", b.Issued + " issued"}}
	for _, p := range [][2]string{
		{b.Free, "to spend"},
		{b.Held, "earned lately, and held for a day"},
		{b.Bonded, "in bonds"},
		{b.Locked, "locked for Brains"},
		{b.Open, "in open questions and studies"},
		{b.Validators, "for validators"},
		{b.Fund, "in the fund"},
		{b.Burnt, "burnt"},
	} {
		if p[0] != "0" {
			lines = append(lines, [2]string{"", p[0] + " " + p[1]})
		}
	}

	return lines
}

func seconds(ms int64) string { return (time.Duration(ms) * time.Millisecond).String() }
