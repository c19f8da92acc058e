package score

import (
	"context"
	"errors"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// awaitReading waits for a call's turn to have its rows read. If the server's own CPU is the limit,
// the queue forms here, and a call that left it late would be paid for after its caller has gone.
//
// A call with a key keeps waiting, because its reply may be stored already.
func (s *Server) awaitReading(ctx context.Context, c call) error {
	if s.reading.TryAcquire(1) {
		return nil
	}

	wait := ctx
	timeout := s.config.QueueTimeout
	if timeout > 0 && c.key == "" && c.count > 0 && c.count <= client.FailoverRowsMax {
		var cancel context.CancelFunc
		wait, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}

	switch err := s.reading.Acquire(wait, 1); {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return errEnded(ctx)
	}
	return errQueueTimeout(timeout)
}

// enqueue calls [gateway.Gateway.AskShared] for the caller with the context ctx. If that ends, the
// rows of a call without a key are no longer paid for, and a free task is canceled. Rows that are
// paid for are finished.
//
//nolint:contextcheck // The questions outlast ctx.
func (s *Server) enqueue(
	ctx context.Context, c call, rows []client.Row,
) ([]client.RowAnswer, error) {
	release, err := s.reserveRecord(c.model, len(rows))
	if err != nil {
		return nil, err
	}
	defer release()

	caller := s.callerOf(ctx, c, len(rows))
	caller.OnQuote = s.quoteWriter(c, rows)

	answers, err := s.config.Gateway.AskShared(s.workFor(c.model), c.model.ref, rows, caller)
	if busy := s.overloadError(err); busy != nil {
		return nil, busy
	}
	return answers, recordError(err)
}

// callerOf describes the caller of a number of rows to the gateway.
func (s *Server) callerOf(ctx context.Context, c call, rows int) gateway.Caller {
	caller := gateway.Caller{Gone: ctx.Done(), Stored: c.key != ""}
	caller.Deadline, _ = ctx.Deadline()
	if rows <= client.FailoverRowsMax {
		caller.QueueTimeout = s.config.QueueTimeout
	}
	return caller
}

// overloadError returns the caller's error if the gateway's queue has refused it, or else nil.
func (s *Server) overloadError(err error) error {
	switch {
	case errors.Is(err, gateway.ErrQueueTimeout):
		return errQueueTimeout(s.config.QueueTimeout)
	case errors.Is(err, gateway.ErrDeadline):
		return errWouldBeLate()
	case errors.Is(err, gateway.ErrOverloaded):
		return errOverloaded()
	default:
		return nil
	}
}

func errWouldBeLate() error {
	return exhaustedf("busy", "the call cannot be answered before its deadline at the present speed, "+
		"and was neither sent nor paid for; retry later, with a longer deadline, or with an %s",
		keyHeader)
}

func errOverloaded() error {
	return exhaustedf("busy", "the server is at its limit: the call would wait too long for the "+
		"nodes, and was neither sent nor paid for; retry later, or send more rows in each call")
}

// addAbandoned registers the counter of the rows whose callers have left.
func (m *metrics) addAbandoned(models []string) {
	m.abandonedRows = m.factory.NewCounterVec(prometheus.CounterOpts{
		Name: "cerberus_serve_abandoned_rows_total",
		Help: "Paid rows that were answered after their caller had left.",
	}, []string{"model", "stored"})

	for _, model := range models {
		m.abandonedRows.WithLabelValues(model, "false")
		m.abandonedRows.WithLabelValues(model, "true")
	}
}

// reportAbandoned counts the answered rows of a call whose caller has left. Those include the rows
// that the model has refused or withheld, so that the count depends on no score.
func (s *Server) reportAbandoned(c call, rows int64) {
	stored := strconv.FormatBool(c.key != "")
	s.metrics.abandonedRows.WithLabelValues(c.model.Name, stored).Add(float64(rows))
}
