package health

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/remedy"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// The checks that report risks.
const (
	CheckBlobs  = "blobs"
	CheckCopies = "copies"
	CheckSeals  = "seals"
)

// The kinds of risks, in addition to those of package remedy.
const (
	Study = "study"
	Blobs = "blobs"
)

// WholeCluster is the subject of the risks of kind [Blobs].
const WholeCluster = "the cluster"

// The severities, in ascending order.
const (
	Warning     = cerberusv1.Severity_SEVERITY_WARNING
	Degraded    = cerberusv1.Severity_SEVERITY_DEGRADED
	Unavailable = cerberusv1.Severity_SEVERITY_UNAVAILABLE
)

// Risks returns all risks that a node has reported. The nodes supply endpoints, and may be nil.
func Risks(h *cerberusv1.ClusterHealth, nodes []*cerberusv1.Node) (list []*cerberusv1.Risk) {
	for _, u := range h.GetUnavailable() {
		list = append(list, unavailableRisk(u, nodes))
	}
	return append(list, h.GetRisks()...)
}

func unavailableRisk(u *cerberusv1.Unavailable, nodes []*cerberusv1.Node) *cerberusv1.Risk {
	a := &Asset{Kind: u.GetKind(), Name: u.GetName()}
	if len(u.GetHolders()) == 0 {
		return newRisk(a, CheckBlobs, Unavailable, "has lost every copy of a blob", remedy.Lost(u))
	}
	var holders []string
	for _, h := range u.GetHolders() {
		holders = append(holders, NodeName(h, nodes))
	}
	start := "Start "
	if slices.ContainsFunc(nodes, MayBeLeftOut) {
		start = RemoveLeftOut + ". Otherwise start "
	}
	return newRisk(a, CheckBlobs, Unavailable, "needs a blob that only silent nodes hold",
		start+strings.Join(holders, " or ")+" with `cerberus node`")
}

// MayBeLeftOut reports whether n is a silent voter that has no vote in raft. A recovery leaves the
// lost nodes in this state, but so does a crash just after joining.
func MayBeLeftOut(n *cerberusv1.Node) bool {
	return n.GetVoter() && !n.GetAlive() && (n.GetSuffrage() == cerberusv1.Suffrage_SUFFRAGE_NONE ||
		n.GetSuffrage() == cerberusv1.Suffrage_SUFFRAGE_NONVOTER)
}

// RemoveLeftOut must precede any advice to start a node while one [MayBeLeftOut]. Restarted
// with their data, the nodes that a recovery left out would form a second cluster.
const RemoveLeftOut = "After a recovery, never restart the nodes that it left out: remove them with " +
	"`cerberus cluster remove`"

// NodeName names a node by its address and, if it is in the list, its endpoint.
func NodeName(address []byte, nodes []*cerberusv1.Node) string {
	for _, n := range nodes {
		if bytes.Equal(n.GetAddress(), address) {
			return fmt.Sprintf("0x%x (%s)", address, abi.Printable(n.GetEndpoint(), math.MaxInt))
		}
	}
	return fmt.Sprintf("0x%x", address)
}

// Describe returns a printable line for each fix, with the problems that it solves.
func Describe(risks []*cerberusv1.Risk) []string {
	lines := []string{}
	problems := make(map[string][]string)
	for _, r := range risks {
		if problems[r.GetFix()] == nil {
			lines = append(lines, r.GetFix())
		}
		problems[r.GetFix()] = append(problems[r.GetFix()], r.GetSubject()+" "+r.GetProblem())
	}
	for i, fix := range lines {
		lines[i] = abi.Printable(strings.Join(problems[fix], ", ")+". "+fix, math.MaxInt)
	}
	return lines
}

// Check is one line of `cerberus doctor`.
type Check struct {
	Name, Detail string
	// Severity is the highest of its risks, or zero.
	Severity cerberusv1.Severity
}

// Failed reports whether the check makes doctor fail.
func (c Check) Failed() bool { return c.Severity >= Degraded }

// Checks judges a node's report. Without a survey there is only [CheckBlobs].
func Checks(h *cerberusv1.ClusterHealth, nodes []*cerberusv1.Node) []Check {
	checks := []Check{
		{Name: CheckBlobs, Detail: "every Brain and library has its blobs"},
		{Name: CheckCopies, Detail: "no blob waits for another copy"},
		{Name: CheckSeals, Detail: "no seal has expired or lacks a member"},
	}
	if !h.GetSurveyed() {
		checks = checks[:1]
	}
	for i := range checks {
		c := &checks[i]
		own := slices.DeleteFunc(Risks(h, nodes),
			func(r *cerberusv1.Risk) bool { return r.GetCheck() != c.Name })
		for _, r := range own {
			c.Severity = max(c.Severity, r.GetSeverity())
		}
		if len(own) > 0 {
			c.Detail = strings.Join(Describe(own), "; ")
		}
	}
	return checks
}
