package members

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
)

// A Roster has the state that the calls of a session with failover share: each member's connection,
// offer, payment sessions and recent failures. With it, a call takes one request to each of its
// members, and none to a member that is known to be absent.
//
// It is safe for concurrent use.
type Roster struct {
	env    *base.Env
	dial   Dialer
	losses *retry.Losses

	// open is the context of the probes, and stop cancels it.
	open    context.Context //nolint:containedctx // Probes outlive the calls that start them.
	stop    context.CancelFunc
	probing sync.WaitGroup

	// mu guards the fields below, and the peers.
	mu    sync.Mutex
	peers map[abi.Address]*peer
	// conns has all connections, including replaced ones that running calls may still use.
	conns []*transport.MemberConn
	// unfunded is a member's refusal for a lack of funds, until a later call is answered.
	unfunded error
}

// A peer is a roster's record of one member.
type peer struct {
	presence

	address abi.Address
	tabs    [Uses]*voucher.Tab
	// received counts the bytes of the responses to calls. It needs no lock.
	received atomic.Int64

	// left is the quota without the calls in flight. taken and finished count all questions so far.
	left, taken, finished [Uses]uint64
	// overdue counts the calls that the member holds up.
	overdue int
	// strikes counts its failed calls, until the last one is [retry.AvoidTime] ago.
	strikes    int
	lastStrike time.Time
	// pace is the moving average of its seconds for each unit of a protocol's cost.
	pace map[string]float64
}

// NewRoster returns a roster, which the caller must close. It sends nothing.
func NewRoster(env *base.Env, dial Dialer, losses *retry.Losses) *Roster {
	r := &Roster{env: env, dial: dial, losses: losses, peers: make(map[abi.Address]*peer)}
	r.open, r.stop = context.WithCancel(context.Background())
	return r
}

// Close closes the payment sessions and the connections. All calls must have ended.
func (r *Roster) Close() {
	r.stop()
	r.probing.Wait()

	var closing sync.WaitGroup
	for _, p := range r.peers {
		for _, tab := range p.tabs {
			closing.Go(tab.Close)
		}
	}
	closing.Wait()

	for _, conn := range r.conns {
		conn.Close()
	}
}

// peer returns the record of a member. r.mu must be held.
func (r *Roster) peer(member abi.Address) *peer {
	p := r.peers[member]
	if p == nil {
		p = &peer{address: member, pace: make(map[string]float64)}
		for use := range Uses {
			p.tabs[use] = voucher.NewTab()
		}
		r.peers[member] = p
	}

	now := r.env.Now()
	p.needed = now
	if now.Sub(p.lastStrike) >= retry.AvoidTime {
		p.strikes = 0
	}
	return p
}

// isUsable reports whether a member could be paid, as far as is known. r.mu must be held.
func (r *Roster) isUsable(p *peer) bool {
	tokens, _ := r.losses.Tokens(p.address, r.env.Now())
	return tokens > 0 && p.absence == nil && !p.refuses && p.overdue == 0
}

// Usable returns the number of some members that could be paid, as far as is known.
func (r *Roster) Usable(list []abi.Address) int {
	r.mu.Lock()
	defer r.mu.Unlock()

	usable := 0
	for _, member := range list {
		if r.isUsable(r.peer(member)) {
			usable++
		}
	}
	return usable
}

// strike has a member tried after those with fewer recent failures.
func (r *Roster) strike(member abi.Address) {
	r.mu.Lock()
	defer r.mu.Unlock()

	p := r.peer(member)
	p.strikes++
	p.lastStrike = r.env.Now()
}

// Outage returns the time since the last of some members left or returned. It is 0 if none is
// absent, or one is only slow.
func (r *Roster) Outage(list []abi.Address) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()

	outage := time.Duration(math.MaxInt64)
	absent := false
	for _, member := range list {
		p := r.peer(member)
		if p.absence == nil && p.overdue > 0 {
			return 0
		}
		absent = absent || p.absence != nil
		outage = min(outage, r.env.Now().Sub(p.changed))
	}

	if !absent {
		return 0
	}
	return outage
}

// MarkOverdue withholds new vouchers from a member until release is called. That bounds the
// questions that one loss can have.
func (r *Roster) MarkOverdue(member abi.Address) (release func()) {
	r.mu.Lock()
	defer r.mu.Unlock()

	p := r.peer(member)
	p.overdue++
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		p.overdue--
	}
}

// NoteDuration records the duration of a call with some cost that a member has answered.
func (r *Roster) NoteDuration(member abi.Address, protocol string, cost float64, d time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()

	p := r.peer(member)
	sample := d.Seconds() / max(cost, 1)
	old, known := p.pace[protocol]
	if !known {
		old = sample
	}
	p.pace[protocol] = old + (sample-old)/4
}

// SlowAfter returns the duration after which a member's call with some cost is slow. The measure is
// the fastest member, so that a dishonest one cannot make its own delays seem usual.
//
// Overload makes honest members slow too. It must not empty their buckets, so a member that has
// used half of its tokens gets more time.
func (r *Roster) SlowAfter(member abi.Address, protocol string, cost float64) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()

	var paces []float64
	for _, p := range r.peers {
		if pace, known := p.pace[protocol]; known {
			paces = append(paces, pace)
		}
	}
	if len(paces) == 0 {
		return retry.LenientTimeout
	}

	least := retry.SlowTimeout
	if tokens, _ := r.losses.Tokens(member, r.env.Now()); tokens <= retry.LossBurst/2 {
		least = retry.LenientTimeout
	}
	usual := time.Duration(slices.Min(paces) * max(cost, 1) * float64(time.Second))
	return max(least, retry.SlowFactor*usual)
}
