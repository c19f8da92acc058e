package cluster

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/rollback"
	"github.com/cerberus-host/cerberus/internal/remedy"
)

// Changes returns what restoring the backup would change in the client's cluster. There are no
// changes if the backup is of another cluster, because the node refuses that restore.
func (b *Backup) Changes(ctx context.Context, c *client.Client) ([]rollback.Change, error) {
	data, err := admin.New(c).Backup(ctx)
	if err != nil {
		return nil, err
	}

	current, err := checkBackup("the current state", data)
	if err != nil {
		return nil, err
	}

	if current.Cluster != b.Cluster {
		return nil, nil
	}
	return rollback.Between(current.state, b.state), nil
}

// ChangesInNewCluster returns the records of the backup that a new cluster does not take over.
func (b *Backup) ChangesInNewCluster() []rollback.Change { return rollback.IntoNewCluster(b.state) }

// Gaps are what a cluster still lacks after a restore.
type Gaps struct {
	Missing []MissingPart `json:"missing"`
	// PricesPausedUntil is when priced questions are accepted again, or empty if they are now.
	PricesPausedUntil string `json:"prices_paused_until,omitempty"`
}

// A MissingPart is a Brain, library or setup that a restore did not bring back.
type MissingPart struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	Fix  string `json:"fix"`
	// Subject names the part in a sentence.
	Subject string `json:"-"`
}

// FindGaps asks a cluster that has restored the backup for what it lacks.
func (b *Backup) FindGaps(ctx context.Context, c *client.Client) (Gaps, error) {
	h, err := admin.New(c).Health(ctx)
	if err != nil {
		return Gaps{}, err
	}

	status, err := c.Connect(ctx, false)
	if err != nil {
		return Gaps{}, err
	}

	gaps := Gaps{Missing: []MissingPart{}}
	for _, u := range h.GetUnavailable() {
		if len(u.GetHolders()) == 0 {
			gaps.Missing = append(gaps.Missing, MissingPart{
				Kind: u.GetKind(), Name: u.GetName(), Fix: remedy.Lost(u), Subject: remedy.Subject(u),
			})
		}
	}

	if fix := setupFix(b.Setup, status.GetSetup().GetDigest()); fix != "" {
		gaps.Missing = append(gaps.Missing, MissingPart{
			Kind: remedy.Setup, Name: b.Setup.String(), Fix: fix, Subject: "setup " + b.Setup.String(),
		})
	}

	if until := h.GetPricesPausedUntilMs(); until != 0 {
		gaps.PricesPausedUntil = TimeText(until)
	}
	return gaps, nil
}

// setupFix returns the next step if the cluster does not use the backup's setup.
func setupFix(backup abi.Digest, cluster []byte) string {
	now, err := abi.DigestFromBytes(cluster)
	switch {
	case backup.IsZero() || now == backup:
		return ""
	case err != nil:
		return "Nothing is proved or paid until the nodes restart with its directory in --setup-dir, " +
			"or with a new one from `cerberus setup create`"
	default:
		return fmt.Sprintf("This cluster uses another one, so each client must run "+
			"`cerberus setup trust %s`", now)
	}
}
