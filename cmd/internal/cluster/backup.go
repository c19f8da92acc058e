package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// A Backup is a backup that was checked as a restore would check it. Its fields describe the
// contents, in the JSON form of "cerberus backup".
type Backup struct {
	File    string `json:"file"`
	Bytes   int    `json:"bytes"`
	Cluster string `json:"cluster"`
	Made    string `json:"made"`
	// Index is that of the last command in the backup.
	Index  uint64   `json:"index"`
	Nodes  []Member `json:"nodes"`
	Roles  int      `json:"accounts"`
	Brains int      `json:"brains"`
	Tasks  int      `json:"tasks"`
	// Open counts the tasks that wait or run, and would do so again.
	Open      int `json:"tasks_open"`
	Blobs     int `json:"blobs"`
	Libraries int `json:"libraries"`
	Seals     int `json:"seals"`
	Studies   int `json:"studies"`
	// Setup is the digest of the cluster's proving setup, if it has one.
	Setup abi.Digest `json:"setup,omitzero"`

	data  []byte
	state *state.View
}

// A Member is a node in a cluster's membership.
type Member struct {
	Address  string `json:"address"`
	Endpoint string `json:"endpoint"`
	Voter    bool   `json:"voter"`
}

// Data returns the encoded backup, which a node can restore.
func (b *Backup) Data() []byte { return b.data }

// ReadBackup reads a backup from a file, and checks all of it.
func ReadBackup(file string) (*Backup, error) {
	data, err := userfile.Read(file, admin.BackupBytesMax)
	if err != nil {
		return nil, err
	}
	return checkBackup(file, data)
}

// SaveBackup writes a backup of a running cluster to a new file.
func SaveBackup(ctx context.Context, c *client.Client, file string) (*Backup, error) {
	data, err := admin.New(c).Backup(ctx)
	if err != nil {
		return nil, err
	}
	return writeBackup(file, data)
}

// SaveStoppedBackup writes a backup from the data directory of a stopped node to a new file.
func SaveStoppedBackup(dataDir, file string, now time.Time) (*Backup, error) {
	var data bytes.Buffer
	_, err := raftstore.BackupStopped(filepath.Join(dataDir, "raft"), now, &data)
	switch {
	case errors.Is(err, raftstore.ErrLocked):
		return nil, usage.Errorf("%w: stop the node first, or omit --data-dir", err)
	case errors.Is(err, fs.ErrNotExist):
		return nil, usage.Errorf("%s is not a node's data directory: %w", dataDir, err)
	case err != nil:
		return nil, fmt.Errorf("read %s: %w", dataDir, err)
	}

	return writeBackup(file, data.Bytes())
}

// writeBackup creates the file only if the backup can be restored.
func writeBackup(file string, data []byte) (*Backup, error) {
	b, err := checkBackup(file, data)
	if err != nil {
		return nil, err
	}

	if err := userfile.Create(file, data, 0o600); err != nil {
		return nil, err
	}
	return b, nil
}

// checkBackup decodes all of a backup. Its errors call the backup by the given name.
func checkBackup(name string, data []byte) (*Backup, error) {
	header, view, err := raftstore.ViewBackup(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", client.ErrVerification, name, err)
	}

	members := []Member{}
	for _, n := range header.Nodes {
		members = append(members, Member{n.Address.String(), n.Endpoint, n.Voter})
	}

	return &Backup{
		File:      name,
		Bytes:     len(data),
		Cluster:   header.ClusterID,
		Made:      header.Made.UTC().Format(time.RFC3339),
		Index:     uint64(header.Index),
		Nodes:     members,
		Roles:     header.Counts.Accounts,
		Brains:    header.Counts.Brains,
		Tasks:     header.Counts.Tasks,
		Open:      header.Counts.Queued + header.Counts.Running,
		Blobs:     header.Counts.Blobs,
		Libraries: len(view.Libraries()),
		Seals:     len(view.Seals()),
		Studies:   len(view.Studies()),
		Setup:     header.Setup,
		data:      data,
		state:     view,
	}, nil
}
