package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/raftstore"
)

const backupLong = `Backup saves and restores a cluster's replicated state: nodes, roles, Brains,
tasks and the locations of blobs. A backup contains neither the blobs themselves
nor the nodes' keys. The cluster keeps running while a backup is saved. Saving
and restoring require the admin role.`

const restoreLong = `Restore replaces the state of the whole cluster with one of its backups. All
later changes are lost, including tasks, roles and Brains, and nodes that joined
later must join again. Blobs deleted since the backup are not recovered, and
running tasks are aborted. Save a fresh backup first.

Use --new-cluster when all machines of the backed-up cluster are lost, with
--node pointing to a new cluster that has no Brains or tasks. The new cluster
gets the backup's roles, limits, Brains and audit log, and keeps its own
identity, nodes and admins. Tasks and results are not restored. Afterwards,
register each Brain's module again in its slot. Clients must accept the new
cluster with --accept-new.`

func newBackup(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use: "backup", Short: "Back up and restore the cluster state (admins)",
		Long: backupLong, Args: cobra.NoArgs,
	}
	save := &cobra.Command{
		Use: "save FILE", Short: "Write a backup to a new file",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.withClient(func(ctx context.Context, o *opened, _ []string) error {
				v, err := writeBackup(ctx, o, args[0])
				if err != nil {
					return err
				}
				o.progress.done()
				return g.printBackup(v, false)
			})(c, nil)
		},
	}
	g.addWait(save)
	c.AddCommand(save,
		&cobra.Command{
			Use: "verify FILE", Short: "Check offline that a backup can be restored",
			Args: cobra.ExactArgs(1),
			RunE: func(_ *cobra.Command, args []string) error {
				_, v, err := readBackup(args[0])
				if err != nil {
					return err
				}
				return g.printBackup(v, false)
			},
		},
		&cobra.Command{
			Use: "inspect FILE", Short: "Check a backup offline and show its contents",
			Args: cobra.ExactArgs(1),
			RunE: func(_ *cobra.Command, args []string) error {
				_, v, err := readBackup(args[0])
				if err != nil {
					return err
				}
				return g.printBackup(v, true)
			},
		},
		newBackupRestore(g),
	)
	return c
}

func newBackupRestore(g *globals) *cobra.Command {
	var yes, newCluster bool
	c := &cobra.Command{
		Use: "restore FILE", Short: "Replace the cluster state with a backup",
		Long: restoreLong, Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			data, v, err := readBackup(args[0])
			if err != nil {
				return err
			}
			return g.withClient(func(ctx context.Context, o *opened, _ []string) error {
				if newCluster {
					if err := o.RestoreNew(ctx, data); err != nil {
						return err
					}
					o.progress.done()
					return g.printSuccession(ctx, o, v)
				}
				if !yes {
					o.progress.done()
					err := g.confirm(fmt.Sprintf("replace the state of cluster %.16s… with the backup of %s? "+
						"All later changes will be lost", v.Cluster, v.Made))
					if err != nil {
						return err
					}
				}
				if err := o.Restore(ctx, data); err != nil {
					return err
				}
				o.progress.done()
				if g.json {
					return g.printJSON(v)
				}
				return g.printf("cluster %s is as it was at %s\n", v.Cluster, v.Made)
			})(c, nil)
		},
	}
	g.addWait(c)
	c.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	c.Flags().BoolVar(&newCluster, "new-cluster", false,
		"restore a lost cluster's backup into a new cluster")
	return c
}

// printSuccession says what a new cluster has from a lost one, and what comes next.
func (g *globals) printSuccession(ctx context.Context, o *opened, v *backupView) error {
	if g.json {
		return g.printJSON(v)
	}
	err := g.printf("the new cluster has the roles, limits and Brains of cluster %s, as of %s\n",
		v.Cluster, v.Made)
	if err != nil {
		return err
	}
	brains, err := o.Brains(ctx)
	if err != nil {
		return err
	}
	for _, b := range brains {
		if err := g.printf("  register the module of %s again: `cerberus brain register FILE --brain "+
			"%d`\n", plain(b.GetName()), b.GetNumber()); err != nil {
			return err
		}
	}
	return g.printf("clients accept the new cluster once: `cerberus doctor --accept-new`\n")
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
	Open  int `json:"tasks_open"`
	Blobs int `json:"blobs"`
}

type memberRow struct {
	Address  string `json:"address"`
	Endpoint string `json:"endpoint"`
	Voter    bool   `json:"voter"`
}

func newBackupView(name string, size int, b *raftstore.Backup) *backupView {
	v := &backupView{
		File: name, Bytes: size, Cluster: b.ClusterID, Made: b.Made.UTC().Format(time.RFC3339),
		Index: uint64(b.Index), Nodes: []memberRow{}, Roles: b.Counts.Accounts,
		Brains: b.Counts.Brains, Tasks: b.Counts.Tasks, Open: b.Counts.Queued + b.Counts.Running,
		Blobs: b.Counts.Blobs,
	}
	for _, n := range b.Nodes {
		v.Nodes = append(v.Nodes, memberRow{n.Address.String(), n.Endpoint, n.Voter})
	}
	return v
}

// readBackup reads a backup and checks all of it.
func readBackup(name string) ([]byte, *backupView, error) {
	data, err := readFile(name, client.BackupBytesMax)
	if err != nil {
		return nil, nil, err
	}
	v, err := checkBackup(name, data)
	return data, v, err
}

func checkBackup(name string, data []byte) (*backupView, error) {
	b, err := raftstore.InspectBackup(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", client.ErrVerification, name, err)
	}
	return newBackupView(name, len(data), &b), nil
}

// writeBackup writes a backup after it was checked as a restore would check it.
func writeBackup(ctx context.Context, o *opened, name string) (*backupView, error) {
	data, err := o.Backup(ctx)
	if err != nil {
		return nil, err
	}
	v, err := checkBackup(name, data)
	if err != nil {
		return nil, err
	}
	return v, writeNew(name, data, 0o600)
}

func (g *globals) printBackup(v *backupView, all bool) error {
	if g.json {
		return g.printJSON(v)
	}
	err := g.printf("%s  whole, made %s of cluster %s\n", v.File, v.Made, v.Cluster)
	if err != nil || !all {
		return err
	}
	err = g.printf("  %s, last command %d\n  %d Brains, %d tasks (%d open), %d blobs named, "+
		"%d accounts with roles\n", kilobytes(int64(v.Bytes)), v.Index, v.Brains, v.Tasks, v.Open,
		v.Blobs, v.Roles)
	if err != nil {
		return err
	}
	t := newTable("node", "endpoint", "votes")
	for _, n := range v.Nodes {
		t.row(n.Address, n.Endpoint, n.Voter)
	}
	return t.print(g)
}

// confirm asks on the terminal before something that cannot be undone.
func (g *globals) confirm(question string) error {
	f, ok := g.in.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return usagef("cannot confirm without a terminal; rerun with --yes to confirm: %s", question)
	}
	fmt.Fprintf(g.err, "%s\ntype yes to continue: ", question)
	line, err := bufio.NewReader(f).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read answer: %w", err)
	}
	if strings.TrimSpace(line) != "yes" {
		return usagef("cancelled; nothing was changed")
	}
	return nil
}
