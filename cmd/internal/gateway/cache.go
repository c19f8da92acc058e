package gateway

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/table/job"
)

// A Cache is a directory that keeps the results of tables, encrypted to the client's identity.
type Cache struct {
	Dir string
	// OnWait is called if another call is asking about the same table, and this one waits for it.
	OnWait func()
}

// A CachedSheet is the result of a table, whose first rows may come from a [Cache]. Rows and
// Refused cover all rows, while the other totals of the Sheet cover only those that were asked.
type CachedSheet struct {
	*Sheet

	// Rows has the JSON of each [Row].
	Rows []json.RawMessage `json:"rows"`
	// Cached is the number of rows that were read from the cache, and cost nothing.
	Cached int `json:"cached"`
}

// CachedRows is [Gateway.Rows] for a table with Data, and without callbacks for its rows. It asks
// only about the rows that no earlier call with the same data, model and options has stored.
func (g *Gateway) CachedRows(ctx context.Context, t Table, cache Cache) (*CachedSheet, error) {
	if t.Strict {
		return nil, fmt.Errorf("%w: a table with a cache cannot be strict; check its rows for errors",
			client.ErrUsage)
	}
	b, err := g.openModule(ctx, t.Name, t.Module)
	if err != nil {
		return nil, err
	}
	t.Module = b.Module().String()
	t.Language = cmp.Or(t.Language, g.options.Language)

	spec := job.NewSpec(b, g.options.Open, abi.SumDigest(t.Data), t.cacheOptions()...)
	keys := job.KeysOf(g.client)
	entry, warning, err := keys.OpenJob(ctx, cache.Dir, spec, cache.OnWait)
	if damaged, ok := errors.AsType[*job.DamagedError](err); ok {
		return nil, &Error{
			Kind: KindFailure, Code: CodeCacheDamaged, Text: damaged.Error(), causes: []error{err},
			Values: map[string]string{"file": damaged.Path},
		}
	}
	if err != nil {
		return nil, err
	}
	defer entry.Close()

	if !b.Sealed() && spec.Safeguards().Checks() && slices.ContainsFunc(entry.Rows, isUnchecked) {
		warning = "an earlier release has answered some of these rows without a proof or a rerun; " +
			"to ask all rows again, remove " + keys.Name(spec).String() + ".* from " + cache.Dir
	}

	result := &CachedSheet{Cached: len(entry.Rows)}
	if !entry.Finished() {
		result.Sheet, err = g.completeEntry(ctx, b, t, entry)
	}
	if result.Sheet == nil {
		if result.Cached == 0 {
			return nil, err
		}
		result.Sheet = &Sheet{NotFor: NotFor(b, t.Language)}
	}
	if warning != "" {
		result.Warnings = append(result.Warnings, warning)
	}
	result.Rows = append([]json.RawMessage{}, entry.Rows...)
	result.Refused = entry.Refused
	return result, err
}

// isUnchecked reports whether a stored [Row] has an answer that was not checked.
func isUnchecked(stored json.RawMessage) bool {
	var row struct {
		Proof Proof `json:"proof"`
	}
	return json.Unmarshal(stored, &row) == nil && row.Proof.State == ProofNone
}

// openModule returns the Brain with the given module, or else the current version. A Brain that is
// already open may be outdated, and no node would notice that while its answers come from a cache.
func (g *Gateway) openModule(
	ctx context.Context, name, module string,
) (brain *client.Brain, err error) {
	if module == "" {
		return g.Current(ctx, name)
	}

	err = g.withBrain(ctx, name, module, func(b *client.Brain) (bool, error) {
		brain = b
		return false, nil
	})
	return brain, err
}

// cacheOptions returns the [job.Spec.Options] of a table.
func (t *Table) cacheOptions() []string {
	o := t.Options
	options := []string{
		"rows", "language=" + t.Language, "decimal=" + o.Decimal,
		fmt.Sprintf("controls=%t", t.Controls != nil),
	}
	for _, field := range slices.Sorted(maps.Keys(o.Columns)) {
		options = append(options, "field="+field, "column="+o.Columns[field])
	}
	for _, column := range o.Ignore {
		options = append(options, "ignore="+column)
	}
	return options
}

// completeEntry asks about the rows that an entry lacks, and stores them as they arrive. The Sheet
// is nil if nothing was asked.
func (g *Gateway) completeEntry(
	ctx context.Context, b *client.Brain, t Table, entry *job.Entry,
) (sheet *Sheet, err error) {
	if t.Read, err = t.read(ctx, b); err != nil {
		return nil, err
	}
	t.First = len(entry.Rows)
	t.Count = t.Read.Len() - t.First
	t.Journal, t.JournalDir = entry.Journal()
	entry.RowBytes = job.RowBytes(b.Manifest().Answer, len(b.ReasonGroups()))

	t.OnRows = func(rows []Row) error {
		var group job.Result
		for _, row := range rows {
			row.Index += t.First
			text, err := json.Marshal(row)
			if err != nil {
				return fmt.Errorf("encode the row with index %d: %w", row.Index, err)
			}

			group.Rows = append(group.Rows, text)
			if row.Result == nil {
				group.Refused++
			}
		}
		return entry.Append(group)
	}

	if t.Count > 0 {
		if sheet, err = g.Rows(ctx, t); err != nil {
			return sheet, err
		}
	}
	return sheet, entry.Finish()
}
