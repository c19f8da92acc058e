package seal

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// quotaLines describes each quota, with the questions that the confirming members have counted.
func quotaLines(s *publish.SealStatus) []string {
	if text := display.Quota(s.Quota); text != "" {
		return []string{"you have " + text}
	}

	q := s.Quotas
	if q == nil {
		return nil
	}
	if len(q.Accounts) == 0 && q.Anybody == 0 {
		return []string{fmt.Sprintf(
			"only you may ask; to admit others: cerberus seal sell %q ADDRESS N, "+
				"or cerberus seal set %[1]q --allow ADDRESS=N", s.Name)}
	}

	asked := map[abi.Address]uint64{}
	pool := uint64(0)
	for _, r := range s.Reports {
		pool += r.AskedByAnybody
		for account, n := range r.Asked {
			asked[account] += n
		}
	}

	var lines []string
	for _, account := range slices.SortedFunc(maps.Keys(q.Accounts), seal.CompareAddresses) {
		usage := accountUsageText(s, account, asked[account], q.Accounts[account])
		lines = append(lines, account.String()+"  "+usage)
	}

	if _, kept := s.Totals[abi.Address{}]; kept || q.Anybody > 0 {
		lines = append(lines, poolWord+" else  "+accountUsageText(s, abi.Address{}, pool, q.Anybody))
	}
	return lines
}

// accountUsageText describes the use of an account's quota, given the current members' counts.
func accountUsageText(s *publish.SealStatus, account abi.Address, asked, quota uint64) string {
	absent := len(s.Unconfirmed())
	total, kept := s.Totals[account]
	if !kept {
		return usageText(asked, quota, absent)
	}

	text := usageText(asked+total.AskedOfFormer, total.Granted, absent)
	if quota != total.Granted {
		text += fmt.Sprintf("; the members divide a quota of %d", quota)
	}
	return text
}

// usageText describes the use of a quota. The counts of absent members are missing from asked.
func usageText(asked, quota uint64, absent int) string {
	text := fmt.Sprintf("%d of %d asked", asked, quota)
	if asked > quota {
		text = fmt.Sprintf("%d asked; the quota is now %d", asked, quota)
	}
	if absent > 0 {
		text = fmt.Sprintf("at least %s (%s did not report)", text, display.Counted(absent, "member"))
	}
	return text
}

// printQuotasElsewhere lists the quotas that a seal had in other clusters.
func printQuotasElsewhere(s *publish.SealStatus, line func(label, format string, args ...any)) {
	for _, cluster := range slices.Sorted(maps.Keys(s.QuotasElsewhere)) {
		q := s.QuotasElsewhere[cluster]
		line("note", "in another cluster the seal had the quotas below; to grant them here, with counts "+
			"that begin at 0: cerberus seal set %q --quotas-from %s", s.Name, cluster)
		for _, account := range slices.SortedFunc(maps.Keys(q.Accounts), seal.CompareAddresses) {
			line("", "%s=%d", account, q.Accounts[account])
		}
		line("", "%s=%d", poolWord, q.Anybody)
	}
}

// printRemainders lists each account's remainder before and after a change of members.
func printRemainders(s *publish.SealStatus, line func(label, format string, args ...any)) {
	changed := false
	for _, r := range s.Remainders.Accounts {
		name := r.Account.String()
		if r.Account.IsZero() {
			name = poolWord + " else"
		}

		text := fmt.Sprintf("%d before, %d now", r.Before, r.After)
		if r.Gain > 0 {
			text += fmt.Sprintf("; gains %d", r.Gain)
		} else if r.Gain < 0 {
			text += fmt.Sprintf("; loses %d", -r.Gain)
		}
		line("left", "%s  %s", name, text)
		changed = changed || r.Gain != 0
	}

	if absent := s.Remainders.Absent; len(absent) > 0 {
		line("note", "%s did not report; the shares there count as spent", membersText(absent))
	}

	command := "cerberus seal set " + display.ShellQuote(s.Name) + " --keep-remainders"
	switch {
	case s.Remainders.Kept && len(s.Unconfirmed()) > 0:
		line("note", "the remainders are not final; when all members respond, run: %s", command)
	case s.Remainders.Kept && changed:
		line("note", "a gain remains if its questions were already asked; otherwise run: %s", command)
	case changed:
		line("note", "the members have changed, and a new one counts from 0; to restore each "+
			"remainder: %s", command)
	}
}
