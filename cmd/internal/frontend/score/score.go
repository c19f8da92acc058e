package score

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/host/hostcall"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

// A call is a request of either protocol.
type call struct {
	// id is also in the response and in the log.
	id    string
	model *model
	// table returns the rows.
	table func() (input, error)
	// count is the number of rows if that is known before they are read, and otherwise 0.
	count int
	// key is the idempotency key, or empty.
	key string
	// apiKey is the caller's, to which its proofs are bound. Without it, results have no token.
	apiKey string
	// strict refuses the whole call for an invalid row or an absent column.
	why, strict bool
	// header is that of the response.
	header http.Header
	// recorded has each row by its index. It is nil unless the server records quotes.
	recorded map[int]*recordedRow
}

// Score implements the method of ScoreService.
func (s *Server) Score(
	ctx context.Context, req *scorev1.ScoreRequest,
) (*scorev1.ScoreResponse, error) {
	m, err := s.find(req.GetModel())
	if err != nil {
		return nil, err
	}
	c := call{model: m, why: req.GetWhy(), table: func() (input, error) {
		rows, err := objectsOf(req)
		req.Rows = nil // They are large, and the call may wait long.
		return input{rows, unknownFields(req)}, err
	}}
	c.count = len(req.GetRows())
	c.header = make(http.Header)
	if info, ok := connect.CallInfoForHandlerContext(ctx); ok {
		c.key = idempotencyKey(info.RequestHeader())
		c.apiKey = apiKeyOf(info)
		c.header = info.ResponseHeader()
	}
	results, err := s.score(ctx, c)
	if err != nil && (!slices.ContainsFunc(results, m.hasEffect) || s.isRefusal(m, results, err)) {
		return nil, statusOf(err)
	}
	return &scorev1.ScoreResponse{Results: results}, nil
}

func isInvalid(r client.Row) bool { return r.Err != nil }

func isAnswer(r *scorev1.Result) bool { return r.GetError() == nil }

func isRetryable(r *scorev1.Result) bool { return r.GetError().GetRetryable() }

// hasEffect reports whether a result must be returned although other rows have failed. A vendor can
// have chosen rows withheld or refused. If that changed the status, a proxy's retry would reveal
// them, so with garbled rows every final result counts.
func (m *model) hasEffect(r *scorev1.Result) bool {
	if m.GarbledBytes > 0 && !isRetryable(r) {
		return true
	}
	return isAnswer(r) || r.GetPrice() != "" || r.GetError().GetCode() == client.ProblemWithheld
}

// isRefusal reports whether the vendor has refused a whole call with failover. Such a call brings
// its voucher along, so its rows can have a price. They are reported as a loss instead, and the
// caller gets the same status as without failover.
func (s *Server) isRefusal(m *model, results []*scorev1.Result, err error) bool {
	e := statusOf(err)
	refused := e.Code() == connect.CodeFailedPrecondition || e.Meta().Get(codeHeader) == quotaUsedUp
	finished := slices.ContainsFunc(results, func(r *scorev1.Result) bool {
		return !isRetryable(r) && m.hasEffect(r)
	})
	return refused && !finished && s.config.Gateway.FailsOver(m.brain, len(results))
}

// score answers a call. With an error, the results are nil, or mark the rows that it applies to as
// retryable. If a strict call has invalid rows, only those have a result.
func (s *Server) score(ctx context.Context, c call) (results []*scorev1.Result, err error) {
	began := s.config.Now()
	c.id = idOf(ctx)

	var rows []client.Row
	var valid []int
	defer func() {
		outcome := err
		if len(valid) < len(rows) && (c.strict || err == nil && valid == nil) {
			code := codeOf(rows[slices.IndexFunc(rows, isInvalid)].Err)
			outcome = withCode(code, errorf(connect.CodeInvalidArgument, "the rows are invalid"))
		}
		s.metrics.observe(c.model, s.config.Now().Sub(began), outcome)
		recordOutcome(ctx, c.model, len(rows), outcome)
	}()

	if s.config.Record != nil {
		c.recorded = make(map[int]*recordedRow)
	}
	rows, err = s.read(ctx, c)
	if err != nil {
		return nil, err
	}
	c.table = nil // It holds the body, which counts against the limits only until the response.

	results = make([]*scorev1.Result, len(rows))
	for i, row := range rows {
		if row.Err != nil {
			results[i] = &scorev1.Result{Error: rowError(row.Err, false)}
		} else {
			valid = append(valid, i)
		}
	}
	s.metrics.invalidRows.WithLabelValues(c.model.Name).Add(float64(len(rows) - len(valid)))
	if c.strict && len(valid) < len(rows) {
		i := slices.IndexFunc(rows, isInvalid)
		return results, errRow(i, results[i])
	}

	// A retry may differ in the values that are not used, so their notices must not be stored.
	notices := make([][]string, len(rows))
	for i := range rows {
		notices[i] = rows[i].Notices
		rows[i].Notices = nil
	}

	replayed := false
	answers, err := s.detach(ctx, len(rows), func() (answers []*scorev1.Result, err error) {
		if c.key == "" {
			return s.answer(ctx, c, pick(rows, valid))
		}
		answers, replayed, err = s.answerOnce(ctx, c, requestDigest(c.why, rows), pick(rows, valid))
		if unrecorded := s.checkRecorded(answers); unrecorded != nil {
			return nil, unrecorded
		}
		return answers, err
	})
	if answers == nil {
		return nil, err
	}

	for k, i := range valid {
		results[i] = answers[k]
	}
	for i, result := range results {
		result.Notices = slices.Concat(notices[i], result.GetNotices())
	}

	setProtocols(c.header, results)
	if replayed {
		c.header.Set(replayedHeader, "true")
	}
	return results, err
}

// pick returns the rows with some indices.
func pick(rows []client.Row, indices []int) []client.Row {
	picked := make([]client.Row, len(indices))
	for k, i := range indices {
		picked[k] = rows[i]
	}
	return picked
}

// detach runs work on some rows, and waits for it until ctx ends. The rows count as in progress
// until the work is done, so callers that leave cannot pile it up, and a shutdown waits for it.
func (s *Server) detach(
	ctx context.Context, rows int, work func() ([]*scorev1.Result, error),
) ([]*scorev1.Result, error) {
	if !s.rows.TryAcquire(int64(rows)) {
		return nil, errBusy()
	}

	var results []*scorev1.Result
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer s.rows.Release(int64(rows))
		results, err = work()
	}()

	select {
	case <-done:
		if err == nil || ctx.Err() == nil {
			return results, err
		}
	case <-ctx.Done():
	}
	return nil, errEnded(ctx)
}

// answer returns a result for each of some valid rows. An error applies to the retryable ones.
func (s *Server) answer(ctx context.Context, c call, rows []client.Row) ([]*scorev1.Result, error) {
	answers, err := s.ask(ctx, c, rows)

	results := make([]*scorev1.Result, len(rows))
	for i, row := range rows {
		switch {
		case answers == nil || errors.Is(answers[i].Err, client.ErrNotAsked):
			results[i] = &scorev1.Result{Error: rowError(err, true)}
		case answers[i].Err != nil:
			results[i] = &scorev1.Result{Error: rowError(answers[i].Err, false)}
		default:
			results[i] = c.result(s.work(), answers[i])
			results[i].ProofToken = s.proofToken(c.apiKey, answers[i].Result)
			results[i].ProofUntil = proofUntil(results[i].GetProofToken(), answers[i].Result)
		}
		if answers != nil {
			results[i].Price = answers[i].Cost.Price
		}
		if !isRetryable(results[i]) {
			results[i].Quote = c.quoteOf(row)
		}
	}
	return results, err
}

// ask is [Server.enqueue] within the quota.
//
//nolint:contextcheck // Other calls share the refreshed quota.
func (s *Server) ask(ctx context.Context, c call, rows []client.Row) ([]client.RowAnswer, error) {
	m := c.model
	n, asked := int64(len(rows)), int64(0)
	if n == 0 {
		return nil, nil
	}
	if m.take(n) != nil {
		s.refresh(s.work(), m, time.Second) // The author may have sold more.
		if err := m.take(n); err != nil {
			s.logFailure(m, "a call failed", err)
			return nil, err
		}
	}
	if ctx.Err() != nil { // An idle queue would send the rows at once.
		m.finish(n, 0)
		return nil, errEnded(ctx)
	}

	answers, err := s.enqueue(ctx, c, rows)
	notePayments(ctx, answers)
	for _, a := range answers {
		s.metrics.cost.WithLabelValues(m.Name).Add(units(a.Cost.Price))
		if !errors.Is(a.Err, client.ErrNotAsked) {
			asked++
		}
	}
	s.metrics.rows.WithLabelValues(m.Name).Add(float64(asked))
	if ctx.Err() != nil {
		s.reportAbandoned(c, asked)
	}
	if m.Sealed && !s.config.Gateway.FailsOver(m.brain, len(rows)) {
		s.reportLossesOf(m, answers)
	}

	m.finish(n, asked)
	if err != nil {
		s.logFailure(m, "a call failed", err)
	}
	return answers, err
}

func rowError(err error, retryable bool) *scorev1.RowError {
	e := statusOf(err)
	return &scorev1.RowError{
		Code: e.Meta().Get(codeHeader), Message: strings.ToValidUTF8(e.Message(), "?"),
		Retryable: retryable,
	}
}

func (m *model) clientOnly(parts *about.ClientOnly) *scorev1.ClientOnly {
	if parts == nil {
		return nil
	}

	scores := hostcall.FlatNames(parts.Numbers, m.Lengths)
	return &scorev1.ClientOnly{Scores: scores, Label: parts.Label}
}

// result converts the answer to a row.
func (c call) result(ctx context.Context, row client.RowAnswer) *scorev1.Result {
	r := row.Result
	out := &scorev1.Result{
		Label:   cmp.Or(r.Answer.Label, r.Answer.Text),
		Notices: r.Notices, Version: r.Version, Module: r.Module.String(),
		Check: gateway.ProofOf(r.Attestation).State, RenewsKeys: c.model.RenewsKeys, Protocol: r.Protocol,
		ClientOnly: c.model.clientOnly(r.ClientOnly),
	}
	if !c.model.Sealed {
		out.Task = r.Task
	}
	out.Scores, out.StatedErrors = scoresOf(r)
	if p := r.Precision; p != nil {
		out.Fidelity = p.Model
		out.LabelSettled = p.Label == client.LabelSettled
	}
	if r.NotGiven != nil {
		out.Missing = r.NotGiven.Names
	}
	if !c.why {
		return out
	}
	a := gateway.NewAnswer(c.model.brain, r, "")
	if a.Explain(ctx, row.Row.Request); a.Why == nil {
		out.Notices = append(out.Notices, "no reasons: "+a.WhyError)
		return out
	} else if a.Why.Refused > 0 {
		out.Notices = append(out.Notices, "the reasons are unreliable: the model refused similar rows")
	}
	out.Why = &scorev1.Explanation{Target: a.Why.Target, Scale: a.Why.Scale, Main: a.Why.Main}
	for _, r := range a.Why.Reasons {
		out.Why.Reasons = append(out.Why.Reasons,
			&scorev1.Reason{Input: r.Input, Word: r.Word, Effect: r.Effect, Error: r.Error})
	}
	return out
}
