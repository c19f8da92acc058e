package publish

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/seals"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// inheritedLabel separates the keys of inherited grants from every other digest.
const inheritedLabel = "cerberus client inherited grant v1"

// quotasElsewhere returns the quotas that the store has published under a name in other clusters,
// by cluster ID. They serve as a hint, so unreadable files are skipped.
func (c *Client) quotasElsewhere(cluster, name string) map[string]SealQuotas {
	found := map[string]SealQuotas{}
	pins, _ := connection.ReadTable[seals.Pin](c.conn.Store, connection.SealsFile)
	for key := range pins {
		other, ok := strings.CutSuffix(key, "/"+name)
		if !ok || other == cluster {
			continue
		}
		stored, err := c.readAuthored(other, name)
		if err == nil && stored.Published != nil && stored.Published.Quotas.Total() > 0 {
			found[other] = SealQuotas(stored.Published.Quotas)
		}
	}
	return found
}

// inheritQuotas completes own with the quotas that the seal had in another cluster, if one is
// named. Only the author may name it: any node could present another cluster's record as restored,
// and so renew all quotas.
func (d *sealDraft) inheritQuotas(cluster string, own seal.Quotas) (seal.Quotas, error) {
	if cluster == "" {
		return own, nil
	}
	stored, err := d.client.readAuthored(cluster, d.record.Name)
	if err != nil {
		return own, err
	}
	if stored.Published == nil {
		return own, fmt.Errorf("%w: this store has no seal %s of cluster %.64q: give the whole cluster "+
			"ID, and use the --home that published the seal there", client.ErrUsage, d.record.Name, cluster)
	}
	old := stored.Published.Quotas
	newer := SealTerms{Allow: own.Accounts, Anybody: new(cmp.Or(own.Anybody, old.Anybody))}
	return newer.quotas(old), nil
}

// inheritGrants counts the answers that a linear model allowed in another cluster, if one is named.
func (d *sealDraft) inheritGrants(cluster string) error {
	if cluster == "" {
		return nil
	}
	old, err := d.client.readSecretHistory(cluster, d.next.SecretID)
	if err != nil {
		return err
	}
	if cluster != d.record.Cluster {
		d.history.inherit(cluster, old)
	}
	return nil
}

// inherit adds the grants of another cluster to h. A node that is a member in both clusters counts
// from zero in each, so the old shares are kept under a key that also depends on the cluster.
// Inheriting the same grants again changes nothing.
func (h *secretHistory) inherit(cluster string, old *secretHistory) {
	h.AllowCopy = h.AllowCopy || old.AllowCopy
	for member, shares := range old.Granted {
		if h.Granted == nil {
			h.Granted = map[abi.Address]seal.Quotas{}
		}
		key := abi.LabelledDigest(inheritedLabel, []byte(cluster), member[:])
		h.Granted[abi.Address(key[:abi.AddressBytes])] = shares
	}
}
