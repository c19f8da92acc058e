package voucher

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/order"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// A tab replaces its session after tabAge, and closes it after tabIdle without a call. Invoices
	// lag by that much.
	tabAge  = time.Minute
	tabIdle = 5 * time.Second
	// resendValidity is the validity that a refused first voucher needs in order to be sent again.
	// Members demand 20 minutes.
	resendValidity = 25 * time.Minute
	// tabCloseTimeout bounds the closing of a session. The member also ends idle ones by itself.
	tabCloseTimeout = 3 * time.Second
)

// CallQuestionsMax is the most questions that the API allows in one call, and that a new session
// can ask for.
const CallQuestionsMax = 1 << 14

// A Tab pays one member for many short calls from one session at a time. Only the first voucher of
// a session takes a request of its own; the others travel with their calls. It never signs ahead.
//
// Vouchers are cumulative, so the member can redeem all that was signed, whichever calls it has
// answered. Each [Ticket] therefore states the questions that it has added to the total. A caller
// that reports those as lost whenever it gets no answer has reported all that the member can gain.
//
// A Tab is safe for concurrent use.
type Tab struct {
	// signing serializes Take, and guards the next two fields.
	signing ctxmutex.Mutex
	// refused is a session whose first voucher was not accepted. That voucher is sent again, so that
	// a lasting refusal costs one signature instead of one for each call.
	refused *tabSession
	// lastSpent is the number of questions in the latest session.
	lastSpent uint64

	mu      sync.Mutex
	current *tabSession
	closing sync.WaitGroup
}

// A tabSession is a session of a [Tab], whose mutex guards calls and idle.
type tabSession struct {
	*Session

	terms tabTerms
	payer *Prepayer
	// calls counts the tickets that are not finished.
	calls int
	idle  *time.Timer
}

// tabTerms has the fields in which all vouchers of a session must agree.
type tabTerms struct {
	brain   abi.BrainID
	subject abi.Digest
	payer   abi.Address
	price   string
}

func termsOf(t *Tariff) tabTerms { return tabTerms{t.Brain, t.Subject, t.Payer, t.Price} }

// NewTab returns a Tab, which the caller must close.
func NewTab() *Tab { return &Tab{signing: ctxmutex.New()} }

// An Order is a purchase from a [Tab].
type Order struct {
	Purchase

	Tariff *Tariff
	Payee  Payee
	// CountMax is [Prepayer.CountMax].
	CountMax uint64
	// Lasting means that the member supports lasting sessions. Otherwise each call gets its own.
	Lasting bool
	// Admit can refuse the order after it has waited for its turn, just before anything is signed.
	Admit func() error
}

// A Ticket is the payment for one call.
type Ticket struct {
	// Count is the number of questions that the call may ask, and Signed the number by which the
	// order has raised the member's vouchers.
	Count, Signed uint64
	// Token names the session. Voucher, if not nil, must be sent with the call.
	Token   []byte
	Voucher *cerberusv1.Voucher

	session *tabSession
}

// Take pays for a call. The caller must finish the ticket, in which only Signed is set if there is
// an error.
func (t *Tab) Take(ctx context.Context, o Order) (Ticket, error) {
	if err := t.signing.LockContext(ctx); err != nil {
		return Ticket{}, err
	}
	defer t.signing.Unlock()

	if err := cmp.Or(ctx.Err(), o.Admit()); err != nil {
		return Ticket{}, err
	}

	s := t.join(o)
	if s == nil {
		return t.open(ctx, o)
	}

	p := payer{tariff: o.Tariff, payee: o.Payee}
	total := s.Spent() + o.Most
	v, err := p.issue(ctx, s.Session, total)
	if err != nil {
		return Ticket{session: s}, err
	}

	s.spent = total * order.Unit
	t.lastSpent = total
	return Ticket{Count: o.Most, Signed: p.signed, Token: s.Token, Voucher: v, session: s}, nil
}

// join adds a call to the current session. If that cannot take the order, it retires the session
// and returns nil.
func (t *Tab) join(o Order) *tabSession {
	t.mu.Lock()
	defer t.mu.Unlock()

	s := t.current
	usable := s != nil && o.Lasting && s.terms == termsOf(o.Tariff) &&
		s.Spent()+o.Most <= s.countMax && o.Tariff.Env.Now().Before(s.renewAt)
	if !usable {
		t.retireLocked()
		return nil
	}

	s.calls++
	return s
}

// open pays for an order with a new session, which asks for twice the questions of the last one.
func (t *Tab) open(ctx context.Context, o Order) (Ticket, error) {
	now := o.Tariff.Env.Now().Round(0)
	p := NewPrepayer(o.Tariff, o.Payee)
	p.CountMax = o.CountMax
	if o.Lasting {
		p.lasting = min(max(2*t.lastSpent, o.Most), CallQuestionsMax)
	}

	s := &tabSession{terms: termsOf(o.Tariff), payer: p, calls: 1}
	p.OnSession = func(fresh *Session) (*Session, error) {
		s.Session = fresh
		old := t.refused
		if old != nil && old.terms == s.terms && int64(old.Expires) > now.Add(resendValidity).Unix() {
			s.Session = old.Session
		}
		t.refused = s
		return s.Session, nil
	}

	count, err := p.Pay(ctx, o.Purchase)
	if p.Current != nil || base.RefusedFor(err, base.UnknownSession) {
		t.refused = nil
	}

	ticket := Ticket{Signed: p.Signed()}
	if p.Current != nil {
		ticket.session = s
	}
	if err != nil {
		return ticket, err
	}

	ticket.Count = count
	ticket.Token = s.Token
	t.lastSpent = count
	if o.Lasting {
		s.renewAt = now.Add(tabAge)
		t.mu.Lock()
		t.current = s
		t.mu.Unlock()
	}
	return ticket, nil
}

// Finish ends the call of a ticket. After a failure, the member may have lost or ended the session,
// so no further call uses it.
func (t *Tab) Finish(ticket Ticket, failed bool) {
	s := ticket.session
	if s == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()

	s.calls--
	switch {
	case s != t.current:
		t.closeIfUnused(s)
	case failed:
		t.retireLocked()
	case s.idle == nil:
		s.idle = time.AfterFunc(tabIdle, func() { t.retireIdle(s) })
	default:
		s.idle.Reset(tabIdle)
	}
}

func (t *Tab) retireIdle(s *tabSession) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if s == t.current && s.calls == 0 {
		t.retireLocked()
	}
}

// Retire makes the next call open a new session. The old one is closed when its calls have ended.
func (t *Tab) Retire() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.retireLocked()
}

func (t *Tab) retireLocked() {
	if s := t.current; s != nil {
		t.current = nil
		t.closeIfUnused(s)
	}
}

// closeIfUnused closes a retired session in the background, unless it has calls. t.mu must be held.
func (t *Tab) closeIfUnused(s *tabSession) {
	if s.calls > 0 {
		return
	}
	if s.idle != nil {
		s.idle.Stop()
	}

	t.closing.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), tabCloseTimeout)
		defer cancel()
		_, _ = s.payer.Close(ctx, s.Session) // Otherwise it expires.
	})
}

// Close closes the sessions, and waits for their bookings. All tickets must be finished.
func (t *Tab) Close() {
	t.Retire()
	t.closing.Wait()
}
