package members

import (
	"cmp"
	"io"
	"math"
	"math/rand/v2" //nolint:depguard // Its ChaCha8 is seeded from the client's source.
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/seal"
)

const (
	// weightFactor times the median share caps the weight of a member.
	weightFactor = 2
	// unusableRank exceeds any number of strikes.
	unusableRank = 1 << 30
)

// Order draws the order in which one call tries the members of a seal.
//
// Members that are unusable or have failed recently come last. Among the others, the first is drawn
// with a probability in proportion to its remaining share of the quota. All shares then drain
// together, so the absence of a member withholds only its part of the remainder. The other places
// are drawn uniformly, which spreads the signatures and keeps every member ready to take over.
func (r *Roster) Order(record *seal.Signed) []abi.Address {
	var seed [32]byte
	_, _ = io.ReadFull(r.env.Rand, seed[:])   // The order is valid with any seed.
	random := rand.New(rand.NewChaCha8(seed)) //nolint:gosec // ChaCha8 is cryptographically strong.

	order := preferred(r.env, record)
	random.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })

	r.mu.Lock()
	defer r.mu.Unlock()

	ranks := r.ranks(order)
	slices.SortStableFunc(order, func(a, b abi.Address) int { return cmp.Compare(ranks[a], ranks[b]) })

	best := 1
	for best < len(order) && ranks[order[best]] == ranks[order[0]] {
		best++
	}

	i := draw(random, r.weights(order[:best], record.Digest()))
	first := order[i]
	return slices.Insert(slices.Delete(order, i, i+1), 0, first)
}

// ranks returns the rank of each member, of which lower ones are tried earlier. r.mu must be held.
//
// A usable member is ranked by its strikes, but only two members or a minority are set back by
// them. Otherwise a rolling restart, which earns every member some strikes, would send all calls
// to the one with the fewest. Two suffice to isolate a liar, whose disputes strike both signers.
func (r *Roster) ranks(list []abi.Address) map[abi.Address]int {
	ranks := make(map[abi.Address]int, len(list))
	var strikes []int
	for _, member := range list {
		p := r.peer(member)
		if !r.isUsable(p) {
			ranks[member] = unusableRank + p.strikes
			continue
		}
		ranks[member] = p.strikes
		strikes = append(strikes, p.strikes)
	}

	setBack := max(2, (len(strikes)-1)/2)
	if len(strikes) <= setBack {
		return ranks
	}

	slices.Sort(strikes)
	tolerated := strikes[len(strikes)-1-setBack]
	for member, rank := range ranks {
		ranks[member] = max(rank, tolerated)
	}
	return ranks
}

// weights returns the weight of each member under the record with a digest. r.mu must be held.
//
// A weight is the member's remaining share, or the median if that is unknown. Members state their
// own shares, so it is capped at a multiple of the median, or else a dishonest one could attract
// every call. It is then divided by the cube of one more than the questions that the member is
// answering. A server has only a few calls under way for each slow member, so a gentler rule would
// leave some members idle while calls queue at others.
func (r *Roster) weights(list []abi.Address, record abi.Digest) []uint64 {
	known := func(p *peer) bool { return p.offer != nil && p.record == record }

	var shares []uint64
	for _, member := range list {
		if p := r.peers[member]; known(p) && p.left[Answer] > 0 {
			shares = append(shares, min(p.left[Answer], seal.QuotaMax))
		}
	}

	median := uint64(1)
	if len(shares) > 0 {
		slices.Sort(shares)
		median = shares[(len(shares)-1)/2]
	}

	// Loads count relative to the lowest, so that rounding does not make all weights equal.
	load := func(p *peer) float64 { return float64(1 + p.taken[Answer] - p.finished[Answer]) }
	lowest := math.Inf(1)
	for _, member := range list {
		lowest = min(lowest, load(r.peers[member]))
	}

	weights := make([]uint64, len(list))
	for i, member := range list {
		p := r.peers[member]
		share := median
		if known(p) {
			share = min(p.left[Answer], weightFactor*median)
		}

		ratio := lowest / load(p)
		weights[i] = uint64(math.Ceil(float64(share) * ratio * ratio * ratio))
	}
	return weights
}

// draw returns a random index, with probabilities in proportion to the weights. It returns 0 if all
// of them are 0.
func draw(random *rand.Rand, weights []uint64) int {
	var total uint64
	for _, weight := range weights {
		total += weight
	}
	if total == 0 {
		return 0
	}

	lot := random.Uint64N(total)
	i := 0
	for lot >= weights[i] {
		lot -= weights[i]
		i++
	}
	return i
}
