package member

import (
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestReportCoversReplacedSecrets(t *testing.T) {
	w := newWorld(t, 1)
	m := w.members[0]
	var s *seal.Signed
	for i, name := range []string{"other", "watch", "kept", "watch"} {
		if name != "kept" {
			w.key = list.NewSecretKey()
		}
		s = w.publish(name, allow(20))
		m.audit(t.Context())
		w.ask(m, s, alice(), 1<<i, "")
	}
	w.wait(50 * 24 * time.Hour)
	m = w.kill(m)
	req := &cerberusv1.ConfirmSealRequest{Call: callOf(m, s), ReportOnly: true}
	resp, err := m.ConfirmSeal(w.as(t.Context(), s.Author), req)
	if err != nil || len(resp.GetSeals()) != 2 || resp.GetQuotas()[1].GetQuestions() != 20 ||
		resp.GetCounts()[1].GetQuestions() != 8 || resp.GetTotals()[1].GetQuestions() != 14 {
		t.Fatalf("the report is %v, %v", resp, err)
	}
	if self, signature := m.cfg.Key.Address(), resp.GetSignature(); s.Confirmed(self, signature) ||
		!s.Reported(self, allow(20), signature) || s.Reported(self, allow(21), signature) {
		t.Error("the signature is not that of these quotas")
	}
	_, err = m.ConfirmSeal(w.as(t.Context(), alice()), req)
	if reasonOf(err) != api.PermissionDenied {
		t.Errorf("a client's request ends with %v", err)
	}
	req.ReportOnly = false
	if _, err = m.ConfirmSeal(w.as(t.Context(), s.Author), req); reasonOf(err) != api.SealExpired {
		t.Errorf("confirming an expired seal ends with %v", err)
	}
}

func TestExpiryIsLoggedDaily(t *testing.T) {
	w := newWorld(t, 1)
	w.publish("watch", allow(1))
	warned := w.members[0].warnOfExpiry(t.Context(), nil)
	for range 100 {
		w.wait(12 * time.Hour)
		warned = w.members[0].warnOfExpiry(t.Context(), warned)
	}
	if n := strings.Count(w.log.String(), "last_day=2030-02-10"); n != 8 {
		t.Errorf("%d warnings, want one on the last day and on each of the 7 before:\n%s", n, &w.log)
	}
}
