package scoring

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/cmd/internal/safeguard"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/table/job"
	"github.com/cerberus-host/cerberus/cmd/internal/table/output"
	"github.com/cerberus-host/cerberus/cmd/internal/table/parquet"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
)

// fileSink writes to the file of a run.
type fileSink struct{ file *output.File }

func (s fileSink) Add(answers []csvask.Answer) error { return s.file.Append(answers) }

func (s fileSink) Finish(complete bool) error { return s.file.Close(complete) }

// OpenOutput creates the file for the answers, or opens it to continue an earlier run. Finishing
// the sink closes it. The client's identity keys the name of a file in [Options.OutDir].
func (r *Run) OpenOutput(ctx context.Context, c *client.Client) (Sink, error) {
	description, err := r.describe(ctx)
	if err != nil {
		return nil, err
	}

	r.Path = r.options.Out
	if r.options.OutDir != "" {
		r.Path, err = r.pathInDir(c, description)
		if err != nil {
			return nil, err
		}
	}

	r.File, err = output.Open(r.Path, description, r.rowsToCompare)
	if err != nil {
		return nil, err
	}

	r.Earlier = r.File.Progress()
	r.Progress = r.Earlier
	if r.Continues() {
		if err := r.File.Extensible(); err != nil {
			return nil, errors.Join(err, r.File.Close(false))
		}
	}

	return fileSink{r.File}, nil
}

// Continues reports whether earlier runs have written some of the selected rows, but not all.
func (r *Run) Continues() bool {
	return r.Earlier.Rows > 0 && r.Earlier.Rows < r.Selection.Count
}

// WasFinished reports whether earlier runs have left no work in a file of [Options.OutDir].
func (r *Run) WasFinished() bool {
	if r.options.OutDir == "" {
		return false
	}

	corrections, _ := r.File.Corrections()
	return r.Earlier.Rows > 0 && r.Earlier.Rows == r.Selection.Count && corrections == 0
}

// describe returns what a later run must have in common with this one to continue its file.
func (r *Run) describe(ctx context.Context) (output.Run, error) {
	copied, err := r.columnsToCopy()
	if err != nil {
		return output.Run{}, err
	}

	layout, _, err := r.layout(ctx, copied)
	if err != nil {
		return output.Run{}, err
	}
	layout.Unlabeled = len(r.Brain.Manifest().Answer.Labels) == 0

	description := output.Run{
		Brain:   r.Brain.Name(),
		Module:  r.Brain.Module().String(),
		Options: r.options.flags(),
		Input:   display.Plain(r.Table.Name),
		Source:  r.Table.Info,
		Names:   r.Table.Columns,
		Columns: abi.SumDigest(fmt.Appendf(nil, "%q", r.Table.Columns)).String(),
		Layout:  layout,
		Copied:  r.typesOf(copied),

		Required: safeguard.Of(r.options.Checks, r.Brain.Sealed()),
	}
	if r.Brain.Sealed() {
		description.Version = r.Brain.Manifest().Version
	}
	if r.options.Separator != "" {
		description.Separator = rune(r.options.Separator[0])
	}

	return description, nil
}

// columnsToCopy returns the indices of the table's columns that the file repeats.
func (r *Run) columnsToCopy() ([]int, error) {
	if len(r.options.Keep) > 0 || !input.ReadsConversations(r.Brain) {
		return r.Table.ColumnsToCopy(r.options.Keep)
	}

	// The answer to a message is of no use without its text.
	var all []int
	for i := range r.Table.Columns {
		all = append(all, i)
	}
	return all, nil
}

// typesOf returns the types that some columns of the table have in the file.
func (r *Run) typesOf(columns []int) (types []parquet.Column) {
	for _, i := range columns {
		c := parquet.Column{Kind: parquet.Text}
		if r.options.KeepTypes {
			c = r.Table.Schema[i]
		} else if r.Table.Schema != nil {
			c.Kind = r.Table.Schema[i].Kind
		}
		types = append(types, c)
	}
	return types
}

// flags spells the options on which the rows of a file depend. Checkpoints store the text, and the
// names in a directory are derived from it, so it must not change.
func (o Options) flags() string {
	var flags []string
	add := func(name string, values ...string) {
		for _, v := range values {
			if v != "" {
				flags = append(flags, display.ShellQuote("--"+name+"="+v))
			}
		}
	}

	for _, field := range slices.Sorted(maps.Keys(o.Rows.Columns)) {
		add("column", field+"="+o.Rows.Columns[field])
	}
	add("ignore", o.Rows.Ignore...)
	add("keep", o.Keep...)
	add("decimal", o.Rows.Decimal)
	add("encoding", o.Rows.Encoding)
	add("sheet", o.Rows.Sheet)
	add("csv", o.Separator)
	add("row", o.Range)

	if o.Controls != nil { // An output is checked in all rows, or in none.
		flags = append(flags, "--controls")
	}
	if o.KeepTypes {
		flags = append(flags, "--keep-types")
	}
	return strings.Join(flags, " ")
}

// pathInDir creates [Options.OutDir], and returns the file in it that belongs to this input, model
// and options.
func (r *Run) pathInDir(c *client.Client, description output.Run) (string, error) {
	// A repaired input has another name, so the rows before the error would be paid for twice.
	if err := r.Table.Err(); err != nil {
		return "", fmt.Errorf("%w; no row was asked", err)
	}
	if err := atomicfile.MkdirAll(r.options.OutDir, 0o777); err != nil {
		return "", usage.Errorf("--out-dir: %w", err)
	}

	types, err := json.Marshal(description.Copied)
	if err != nil {
		return "", fmt.Errorf("encode the types of the copied columns: %w", err)
	}

	extension := filepath.Ext(r.options.Out)
	options := []string{"out", extension, description.Options}
	for _, name := range description.Names {
		options = append(options, "column="+name)
	}
	options = append(options, string(types))

	spec := job.NewSpec(r.Brain, r.options.Checks, r.Table.Content.Digest(), options...)
	return r.options.findJob(job.KeysOf(c), spec), nil
}

// findJob returns the path of a job's file, which an earlier release may have named otherwise.
func (o Options) findJob(keys job.Keys, spec job.Spec) string {
	pathOf := func(name job.Name) string {
		extension := filepath.Ext(o.Out)
		return filepath.Join(o.OutDir, strings.TrimSuffix(o.Out, extension)+"-"+name.String()+extension)
	}

	path := pathOf(keys.Name(spec))
	earlier, differs := keys.EarlierName(spec)
	if begun, _ := output.Begun(path, spec.Safeguards()); begun || !differs {
		return path
	}
	if _, suitable := output.Begun(pathOf(earlier), spec.Safeguards()); suitable {
		return pathOf(earlier)
	}
	return path
}

// rowsToCompare yields the table from the first selected row on, for [output.Open]. The first
// written rows have only their cells.
func (r *Run) rowsToCompare(written int) iter.Seq2[client.Row, error] {
	return func(yield func(client.Row, error) bool) {
		i := 0
		for row, err := range r.Table.All(r.Selection.First + written) {
			i++
			if (i > r.Selection.First || err != nil) && !yield(row, err) {
				return
			}
		}
	}
}

// Corrections returns the job for the refused rows of the file that have since changed in the
// input, or false if there are none. The job writes its answers to the file.
func (r *Run) Corrections() (gateway.Table, bool) {
	if r.File == nil {
		return gateway.Table{}, false
	}

	count, isCorrected := r.File.Corrections()
	if count == 0 {
		return gateway.Table{}, false
	}

	corrected := r.Selection
	corrected.First = r.File.Progress().Corrected
	corrected.Count = count
	corrected.Journal = r.File.CorrectionsID()
	corrected.JournalDir = r.File.JournalDir()

	corrected.Subset = func(yield func(client.Row, error) bool) {
		i := 0
		left := count
		for row, err := range r.selected() {
			if isCorrected(i) || err != nil {
				left--
				if !yield(row, err) || left == 0 {
					return
				}
			}
			i++
		}
	}

	corrected.OnRows = func(rows []gateway.Row) error {
		err := r.File.Correct(answersOf(rows))
		r.Progress = r.File.Progress()
		return err
	}
	return corrected, true
}
