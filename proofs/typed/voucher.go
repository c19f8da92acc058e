package typed

import "github.com/cerberus-host/cerberus/abi"

// Voucher pays one node ahead for calls that it serves outside the log. The nonce of its [Data]
// identifies a session. Each voucher of a session replaces the one before, and the cluster books at
// most one of them, provided that all have the same expiry.
type Voucher struct {
	Payer, Node abi.Address
	Brain       uint64
	// Subject is the digest of the module that serves the calls.
	Subject abi.Digest
	// Count is the number of units of work that are paid for since the session began.
	Count uint64
	// Work is the most that Count units add to a monthly budget, and Amount the most that they cost.
	Work   uint64
	Amount Amount
}

func (m *Voucher) parts() (string, []field) {
	return "Voucher", []field{
		address("payer", &m.Payer), address("node", &m.Node), number("brain", &m.Brain),
		word("subject", (*[32]byte)(&m.Subject)), number("count", &m.Count), number("work", &m.Work),
		amount("amount", &m.Amount),
	}
}
