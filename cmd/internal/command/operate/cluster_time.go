package operate

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/level"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const setTimeLong = `Set-time repairs a cluster whose log time is ahead of the true time, and which
therefore refuses signed writes as expired. Correct the nodes' clocks first;
this machine's clock has to agree with them.

The command saves a backup and moves log time back, together with the deadlines
and expiries that the wrong time produced. It needs cluster level 5 and raises
the level if necessary, so install this release on all nodes first.

In a cluster with units, payments and admin commands pause for six minutes
afterwards, so that none that was signed earlier can be applied twice.`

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
		LogTime: utcText(t.GetLogTimeMs()), ClusterTime: utcText(t.GetClusterTimeMs()),
		Confirmed: t.GetConfirmed(), Ahead: logTimeAhead(t), Clocks: []clockView{}, Bans: []banView{},
	}

	for _, c := range t.GetClocks() {
		v.Clocks = append(v.Clocks, clockView{"0x" + hex.EncodeToString(c.GetNode()), c.GetOffsetMs()})
	}

	for _, b := range t.GetBans() {
		v.Bans = append(v.Bans, banView{"0x" + hex.EncodeToString(b.GetNode()), utcText(b.GetUntilMs())})
	}

	return v
}

func utcText(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }

// bestClockMS returns the node's best clock. An unconfirmed cluster time only continues log time.
func bestClockMS(t *cerberusv1.GetTimeResponse) int64 {
	if t.GetConfirmed() {
		return t.GetClusterTimeMs()
	}
	return t.GetClockMs()
}

// logTimeAhead reports whether log time is ahead of the node's best clock.
func logTimeAhead(t *cerberusv1.GetTimeResponse) bool {
	return t.GetLogTimeMs() > bestClockMS(t)+state.AheadMaxMS
}

func newClusterTime(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "time", Short: "Show log time, the voters' clocks and the bans", Args: cobra.NoArgs,
		Example: "  cerberus cluster time",
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			t, err := conn.Time(ctx)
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

// setTimeView is the JSON form of `cluster set-time`.
type setTimeView struct {
	Changed bool   `json:"changed"`
	Before  string `json:"log_time_before"`
	LogTime string `json:"log_time"`
	// Backup is the file that was written; empty for none.
	Backup string `json:"backup"`
	// RaisedTo is the cluster's new level; 0 if it was not raised.
	RaisedTo uint32 `json:"raised_to_level"`
	// RefusedUntil is the latest expiry of the calls that stay refused; empty for none.
	RefusedUntil string `json:"refused_until"`
}

func newClusterSetTime(env *cli.Env) *cobra.Command {
	var (
		file    string
		without bool
	)

	c := &cobra.Command{
		Use: "set-time", Short: "Move a log time that is ahead back to now (admins)",
		Example: "  cerberus cluster set-time",
		Long:    setTimeLong, Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if file != "" && without {
				return usage.Errorf("--backup cannot be combined with --no-backup")
			}
			if !without {
				file = cmp.Or(file, "before-set-time-"+time.Now().UTC().Format("20060102-150405")+".backup")
			}
			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				v, err := setTime(ctx, env, conn, file)
				if err != nil {
					return err
				}
				conn.Progress.Done()
				return printSetTime(env, v)
			})(c, nil)
		},
	}

	env.AddWait(c)
	c.Flags().StringVar(&file, "backup", "", "backup file (default: before-set-time-TIME.backup)")
	c.Flags().BoolVar(&without, "no-backup", false, "skip the backup")
	return c
}

// setTime saves a backup unless file is empty, raises the level if necessary, and sets the time.
func setTime(ctx context.Context, env *cli.Env, conn *cli.Conn, file string) (*setTimeView, error) {
	levels, err := readLevels(ctx, env, conn)
	if err != nil {
		return nil, err
	}

	t, err := conn.Time(ctx)
	if err != nil {
		return nil, err
	}

	v := &setTimeView{Before: utcText(t.GetLogTimeMs()), LogTime: utcText(t.GetLogTimeMs())}
	// The node checks this too, but only after the level was raised, which cannot be undone.
	off := time.Since(time.UnixMilli(bestClockMS(t)))
	if off.Abs() > state.AheadMaxMS*time.Millisecond {
		return nil, fmt.Errorf("%w: this machine's clock is %s the cluster's; compare them with "+
			"`cerberus cluster time`, and correct the wrong one", client.ErrRefused, offsetText(off))
	}
	if !logTimeAhead(t) {
		return v, nil
	}

	raise := levels.level < level.TimeRepair
	if err := levels.blocked(); raise && err != nil {
		return nil, err
	}

	v.Backup = file
	if file != "" {
		if _, err := writeBackup(ctx, conn, file); err != nil {
			return nil, err
		}
	}

	if raise {
		v.RaisedTo, err = conn.RaiseLevel(ctx, level.TimeRepair)
		if err != nil {
			return nil, err
		}
	}

	resp, err := conn.SetTime(ctx)
	if err != nil {
		return nil, err
	}

	v.Changed = resp.GetChanged()
	if resp.GetRefusedUntilMs() > 0 {
		v.RefusedUntil = utcText(resp.GetRefusedUntilMs())
	}

	t, err = conn.Time(ctx)
	v.LogTime = utcText(t.GetLogTimeMs())
	return v, err
}

func printSetTime(env *cli.Env, v *setTimeView) error {
	if env.JSON {
		return env.PrintJSON(v)
	}
	if !v.Changed {
		return env.Printf("log time is %s, which is not ahead; nothing was changed\n", v.LogTime)
	}

	text := fmt.Sprintf("log time was %s and is %s now\n", v.Before, v.LogTime)
	if v.Backup != "" {
		text += "the backup from before is " + v.Backup + "\n"
	}
	if v.RaisedTo > 0 {
		text += fmt.Sprintf("the cluster has level %d now\n", v.RaisedTo)
	}
	if v.RefusedUntil != "" {
		text += "to prevent replay, calls that expire by " + v.RefusedUntil + " are refused\n"
	}

	return env.Printf(
		"%sif the cluster has units, payments and admin commands resume in six minutes\n",
		text)
}

func newClusterUnban(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "unban NODE", Short: "Let a banned node take priced tasks again (admins)",
		Example: "  cerberus cluster unban 0x31…aa",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: env.CompleteNodes,
		RunE: withNode(env, func(ctx context.Context, conn *cli.Conn, node abi.Address) error {
			_, err := conn.LiftBan(ctx, node)
			return err
		}),
	}
	env.AddWait(c)
	return c
}
