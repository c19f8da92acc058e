package receipt

import "github.com/cerberus-host/cerberus/abi"

// Kind is the type of event that a receipt records. The numbers are those of
// cerberus.v1.ReceiptKind.
type Kind uint8

// The kinds. Do not renumber.
const (
	Task       Kind = 1
	Issue      Kind = 2
	Send       Kind = 3
	Burn       Kind = 4
	Stake      Kind = 5
	Release    Kind = 6
	Correction Kind = 7
	Validating Kind = 8
	Restore    Kind = 9
	// Calls books a session of calls that a node served outside the log. It is never proven.
	Calls Kind = 10
	// Contribution records a contribution to a study, or its withdrawal if the refund is
	// [Cancelled]. Module is the study's digest, Statement the contribution's, and the note the
	// study's name. It moves no units.
	Contribution Kind = 11
	// StudyPay is the pay for a contribution, and names it in the same way. ToMiner is the
	// contributor's part.
	StudyPay Kind = 12
	// Forfeit moves a stake of a bonded pool to the fund. Node is the pool, and the payer its account.
	Forfeit Kind = 13
)

// Refund is the reason why a payer was refunded; 0 if it was paid, or if there was none. The
// numbers are those of cerberus.v1.RefundReason.
type Refund uint8

// The reasons. Do not renumber.
const (
	NobodyTookIt  Refund = 1
	RunFailed     Refund = 2
	ProofLate     Refund = 3
	ProofRejected Refund = 4
	NoVerdicts    Refund = 5
	Cancelled     Refund = 6
	// NotCovered marks [Calls] whose payer could not pay in full. Nothing is refunded: the amount is
	// the part that was paid.
	NotCovered Refund = 7
)

// Receipt is the record of a completed operation. It identifies only the node: users are in
// [Names], which can be deleted, and the receipt holds their digest.
type Receipt struct {
	Kind   Kind
	Refund Refund
	// Done tells that a task has a result, Proven that validators accepted its proof.
	Done, Proven bool
	Brain        abi.BrainID
	// AskedMS, AnsweredMS and EndedMS are log times: when a task was submitted, when it had its
	// result, and when it was closed. The first two are 0 if the receipt is not a task's.
	AskedMS, AnsweredMS, EndedMS int64
	Task                         abi.TaskID
	Module                       abi.Digest
	// Statement is the digest of the proven statement, or of the outputs that validators checked by
	// a rerun. For a [Restore] it is the root of the replaced tree.
	Statement abi.Digest
	// Node is the one whose result counts.
	Node abi.Address
	// Work is the task's cost, which is the same on every node. For a [Restore] it is the size of
	// the replaced tree. For a [Correction], see [Receipt.Corrects].
	Work uint64
	// Amount is the total paid or moved, in micro-units. The others are the shares of a price.
	Amount, ToMiner, ToValidators, ToOwner, ToFund uint64
	// Names is the digest of the [Names].
	Names abi.Digest
}

// Corrects returns the number of the receipt that a [Correction] corrects. It is stored, plus one,
// in Work. Corrections that were booked below cluster level 5 do not have it.
func (r *Receipt) Corrects() (number uint64, ok bool) {
	if r.Kind != Correction || r.Work == 0 {
		return 0, false
	}
	return r.Work - 1, true
}

// SaltBytes is the length of a salt.
const SaltBytes = 16

// Names holds the parties of a receipt; an absent party is zero.
type Names struct {
	// Salt prevents erased names from being guessed.
	Salt [SaltBytes]byte
	// Client asked, Payer paid, Payee got the amount or the miner's share of it, and Owner had the
	// licence of the Brain.
	Client, Payer, Payee, Owner abi.Address
	Note                        string
	// Erased reports that an address was removed. The remaining names can no longer be checked
	// against the receipt.
	Erased bool
}
