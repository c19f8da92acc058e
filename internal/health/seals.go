package health

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// validityRisk reports a seal that members refuse by its record alone, or will soon.
func (c *Cluster) validityRisk(a *Asset) *cerberusv1.Risk {
	r := seal.Peek(a.Record)
	last := r.LastDay.Format(time.DateOnly)
	renew := fmt.Sprintf("Its author %s can renew it with `cerberus seal set %s`, and an admin can "+
		"remove it with `cerberus seal remove %[2]s`", a.Author, a.Name)
	switch err := r.Check(c.State.ClusterID(), a.Name, c.Now); {
	case errors.Is(err, seal.ErrExpired):
		return newRisk(a, CheckSeals, Unavailable, "cannot be asked: its last day was "+last, renew)
	case err != nil:
		return newRisk(a, CheckSeals, Unavailable, "cannot be asked: it is not signed for this cluster",
			fmt.Sprintf("Its author %s must run `cerberus seal publish FILE`", a.Author))
	case r.ExpiresSoon(c.Now):
		return newRisk(a, CheckSeals, Warning, "expires after "+last, renew)
	}
	return nil
}

// membersRisk reports a seal that lacks a member or cannot spare one.
func (c *Cluster) membersRisk(a *Asset) *cerberusv1.Risk {
	r := seal.Peek(a.Record)
	if r.Cluster != c.State.ClusterID() {
		return nil // It can only be published again, which validityRisk reports.
	}
	var absent []string
	for _, member := range r.Members {
		if why := absence(c.nodes[member], abi.SumDigest(a.Record)); why != "" {
			absent = append(absent, "member "+NodeName(member[:], c.Nodes)+" "+why)
		}
	}
	serving, needed := len(r.Members)-len(absent), 1
	if r.Kind == seal.Brain && len(r.Members) > 1 {
		needed = 2 // a second member signs each answer
	}
	fix := fmt.Sprintf("Its author %s can renew it with `cerberus seal set %s`, or replace its "+
		"members with `cerberus seal set %[2]s --member NODE`, repeating --member for each node that "+
		"is to serve it", a.Author, a.Name)
	switch causes := strings.Join(absent, ", "); {
	case serving < needed:
		return newRisk(a, CheckSeals, Unavailable, "cannot be asked: "+causes, fix)
	case len(absent) > 0:
		return newRisk(a, CheckSeals, Degraded, fmt.Sprintf("has %d of %d members and needs %d: %s",
			serving, len(r.Members), needed, causes), fix)
	case serving == needed && len(c.nodes) > 1:
		return newRisk(a, CheckSeals, Warning, "has no member to spare",
			"Authors add members with `cerberus seal set NAME --member NODE`, naming the present ones too")
	}
	return nil
}

// absence returns why a node does not serve the seal whose record has a digest, or "" if it does.
func absence(n *cerberusv1.Node, record abi.Digest) string {
	switch {
	case n == nil:
		return "is not in the cluster"
	case !n.GetAlive():
		return "is silent"
	}
	for _, refused := range n.GetHealth().GetRefusedSeals() {
		if !bytes.Equal(refused.GetDigest(), record[:]) {
			continue
		}
		switch refused.GetReason() {
		case "not_a_member":
			return "needs a restart with the author in --seals-of"
		case "envelope_invalid":
			return "cannot open the envelope with its seal key"
		case "seal_replaced":
			return "has served a later serial, as before a restore"
		case "sealed_brain_failed":
			return "needs a restart with more --memory-bytes"
		default:
			return fmt.Sprintf("refuses it with %q", refused.GetReason())
		}
	}
	return ""
}
