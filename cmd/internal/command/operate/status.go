package operate

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// statusView is the JSON form of a node's status.
type statusView struct {
	Node    string `json:"node"`
	Address string `json:"address"`
	// Region is where the node's operator declares that it stands; empty for undeclared.
	Region  string `json:"region_declared"`
	Cluster string `json:"cluster"`
	Version string `json:"version"`
	// Level is the cluster's, LevelKnown the highest that the node's program knows.
	Level      uint32 `json:"level"`
	LevelKnown uint32 `json:"level_known"`
	Ready      bool   `json:"ready"`
	Reason     string `json:"not_ready_reason,omitempty"`
	Raft       string `json:"raft"`
	// Leader is empty while this node knows of none.
	Leader         string   `json:"leader"`
	LeaderEndpoint string   `json:"leader_endpoint"`
	Commit         uint64   `json:"commit_index"`
	Applied        uint64   `json:"applied_index"`
	Engines        []string `json:"engines"`
	Queued         uint64   `json:"tasks_queued"`
	Running        uint64   `json:"tasks_running"`
	BlobBytes      int64    `json:"blob_bytes"`
	DiskFree       int64    `json:"disk_free_bytes"`
	// Tables are those of the replicated state, and how full they are.
	Tables []tableRow `json:"tables"`
	// Setup is what new tasks are proved under; empty if the cluster proves nothing.
	Setup     string `json:"setup"`
	SetupKind string `json:"setup_kind"`
	// SetupTrusted tells whether this client trusts it.
	SetupTrusted bool `json:"setup_trusted"`
	// NodeSetup compares the setup that this node has loaded with the cluster's.
	NodeSetup cluster.SetupMatch `json:"node_setup"`
	Proofs    proofsView         `json:"attestations"`
}

type tableRow struct {
	Name string `json:"name"`
	Used uint64 `json:"used"`
	Max  uint64 `json:"max"`
}

// proofsView counts the attestations of the cluster.
type proofsView struct {
	Pending  uint64 `json:"pending"`
	Proved   uint64 `json:"proved"`
	Settled  uint64 `json:"settled"`
	Rejected uint64 `json:"rejected"`
	Failed   uint64 `json:"failed"`
}

// NewStatus returns the command "cerberus status".
func NewStatus(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "status",
		Short:   "Show the node's status",
		Example: "  cerberus status",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) (err error) {
			conn, err := env.Open(c.Context())
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, conn.Shutdown(c.Context())) }()

			s, err := env.Connect(c.Context(), conn)
			if err != nil {
				return err
			}

			v, err := newStatusView(conn, s)
			if err != nil {
				return err
			}
			if env.JSON {
				return env.PrintJSON(v)
			}

			level, err := levelText(c.Context(), conn, s)
			if err != nil {
				return err
			}

			ready := "ready"
			if !v.Ready {
				ready = "not ready: " + display.Plain(v.Reason)
			} else if why := s.GetHealth().GetNotReadyReason(); why != "" {
				ready = "takes no tasks: " + display.Plain(why)
			}

			return env.Printf("%s  %s\n  cluster   %s\n  identity  %s\n  region    %s\n"+
				"  version   %s\n  level     %s\n  raft      %s, applied %d of %d\n  leader    %s\n"+
				"  engines   %s\n  tasks     %d queued, %d running\n"+
				"  blobs     %.1f MB stored, %.1f GB of disk free\n"+
				"  setup     %s\n"+
				"  proofs    %d pending, %d proved, %d settled, %d rejected, %d failed\n",
				v.Node, ready, v.Cluster, v.Address, v.regionText(),
				display.Plain(v.Version), level, display.Plain(v.Raft), v.Applied, v.Commit, v.leaderText(),
				display.Plain(strings.Join(v.Engines, ", ")), v.Queued, v.Running,
				float64(v.BlobBytes)/1e6, float64(v.DiskFree)/1e9,
				v.setupText(),
				v.Proofs.Pending, v.Proofs.Proved, v.Proofs.Settled, v.Proofs.Rejected, v.Proofs.Failed)
		},
	}
	env.AddAccept(c)
	return c
}

// levelText describes the cluster's level, and which nodes are ready for the next. It lists the
// nodes only if there may be a next one.
func levelText(
	ctx context.Context, conn *cli.Conn, s *cerberusv1.GetStatusResponse,
) (string, error) {
	if !s.GetReady() || s.GetLevel() == s.GetLevelKnown() {
		return fmt.Sprint(s.GetLevel()), nil
	}
	nodes, err := admin.New(conn.Client).Nodes(ctx)
	if err != nil {
		return "", err
	}
	return cluster.NewLevels(s, nodes).String(), nil
}

func (v *statusView) regionText() string {
	if v.Region == "" {
		return "undeclared"
	}
	return display.Plain(v.Region) + " (declared)"
}

func (v *statusView) leaderText() string {
	switch v.Leader {
	case "":
		return "none known"
	case v.Address:
		return "this node"
	default:
		return v.Leader + " at " + display.Plain(v.LeaderEndpoint)
	}
}

// setupText describes the setup, and whether this client and this node can verify under it.
func (v *statusView) setupText() string {
	if v.Setup == "" {
		return "none: results are not proven"
	}

	text := v.Setup + " (" + v.SetupKind + "), which you do not trust"
	if v.SetupTrusted {
		text = v.Setup + " (" + v.SetupKind + "), which you trust"
	}

	switch v.NodeSetup {
	case cluster.SetupSame, cluster.SetupUnreported:
	case cluster.SetupNone:
		text += "\n            this node has no setup, so it neither proves nor verifies"
	case cluster.SetupDifferent:
		text += "\n            this node has another setup, so it neither proves nor verifies"
	}

	return text
}

func newStatusView(conn *cli.Conn, s *cerberusv1.GetStatusResponse) (*statusView, error) {
	counts := s.GetAttestations()
	v := &statusView{
		Node: conn.Node(), Region: s.GetRegion(), LeaderEndpoint: s.GetLeaderEndpoint(),
		Address: "0x" + hex.EncodeToString(s.GetNodeAddress()),
		Cluster: hex.EncodeToString(s.GetClusterId()), Version: s.GetVersion(),
		Level: s.GetLevel(), LevelKnown: s.GetLevelKnown(),
		Ready: s.GetReady(), Reason: s.GetNotReadyReason(), Raft: s.GetRaftState(),
		Commit: s.GetCommitIndex(), Applied: s.GetAppliedIndex(), Engines: s.GetEngines(),
		Queued: s.GetTasksQueued(), Running: s.GetTasksRunning(), BlobBytes: s.GetBlobBytes(),
		DiskFree: s.GetDiskFreeBytes(), NodeSetup: cluster.CompareSetup(s.GetSetup(), s.GetHealth()),
		Proofs: proofsView{
			counts.GetPending(), counts.GetProved(), counts.GetSettled(), counts.GetRejected(),
			counts.GetFailed(),
		},
	}

	v.Tables = []tableRow{}
	for _, t := range s.GetTables() {
		v.Tables = append(v.Tables, tableRow{t.GetName(), t.GetUsed(), t.GetMax()})
	}

	if leader := s.GetLeaderAddress(); len(leader) > 0 {
		v.Leader = "0x" + hex.EncodeToString(leader)
	}

	setup := s.GetSetup()
	if setup == nil {
		return v, nil
	}

	digest, err := abi.DigestFromBytes(setup.GetDigest())
	if err != nil {
		return nil, fmt.Errorf("%w: the cluster's setup: %w", client.ErrVerification, err)
	}

	v.Setup = digest.String()
	v.SetupKind = strings.ToLower(strings.TrimPrefix(setup.GetKind().String(), "SETUP_KIND_"))
	v.SetupTrusted, err = conn.TrustsSetup(digest)
	return v, err
}
