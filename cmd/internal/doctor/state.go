package doctor

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/internal/health"
	"github.com/cerberus-host/cerberus/internal/retry"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// checkState reports the faults that the replicated state shows. The true time is taken to be
// trueOffset ahead of this machine's clock.
func (e *examination) checkState(
	ctx context.Context, nodes []*cerberusv1.Node, trueOffset time.Duration,
) {
	h, err := admin.New(e.conn.Client).Health(ctx)
	if err != nil {
		e.fail("state", err)
		return
	}
	if h == nil {
		e.skip("state", "this node's release does not report log time, lost blobs, bans or limits")
		return
	}

	now := e.config.Now().Add(trueOffset)
	e.add("log-time", checkLogTime(time.UnixMilli(h.GetLogTimeMs()), now), "not ahead of the clocks")
	e.checkRisks(h, nodes)
	e.fail("work", checkStalls(ctx, e.conn.Client, h.GetStalls()))
	e.fail("bans", checkBans(h.GetBans(), nodes))

	var unmet error
	if len(h.GetUnmetLimits()) > 0 {
		unmet = errors.New(strings.Join(h.GetUnmetLimits(), "; "))
	}
	e.add("limits", unmet, "the cluster can meet its policy")

	if until := h.GetPricesPausedUntilMs(); until > 0 {
		e.fail("restore", fmt.Errorf("after a restore or `cluster set-time`, priced questions and admin "+
			"commands are rejected until %s at the latest, so that none is applied twice; wait, then "+
			"run `cerberus doctor` again", cluster.TimeText(until)))
	}
}

// checkStalls names the work that no machine takes. It asks a second time, because a busy machine
// looks idle between two tasks.
func checkStalls(ctx context.Context, c *client.Client, first []*cerberusv1.Stall) error {
	if len(first) == 0 {
		return nil
	}

	_ = retry.Sleep(ctx, time.Second) // If ctx has ended, the next call fails.
	h, err := admin.New(c).Health(ctx)
	var stalls []string
	for _, s := range h.GetStalls() {
		if slices.ContainsFunc(first, func(x *cerberusv1.Stall) bool {
			return x.GetReason() == s.GetReason()
		}) {
			stalls = append(stalls, fmt.Sprintf("tasks that wait for a %s: %d, for up to %s: %s",
				s.GetRole(), s.GetTasks(), time.Duration(s.GetWaitedMs()/1000)*time.Second, s.GetReason()))
		}
	}

	return cmp.Or(err, problems(stalls, stallFix))
}

const stallFix = "start the missing nodes or workers (`cerberus mine`, `cerberus validate`); the " +
	"log of a running one says why it takes no tasks"

// checkRisks reports on blobs, copies and seals.
func (f *Findings) checkRisks(h *cerberusv1.ClusterHealth, nodes []*cerberusv1.Node) {
	for _, c := range health.Checks(h, nodes) {
		switch {
		case c.Failed():
			f.fail(c.Name, errors.New(c.Detail))
		case c.Severity == health.Warning:
			f.warn(c.Name, c.Detail)
		default:
			f.add(c.Name, nil, c.Detail)
		}
	}
	if !h.GetSurveyed() {
		f.skip(health.CheckCopies, cluster.ErrNoSurvey.Error())
	}
}

// checkBans names the nodes that get no priced tasks.
func checkBans(bans []*cerberusv1.Ban, nodes []*cerberusv1.Node) error {
	var errs []error
	for _, b := range bans {
		errs = append(errs, fmt.Errorf("%s was unreachable or too slow while it held a priced task, "+
			"and is banned from priced tasks until %s; the ban ends by itself, or with "+
			"`cerberus cluster unban 0x%x`", health.NodeName(b.GetNode(), nodes),
			cluster.TimeText(b.GetUntilMs()), b.GetNode()))
	}
	return errors.Join(errs...)
}

// tableFull is the share of a table, in percent, above which the operator has to do something.
// Ended tasks go early before that.
const tableFull = 90

// checkTables looks for tables that are almost full: a full table rejects new entries.
func checkTables(tables []*cerberusv1.Table) (string, error) {
	fullest := ""
	most := uint64(0)
	var full []string
	for _, t := range tables {
		percent := 100 * t.GetUsed() / max(t.GetMax(), 1)
		if percent >= most {
			fullest = t.GetName()
			most = percent
		}
		if percent >= tableFull {
			full = append(full, fmt.Sprintf("%s: %d of %d; %s", display.Plain(t.GetName()), t.GetUsed(),
				t.GetMax(), tableFix(t.GetName())))
		}
	}

	if len(full) > 0 {
		return "", fmt.Errorf("almost full, and a full table rejects new entries: %s",
			strings.Join(full, "; "))
	}
	return fmt.Sprintf("the fullest is %s, at %d %% of its limit", fullest, most), nil
}

// tableFix returns the advice for a full table.
func tableFix(name string) string {
	switch name {
	case "open_tasks":
		return "add nodes that run tasks, or raise the limit: `cerberus cluster policy --live-tasks-max`"
	case "tasks", "blobs":
		return "more tasks end in an hour than are kept: have clients ask less often, or delete " +
			"the tasks whose answers they have read (`cerberus tasks rm`)"
	case "accounts":
		return "revoke unused roles: `cerberus role revoke`"
	case "brains":
		return "retire unused Brains: `cerberus brain retire`"
	case "nodes":
		return "remove nodes that are lost: `cerberus cluster remove`"
	default:
		return "it empties by itself within an hour, if less is asked"
	}
}

// checkNotices warns an owner of licences that are about to be reclaimed.
func (f *Findings) checkNotices(owner abi.Address, slots []*cerberusv1.Brain) {
	for _, b := range slots {
		if l := b.GetLicence(); l.GetNoticeEndsMs() > 0 && bytes.Equal(l.GetOwner(), owner[:]) {
			day := display.Day(time.UnixMilli(l.GetNoticeEndsMs()))
			f.warn("licence", fmt.Sprintf("your Brain %d is idle, and can be reclaimed from %s; to keep it, "+
				"ask it or activate a version", b.GetNumber(), day))
		}
	}
}
