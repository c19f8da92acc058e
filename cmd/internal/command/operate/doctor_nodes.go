package operate

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/internal/health"
	"github.com/cerberus-host/cerberus/internal/wording"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// clockMax is how far clocks may be apart. Signatures are valid for a few minutes.
	clockMax = time.Minute
	// silentWait is longer than a node may be silent before the leader says so.
	silentWait = 15 * time.Second
	// heardPause is the time between two looks at the heartbeats.
	heardPause = 250 * time.Millisecond
)

// nodeReport is a node's report on itself, from its status or its latest heartbeat.
type nodeReport struct {
	*cerberusv1.NodeHealth

	address []byte
	name    string
	// offset is how far its clock is ahead of this machine's.
	offset time.Duration
	// unusable is set if the node is at one of the client's addresses and serves no requests, and
	// leaderless if it knows no leader.
	unusable, leaderless bool
}

// nodeReports returns the reports of the nodes that answered and of the other live members. The
// members were listed at the time now.
func nodeReports(reached []cli.NodeContact, nodes []*cerberusv1.Node, now time.Time) []nodeReport {
	var reports []nodeReport
	seen := make(map[string]bool)
	for _, c := range reached {
		s := c.Status
		if seen[string(s.GetNodeAddress())] {
			continue
		}

		seen[string(s.GetNodeAddress())] = true
		earlierRelease := &cerberusv1.NodeHealth{
			NotReadyReason: s.GetNotReadyReason(), BucketFailing: s.GetBucketFailing(),
			DiskFreeBytes: s.GetDiskFreeBytes(), DiskFloorBytes: s.GetDiskFloorBytes(),
		}

		reports = append(reports, nodeReport{
			NodeHealth: cmp.Or(s.GetHealth(), earlierRelease), offset: c.Offset,
			address:  s.GetNodeAddress(),
			name:     nodeText(&cerberusv1.Node{Address: s.GetNodeAddress(), Endpoint: c.URL}),
			unusable: !s.GetReady(), leaderless: len(s.GetLeaderAddress()) == 0,
		})
	}

	leaderMS := leaderClockMS(nodes)
	for _, n := range nodes {
		if n.GetAlive() && n.GetHealth() != nil && leaderMS != 0 && !seen[string(n.GetAddress())] {
			reports = append(reports, nodeReport{
				NodeHealth: n.GetHealth(), address: n.GetAddress(), name: nodeText(n),
				offset: time.UnixMilli(leaderMS + n.GetClockOffsetMs()).Sub(now),
			})
		}
	}

	return reports
}

// leaderClockMS returns the leader's clock when the nodes were listed, or 0 if it did not say.
func leaderClockMS(nodes []*cerberusv1.Node) int64 {
	for _, n := range nodes {
		if n.GetLeader() {
			return n.GetHealth().GetTimeMs()
		}
	}
	return 0
}

// checkClocks names the clocks that are far from the median of all, this machine's included. It
// also returns how far the median is ahead of this machine's clock.
func checkClocks(reports []nodeReport) (time.Duration, error) {
	if len(reports) == 1 && reports[0].offset.Round(time.Second).Abs() > clockMax {
		// Two clocks have no majority, so neither is blamed.
		r := reports[0]
		return r.offset, fmt.Errorf("the clock of %s is %s this machine's; set both by NTP, "+
			"for example with `timedatectl set-ntp true`", r.name, offsetText(r.offset))
	}

	clocks := append([]nodeReport{{name: "this machine"}}, reports...)
	slices.SortStableFunc(clocks, func(a, b nodeReport) int { return cmp.Compare(a.offset, b.offset) })
	// Of two middle clocks, the one closer to this machine's counts.
	median := clocks[len(clocks)/2].offset
	other := clocks[(len(clocks)-1)/2].offset
	if other.Abs() < median.Abs() {
		median = other
	}

	var wrong []string
	for _, c := range clocks {
		if apart := (c.offset - median).Round(time.Second); apart.Abs() > clockMax {
			wrong = append(wrong, "the clock of "+c.name+" is "+offsetText(apart)+" the others")
		}
	}

	return median, problems(wrong, "signed requests and deadlines need the right time: set it "+
		"by NTP, for example with `timedatectl set-ntp true`")
}

// offsetText words a difference between two clocks, as in "3 days ahead of".
func offsetText(d time.Duration) string {
	const day = 24 * time.Hour
	size := d.Abs().Round(time.Second).String()
	if d.Abs() >= 2*day {
		size = fmt.Sprintf("%d days", d.Abs().Round(day)/day)
	}
	if d < 0 {
		return size + " behind"
	}
	return size + " ahead of"
}

// problems returns an error that lists the faults and then the fix, or nil if there are none.
func problems(faults []string, fix string) error {
	if len(faults) == 0 {
		return nil
	}
	return errors.New(strings.Join(faults, "; ") + "; " + fix)
}

// checkDisks fails before a node rejects work.
func checkDisks(reports []nodeReport) (string, error) {
	var low []string
	least := reports[0].GetDiskFreeBytes()
	for _, r := range reports {
		free := r.GetDiskFreeBytes()
		floor := r.GetDiskFloorBytes()
		least = min(least, free)
		if free < 2*floor {
			low = append(low, fmt.Sprintf("%s has %.0f MB free, and rejects work below %.0f MB", r.name,
				float64(free)/1e6, float64(floor)/1e6))
		}
	}

	return fmt.Sprintf("%.1f GB free on the fullest node", float64(least)/1e9),
		problems(low, "enlarge the disk, or free space outside the data directory (`df -h`)")
}

// checkBuckets names the nodes whose bucket fails: their disks fill up meanwhile.
func checkBuckets(reports []nodeReport) error {
	var failing []string
	for _, r := range reports {
		if r.GetBucketFailing() {
			failing = append(failing, "the bucket of "+r.name+" does not take or delete blobs")
		}
	}
	return problems(failing, "they stay on the disk, and deletions wait; the node's log says why")
}

// checkBackups names the nodes whose latest scheduled backup failed.
func checkBackups(reports []nodeReport) error {
	var failing []string
	for _, r := range reports {
		if r.GetBackupsFailing() {
			failing = append(failing, "the scheduled backup of "+r.name+" failed")
		}
	}
	return problems(failing, "the node's log says why; until --backup-to works again, run "+
		"`cerberus backup save FILE`")
}

// checkCertificates fails for a certificate of --tls-cert that has expired, and warns of one that
// soon will. It is listed only if a node has one.
func (f *findings) checkCertificates(reports []nodeReport, now time.Time) {
	var due []string
	var firstMS int64
	for _, r := range reports {
		ms := r.GetCertificateExpiryMs()
		if ms == 0 {
			continue
		}

		firstMS = min(cmp.Or(firstMS, ms), ms)
		if ms < now.UnixMilli() {
			due = append(due, "the certificate of "+r.name+" expired at "+utcText(ms))
		} else if r.GetCertificateExpiring() {
			due = append(due, "the certificate of "+r.name+" expires at "+utcText(ms))
		}
	}

	err := problems(due, "clients reject an expired one: replace the files of --tls-cert and "+
		"--tls-key, which the node reloads")
	if err != nil && firstMS >= now.UnixMilli() {
		f.warn("certificate", err.Error())
	} else if firstMS != 0 {
		f.add("certificate", err, "the first expires at "+utcText(firstMS))
	}
}

// checkAudits names the holders that failed a storage audit. It only warns, because a finding is
// one node's word and the copy has been replaced.
func (f *findings) checkAudits(reports []nodeReport, nodes []*cerberusv1.Node) {
	for _, r := range reports {
		for _, holder := range r.GetFailedAudits() {
			f.warn("audits", "check the disk of "+health.NodeName(holder, nodes)+": it had lost or changed "+
				"a blob, which the nodes copy again. This warning lasts until "+r.name+" restarts")
		}
	}
}

// damagedText names the nodes whose disks have corrupted blobs; it is empty if there are none.
func damagedText(reports []nodeReport) string {
	var damaged []string
	for _, r := range reports {
		if n := r.GetBlobsDamaged(); n > 0 {
			damaged = append(damaged, fmt.Sprintf("%d on %s", n, r.name))
		}
	}

	if len(damaged) == 0 {
		return ""
	}

	return "corrupt blobs found since the node started: " + strings.Join(damaged, ", ") +
		"; check the disk, and if it is failing, add a new node (`cerberus cluster token FILE`) " +
		"and remove this one"
}

// checkReady names the nodes whose readiness probe fails.
func checkReady(reports []nodeReport) error {
	var errs []error
	for _, r := range reports {
		if r.GetNotReadyReason() == "" && !r.unusable {
			continue
		}
		err := fmt.Errorf("%s takes no tasks: %s; %s", r.name, r.GetNotReadyReason(), r.readyFix())
		if r.unusable {
			err = fmt.Errorf("%w: %w", client.ErrUnreachable, err)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// readyFix returns the next step for a node that is not ready.
func (r *nodeReport) readyFix() string {
	switch {
	case strings.Contains(r.GetNotReadyReason(), wording.DiskStalled):
		return "look for I/O errors (`dmesg`), and restart the node once its disk works"
	case r.GetDiskFreeBytes() < r.GetDiskFloorBytes():
		return "it resumes when there is space, and `cerberus backup save FILE` still works"
	case len(r.GetUnreachableNodes())+len(r.GetUnreachableFrom()) > 0:
		return "repair the failed links; the node needs no restart"
	case r.leaderless:
		return "it reaches no majority of the voters: start them with `cerberus node` and check the " +
			"network; if they are lost for good, see `cerberus cluster recover --help`"
	default:
		return "if that lasts, read its log and restart it with `cerberus node`"
	}
}

// The results of setupState.
const (
	setupSame      = "same"
	setupDifferent = "different"
	setupNone      = "none"
)

// setupState compares the setup that a node has loaded with the cluster's. It returns "" if the
// node has not reported one way or the other.
func setupState(cluster *cerberusv1.Setup, h *cerberusv1.NodeHealth) string {
	switch {
	case h == nil:
		return ""
	case len(h.GetSetupDigest()) == 0:
		return setupNone
	case bytes.Equal(h.GetSetupDigest(), cluster.GetDigest()):
		return setupSame
	default:
		return setupDifferent
	}
}

// checkSetups names the miners and validators that have not loaded the cluster's setup.
func checkSetups(cluster *cerberusv1.Setup, nodes []*cerberusv1.Node) (string, error) {
	if cluster == nil {
		return "none, so answers are not proven: see `cerberus setup create --help`", nil
	}

	var wrong []string
	for _, n := range nodes {
		if !n.GetAlive() || !n.GetMiner() && !n.GetValidator() {
			continue
		}
		switch setupState(cluster, n.GetHealth()) {
		case setupNone:
			wrong = append(wrong, nodeText(n)+" has no setup")
		case setupDifferent:
			wrong = append(wrong, nodeText(n)+" has another setup, "+
				display.Digest(n.GetHealth().GetSetupDigest()))
		}
	}

	return display.Digest(cluster.GetDigest()), problems(wrong, "such a node neither proves nor "+
		"verifies: copy the directory of the cluster's setup, "+display.Digest(cluster.GetDigest())+
		", to it and restart it with `cerberus node --setup-dir DIR`")
}

// heardNodes lists the nodes once the leader has a new heartbeat from each, or knows that it is
// silent. A node counts as alive for some seconds after it fails, and under a new leader even if
// it failed long ago.
func heardNodes(ctx context.Context, conn *cli.Conn) ([]*cerberusv1.Node, error) {
	end := time.After(silentWait)
	tick := time.NewTicker(heardPause)
	defer tick.Stop()

	var sinceMS int64
	for {
		nodes, err := conn.Nodes(ctx)
		if nowMS := leaderClockMS(nodes); sinceMS == 0 || nowMS < sinceMS {
			sinceMS = nowMS
		}
		if err != nil || !unheard(nodes, sinceMS) {
			return nodes, err
		}

		select {
		case <-tick.C:
		case <-end:
			return conn.Nodes(ctx)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// unheard reports whether the leader has not heard a live node after a time on its own clock. A
// leader from before cluster levels reports neither heartbeats nor its version.
func unheard(nodes []*cerberusv1.Node, sinceMS int64) bool {
	return slices.ContainsFunc(nodes, func(n *cerberusv1.Node) bool {
		return n.GetLeader() && n.GetVersion() != ""
	}) && slices.ContainsFunc(nodes, func(n *cerberusv1.Node) bool {
		return n.GetAlive() && !n.GetLeader() && n.GetHeardMs() <= sinceMS
	})
}

// checkSilent names the nodes that the leader does not hear.
func checkSilent(nodes []*cerberusv1.Node, cuts cutLinks) error {
	var silent, cutOff []string
	for _, n := range nodes {
		switch {
		case n.GetAlive():
		case cuts.touch(n):
			cutOff = append(cutOff, nodeText(n)+" runs, but is cut off from the leader")
		default:
			silent = append(silent, nodeText(n))
		}
	}

	if len(silent) == 0 {
		return problems(cutOff, "it gets no work until its links are repaired")
	}
	if slices.ContainsFunc(nodes, health.MayBeLeftOut) {
		return fmt.Errorf("silent: %s. %s. Restart any other with `cerberus node`",
			strings.Join(silent, ", "), health.RemoveLeftOut)
	}

	return fmt.Errorf("silent: %s; check its process, disk and network, and restart it with "+
		"`cerberus node`; if it is lost for good, take it out with `cerberus cluster remove`",
		strings.Join(silent, ", "))
}

func nodeText(n *cerberusv1.Node) string {
	return "0x" + hex.EncodeToString(n.GetAddress()) + " (" + display.Plain(n.GetEndpoint()) + ")"
}

// checkVoters looks at how many nodes the cluster can lose.
func checkVoters(nodes []*cerberusv1.Node, cuts cutLinks) (string, error) {
	voters := 0
	var alive []*cerberusv1.Node
	var lost []string
	for _, n := range nodes {
		switch {
		case !n.GetVoter():
		case health.MayBeLeftOut(n):
			lost = append(lost, "`cerberus cluster remove 0x"+hex.EncodeToString(n.GetAddress())+"`")
		case n.GetSuffrage() != cerberusv1.Suffrage_SUFFRAGE_VOTER:
			return "", fmt.Errorf("%s is to vote and does not yet: it is given its vote when it has "+
				"caught up and was healthy for a while", nodeText(n))
		default:
			voters++
			if n.GetAlive() {
				alive = append(alive, n)
			}
		}
	}

	quorum := voters/2 + 1
	spare := cuts.tolerance(alive, quorum)
	switch {
	case len(lost) > 0:
		return "", fmt.Errorf("%d of %d nodes that are to vote are silent and have no vote, as after a "+
			"recovery: take them out (%s), then add others (`cerberus cluster token FILE`)", len(lost),
			voters+len(lost), strings.Join(lost, ", "))

	case voters == 1:
		return "1: the state is lost with this node's disk; keep backups", nil
	case voters == 2:
		return "", errors.New("2 voters: if either stops, the cluster does; add a third")
	case spare < 1 && len(cuts) > 0:
		return "", fmt.Errorf("with the failed links, the %d voters may not survive the loss of one",
			voters)
	case spare < 1:
		return "", fmt.Errorf("%d of %d voters are alive: if one more stops, the cluster does",
			len(alive), voters)
	case voters%2 == 0:
		return "", fmt.Errorf("%d voters survive the loss of %d, no more than %d would: add one, or "+
			"start one without the role voter", voters, voters-quorum, voters-1)
	default:
		return fmt.Sprintf("%d: the cluster survives the loss of %d", voters, spare), nil
	}
}
