package audit

import (
	"context"
	"slices"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
)

// SelectSample selects up to n random rows for a challenge.
func (t *Table) SelectSample(ctx context.Context, n int) (client.Selection, error) {
	numbers, err := t.sample(ctx, n)
	if err != nil {
		return client.Selection{}, err
	}

	s, err := t.Select(numbers)
	s.Sampled = true
	return s, err
}

// SelectAll selects every row that a sample could have.
func (t *Table) SelectAll(ctx context.Context) (client.Selection, error) {
	// One row more than the limit reveals a table that is too long.
	numbers, err := t.sample(ctx, certificate.RowsMax+1)
	if err != nil {
		return client.Selection{}, err
	}
	return t.Select(numbers)
}

// Select selects the rows with some numbers, which may be in any order and may repeat.
func (t *Table) Select(numbers []int) (client.Selection, error) {
	numbers = slices.Compact(slices.Sorted(slices.Values(numbers)))
	if len(numbers) == 0 || len(numbers) > certificate.RowsMax {
		return client.Selection{}, usage.Errorf(
			"a request has 1 to %d rows; select them with --sample or --row", certificate.RowsMax)
	}
	return client.Selection{TableRows: t.Rows.Len(), Rows: numbers}, nil
}
