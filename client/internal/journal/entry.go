package journal

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// An Entry records a task or a block that may have been paid for. It has no secret in clear.
//
// Protocol, FirstControl and Long belong to the block's protocol.
type Entry struct {
	// Protocol names the block's protocol. It is empty for tasks and for CKKS.
	Protocol string `json:"protocol,omitempty"`
	// Nonce makes the encryption repeatable. It may be stored in clear, so it must be combined with a
	// secret. Without a journal it is nil, and the encryption takes fresh randomness.
	Nonce []byte `json:"nonce,omitempty"`
	// Salt, if not nil, is stored instead of the nonce, which then also depends on the Day on which it
	// was drawn, counted from 1970: see nonce.go. Earlier releases refuse an entry without a nonce.
	Salt []byte `json:"salt,omitempty"`
	Day  int    `json:"day,omitempty"`
	// Key, if not zero, is the encrypted seed of a renewed key.
	Key abi.Digest `json:"key,omitzero"`
	// Size is the number of the table's rows in the inputs. Controls is the number of further rows,
	// which are drawn from the position FirstControl on.
	Size         int `json:"size"`
	Controls     int `json:"controls,omitempty"`
	FirstControl int `json:"first_control,omitempty"`
	// Long marks a long block.
	Long bool `json:"long,omitempty"`

	// Member, if not zero, may have counted the answer. Rows is the number of questions in the call,
	// or 0 if the protocol takes single rows. Price is that of each question.
	Member abi.Address `json:"member,omitzero"`
	Rows   int         `json:"rows,omitempty"`
	Price  string      `json:"price,omitempty"`
	// Question is the digest of that call's question, and Time is when it was first sent, in seconds
	// since 1970.
	Question abi.Digest `json:"question,omitzero"`
	Time     int64      `json:"time,omitempty"`
	// Answer is the digest of its answer, once that has arrived, and Booked is the amount that the
	// log has charged for it.
	Answer abi.Digest    `json:"answer,omitzero"`
	Booked *typed.Amount `json:"booked,omitempty"`
	// Rejected reports that the answer has failed its controls.
	Rejected bool `json:"rejected,omitempty"`

	// Lost counts the questions of earlier payments for the same rows, and LostPrice is their total.
	Lost      int          `json:"lost,omitempty"`
	LostPrice typed.Amount `json:"lost_price,omitempty"`
	// Store identifies the store with the key of a task: see [Journal.StoreID].
	Store string `json:"store,omitempty"`
	// Copies is the number of places that each row takes in the Plan for many questions. It is 0
	// with the Plan for one, and in all entries of releases up to 0.8.0.
	Copies int `json:"copies,omitempty"`
	// Unchecked reports that a task is under the key for unchecked answers.
	Unchecked bool `json:"unchecked,omitempty"`
	// Sessions may still be open, and hold the account's credit.
	Sessions []Session `json:"sessions,omitempty"`
}

// A Session identifies a session of vouchers.
type Session struct {
	Member  abi.Address `json:"member"`
	Use     members.Use `json:"use"`
	ID      []byte      `json:"id"`
	Expires uint64      `json:"expires"`
}

// Questions returns the number of questions that the entry's call counts.
func (e *Entry) Questions() int { return max(1, e.Rows) }

// Amount returns the price of the entry's call.
func (e *Entry) Amount() typed.Amount {
	signed, _ := order.Times(uint64(e.Questions()), uint64(voucher.Amount(e.Price)))
	if e.Booked != nil {
		return min(*e.Booked, typed.Amount(signed))
	}
	return typed.Amount(signed)
}

func (e *Entry) valid() bool {
	for _, s := range e.Sessions {
		if s.Use < 0 || s.Use >= members.Uses || len(s.ID) != typed.NonceBytes {
			return false
		}
	}

	hasNonce := len(e.Nonce) == typed.NonceBytes && e.Salt == nil
	hasSalt := len(e.Salt) == typed.NonceBytes && e.Nonce == nil
	return (hasNonce || hasSalt) && e.Size > 0 &&
		min(e.Day, e.Rows, e.Lost, e.Controls, e.FirstControl, e.Copies) >= 0
}

// PayAgain returns the event that warns of a second payment for some rows from an index on.
func PayAgain(rows, first int, reason string) base.Event {
	which := fmt.Sprintf("%d rows from row %d on", rows, first+1)
	if rows == 1 {
		which = fmt.Sprintf("row %d", first+1)
	}

	return base.Event{
		Phase:  phases.PayAgain,
		Detail: fmt.Sprintf("%s may be counted and paid for a second time, because %s", which, reason),
	}
}
