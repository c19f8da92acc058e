package exchange

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// A Job gets the answers to consecutive rows. That usually takes one block, but a member may answer
// only the first rows, and a failed block may be replaced.
type Job struct {
	rows []Row
	// first is nil if all rows were withdrawn.
	first *flight
	// partial ends the job with its first answer.
	partial bool
}

// Len returns the number of the job's rows.
func (j *Job) Len() int { return len(j.rows) }

// Run makes all calls of the job. It must be called once, and may run concurrently with other jobs.
// The answers omit the rows that were withdrawn. With an error, they cover only the first rows.
func (j *Job) Run(ctx context.Context) ([]*Answer, error) {
	if j.first == nil {
		return nil, nil
	}

	s := j.first.stream
	finish := s.throttle.start(s.cfg.Env.Now)
	answers, err := j.run(ctx)
	finish(len(answers))

	if errors.Is(err, errWithdrawn) {
		return answers, nil
	}
	return answers, err
}

// run is Run, but returns errWithdrawn if none of the remaining rows is wanted.
func (j *Job) run(ctx context.Context) (answers []*Answer, err error) {
	f, rows := j.first, j.rows
	s := f.stream
	j.first = nil // If it is replaced, its encoded rows must not stay in memory.

	for {
		if !f.memory.tryAcquire() {
			openEarly(ctx, answers)
		}

		signed, err := f.run(ctx)
		if err != nil {
			f.memory.release()
		}
		if errors.Is(err, errReplan) || errors.Is(err, errWithdrawn) {
			rows = s.wanted(rows)
			if f, err = f.successor(ctx, rows); err != nil {
				return answers, err
			}
			continue
		}
		if err != nil {
			return answers, err
		}

		// A block that was rejected before must pass before any further block is paid for.
		answer := &Answer{flight: f, signed: signed}
		if !f.Entry.Rejected {
			s.proven.Store(true)
		} else if _, err := answer.Open(ctx); err != nil {
			return answers, err
		}

		if len(answers) > 0 {
			answers[len(answers)-1].next = answer
		}
		answers = append(answers, answer)
		rows = rows[answer.len():]
		if len(rows) == 0 || j.partial {
			return answers, nil
		}
		if f, err = s.planBlock(ctx, rows, false); err != nil {
			return answers, err
		}
	}
}

// openEarly opens the answers that hold memory. They keep their outcomes for the job's caller, so
// no further call depends on one.
func openEarly(ctx context.Context, answers []*Answer) {
	for _, a := range answers {
		if a.flight.memory.held {
			_, _ = a.Open(context.WithoutCancel(ctx))
		}
	}
}

// successor plans the block that replaces one without an answer.
func (f *flight) successor(ctx context.Context, rows []Row) (*flight, error) {
	next, err := f.stream.planNew(ctx, rows, f.payment, false)
	if err != nil {
		return nil, err
	}

	// A slow member makes callers leave. That must not earn it another move, and so another payment.
	next.hurried = f.hurried
	next.Repeated = true
	return next, nil
}

// An Answer is the paid and signed answer to a block. It may hold a part of an [AnswerMemory], so a
// job's answers must be opened, in order, up to the first error.
type Answer struct {
	flight *flight
	signed SignedAnswer
	// next is the following answer of the same job.
	next *Answer

	// One of these is set once it has been opened.
	outcome *Outcome
	err     error
}

// An Outcome is an opened [Answer].
type Outcome struct {
	// Replies are those of [Query.Open]. Costs has each row's part of the block's payments, including
	// those for controls, padding and lost answers.
	Replies []any
	Costs   []members.Cost
	// Protocol is the name of the block's protocol.
	Protocol string
	// Signers is the number of members that have signed. Required is the first of them that is among
	// [Config.Signers], or zero.
	Signers  int
	Required abi.Address
	Stats    Stats
}

// len returns the number of answered rows.
func (a *Answer) len() int { return min(len(a.flight.Rows), a.flight.Questions) }

// Rows returns the answered rows.
func (a *Answer) Rows() []Row { return a.flight.Rows[:a.len()] }

// Open opens the answer. It makes no call, and may delay one only by the memory that it holds.
func (a *Answer) Open(ctx context.Context) (*Outcome, error) {
	if a.outcome == nil && a.err == nil {
		a.outcome, a.err = a.open(ctx)
		a.signed.data = nil
		a.flight.memory.release()
	}

	for later := a.next; a.err != nil && later != nil; later = later.next {
		later.flight.memory.release()
	}
	return a.outcome, a.err
}

func (a *Answer) open(ctx context.Context) (*Outcome, error) {
	f := a.flight
	f.Stats.Watch.Skip()
	replies, err := f.query.Open(ctx, a.signed)
	switch {
	case errors.Is(err, base.ErrVerification):
		return nil, errors.Join(err, f.payment.reject())
	case err != nil:
		return nil, err
	case len(replies) != a.len():
		return nil, fmt.Errorf("protocol %s has %d replies for %d rows", f.protocol.Name, len(replies),
			a.len())
	}

	f.Stats.Watch.Lap(&f.Stats.Decrypt)
	f.Stats.Total = base.Millis(f.stream.cfg.Env.Now().Sub(f.started))
	return &Outcome{
		Replies: replies, Costs: a.costs(), Protocol: f.protocol.Name, Stats: f.Stats,
		Signers: len(a.signed.signatures), Required: a.required(),
	}, nil
}

func (a *Answer) required() abi.Address {
	for _, signature := range a.signed.signatures {
		if slices.Contains(a.flight.stream.cfg.Signers, signature.Member) {
			return signature.Member
		}
	}
	return abi.Address{}
}

// costs divides the block's payments among its rows. The first rows take the remainders.
func (a *Answer) costs() []members.Cost {
	e, n := a.flight.Entry, a.len()
	total := e.Amount() + e.LostPrice

	costs := make([]members.Cost, n)
	costs[0].Amount = total % typed.Amount(n)
	for i := range costs {
		c := &costs[i]
		c.Amount += total / typed.Amount(n)
		c.Lost = (e.Lost + n - 1 - i) / n

		// After a loss, no single receipt covers the cost.
		if c.Amount > 0 && e.Lost == 0 {
			c.Receipt = a.flight.receipt
		}
	}
	return costs
}
