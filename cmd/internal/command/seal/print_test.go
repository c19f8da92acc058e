package seal

import (
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/client"
)

func TestQuotaLines(t *testing.T) {
	present := client.MemberReport{Confirmed: true, AskedByAnybody: 20}
	for _, c := range []struct {
		quota  uint64
		second client.MemberReport
		want   string
	}{
		{100, present, "anybody else  40 of 100 asked"},
		{100, client.MemberReport{}, "anybody else  at least 20 of 100 asked (1 member did not report)"},
		{30, present, "anybody else  40 asked; the quota is now 30"},
	} {
		got := quotaLines(&client.SealStatus{
			Quotas: &client.SealQuotas{Anybody: c.quota}, Reports: []client.MemberReport{present, c.second},
		})
		if !slices.Equal(got, []string{c.want}) {
			t.Errorf("quotaLines = %q, want %q", got, c.want)
		}
	}
}
