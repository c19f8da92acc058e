package doctor

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/internal/health"
	"github.com/cerberus-host/cerberus/internal/wording"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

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

// checkBookings fails while a node cannot book the work that it has served, and warns of vouchers
// that a node has given up. It is listed only in those cases.
func (f *Findings) checkBookings(reports []nodeReport) {
	var overdue []error
	var lost []string
	for _, r := range reports {
		if b := r.GetBookingBacklog(); b != nil {
			overdue = append(overdue, fmt.Errorf("%s cannot book %s, because %s. The work goes unpaid "+
				"if they expire, the first at %s: %s", r.name, display.Counted(int(b.GetVouchers()), "voucher"),
				b.GetCause(), cluster.TimeText(b.GetExpiryMs()), b.GetFix()))
		}
		if n := r.GetVouchersLost(); n > 0 {
			lost = append(lost, fmt.Sprintf("%s has given up booking %s since it started", r.name,
				display.Counted(int(n), "voucher")))
		}
	}

	f.fail("bookings", errors.Join(overdue...))
	if err := problems(lost, "its log says why, and `cerberus seal reconcile` shows the rows that "+
		"invoices lack"); err != nil {
		f.warn("vouchers", err.Error())
	}
}

// checkCertificates fails for a certificate of --tls-cert that has expired, and warns of one that
// soon will. It is listed only if a node has one.
func (f *Findings) checkCertificates(reports []nodeReport, now time.Time) {
	var due []string
	var firstMS int64
	for _, r := range reports {
		ms := r.GetCertificateExpiryMs()
		if ms == 0 {
			continue
		}

		firstMS = min(cmp.Or(firstMS, ms), ms)
		if ms < now.UnixMilli() {
			due = append(due, "the certificate of "+r.name+" expired at "+cluster.TimeText(ms))
		} else if r.GetCertificateExpiring() {
			due = append(due, "the certificate of "+r.name+" expires at "+cluster.TimeText(ms))
		}
	}

	err := problems(due, "clients reject an expired one: replace the files of --tls-cert and "+
		"--tls-key, which the node reloads")
	if err != nil && firstMS >= now.UnixMilli() {
		f.warn("certificate", err.Error())
	} else if firstMS != 0 {
		f.add("certificate", err, "the first expires at "+cluster.TimeText(firstMS))
	}
}

// checkAudits names the holders that failed a storage audit. It only warns, because a finding is
// one node's word and the copy has been replaced.
func (f *Findings) checkAudits(reports []nodeReport, nodes []*cerberusv1.Node) {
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
	// Nodes report a stalled disk only in this text, whose words are therefore fixed.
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

// checkSetups names the miners and validators that have not loaded the cluster's setup.
func checkSetups(setup *cerberusv1.Setup, nodes []*cerberusv1.Node) (string, error) {
	if setup == nil {
		return "none, so answers are not proven: see `cerberus setup create --help`", nil
	}

	var wrong []string
	for _, n := range nodes {
		if !n.GetAlive() || !n.GetMiner() && !n.GetValidator() {
			continue
		}
		switch cluster.CompareSetup(setup, n.GetHealth()) {
		case cluster.SetupSame, cluster.SetupUnreported:
		case cluster.SetupNone:
			wrong = append(wrong, cluster.NodeText(n)+" has no setup")
		case cluster.SetupDifferent:
			wrong = append(wrong, cluster.NodeText(n)+" has another setup, "+
				display.Digest(n.GetHealth().GetSetupDigest()))
		}
	}

	return display.Digest(setup.GetDigest()), problems(wrong, "such a node neither proves nor "+
		"verifies: copy the directory of the cluster's setup, "+display.Digest(setup.GetDigest())+
		", to it and restart it with `cerberus node --setup-dir DIR`")
}
