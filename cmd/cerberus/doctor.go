package main

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// clockMax is how far the clocks of client and node may be apart. Signatures are made for some
// minutes.
const clockMax = time.Minute

func newDoctor(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use:   "doctor",
		Short: "Diagnose problems with this client and the cluster",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			checks := g.diagnose(c.Context())
			failed := 0
			var first error
			for _, k := range checks {
				if !k.OK {
					failed++
					first = cmp.Or(first, k.err)
				}
			}
			if g.json {
				if err := g.printJSON(checks); err != nil {
					return err
				}
			} else {
				for _, k := range checks {
					mark := "ok  "
					if !k.OK {
						mark = "FAIL"
					}
					if err := g.printf("%s  %-12s %s\n", mark, k.Check, k.Detail); err != nil {
						return err
					}
				}
			}
			if failed > 0 {
				return fmt.Errorf("%d of %d checks failed: %w", failed, len(checks), first)
			}
			return nil
		},
	}
	g.addAccept(c)
	return c
}

// finding is the outcome of one check.
type finding struct {
	Check  string `json:"check"`
	OK     bool   `json:"ok"`
	Detail string `json:"detail"`
	err    error
}

// findings are the outcomes so far.
type findings []finding

// add records a check, and reports whether it went well; then ok is what it found.
func (f *findings) add(check string, err error, ok string) bool {
	if err != nil {
		*f = append(*f, finding{check, false, strings.ReplaceAll(err.Error(), "\n", "; "), err})
		return false
	}
	*f = append(*f, finding{check, true, plain(ok), nil})
	return true
}

func (g *globals) diagnose(ctx context.Context) (out findings) {
	o, err := g.open(ctx)
	if !out.add("store", err, g.home) {
		return out
	}
	defer func() {
		if err := o.close(ctx); err != nil {
			out.add("close", err, "")
		}
	}()
	list, err := o.Keys()
	out.add("keys", err, fmt.Sprintf("%d secret keys", len(list)))
	out.add("identity", nil, o.Address().String())
	if addresses := strings.Split(g.node, ","); len(addresses) > 1 {
		for _, a := range addresses {
			out.add("address", g.answers(ctx, a), strings.TrimSpace(a)+" answers")
		}
	}
	s, err := o.Connect(ctx, g.accept)
	if !out.add("node", err, o.Node()+" answers, version "+s.GetVersion()) {
		return out
	}
	out.add("clock", checkClock(time.UnixMilli(s.GetTimeMs()), time.Now()), "as the node's")
	out.add("disk", checkDisk(s), fmt.Sprintf("%.1f GB free on the node",
		float64(s.GetDiskFreeBytes())/1e9))
	if len(s.GetTables()) > 0 {
		text, err := checkTables(s.GetTables())
		out.add("tables", err, text)
	}
	if err := checkBucket(s); err != nil {
		out.add("bucket", err, "")
	}
	if !s.GetReady() {
		err = fmt.Errorf("%w: the node takes no tasks: %s", client.ErrUnreachable,
			plain(s.GetNotReadyReason()))
	}
	if !out.add("ready", err, "the node takes tasks") {
		return out // what follows is asked of the cluster
	}
	brains, err := o.Brains(ctx)
	out.add("brains", err, fmt.Sprintf("%d Brains", len(brains)))
	if slices.ContainsFunc(brains, func(b *cerberusv1.Brain) bool { return b.GetPrice() != "" }) {
		n, err := o.Network(ctx)
		out.add("prices", cmp.Or(err, checkBonds(n, brains)), "bonds cover what questions cost")
	}
	nodes, err := heardNodes(ctx, o)
	if err != nil {
		out.add("nodes", err, "")
		return out
	}
	out.add("nodes", checkSilent(nodes), fmt.Sprintf("%d, all alive", len(nodes)))
	out.add("level", nil, newLevels(s, nodes).text())
	text, err := checkVoters(nodes)
	out.add("voters", err, text)
	return out
}

// answers asks one of several addresses for itself.
func (g *globals) answers(ctx context.Context, address string) (err error) {
	one := *g
	one.node = address
	o, err := one.open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, o.close(ctx)) }()
	_, err = o.Connect(ctx, g.accept)
	if errors.Is(err, client.ErrUnreachable) {
		return fmt.Errorf("%w; start the node there, or take the address out of --node", err)
	}
	return err
}

func checkClock(node, here time.Time) error {
	if apart := node.Sub(here).Round(time.Second); apart.Abs() > clockMax {
		return fmt.Errorf("the node's clock is %s off this machine's, and signatures expire: set both "+
			"by NTP", apart)
	}
	return nil
}

// checkDisk warns before the node refuses work.
func checkDisk(s *cerberusv1.GetStatusResponse) error {
	if free, floor := s.GetDiskFreeBytes(), s.GetDiskFloorBytes(); free < 2*floor {
		return fmt.Errorf("%.1f GB of the node's disk are free, and below %.1f GB it refuses work: "+
			"free some", float64(free)/1e9, float64(floor)/1e9)
	}
	return nil
}

// tableFull is the share of a table, in percent, above which the operator has to do something.
// Ended tasks go early before that.
const tableFull = 90

// checkTables looks for tables that are almost full: the cluster refuses what needs more room.
func checkTables(tables []*cerberusv1.Table) (string, error) {
	fullest, most := "", uint64(0)
	var full []string
	for _, t := range tables {
		percent := 100 * t.GetUsed() / max(t.GetMax(), 1)
		if percent >= most {
			fullest, most = t.GetName(), percent
		}
		if percent >= tableFull {
			full = append(full, fmt.Sprintf("%s: %d of %d; %s", plain(t.GetName()), t.GetUsed(),
				t.GetMax(), tableFix(t.GetName())))
		}
	}
	if len(full) > 0 {
		return "", fmt.Errorf("almost full, and then the cluster refuses what needs more: %s",
			strings.Join(full, "; "))
	}
	return fmt.Sprintf("the fullest has %s, %d %% of what it can have", fullest, most), nil
}

// tableFix says what makes room in a table.
func tableFix(name string) string {
	switch name {
	case "open_tasks":
		return "add nodes that run tasks, or raise the limit: `cerberus cluster policy --live-tasks-max`"
	case "tasks", "blobs":
		return "more tasks end in an hour than are kept: have clients ask less often, or delete " +
			"what they have read (`cerberus tasks rm`)"
	case "accounts":
		return "take roles that nobody uses: `cerberus role revoke`"
	case "brains":
		return "retire Brains that nobody uses: `cerberus brain retire`"
	case "nodes":
		return "remove nodes that are lost: `cerberus cluster remove`"
	default:
		return "it empties by itself within an hour, if less is asked"
	}
}

// checkBucket warns of a bucket that fails: the disk fills up meanwhile.
func checkBucket(s *cerberusv1.GetStatusResponse) error {
	if s.GetBucketFailing() {
		return errors.New("the node's bucket does not take blobs, or does not delete them: they stay " +
			"on the disk, and deletions wait; the node's log says why")
	}
	return nil
}

// heardNodes lists the nodes when the leader has heard each of them, or knows that one is silent: a
// new leader takes all for alive at first, those that were lost before its time, too.
func heardNodes(ctx context.Context, o *opened) ([]*cerberusv1.Node, error) {
	end := time.After(silentWait)
	tick := time.NewTicker(silentWait / 30)
	defer tick.Stop()
	for {
		nodes, err := o.Nodes(ctx)
		if err != nil || !unheard(nodes) {
			return nodes, err
		}
		select {
		case <-tick.C:
		case <-end:
			return nodes, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// unheard reports whether the leader has still to hear of a node. An older program does not pass
// on what it heard, and says nothing of itself either.
func unheard(nodes []*cerberusv1.Node) bool {
	return slices.ContainsFunc(nodes, func(n *cerberusv1.Node) bool {
		return n.GetLeader() && n.GetVersion() != ""
	}) && slices.ContainsFunc(nodes, func(n *cerberusv1.Node) bool {
		return n.GetAlive() && !n.GetLeader() && n.GetHeardMs() == 0
	})
}

// silentWait is longer than a node may be silent before the leader says so.
const silentWait = 15 * time.Second

// checkSilent names the nodes that the leader does not hear.
func checkSilent(nodes []*cerberusv1.Node) error {
	var silent []string
	for _, n := range nodes {
		if !n.GetAlive() {
			silent = append(silent, nodeText(n))
		}
	}
	if len(silent) == 0 {
		return nil
	}
	return fmt.Errorf("silent: %s; start it again, or, if it is lost for good, take it out with "+
		"`cerberus cluster remove`", strings.Join(silent, ", "))
}

func nodeText(n *cerberusv1.Node) string {
	return "0x" + hex.EncodeToString(n.GetAddress()) + " (" + plain(n.GetEndpoint()) + ")"
}

// checkVoters looks at how many nodes the cluster can lose.
func checkVoters(nodes []*cerberusv1.Node) (string, error) {
	voters, alive := 0, 0
	var lost []string
	for _, n := range nodes {
		switch {
		case !n.GetVoter():
		case n.GetSuffrage() != cerberusv1.Suffrage_SUFFRAGE_VOTER && !n.GetAlive():
			lost = append(lost, "`cerberus cluster remove 0x"+hex.EncodeToString(n.GetAddress())+"`")
		case n.GetSuffrage() != cerberusv1.Suffrage_SUFFRAGE_VOTER:
			return "", fmt.Errorf("%s is to vote and does not yet: it is given its vote when it has "+
				"caught up and was healthy for a while", nodeText(n))
		default:
			voters++
			if n.GetAlive() {
				alive++
			}
		}
	}
	quorum := voters/2 + 1
	switch {
	case len(lost) > 0:
		return "", fmt.Errorf("%d of %d nodes that are to vote are silent and have no vote, as after a "+
			"recovery: take them out (%s), then add others (`cerberus cluster token FILE`)", len(lost),
			voters+len(lost), strings.Join(lost, ", "))
	case voters == 1:
		return "1: the state is lost with this node's disk; keep backups", nil
	case voters == 2:
		return "", errors.New("2 voters: if either stops, the cluster does; add a third")
	case alive == quorum:
		return "", fmt.Errorf("%d of %d voters are alive: if one more stops, the cluster does",
			alive, voters)
	case voters%2 == 0:
		return "", fmt.Errorf("%d voters survive the loss of %d, no more than %d would: add one, or "+
			"start one without the role voter", voters, voters-quorum, voters-1)
	default:
		return fmt.Sprintf("%d: the cluster survives the loss of %d", voters, voters-quorum), nil
	}
}
