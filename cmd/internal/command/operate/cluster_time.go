package operate

import (
	"context"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// timeView is the JSON form of `cluster time`.
type timeView struct {
	LogTime     string `json:"log_time"`
	ClusterTime string `json:"cluster_time"`
	// Confirmed is false until a second clock agrees with the node's.
	Confirmed bool `json:"confirmed"`
	// Ahead tells whether log time needs `cluster set-time`.
	Ahead  bool        `json:"log_time_ahead"`
	Clocks []clockView `json:"clocks"`
	Bans   []banView   `json:"bans"`
}

type clockView struct {
	Node     string `json:"node"`
	OffsetMS int64  `json:"offset_ms"`
}

type banView struct {
	Node  string `json:"node"`
	Until string `json:"until"`
}

func newTimeView(t *cerberusv1.GetTimeResponse) *timeView {
	v := &timeView{
		LogTime: cluster.TimeText(t.GetLogTimeMs()), ClusterTime: cluster.TimeText(t.GetClusterTimeMs()),
		Confirmed: t.GetConfirmed(), Ahead: cluster.LogTimeAhead(t),
		Clocks: []clockView{}, Bans: []banView{},
	}

	for _, c := range t.GetClocks() {
		v.Clocks = append(v.Clocks, clockView{"0x" + hex.EncodeToString(c.GetNode()), c.GetOffsetMs()})
	}

	for _, b := range t.GetBans() {
		v.Bans = append(v.Bans, banView{
			Node: "0x" + hex.EncodeToString(b.GetNode()), Until: cluster.TimeText(b.GetUntilMs()),
		})
	}

	return v
}

func newClusterTime(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "time", Short: "Show log time, the voters' clocks and the bans", Args: cobra.NoArgs,
		Example: "  cerberus cluster time",
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			t, err := admin.New(conn.Client).Time(ctx)
			if err != nil {
				return err
			}
			conn.Progress.Done()
			return printTime(env, newTimeView(t))
		}),
	}
	env.AddWait(c)
	return c
}

func printTime(env *cli.Env, v *timeView) error {
	if env.JSON {
		return env.PrintJSON(v)
	}

	logTime := v.LogTime
	clusterTime := v.ClusterTime
	if v.Ahead {
		logTime += ", which is ahead: run `cerberus cluster set-time`"
	}
	if !v.Confirmed {
		clusterTime += ", until a voter or a signed request confirms the node's clock"
	}

	text := fmt.Sprintf("log time      %s\ncluster time  %s\n", logTime, clusterTime)
	for _, c := range v.Clocks {
		offset := (time.Duration(c.OffsetMS) * time.Millisecond).Round(time.Second)
		text += fmt.Sprintf("clock         %s is off by %s\n", c.Node, offset)
	}

	for _, b := range v.Bans {
		text += fmt.Sprintf("ban           %s until %s\n", b.Node, b.Until)
	}

	return env.Printf("%s", text)
}

func newClusterUnban(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "unban NODE", Short: "Let a banned node take priced tasks again (admins)",
		Example: "  cerberus cluster unban 0x31…aa",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: env.CompleteNodes,
		RunE: withNode(env, func(ctx context.Context, conn *cli.Conn, node abi.Address) error {
			_, err := admin.New(conn.Client).LiftBan(ctx, node)
			return err
		}),
	}
	env.AddWait(c)
	return c
}
