package host

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/host/internal/backups"
	"github.com/cerberus-host/cerberus/host/internal/bucket"
	"github.com/cerberus-host/cerberus/host/telemetry"
)

// openBackups prepares the scheduled backups, if they are configured, and registers their metrics.
func (n *Node) openBackups(metrics *telemetry.Metrics) (err error) {
	cfg := n.opts.Config
	if cfg.BackupTo == "" {
		return nil
	}
	var store backups.Store = backups.Dir{
		Path: cfg.BackupTo, Temporary: "." + n.book.Self().String() + ".partial",
	}
	if cfg.BacksUpToBucket() {
		store, err = bucket.NewFiles(bucket.Config{
			Address: cfg.BackupTo, CredentialsFile: cfg.BucketCredentials,
		})
		if err != nil {
			return fmt.Errorf("backup_to: %w", err)
		}
	}
	n.backups = backups.New(backups.Config{
		Store: store, Backup: n.book.Raft.Backup, Interval: cfg.BackupInterval, Keep: cfg.BackupKeep,
		Now: n.opts.Now, Log: n.opts.Log,
	})
	return errors.Join(
		metrics.Gauge("cerberus_backup_last_success_timestamp_seconds",
			"Time of this node's newest verified scheduled backup; 0 if there is none.",
			func() float64 { return float64(n.backups.LastSuccess()) }),
		metrics.Gauge("cerberus_backup_interval_seconds", "Time between scheduled backups.",
			cfg.BackupInterval.Seconds),
		metrics.Counter("cerberus_backup_failures_total", "Scheduled backups that failed.", nil,
			func() float64 { return float64(n.backups.Failures()) }),
	)
}

// saveBackups runs the schedule until ctx ends. The names of a series start with the cluster and
// the node, so that nodes can share a destination and a new cluster never deletes a lost one's.
func (n *Node) saveBackups(ctx context.Context) {
	if n.backups != nil && n.WaitReady(ctx) == nil {
		n.backups.Run(ctx, fmt.Sprintf("cerberus-%.4x-%.10s-", n.book.Cluster(), n.book.Self().String()))
	}
}
