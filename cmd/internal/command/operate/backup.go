package operate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/rollback"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const backupLong = `Backup saves and restores a cluster's replicated state: nodes, roles, Brains,
tasks and the locations of blobs. A backup contains neither the blobs themselves
nor the nodes' keys. The cluster keeps running while a backup is saved. Saving
and restoring require the admin role.`

const saveLong = `Save writes a backup of the cluster to a new file. It also works when the nodes'
disks are full.

If the cluster cannot run or has no quorum, stop a node and name its directory
with --data-dir. That needs no role and writes nothing there, but the backup
lacks any later commands that only other nodes have.`

const restoreLong = `Restore replaces the state of the whole cluster with one of its backups. All
later changes are lost, including tasks, roles and Brains, and nodes that joined
later must join again. Blobs deleted since the backup are not recovered, and
running tasks are aborted. Save a fresh backup first. Restore lists the records
that it drops, reverts or brings back, and then asks for confirmation.

Use --new-cluster when all machines of the backed-up cluster are lost, with
--node pointing to a new cluster that has no Brains or tasks. The new cluster
gets the backup's roles, limits, Brains and audit log, and keeps its own
identity, nodes, admins and proving setup. Tasks, studies and their results are
not restored. This mode asks for no confirmation. Clients must accept the new
cluster with --accept-new.

Restore then lists each Brain, library, seal and setup to supply again.
In a cluster with units, priced questions, admin commands and changes to Brains
and prices are then refused for up to ten minutes, and transfers for up to an
hour, so that none is applied twice. Seals can be published at once.`

func NewBackup(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "backup", Short: "Back up and restore the cluster state (admins)",
		Example: "  cerberus backup save cluster.backup\n" +
			"  cerberus backup restore cluster.backup",
		Long: backupLong, Args: cobra.NoArgs,
	}
	c.AddCommand(newBackupSave(env),
		&cobra.Command{
			Use: "verify FILE", Short: "Check offline that a backup can be restored",
			Example: "  cerberus backup verify cluster.backup",
			Args:    cobra.ExactArgs(1),
			RunE: func(_ *cobra.Command, args []string) error {
				_, v, err := readBackup(args[0])
				if err != nil {
					return err
				}
				return printBackup(env, v, false)
			},
		},
		&cobra.Command{
			Use: "inspect FILE", Short: "Check a backup offline and show its contents",
			Example: "  cerberus backup inspect cluster.backup",
			Args:    cobra.ExactArgs(1),
			RunE: func(_ *cobra.Command, args []string) error {
				_, v, err := readBackup(args[0])
				if err != nil {
					return err
				}
				return printBackup(env, v, true)
			},
		},
		newBackupRestore(env),
	)
	return c
}

func newBackupSave(env *cli.Env) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "save FILE", Short: "Write a backup to a new file", Long: saveLong,
		Example: "  cerberus backup save cluster.backup",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if dir != "" {
				return saveStopped(env, dir, args[0])
			}
			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				v, err := writeBackup(ctx, conn, args[0])
				if err != nil {
					return err
				}
				conn.Progress.Done()
				return printBackup(env, v, false)
			})(c, nil)
		},
	}

	env.AddWait(c)
	c.Flags().StringVar(&dir, "data-dir", "", "read a stopped node's data directory instead")
	return c
}

// saveStopped writes a backup from the data directory of a stopped node.
func saveStopped(env *cli.Env, dir, name string) error {
	var data bytes.Buffer
	_, err := raftstore.BackupStopped(filepath.Join(dir, "raft"), time.Now(), &data)
	switch {
	case errors.Is(err, raftstore.ErrLocked):
		return usage.Errorf("%w: stop the node first, or omit --data-dir", err)
	case errors.Is(err, fs.ErrNotExist):
		return usage.Errorf("%s is not a node's data directory: %w", dir, err)
	case err != nil:
		return fmt.Errorf("read %s: %w", dir, err)
	}

	v, err := checkBackup(name, data.Bytes())
	if err != nil {
		return err
	}
	if err := userfile.Create(name, data.Bytes(), 0o600); err != nil {
		return err
	}
	return printBackup(env, v, false)
}

func newBackupRestore(env *cli.Env) *cobra.Command {
	var yes, newCluster bool
	c := &cobra.Command{
		Use: "restore FILE", Short: "Replace the cluster state with a backup",
		Example: "  cerberus backup restore cluster.backup\n" +
			"  cerberus backup restore cluster.backup --new-cluster --accept-new",
		Long: restoreLong, Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			data, v, err := readBackup(args[0])
			if err != nil {
				return err
			}
			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				if !newCluster {
					return rollBack(ctx, env, conn, data, v, yes)
				}
				if err := conn.RestoreNew(ctx, data); err != nil {
					return err
				}
				return printRestore(ctx, env, conn, v, rollback.IntoNewCluster(v.state), true)
			})(c, nil)
		},
	}

	env.AddWait(c)
	c.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	c.Flags().BoolVar(&newCluster, "new-cluster", false,
		"restore a lost cluster's backup into a new cluster")
	return c
}

// rollBack restores a backup into its own cluster.
func rollBack(
	ctx context.Context, env *cli.Env, conn *cli.Conn, data []byte, v *backupView, confirmed bool,
) error {
	if !confirmed {
		fmt.Fprint(env.Err, changesText(changesSince(ctx, env, conn, v)))
		err := env.Confirm(fmt.Sprintf("replace the state of cluster %.16s… with the backup of %s? "+
			"All later changes will be lost", v.Cluster, v.Made))
		if err != nil {
			return err
		}
	}

	changes := changesSince(ctx, env, conn, v) // the state may have changed during the prompt
	if err := conn.Restore(ctx, data); err != nil {
		return err
	}
	return printRestore(ctx, env, conn, v, changes, false)
}

// changesSince compares a backup with the cluster's state. If that state is unreadable, it warns
// and returns nil, because a restore may be the only repair.
func changesSince(
	ctx context.Context, env *cli.Env, conn *cli.Conn, v *backupView,
) []rollback.Change {
	var now *backupView
	data, err := conn.Backup(ctx)
	if err == nil {
		now, err = checkBackup("the current state", data)
	}

	conn.Progress.Done()
	if err != nil {
		fmt.Fprintf(env.Err, "cannot list the changes since the backup: %v\n", err)
		return nil
	}
	if now.Cluster != v.Cluster {
		return nil // the node refuses the restore
	}
	return rollback.Between(now.state, v.state)
}

// backupView is what a backup says of itself.
type backupView struct {
	File    string `json:"file"`
	Bytes   int    `json:"bytes"`
	Cluster string `json:"cluster"`
	Made    string `json:"made"`
	// Index is the last command in it.
	Index  uint64      `json:"index"`
	Nodes  []memberRow `json:"nodes"`
	Roles  int         `json:"accounts"`
	Brains int         `json:"brains"`
	Tasks  int         `json:"tasks"`
	// Open are the tasks among them that wait or run, and would do so again.
	Open      int `json:"tasks_open"`
	Blobs     int `json:"blobs"`
	Libraries int `json:"libraries"`
	Seals     int `json:"seals"`
	Studies   int `json:"studies"`
	// Setup is the digest of the cluster's proving setup, if it has one.
	Setup abi.Digest `json:"setup,omitzero"`

	state *state.View
}

type memberRow struct {
	Address  string `json:"address"`
	Endpoint string `json:"endpoint"`
	Voter    bool   `json:"voter"`
}

func newBackupView(name string, size int, b *raftstore.Backup, s *state.View) *backupView {
	v := &backupView{
		File: name, Bytes: size, Cluster: b.ClusterID, Made: b.Made.UTC().Format(time.RFC3339),
		Index: uint64(b.Index), Nodes: []memberRow{}, Roles: b.Counts.Accounts,
		Brains: b.Counts.Brains, Tasks: b.Counts.Tasks, Open: b.Counts.Queued + b.Counts.Running,
		Blobs: b.Counts.Blobs, Setup: b.Setup, Libraries: len(s.Libraries()), Seals: len(s.Seals()),
		Studies: len(s.Studies()), state: s,
	}
	for _, n := range b.Nodes {
		v.Nodes = append(v.Nodes, memberRow{n.Address.String(), n.Endpoint, n.Voter})
	}
	return v
}

// readBackup reads a backup and checks all of it.
func readBackup(name string) ([]byte, *backupView, error) {
	data, err := userfile.Read(name, client.BackupBytesMax)
	if err != nil {
		return nil, nil, err
	}
	v, err := checkBackup(name, data)
	return data, v, err
}

func checkBackup(name string, data []byte) (*backupView, error) {
	b, s, err := raftstore.ViewBackup(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", client.ErrVerification, name, err)
	}
	return newBackupView(name, len(data), &b, s), nil
}

// writeBackup writes a backup after it was checked as a restore would check it.
func writeBackup(ctx context.Context, conn *cli.Conn, name string) (*backupView, error) {
	data, err := conn.Backup(ctx)
	if err != nil {
		return nil, err
	}
	v, err := checkBackup(name, data)
	if err != nil {
		return nil, err
	}
	return v, userfile.Create(name, data, 0o600)
}

func printBackup(env *cli.Env, v *backupView, all bool) error {
	if env.JSON {
		return env.PrintJSON(v)
	}

	err := env.Printf("%s  whole, made %s of cluster %s\n", v.File, v.Made, v.Cluster)
	if err != nil || !all {
		return err
	}

	err = env.Printf("  %s, last command %d\n  %d Brains, %d tasks (%d open), %d blobs named, "+
		"%d accounts with roles\n  %d libraries, %d seals, %d studies\n",
		display.Kilobytes(int64(v.Bytes)),
		v.Index, v.Brains, v.Tasks, v.Open, v.Blobs, v.Roles, v.Libraries, v.Seals, v.Studies)
	if err != nil {
		return err
	}

	t := cli.NewTable("node", "endpoint", "votes")
	for _, n := range v.Nodes {
		t.Row(n.Address, n.Endpoint, n.Voter)
	}

	return t.Print(env)
}
