package seal

import "github.com/cerberus-host/cerberus/abi"

// Counts are one account's counts under one secret, by member. They may include former members.
type Counts map[abi.Address]uint64

// Sum returns the total of the counts.
func (c Counts) Sum() uint64 {
	var sum uint64
	for _, n := range c {
		sum += n
	}
	return sum
}

// Left returns the questions that the members still answer under a quota. It exceeds the quota
// less the counts if a member has counted more than its share, or is no longer a member.
func (r *Record) Left(quota uint64, asked Counts) uint64 {
	var left uint64
	for i := range r.Members {
		left += r.leftAt(i, quota, asked)
	}
	return left
}

func (r *Record) leftAt(index int, quota uint64, asked Counts) uint64 {
	share := r.share(quota, index)
	return share - min(share, asked[r.Members[index]])
}

// Reach returns the questions that an account will have asked when it has used up a quota. A
// question moves from the remainder to the counts, so the result does not change while the members
// apply this quota.
func (r *Record) Reach(quota uint64, asked Counts) uint64 {
	return asked.Sum() + r.Left(quota, asked)
}

// QuotaFor returns the highest quota that leaves an account the given number of questions.
//
// Raising a quota by one raises exactly one share by one, and so the remainder by zero or one. A
// quota of 0 leaves nothing. Every remainder is therefore reached exactly, up to [QuotaMax], and a
// binary search finds it. The highest such quota is the best, because it also bounds signatures.
//
// For example, three members have counted 300 questions each, and four new members none. A quota
// of 175 leaves 25 questions at each new member and none at the old ones, which makes 100.
func (r *Record) QuotaFor(left uint64, asked Counts) uint64 {
	low, high := uint64(0), uint64(QuotaMax)
	for low < high {
		middle := high - (high-low)/2
		if r.Left(middle, asked) <= left {
			low = middle
		} else {
			high = middle - 1
		}
	}
	return low
}

// Signable returns the part of [Record.Left] for which a second member can sign the answer. Each
// member signs at most the whole quota, and a member cannot sign for itself. The only member of a
// seal needs no signature.
//
// This is a maximum flow from the members' answers to the other members' signatures. A minimum cut
// has all answers, or all signatures, or both kinds at all members but one.
func (r *Record) Signable(quota uint64, asked, signed Counts) uint64 {
	answers := r.Left(quota, asked)
	if len(r.Members) == 1 {
		return answers
	}

	var signatures, busiest uint64
	for i, member := range r.Members {
		left := quota - min(quota, signed[member])
		signatures += left
		busiest = max(busiest, left+r.leftAt(i, quota, asked))
	}
	return min(answers, signatures, answers+signatures-busiest)
}
