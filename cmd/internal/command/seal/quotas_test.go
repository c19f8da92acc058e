package seal

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/seller"
)

func TestPrintRemainders(t *testing.T) {
	s := &publish.SealStatus{Seal: &client.Seal{Name: "risk"}, Remainders: &publish.Remainders{
		Absent: []abi.Address{{7}},
		Accounts: []publish.Remainder{
			{Before: 30, After: 20, Gain: -10},
			{Account: abi.Address{1}, After: 400, Gain: 400},
		},
	}}
	var b strings.Builder
	printRemainders(s, func(label, format string, args ...any) {
		fmt.Fprintln(&b, label, fmt.Sprintf(format, args...))
	})

	for _, want := range []string{
		"left anybody else  30 before, 20 now; loses 10\n",
		"left " + abi.Address{1}.String() + "  0 before, 400 now; gains 400\n",
		abi.Address{7}.String() + " did not report",
		"cerberus seal set risk --keep-remainders\n",
	} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("%q is missing from:\n%s", want, &b)
		}
	}
}

func TestKeptQuotaShowsTotal(t *testing.T) {
	buyer := abi.Address{1}
	s := &publish.SealStatus{
		Seal:    new(client.Seal),
		Quotas:  &publish.SealQuotas{Accounts: map[abi.Address]uint64{buyer: 175}},
		Totals:  map[abi.Address]publish.QuotaTotal{buyer: {Granted: 1000, AskedOfFormer: 300}},
		Reports: []publish.MemberReport{{Confirmed: true, Asked: map[abi.Address]uint64{buyer: 600}}},
	}
	want := buyer.String() + "  900 of 1000 asked; the members divide a quota of 175"
	if got := quotaLines(s); len(got) != 1 || got[0] != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := seller.Granted(s, buyer); got != 1000 {
		t.Errorf("%d questions were granted, want 1000", got)
	}
}

func TestQuotaLines(t *testing.T) {
	present := publish.MemberReport{Confirmed: true, AskedByAnybody: 20}
	for _, c := range []struct {
		quota  uint64
		second publish.MemberReport
		want   string
	}{
		{100, present, "anybody else  40 of 100 asked"},
		{100, publish.MemberReport{}, "anybody else  at least 20 of 100 asked (1 member did not report)"},
		{30, present, "anybody else  40 asked; the quota is now 30"},
	} {
		got := quotaLines(&publish.SealStatus{
			Quotas:  &publish.SealQuotas{Anybody: c.quota},
			Reports: []publish.MemberReport{present, c.second},
		})
		if !slices.Equal(got, []string{c.want}) {
			t.Errorf("quotaLines = %q, want %q", got, c.want)
		}
	}
}
