package members

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

const (
	// rankLabel separates the ranks of members from every other digest.
	rankLabel = "cerberus client member rank v1"
	// closeTimeout bounds the closing of a round's sessions.
	closeTimeout = 3 * time.Second
)

// A Use is the kind of a member's reply to a question. Each use has its own quota and vouchers.
type Use int

// Journals store these values. Uses is their number.
const (
	Answer Use = iota
	Signature
	Uses
)

// Config has the dependencies of a [Round].
type Config struct {
	Env     *base.Env
	Link    *retry.Link
	Policy  retry.Policy
	Dial    Dialer
	Seal    Seal
	Wallet  *voucher.Wallet
	Cluster typed.Cluster
	// Roster is set for calls with failover, which use [Round.Begin] instead of [Round.Ask].
	Roster *Roster
}

// A Round calls the members of a seal in turn. A member that has failed is not called again before
// [Round.End], so it can keep the payment of at most two calls that it did not answer.
//
// Calls may be concurrent, but the exported fields must not change meanwhile.
type Round struct {
	// Terms are those with which the round began.
	Terms

	// Members are in the order in which they are tried, which the caller may change.
	Members []*Member
	// Reserved, if not nil, returns the questions that other rounds are about to use at a member.
	Reserved func(abi.Address, Use) uint64
	// OnSession, if not nil, is [voucher.Prepayer.OnSession] for all members.
	OnSession func(abi.Address, Use, *voucher.Session) (*voucher.Session, error)

	cfg     *Config
	pool    *Pool
	ownPool bool
	// newest is the record that calls name: see [Round.Follow].
	newest atomic.Pointer[seal.Signed]
	// followed has each record that has been the newest since the first, by its digest.
	followed sync.Map
	// offerAge, if not 0, replaces offerLifetime.
	offerAge time.Duration

	// active is read-locked by calls, and locked by End.
	active sync.RWMutex
	// answered counts the questions of the round, and lost those that were paid but got no reply.
	answered, lost atomic.Uint64
}

// NewRound begins a round under the seal's newest terms. It sends nothing. With a nil pool, the
// round has its own connections.
func NewRound(cfg *Config, pool *Pool) *Round {
	r := &Round{Terms: cfg.Seal.Terms(), cfg: cfg, pool: pool}
	if pool == nil {
		r.pool = NewPool(cfg.Dial, nil)
		r.ownPool = true
	}

	r.newest.Store(r.Record)
	r.reset()
	if cfg.Roster != nil {
		r.Arrange(cfg.Roster.Order(r.Record))
	}
	return r
}

// preferred lists the members of a seal in an order that follows from the client's address. Clients
// thus spread over the members, and each keeps its keys at the same ones.
func preferred(env *base.Env, record *seal.Signed) []abi.Address {
	self := env.Identity.Address()
	return slices.SortedFunc(slices.Values(record.Members), func(a, b abi.Address) int {
		x := abi.LabelledDigest(rankLabel, self[:], a[:])
		y := abi.LabelledDigest(rankLabel, self[:], b[:])
		return bytes.Compare(x[:], y[:])
	})
}

// reset lists the members in the preferred order.
func (r *Round) reset() {
	ranked := preferred(r.cfg.Env, r.Record)

	r.Members = nil
	for _, address := range transport.SilentLast(r.cfg.Env, ranked, abi.Address.String) {
		r.Members = append(r.Members, &Member{Address: address, mu: ctxmutex.New()})
	}
}

// Arrange puts the members into the given order. Those that it omits come first.
func (r *Round) Arrange(order []abi.Address) {
	slices.SortStableFunc(r.Members, func(a, b *Member) int {
		return slices.Index(order, a.Address) - slices.Index(order, b.Address)
	})
}

// Others returns all members but one.
func (r *Round) Others(address abi.Address) []*Member {
	return slices.DeleteFunc(slices.Clone(r.Members), func(m *Member) bool {
		return m.Address == address
	})
}

// Check returns the reason why no member can be asked, if that is known without a request.
func (r *Round) Check(use Use) error {
	err := r.Record.Check(r.Record.Cluster, r.Record.Name, r.cfg.Env.Now())
	if errors.Is(err, seal.ErrExpired) {
		return Expired(r.Record, nil)
	}
	return r.tariff(use).Check()
}

// tariff returns the tariff for a use. Signatures are counted, but free.
func (r *Round) tariff(use Use) *voucher.Tariff {
	t := &voucher.Tariff{
		Wallet: r.cfg.Wallet, Cluster: r.cfg.Cluster, Brain: r.Brain, Name: r.Record.Name,
		Subject: r.Record.ID(), Work: order.SealWork,
	}
	if use == Answer {
		t.Price = r.Price
	}
	return t
}

func (r *Round) newPrepayer(
	conn *transport.MemberConn, member abi.Address, use Use,
) *voucher.Prepayer {
	payee := voucher.Payee{URL: conn.URL, Address: member, Calls: conn.Vouchers}
	p := voucher.NewPrepayer(r.tariff(use), payee)
	p.OnSession = func(s *voucher.Session) (*voucher.Session, error) {
		if r.OnSession == nil {
			return s, nil
		}
		return r.OnSession(member, use, s)
	}
	return p
}

// CloseLost is [voucher.Prepayer.CloseLost] at a member, if that is present.
func (r *Round) CloseLost(
	ctx context.Context, member abi.Address, use Use, id [typed.NonceBytes]byte,
) {
	if conn, err := r.pool.Get(ctx, member); err == nil {
		r.newPrepayer(conn, member, use).CloseLost(ctx, id)
	}
}

// Answered returns the number of questions that were answered in the round.
func (r *Round) Answered() uint64 { return r.answered.Load() }

// Cost is the charge for some questions.
type Cost struct {
	Amount typed.Amount
	// Receipt, if not nil, is the number of a receipt that covers all of them.
	Receipt *uint64
	// Lost counts the questions that Amount includes although their answers were lost.
	Lost int
}

// End closes the round's sessions, even if ctx has ended, and returns the cost of its questions.
// Further calls begin a new round under the same terms.
func (r *Round) End(ctx context.Context) Cost {
	r.active.Lock()
	defer r.active.Unlock()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()

	lost := r.lost.Swap(0)
	questions := r.answered.Swap(0) + lost
	cost := Cost{Lost: int(lost)}
	if amount, ok := order.Times(questions, uint64(voucher.Amount(r.Price))); ok {
		cost.Amount = typed.Amount(amount)
	}

	for _, m := range r.Members {
		for use, payer := range m.payers {
			if payer == nil || payer.Current == nil {
				continue
			}

			receipt, _ := payer.Close(ctx, payer.Current) // Otherwise it expires.
			if Use(use) == Answer && cost.Amount > 0 && payer.Current.Spent() == questions {
				cost.Receipt = receipt
			}
		}
	}

	if r.ownPool {
		r.pool.Close()
	}
	r.reset()
	return cost
}
