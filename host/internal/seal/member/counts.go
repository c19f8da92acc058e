package member

import (
	"encoding/binary"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// RepeatWindow is how long after a call was counted the same call is served without a count.
	RepeatWindow = 10 * time.Minute
	// BlockRepeatWindow replaces it for a Brain, so that a table can be resumed days later.
	BlockRepeatWindow = 7 * 24 * time.Hour
	// RepeatsMax bounds those repetitions, because they cost the member work and the caller nothing.
	RepeatsMax = 4
	// callRetention is how long a call is remembered: until the signature of its last possible
	// repetition has expired.
	callRetention = RepeatWindow + identity.ExpiryAheadMax
)

// A use is the kind of reply to a question. Each use has its own count.
type use uint8

const (
	useAnswer use = iota
	// useSignature is the second member's signature of an answer.
	useSignature
	uses
)

// A tally holds the counts of one account under one secret.
type tally [uses]uint64

func parseTally(row []byte) (t tally) {
	if row != nil {
		t = tally{binary.BigEndian.Uint64(row), binary.BigEndian.Uint64(row[8:])}
	}
	return t
}

func (t tally) row() []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, t[0]), t[1])
}

// A quota is one caller's allowance for a seal at this member.
type quota struct {
	record *seal.Signed
	secret abi.Digest
	seal.Allowance
}

func (q quota) key() []byte { return slices.Concat(q.secret[:], q.Account[:]) }

// left returns the remainder of the quota after the given counts. An author may have lowered the
// quota below them.
func (q quota) left(used tally) tally {
	return tally{
		useAnswer:    q.Share - min(q.Share, used[useAnswer]),
		useSignature: q.Whole - min(q.Whole, used[useSignature]),
	}
}

// A charge is a call that is to be counted.
type charge struct {
	quota

	use   use
	count uint64
	// call is the same for exact repetitions only.
	call abi.Digest
	// expiryMS is the expiry of the call's signature.
	expiryMS int64
	// bulk is that of the [question].
	bulk bool
}

// A verdict is the effect of a charge that is within its quota.
type verdict struct {
	// repeat reports that the call was counted before.
	repeat bool
	// used and call are the rows after the charge.
	used tally
	call recentCall
}

// judge decides whether a charge is a repetition, is a new call within its quota, or must be
// refused, and returns the rows as they would be afterwards. It writes nothing. A verdict may be
// stored only in the transaction that produced it; otherwise two calls could both take the last
// questions of a quota. For the same reason judge checks the serial again, since a newer record
// with a lower quota may have arrived after the call was admitted.
//
// A repetition needs neither quota nor payment. That reveals nothing new, because the same call
// always gets the same scores. It does cost work, so at most [RepeatsMax] are served. A recorded
// call is a repetition in two cases:
//
//   - Its window is still open. The client may have lost the answer.
//   - Its signature expires no later than one under which the call was served. It may then be a
//     captured request, whose replay must not use up the caller's quota or money.
//
// For example, a call to a list is counted at 12:00, and repeated at 12:09 with a signature
// that expires at 12:19. Its window closes at 12:10, but a replay of the second request at 12:15
// is still a repetition. A request that expires at 12:25 is then counted anew, and opens a new
// window. The second case works only while the row exists, which [callRetention] ensures.
//
// A new call is counted whole or not at all, against the tally of its own use.
func (c charge) judge(tx *bbolt.Tx, calls *callTable, nowMS int64) (verdict, error) {
	if _, err := checkSerial(tx, c.record); err != nil {
		return verdict{}, err
	}
	row := calls.get(c.call)
	v := verdict{
		used: parseTally(tx.Bucket([]byte(countsBucket)).Get(c.key())), call: parseRecentCall(row),
	}
	// A signature that expires no later than one that was served may be that one, replayed.
	v.repeat = row != nil &&
		(nowMS < v.call.countedMS+RepeatWindow.Milliseconds() || c.expiryMS <= v.call.expiryMS)
	v.call.expiryMS = max(v.call.expiryMS, c.expiryMS)
	switch {
	case v.repeat && v.call.repeats >= RepeatsMax:
		return verdict{}, api.Refuse(api.RepeatLimit, "", "the same call was served %d times",
			RepeatsMax+1)
	case v.repeat:
		v.call.repeats++
	case c.count > c.left(v.used)[c.use]:
		return verdict{}, c.usedUp()
	default:
		v.used[c.use] += c.count
		v.call.countedMS, v.call.repeats = nowMS, 0
	}
	return v, nil
}

func (q quota) usedUp() error {
	whose := "the accounts without a quota of their own"
	if !q.Account.IsZero() {
		whose = q.Account.String()
	}
	return api.Refuse(api.QuotaUsedUp, "",
		"the call exceeds the questions that %s may still ask of %s at this member", whose, q.record.Name)
}

// check returns the refusal that count would return now, and whether the call is a repetition.
func (s *store) check(c charge, now time.Time) (repeat bool, err error) {
	err = s.db.View(func(tx *bbolt.Tx) error {
		v, err := c.judge(tx, s.recent.table(tx), now.UnixMilli())
		repeat = v.repeat
		return err
	})
	return repeat, err
}

// hasCall reports whether a call is recorded.
func (s *store) hasCall(call abi.Digest) (found bool) {
	_ = s.db.View(func(tx *bbolt.Tx) error { // The next use of the database reports its error.
		found = s.recent.table(tx).get(call) != nil
		return nil
	})
	return found
}

// left returns the remainder of a quota.
func (s *store) left(q quota) (left tally, err error) {
	err = s.db.View(func(tx *bbolt.Tx) error {
		left = q.left(parseTally(tx.Bucket([]byte(countsBucket)).Get(q.key())))
		_, err := checkSerial(tx, q.record)
		return err
	})
	return left, err
}

// counts returns the counts of the given accounts under a secret, if they have any. The zero
// address stands for the pool.
func (s *store) counts(
	secret abi.Digest, accounts []abi.Address,
) (list []*cerberusv1.SealCount, err error) {
	err = s.db.View(func(tx *bbolt.Tx) error {
		for _, account := range accounts {
			t := parseTally(tx.Bucket([]byte(countsBucket)).Get(slices.Concat(secret[:], account[:])))
			if t == (tally{}) {
				continue
			}
			count := &cerberusv1.SealCount{Questions: t[useAnswer], Signatures: t[useSignature]}
			if !account.IsZero() {
				count.Account = account[:]
			}
			list = append(list, count)
		}
		return nil
	})
	return list, err
}
