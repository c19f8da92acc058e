package host_test

import (
	"fmt"

	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/internal/seal/member"
	"github.com/cerberus-host/cerberus/host/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

func sealLimits() []limit {
	return []limit{
		{"members of a seal", seal.MembersMax},
		{"accounts with a quota of their own", seal.AccountsMax},
		{"one quota", uint64(seal.QuotaMax)},
		{"keys of a list in one call", list.BatchMax},
		{"time in which the same call is counted once", member.RepeatWindow},
		{"the same for a block of rows", member.BlockRepeatWindow},
		{"repetitions of one call", member.RepeatsMax},
		{"authors of one member", config.SealAuthorsMax},
		{"secrets in a member's memory", member.LoadedMax},
		{"serials and counts of a member, each", member.RowsMax},
		{"recent calls of a member", member.CallsMax},
		{"admitted garbled calls of a member, beyond two for each core", member.CountingSlots},
		{"garbled answer to one row", bytesOf(garble.RowBytesMax)},
		{"one part of a garbled answer, or the answer to several rows", bytesOf(garble.PartBytes)},
		{"share of `seal_memory_bytes` for concurrent garbled calls", fmt.Sprint("1/", member.GarbledShare)},
		{"the same for one account", fmt.Sprint("1/", member.GarbledAccountShare)},
		{"wait of a call for that memory", member.ReserveTimeout},
		{"idle time of a garbled answer before its first part", member.FirstPartTimeout},
		{"the same between its parts", member.NextPartTimeout},
		{"either, for an online call while other calls wait for its memory", member.ContendedTimeout},
		{"idle time of a lasting payment session", voucher.IdleTimeout},
		{"idle time of a session whose payer needs its credit or its place", voucher.ReclaimAfter},
		{"the same among tables, before the session's first call", voucher.UploadTimeout},
	}
}
