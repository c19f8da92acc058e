package seal

import (
	"fmt"
	"maps"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// grantedQuotas returns the questions that each account may ask in all. They differ from the quotas
// that "seal set --keep-remainders" has set.
func grantedQuotas(
	q client.SealQuotas, totals map[abi.Address]client.QuotaTotal,
) client.SealQuotas {
	granted := client.SealQuotas{Accounts: map[abi.Address]uint64{}, Anybody: q.Anybody}
	maps.Copy(granted.Accounts, q.Accounts)
	for account, total := range totals {
		if account.IsZero() {
			granted.Anybody = total.Granted
		} else {
			granted.Accounts[account] = total.Granted
		}
	}

	return granted
}

// accountUsageText describes the use of an account's quota, given the current members' counts.
func accountUsageText(s *client.SealStatus, account abi.Address, asked, quota uint64) string {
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

// printRemainders lists each account's remainder before and after a change of members.
func printRemainders(s *client.SealStatus, line func(label, format string, args ...any)) {
	changed := false
	for _, r := range s.Remainders.Accounts {
		name := r.Account.String()
		if r.Account.IsZero() {
			name = sealPool + " else"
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
