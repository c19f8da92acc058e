package score

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/quotes"
	"github.com/cerberus-host/cerberus/internal/rows"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
	"github.com/cerberus-host/cerberus/proofs/typed"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

// recordedRowBytesMax bounds a row's request and identifiers, so that the header of its quote is
// within its limits. That must be known before the row is paid for.
const recordedRowBytesMax = 100 << 10

// A recordedRow is the part of a quote that only its call knows.
type recordedRow struct {
	identifiers map[string]string
	// quote is the name of the row's file, once that is written.
	quote string
}

// prepareRecord checks that a model's quotes can be certified, if they are to be recorded.
func (s *Server) prepareRecord(ctx context.Context, m *model) error {
	if s.config.Record == nil {
		return nil
	}

	options := client.SealOptions{Author: m.brain.Seal().Author}
	committed, err := s.config.Gateway.Client().OpenCommitted(ctx, m.ref, options)
	if errors.Is(err, certificate.ErrUncommitted) {
		return fmt.Errorf("%w: --record: the quotes of %s could not be certified: %w", client.ErrUsage,
			m.Name, err)
	}
	if err != nil {
		return err
	}

	m.recordedModule = committed.ModuleFile()
	return nil
}

// noteIdentifiers keeps the identifiers of a row for its quote, and sets the row's Line to its
// index in the call. It refuses a row that no quote could hold.
func (c call) noteIdentifiers(index int, row *client.Row, columns, cells []string) {
	identifiers := make(map[string]string)
	size := len(row.Request)
	for k, cell := range cells {
		if cell != "" && rows.IsIdentifier(columns[k]) {
			identifiers[strings.ToValidUTF8(columns[k], "?")] = strings.ToValidUTF8(cell, "?")
			size += len(columns[k]) + len(cell)
		}
	}

	row.Line = index
	c.recorded[index] = &recordedRow{identifiers: identifiers}
	if size > recordedRowBytesMax && row.Err == nil {
		row.Request = nil
		row.Err = withCode("input", errorf(connect.CodeInvalidArgument, "the row's inputs and "+
			"identifiers exceed the %d KiB that --record keeps", recordedRowBytesMax>>10))
	}
}

// reserveRecord sets room aside for the quotes of some rows, if they are to be recorded.
func (s *Server) reserveRecord(m *model, rows int) (release func(), _ error) {
	if s.config.Record == nil {
		return func() {}, nil
	}

	release, err := s.config.Record.Reserve(rows, m.GarbledBytes)
	return release, recordError(err)
}

// checkRecord returns the error that the record would cause for one row.
func (s *Server) checkRecord(m *model) error {
	release, err := s.reserveRecord(m, 1)
	if err == nil {
		release()
	}
	return err
}

// recordError gives an error of the record its status, and returns any other unchanged.
func recordError(err error) error {
	if errors.Is(err, quotes.ErrUnavailable) {
		return unavailablef(reasonRecord, "%w", err)
	}
	return err
}

// quoteWriter returns [gateway.Caller.OnQuote] for some rows of a call.
func (s *Server) quoteWriter(c call, rows []client.Row) func(int, *client.Quote) error {
	if s.config.Record == nil {
		return nil
	}

	m := c.model
	return func(i int, q *client.Quote) (err error) {
		row := c.recorded[rows[i].Line]
		q.Model = m.Name
		q.Call = c.id
		q.Index = rows[i].Line
		q.Identifiers = row.identifiers

		row.quote, err = s.config.Record.Write(q, m.recordedModule)

		// The loss of a call without failover follows from its costs.
		if err != nil && s.config.Gateway.FailsOver(m.brain, len(rows)) {
			terms, _ := m.terms()
			price, _ := typed.ParseAmount(terms) // The client has checked it.
			s.reportLoss(m, 1, price, "its quote could not be written")
		}
		return err
	}
}

// quoteOf returns the name of an answered row's quote, or "" if quotes are not recorded.
func (c call) quoteOf(row client.Row) string {
	if c.recorded == nil {
		return ""
	}
	return c.recorded[row.Line].quote
}

// checkRecorded refuses stored results without a quote, which a server with a record never serves.
func (s *Server) checkRecorded(results []*scorev1.Result) error {
	unrecorded := func(r *scorev1.Result) bool { return !isRetryable(r) && r.GetQuote() == "" }
	if s.config.Record == nil || !slices.ContainsFunc(results, unrecorded) {
		return nil
	}

	return withCode(keyReused, errorf(connect.CodeInvalidArgument, "a server without --record has "+
		"answered this %s, so there is no quote; use a new one", keyHeader))
}

// quoteNames returns the quote of each result, or nil if none has one.
func quoteNames(results []*scorev1.Result) []string {
	if !slices.ContainsFunc(results, func(r *scorev1.Result) bool { return r.GetQuote() != "" }) {
		return nil
	}

	names := make([]string, len(results))
	for i, r := range results {
		names[i] = r.GetQuote()
	}
	return names
}
