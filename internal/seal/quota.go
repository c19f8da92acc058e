package seal

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// AccountsMax bounds the accounts that have a quota of their own.
	AccountsMax = 1024
	// QuotaMax bounds one quota. The sum of all quotas of a seal cannot overflow.
	QuotaMax = 1_000_000_000_000_000
	// Unlimited is the allowance of the author, who has the secret anyway.
	Unlimited = math.MaxUint64
)

// Quotas are numbers of questions under one secret, at all members together. They are never
// renewed.
type Quotas struct {
	// Accounts have quotas of their own. An account with a quota of 0 cannot use the pool.
	Accounts map[abi.Address]uint64 `json:"accounts,omitempty"`
	// Anybody is the pool that all other accounts share.
	Anybody uint64 `json:"anybody"`
}

// Validate returns an error if the quotas exceed [AccountsMax] or [QuotaMax], or name the zero
// address.
func (q Quotas) Validate() error {
	_, zero := q.Accounts[abi.Address{}]
	highest := slices.Max(append(slices.Collect(maps.Values(q.Accounts)), q.Anybody))
	switch {
	case len(q.Accounts) > AccountsMax:
		return fmt.Errorf("%d accounts have a quota, the limit is %d", len(q.Accounts), AccountsMax)
	case zero:
		return fmt.Errorf("%s is not the address of an account", abi.Address{})
	case highest > QuotaMax:
		return fmt.Errorf("a quota of %d exceeds the limit of %d", highest, uint64(QuotaMax))
	}
	return nil
}

// Total returns the sum of valid quotas, including the pool.
func (q Quotas) Total() uint64 {
	total := q.Anybody
	for _, n := range q.Accounts {
		total += n
	}
	return total
}

// Allowance is one caller's quota at one member.
type Allowance struct {
	// Account is the count that the caller's questions are added to. The zero address is the pool.
	Account abi.Address
	// Share bounds the answers of this member. The shares of all members add up to Whole.
	Share uint64
	// Whole is the caller's quota. It bounds the runs of which this member returns only a signature.
	Whole uint64
}

// Allowance returns caller's quota at member. If a quota does not divide evenly, the first members
// allow one question more. A node that is not a member allows nothing.
func (r *Record) Allowance(q Quotas, member, caller abi.Address) Allowance {
	index := slices.Index(r.Members, member)
	switch {
	case index < 0 || caller.IsZero():
		return Allowance{}
	case caller == r.Author:
		return Allowance{Account: caller, Share: Unlimited, Whole: Unlimited}
	}
	a := Allowance{Whole: q.Anybody}
	if n, named := q.Accounts[caller]; named {
		a = Allowance{Account: caller, Whole: n}
	}
	a.Share = r.share(a.Whole, index)
	return a
}

// Shares returns a member's part of all quotas. member must be a member.
func (r *Record) Shares(q Quotas, member abi.Address) Quotas {
	index := slices.Index(r.Members, member)
	shares := Quotas{Accounts: map[abi.Address]uint64{}, Anybody: r.share(q.Anybody, index)}
	for account, n := range q.Accounts {
		shares.Accounts[account] = r.share(n, index)
	}
	return shares
}

func (r *Record) share(quota uint64, index int) uint64 {
	members := uint64(len(r.Members))
	if uint64(index) < quota%members {
		return quota/members + 1
	}
	return quota / members
}

// SecretID names the counts of a secret. It depends on the author but not on the name or the
// serial, so that publishing a secret again renews no quota. For a Brain it leaves out the random
// bytes at the end of the model, which every build of the same weights draws anew. Weights can be
// guessed from it, so it is as secret as they are.
func (r *Record) SecretID(secret []byte) abi.Digest {
	if r.Kind == Brain && len(secret) > abi.SealedRandomBytes {
		secret = secret[:len(secret)-abi.SealedRandomBytes]
	}
	h := sha256.New()
	h.Write([]byte("cerberus seal secret 1\n"))
	h.Write(r.Author[:])
	h.Write(secret)
	return abi.Digest(h.Sum(nil))
}
