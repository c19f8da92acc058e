package seal_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// randomMembers returns a record with one to seven of nine nodes.
func randomMembers(rng *rand.Rand) *seal.Record {
	r := new(seal.Record)
	for _, i := range rng.Perm(9)[:1+rng.IntN(seal.MembersMax)] {
		r.Members = append(r.Members, abi.Address{byte(1 + i)})
	}
	slices.SortFunc(r.Members, seal.CompareAddresses)
	return r
}

func allowance(r *seal.Record, quota uint64, member abi.Address) seal.Allowance {
	buyer := abi.Address{0xb}
	return r.Allowance(seal.Quotas{Accounts: map[abi.Address]uint64{buyer: quota}}, member, buyer)
}

// drain asks each member until its allowance is used up, and returns the number of answers.
func drain(r *seal.Record, quota uint64, asked seal.Counts) (answers uint64) {
	for _, member := range r.Members {
		for n := asked[member]; n < allowance(r, quota, member).Share; n++ {
			answers++
		}
	}
	return answers
}

func TestQuotaForKeepsRemainder(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(1, 2))
	changed := 0
	for range 3000 {
		r, quota, asked := randomMembers(rng), rng.Uint64N(200), seal.Counts{}
		granted := quota
		for range 4 {
			for _, member := range r.Members {
				asked[member] = max(asked[member], rng.Uint64N(allowance(r, quota, member).Share+1))
			}
			left := drain(r, quota, asked)
			if got := r.Reach(quota, asked); got != granted || r.Left(quota, asked) != left {
				t.Fatalf("%d of %d are left with the counts %v, but Reach = %d", left, granted, asked, got)
			}

			r = randomMembers(rng)
			if drain(r, quota, asked) != left {
				changed++
			}
			sold := rng.Uint64N(3) * rng.Uint64N(50)
			granted += sold
			quota = r.QuotaFor(left+sold, asked)
			if drain(r, quota, asked) != left+sold || drain(r, quota+1, asked) == left+sold {
				t.Fatalf("%d is not the highest quota that leaves %d at %v with the counts %v", quota,
					left+sold, r.Members, asked)
			}
		}
	}
	if changed < 6000 {
		t.Errorf("only %d of the cases needed another quota", changed)
	}
}

func TestQuotaForStaysValid(t *testing.T) {
	t.Parallel()
	r := &seal.Record{Members: []abi.Address{{1}, {2}}}
	if got := r.QuotaFor(seal.QuotaMax, seal.Counts{{1}: seal.QuotaMax}); got != seal.QuotaMax {
		t.Errorf("QuotaFor = %d, want the limit", got)
	}
}

// mostSigned tries all ways to pair the remaining answers with the signatures of other members.
func mostSigned(r *seal.Record, quota uint64, asked, signed seal.Counts) uint64 {
	i := slices.IndexFunc(r.Members, func(member abi.Address) bool {
		return asked[member] < allowance(r, quota, member).Share
	})
	if i < 0 {
		return 0
	}

	asked = maps.Clone(asked)
	asked[r.Members[i]]++
	most := mostSigned(r, quota, asked, signed)
	for j, signer := range r.Members {
		if j != i && signed[signer] < allowance(r, quota, signer).Whole {
			signed[signer]++
			most = max(most, 1+mostSigned(r, quota, asked, signed))
			signed[signer]--
		}
	}
	return most
}

func TestSignable(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(3, 4))
	short := 0
	for range 1000 {
		r := &seal.Record{Members: []abi.Address{{1}, {2}, {3}, {4}}[:2+rng.IntN(3)]}
		quota, asked, signed := rng.Uint64N(7), seal.Counts{}, seal.Counts{}
		for _, member := range r.Members {
			asked[member], signed[member] = rng.Uint64N(3), rng.Uint64N(9)
		}

		want := mostSigned(r, quota, asked, signed)
		if got := r.Signable(quota, asked, signed); got != want {
			t.Fatalf("Signable(%d, %v, %v) = %d, want %d", quota, asked, signed, got, want)
		}
		if want < r.Left(quota, asked) {
			short++
		}
	}
	if short < 100 {
		t.Errorf("only %d of the cases lacked signatures", short)
	}
}
