package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/internal/level"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// bestClockMS returns the node's best clock. An unconfirmed cluster time only continues log time.
func bestClockMS(t *cerberusv1.GetTimeResponse) int64 {
	if t.GetConfirmed() {
		return t.GetClusterTimeMs()
	}
	return t.GetClockMs()
}

// LogTimeAhead reports whether log time is ahead of the node's best clock.
func LogTimeAhead(t *cerberusv1.GetTimeResponse) bool {
	return t.GetLogTimeMs() > bestClockMS(t)+state.AheadMaxMS
}

// TimeOptions are the options of [RepairTime].
type TimeOptions struct {
	// BackupFile gets a backup before anything changes. If it is empty, none is saved.
	BackupFile string
	// AcceptNew is that of [client.Client.Connect].
	AcceptNew bool
	// Now is this machine's clock, which must agree with the cluster's.
	Now func() time.Time
}

// A TimeRepair is the outcome of [RepairTime], in the JSON form of "cerberus cluster set-time".
type TimeRepair struct {
	Changed bool   `json:"changed"`
	Before  string `json:"log_time_before"`
	LogTime string `json:"log_time"`
	// Backup is the file that was written, if any.
	Backup string `json:"backup"`
	// RaisedTo is the cluster's new level, or 0 if it was not raised.
	RaisedTo uint32 `json:"raised_to_level"`
	// RefusedUntil is the latest expiry of the calls that stay refused, if there are any.
	RefusedUntil string `json:"refused_until"`
}

// RepairTime moves a log time that is ahead back to the present. It raises the cluster's level
// first if that is too low for the repair.
func RepairTime(ctx context.Context, c *client.Client, o TimeOptions) (*TimeRepair, error) {
	levels, err := ReadLevels(ctx, c, o.AcceptNew)
	if err != nil {
		return nil, err
	}

	before, err := admin.New(c).Time(ctx)
	if err != nil {
		return nil, err
	}

	// The node checks this too, but only after the level was raised, which cannot be undone.
	offset := o.Now().Sub(time.UnixMilli(bestClockMS(before)))
	if offset.Abs() > state.AheadMaxMS*time.Millisecond {
		return nil, fmt.Errorf("%w: this machine's clock is %s the cluster's; compare them with "+
			"`cerberus cluster time`, and correct the wrong one", client.ErrRefused, OffsetText(offset))
	}

	logTime := TimeText(before.GetLogTimeMs())
	repair := &TimeRepair{Before: logTime, LogTime: logTime}
	if !LogTimeAhead(before) {
		return repair, nil
	}

	raise := levels.Current < level.TimeRepair
	if err := levels.Blocked(); raise && err != nil {
		return nil, err
	}

	repair.Backup = o.BackupFile
	if raise {
		repair.RaisedTo, err = Upgrade(ctx, c, level.TimeRepair, o.BackupFile)
	} else if o.BackupFile != "" {
		_, err = SaveBackup(ctx, c, o.BackupFile)
	}
	if err != nil {
		return nil, err
	}

	resp, err := admin.New(c).SetTime(ctx)
	if err != nil {
		return nil, err
	}

	repair.Changed = resp.GetChanged()
	if until := resp.GetRefusedUntilMs(); until > 0 {
		repair.RefusedUntil = TimeText(until)
	}

	after, err := admin.New(c).Time(ctx)
	if err != nil {
		return nil, err
	}

	repair.LogTime = TimeText(after.GetLogTimeMs())
	return repair, nil
}
