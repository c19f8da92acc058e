package voucher

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

const (
	// validity is how long the vouchers of a session are valid. The limit is an hour, and the rest
	// allows for a clock that is ahead.
	validity = 55 * time.Minute

	// Each session lets a node keep the work that was paid ahead, so a payer rejects sessions that
	// are promised fewer than sessionCountMin units or less time than lifetimeMin.
	sessionCountMin = 4
	lifetimeMin     = 5 * time.Minute
)

// A Session is a series of vouchers of which the node redeems the last.
type Session struct {
	ID [typed.NonceBytes]byte
	// Expires is the expiry of its vouchers, in seconds since 1970.
	Expires uint64
	// Token identifies the session in calls. It is nil until the node has accepted a voucher.
	Token []byte

	// signed is the highest count that was signed, whether or not the node accepted it.
	signed uint64
	// count is the number of units that the node has accepted, and countMax its limit.
	count, countMax uint64
	// wanted is the countMax to ask for, or 0.
	wanted uint64
	// lasting asks for a session for many calls.
	lasting bool
	// spent is the work of the calls that were given the token, in 2^-32 units.
	spent uint64

	// From renewAt on the next session is opened, and from endAt on no call starts in this one. Both
	// are wall-clock times, because the monotonic clock stops while a machine sleeps.
	renewAt, endAt time.Time
	// stalled is set when a payment in the background has failed. The next attempt is then made by
	// the first call that needs it, which can report the error.
	stalled bool
}

// left returns the work that is paid for and not spent.
func (s *Session) left() uint64 { return s.count*order.Unit - s.spent }

// Spent returns the whole units that were given to calls.
func (s *Session) Spent() uint64 { return s.spent / order.Unit }

// Unspend makes the units of a refused call available to the next one.
func (s *Session) Unspend(units uint64) { s.spent -= units * order.Unit }

// A Payee is a node that takes vouchers.
type Payee struct {
	URL     string
	Address abi.Address
	Calls   cerberusv1connect.VoucherServiceClient
}

// A payer signs the vouchers of a tariff and sends them to one node.
type payer struct {
	tariff *Tariff
	payee  Payee
	// dial completes a payee without Calls.
	dial func(context.Context) (Payee, error)

	// signed sums the highest count of every session.
	signed uint64
	// refusal is the error of the latest voucher, or nil if the node accepted it.
	refusal error
}

// newSession returns a session that the node does not know yet.
func (p *payer) newSession(now time.Time) (*Session, error) {
	s := &Session{Expires: uint64(now.Add(validity).Unix())}
	if _, err := io.ReadFull(p.tariff.Env.Rand, s.ID[:]); err != nil {
		return nil, fmt.Errorf("generate a session: %w", err)
	}
	return s, nil
}

// sendAhead sends a voucher for the count ahead, or for the count needed if the payer cannot afford
// that. It returns the count of the last voucher.
func (p *payer) sendAhead(
	ctx context.Context, s *Session, needed, ahead uint64,
) (uint64, *cerberusv1.PayResponse, error) {
	resp, err := p.send(ctx, s, ahead)
	if needed < ahead && Unaffordable(err) {
		resp, err = p.send(ctx, s, needed)
		return needed, resp, err
	}
	return ahead, resp, err
}

// send signs a voucher for count units and sends it.
func (p *payer) send(
	ctx context.Context, s *Session, count uint64,
) (*cerberusv1.PayResponse, error) {
	v, err := p.issue(ctx, s, count)
	if err != nil {
		return nil, err
	}

	resp, err := p.payee.Calls.Pay(ctx, &cerberusv1.PayRequest{
		Token: s.Token, Voucher: v, CountWanted: uint32(s.wanted), Lasting: s.lasting,
	})
	p.refusal = base.WrapRPC("pay "+p.payee.URL+" for "+p.tariff.Name, err)
	return resp, p.refusal
}

// issue returns a voucher for count units, and charges its increase to the wallet.
func (p *payer) issue(ctx context.Context, s *Session, count uint64) (*cerberusv1.Voucher, error) {
	t := p.tariff
	if err := t.Check(); err != nil {
		return nil, err
	}
	price, err := typed.ParseAmount(cmp.Or(t.Price, "0"))
	if _, ok := order.Times(count, uint64(price)); err != nil || !ok {
		return nil, fmt.Errorf("%w: Brain %s has an invalid price", base.ErrVerification, t.Name)
	}

	// Signing a total again, or a lower one, costs nothing more.
	added := count - min(count, s.signed)
	if err := p.authorize(ctx, typed.Amount(added)*price); err != nil {
		return nil, err
	}
	p.signed += added
	s.signed += added
	return p.sign(s, count, price), nil
}

// authorize charges an amount to the wallet and to its budget. It connects in between, so that a
// refusal by the wallet sends nothing, and an absent node uses no budget.
func (p *payer) authorize(ctx context.Context, amount typed.Amount) error {
	t := p.tariff
	if err := t.reserve(amount, t.Name); err != nil {
		return err
	}

	err := p.connect(ctx)
	if err == nil && t.Budget != nil {
		err = t.Budget.Take(amount)
	}
	if err != nil {
		t.unreserve(amount)
	}
	return err
}

func (p *payer) connect(ctx context.Context) error {
	if p.payee.Calls != nil {
		return nil
	}

	payee, err := p.dial(ctx)
	if err == nil {
		p.payee = payee
	}
	return err
}

func (p *payer) sign(s *Session, count uint64, price typed.Amount) *cerberusv1.Voucher {
	t := p.tariff
	key := t.Env.Identity
	v := &typed.Voucher{
		Payer: key.Address(), Node: p.payee.Address, Brain: uint64(t.Brain), Subject: t.Subject,
		Count: count, Work: count * t.Work, Amount: typed.Amount(count) * price,
	}
	if price > 0 && !t.Payer.IsZero() {
		v.Payer = t.Payer
	}

	data := typed.Data{
		Cluster: t.Cluster, From: key.Address(), What: v, Expires: s.Expires, Nonce: s.ID,
	}
	signature := key.Sign(data.Digest())

	return &cerberusv1.Voucher{
		Session: s.ID[:], Payer: v.Payer[:], Brain: uint32(t.Brain), Subject: v.Subject[:],
		Count: count, Work: v.Work, Amount: v.Amount.String(), Expires: s.Expires,
		Signature: signature[:],
	}
}

// opened completes a session with the node's response to its first voucher, sent at start.
func (p *payer) opened(
	s *Session, count uint64, resp *cerberusv1.PayResponse, start time.Time,
) error {
	countMax, lifetimeMS := resp.GetCountMax(), resp.GetLifetimeMs()
	if len(resp.GetToken()) == 0 ||
		countMax < max(sessionCountMin, count) || countMax > order.CountMax ||
		lifetimeMS < lifetimeMin.Milliseconds() || lifetimeMS > validity.Milliseconds() {
		return fmt.Errorf("%w: %s opened a session with an invalid token, count or lifetime",
			base.ErrVerification, p.payee.URL)
	}

	s.Token = resp.GetToken()
	s.count = count
	s.countMax = countMax

	lifetime := time.Duration(lifetimeMS) * time.Millisecond
	s.renewAt = start.Add(lifetime * 8 / 10)
	s.endAt = start.Add(lifetime * 9 / 10)
	return nil
}

// closeSession ends a session once the node has served the given work. With 0 it ends the session
// at once, and returns the number of its receipt if it has one.
func (p *payer) closeSession(ctx context.Context, token []byte, await uint64) (*uint64, error) {
	req := &cerberusv1.CloseSessionRequest{Token: token, AwaitWork: await}
	resp, err := p.payee.Calls.CloseSession(ctx, req)
	if err != nil {
		return nil, base.WrapRPC("close the session at "+p.payee.URL, err)
	}
	return resp.Receipt, nil
}
