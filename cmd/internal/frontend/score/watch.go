package score

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/retry"
)

const (
	// checkInterval is the pause between two checks of a model's nodes, or of its payer.
	checkInterval = 3 * time.Second
	checkTimeout  = 8 * time.Second
	// retryInterval is the pause after a failure that is costly to repeat.
	retryInterval = 15 * time.Second
	// outageGrace is how long a model stays ready without enough members. It covers an election or a
	// quick restart, which calls outlast.
	outageGrace = 10 * time.Second
	// refreshTimeout is how long a call that exceeds the known quota waits for a newer figure.
	refreshTimeout = time.Second
)

// A condition is the result of a model's latest checks.
type condition struct {
	// nodes and payment are the errors that a call would get.
	nodes, payment error
	// graceEnd is the time from which an outage in nodes counts. It is zero for other errors.
	graceEnd time.Time
	// checked is the time at which the last check of the nodes began.
	checked time.Time
	members int
	// funds is empty if the payer's units are unknown, and expiry is zero for a public Brain.
	funds  string
	expiry time.Time
}

// setNodes records a check of the nodes. Only an outage that follows a success has a grace period.
func (c *condition) setNodes(began time.Time, err error) {
	if !isOutage(err) {
		c.graceEnd = time.Time{}
	} else if c.nodes == nil && !c.checked.IsZero() {
		c.graceEnd = began.Add(outageGrace)
	}
	c.nodes = err
	c.checked = began
}

// faults returns the results that count at a time. Any that is not nil makes the model unready.
func (c condition) faults(now time.Time) []error {
	if now.Before(c.graceEnd) {
		return []error{c.payment}
	}
	return []error{c.nodes, c.payment}
}

func isOutage(err error) bool {
	return errors.Is(err, client.ErrUnreachable) || errors.Is(err, context.DeadlineExceeded)
}

// maintain renews a model's keys until ctx ends.
func (s *Server) maintain(ctx context.Context, m *model) {
	for pause := time.Second; retry.Sleep(ctx, pause) == nil; {
		pause = time.Second
		if err := s.config.Gateway.Prepare(ctx, m.ref); err != nil && ctx.Err() == nil {
			s.logFailure(m, "preparing keys failed", err)
			pause = retryInterval
		}
	}
}

// A refreshRequest asks for a check of the nodes, unless the last one began after since.
type refreshRequest struct {
	since time.Time
	done  chan struct{}
}

// watchNodes checks a model's nodes periodically and on request, until ctx ends.
func (s *Server) watchNodes(ctx context.Context, m *model) {
	for {
		last := m.lastCondition()
		pause := checkInterval
		if last.nodes != nil && reasonOf(last.nodes).reopens {
			pause = retryInterval
		}

		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
			s.checkNodes(ctx, m)
		case request := <-m.refreshes:
			if !last.checked.After(request.since) {
				s.checkNodes(ctx, m)
			}
			close(request.done)
		}
		s.noteReadiness()
	}
}

// refresh has a model's quota read again if it is older than age, and briefly waits for the result.
func (s *Server) refresh(ctx context.Context, m *model, age time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, s.refreshTimeout)
	defer cancel()

	request := refreshRequest{since: s.config.Now().Add(-age), done: make(chan struct{})}
	select {
	case m.refreshes <- request:
	case <-ctx.Done():
	}
	select {
	case <-request.done:
	case <-ctx.Done():
	}
}

// checkNodes reads a model's offer. The members may or may not have counted the rows in progress,
// so their quota only bounds the server's own count.
func (s *Server) checkNodes(ctx context.Context, m *model) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()

	m.mu.Lock()
	finished := m.finished
	m.mu.Unlock()

	began := s.config.Now()
	offer, err := s.config.Gateway.CheckNodes(ctx, m.ref)

	m.mu.Lock()
	defer m.mu.Unlock()
	m.price = cmp.Or(offer.Price, m.price)
	m.condition.setNodes(began, err)
	m.condition.members = offer.Members
	if offer.Seal != nil {
		m.condition.expiry = offer.Seal.LastDay.AddDate(0, 0, 1)

		var other *string
		if offer.Seal.Name != m.Name && fmt.Sprint(offer.Seal.Brain) != m.Name {
			other = &offer.Seal.Name
		}
		m.offeredAs.Store(other)
	}

	q := offer.Quota
	m.known = q != nil && !q.Unlimited
	m.limited = m.known && q.Absent == 0
	if m.known {
		left := int64(min(q.Left, 1<<62))
		m.quota = min(max(m.quota, left-(m.admitted-finished), 0), left)
	}
}

// watchPayment checks a model's price and payer until ctx ends.
func (s *Server) watchPayment(ctx context.Context, m *model) {
	for retry.Sleep(ctx, checkInterval) == nil {
		s.checkPayment(ctx, m)
		s.noteReadiness()
	}
}

// checkPayment keeps the last result if the account cannot be read, since calls do not need that.
func (s *Server) checkPayment(ctx context.Context, m *model) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()

	funds, err := s.config.Gateway.CheckPayment(ctx, m.ref)
	if err != nil && gateway.KindOf(err) != gateway.KindUsage {
		if code := reasonOf(err).code; code == reasonUnreachable || code == reasonOther {
			return
		}
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.condition.funds = funds
	m.condition.payment = err
}
