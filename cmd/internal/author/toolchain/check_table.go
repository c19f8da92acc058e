package toolchain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
	"github.com/cerberus-host/cerberus/internal/stated"
)

const (
	// A report has up to failuresMax rows, and its text shows failuresShown.
	failuresMax, failuresShown = 1000, 10
	// floatTolerance is the relative error that 32-bit floats and fixed-point weights may cause.
	floatTolerance = 1e-5
)

// A CheckedTable is the result of running a table without encryption.
type CheckedTable struct {
	// Column has the expected answers. It is empty if nothing was compared.
	Column string `json:"column,omitempty"`
	Rows   int    `json:"rows"`
	Failed int    `json:"failed"`
	// Refused counts the rows that had no expected answer, and rightly got none.
	Refused int `json:"refused"`
	// Open counts the rows whose label the error of encryption could change, and OpenLines has the
	// lines of the first ones. They pass if their label is right without encryption.
	Open      int   `json:"open"`
	OpenLines []int `json:"open_lines,omitempty"`
	// LargestError is nil unless numbers were compared.
	LargestError *float64 `json:"largest_error,omitempty"`
	// Unassigned are the inputs without a column.
	Unassigned []string    `json:"unassigned,omitempty"`
	Failures   []FailedRow `json:"failures"`

	manifest  *abi.Manifest
	texts     *about.Section
	tolerance func(expected, statedError float64) float64
}

// A FailedRow has a wrong answer or none, or could have none under encryption.
type FailedRow struct {
	Line    int    `json:"line"`
	Problem string `json:"problem"`
	Log     string `json:"log,omitempty"`
}

// runTable adds the table of the options to the report.
func (c *checker) runTable(ctx context.Context) error {
	t := &CheckedTable{manifest: c.report.manifest, texts: c.texts, Failures: []FailedRow{}}
	if t.manifest.IsLanguage() {
		return errors.New("a language Brain has no rows; try one text with --request")
	}
	list, column, err := t.read(c.options, c.report.sampledNumbers())
	if err != nil {
		return err
	}
	c.report.Warnings = append(c.report.Warnings, list.Warnings...)
	for i, row := range list.Rows {
		c.options.Progress(fmt.Sprintf("row %d of %d", i+1, t.Rows))
		s, err := new(Sample), row.Err
		if err == nil {
			err = c.answerDocument(ctx, row.Request, s)
		}
		if err := c.replay.failure(); err != nil {
			return fmt.Errorf("line %d: %w", row.Line, err)
		}
		if c.options.OnRow != nil {
			c.options.OnRow(row.Line, row.Request, s)
		}
		if s.LabelOpen {
			t.Open++
			if t.Open <= failuresMax {
				t.OpenLines = append(t.OpenLines, row.Line)
			}
		}
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case column < 0:
		case column < len(row.Cells) && strings.TrimSpace(row.Cells[column]) != "":
			if err == nil {
				err = t.compare(s, row.Label)
			}
		case err == nil:
			err = fmt.Errorf("the row was answered, but its empty %s expects a refusal", t.Column)
		case !s.faulty:
			err, t.Refused = nil, t.Refused+1
		}
		if err != nil {
			if t.Failed++; t.Failed <= failuresMax {
				t.Failures = append(t.Failures, FailedRow{row.Line, err.Error(), s.Log})
			}
		}
	}
	c.report.Table = t
	if path := newerSource(filepath.Dir(c.options.Data), c.options.Module); path != "" {
		c.report.Warnings = append(c.report.Warnings, path+" is newer than the module; build it again")
	}
	return nil
}

// newerSource returns a file of a template in dir that was changed after a module, or "".
func newerSource(dir, module string) string {
	built, missing := os.Stat(module)
	code := languageOf(dir).MainFile()
	for _, name := range []string{"rules.json", "model.bin", ManifestFile, code} {
		path := filepath.Join(dir, name)
		info, err := os.Stat(path)
		if cmp.Or(missing, err) == nil && info.ModTime().After(built.ModTime()) {
			return path
		}
	}
	return ""
}

// read returns the rows, and the index of the column with the expected answers or -1. By default
// that is named "label", or like a number of the answer in the manifest or in sampled.
func (t *CheckedTable) read(
	o CheckOptions, sampled []string,
) (_ *rows.List, column int, _ error) {
	raw, err := readBounded(o.Data, ingest.TableBytesMax)
	if err != nil {
		return nil, 0, err
	}
	options := rows.Options{Label: o.Label, BlankLabels: true, Decimal: o.Decimal}
	header, err := rows.ReadHeader(raw, t.manifest, t.texts, options)
	if err != nil {
		return nil, 0, err
	}
	for _, name := range slices.Concat([]string{"label"}, t.manifest.Answer.Numbers, sampled) {
		if slices.ContainsFunc(header.Columns, func(c rows.Column) bool {
			return c.Field == "" && ingest.SameColumn(c.Name, name)
		}) {
			options.Label = cmp.Or(options.Label, name)
		}
	}
	list, err := rows.Read(raw, t.manifest, t.texts, options)
	if err != nil {
		return nil, 0, err
	}
	column = slices.IndexFunc(list.Columns, func(name string) bool {
		return list.Labelled && ingest.SameColumn(name, options.Label)
	})
	if column < 0 && o.Label != "none" && !o.LabelOptional {
		return nil, 0, fmt.Errorf("--label must name the column of expected answers, or be none; the "+
			"columns are %s", ingest.List(list.Columns))
	}
	if column < 0 && o.LabelOptional {
		if err := refuseUnreadColumns(header.Columns); err != nil {
			return nil, 0, err
		}
	}
	if t.Rows, t.Unassigned = len(list.Rows), list.Unassigned; column >= 0 {
		t.Column = options.Label
	}
	if t.tolerance = defaultTolerance(list.Rows, column); o.Tolerance != nil {
		t.tolerance = func(_, _ float64) float64 { return *o.Tolerance }
	}
	return list, column, nil
}

// refuseUnreadColumns refuses a column that is neither an input nor an identifier. In a table
// without expected answers, it probably holds them under a name that the Brain no longer answers.
func refuseUnreadColumns(columns []rows.Column) error {
	for _, c := range columns {
		if c.Field == "" && c.Name != "" && !rows.IsIdentifier(c.Name) {
			return fmt.Errorf("the column %.80q is neither an input nor an answer; if it has the expected "+
				`answers, name it "label" or like a number of the answer, and otherwise remove it`, c.Name)
		}
	}
	return nil
}

// writtenDecimals matches the decimals in a cell, including the zeros at their end.
var writtenDecimals = regexp.MustCompile(`[.,](\d+)\D*$`)

// defaultTolerance allows for the rounding of the expected numbers to their last decimal, and for
// [floatTolerance] of each one or of their median.
func defaultTolerance(list []rows.Row, column int) func(expected, statedError float64) float64 {
	sizes, decimals := []float64{0}, 0
	for _, row := range list {
		if column < 0 {
			break
		}

		before := len(sizes)
		for _, v := range expectedNumbers(row.Label) {
			_, fraction, _ := strings.Cut(strconv.FormatFloat(v, 'f', -1, 64), ".")
			sizes, decimals = append(sizes, math.Abs(v)), max(decimals, len(fraction))
		}
		if m := writtenDecimals.FindStringSubmatch(row.Cells[column]); m != nil && len(sizes) > before {
			decimals = max(decimals, len(m[1]))
		}
	}
	slices.Sort(sizes)
	return func(v, statedError float64) float64 {
		rounding := math.Pow10(-decimals)/2 + floatTolerance*max(math.Abs(v), sizes[len(sizes)/2])
		return rounding + statedError
	}
}

// expectedNumbers returns the number or the array in a cell, or nil.
func expectedNumbers(cell string) []float64 {
	if v, err := strconv.ParseFloat(cell, 64); err == nil {
		return []float64{v}
	}
	if elements, fault := ingest.Array(cell); fault == nil {
		return elements
	}
	return nil
}

// compare compares a cell with the number that its column names. Without one it takes the answer's
// label or text, or else its first number.
//
// If the Brain states its error against the exact formula, the cell holds that formula's answer. A
// number may then differ by its stated error too, and an open label may differ.
func (t *CheckedTable) compare(s *Sample, cell string) error {
	a := s.Answer
	name, text := "", a.Label+a.Text
	if names := t.manifest.Answer.Numbers; text == "" && len(names) > 0 {
		name = names[0]
	}
	for _, candidate := range answerNames(*a) {
		if ingest.SameColumn(candidate, t.Column) {
			name = candidate
		}
	}
	if got := a.Vector(name); got != nil {
		return t.compareVector(name, got, cell, s.Errors[name])
	}

	got, numeric := a.Get(name)
	if !numeric {
		mayDiffer := s.LabelOpen && stated.AgainstFormula(t.manifest)
		if want, known := rows.Label(cell, t.manifest, t.texts); !known || want != text && !mayDiffer {
			return fmt.Errorf("the answer is %.80q, expected %.80q", text, cell)
		}
		return nil
	}
	want, err := ingest.Number(cell, '.')
	if err != nil {
		return fmt.Errorf("the expected %s: %w", name, err)
	}
	return t.compareNumber(name, got, want, s.Errors[hostcall.Stem(*a, name)])
}

// answerNames returns the names of an answer's numbers, of its vectors, and of their elements.
func answerNames(a hostcall.Answer) (names []string) {
	for _, n := range a.Flat() {
		names = append(names, n.Name)
	}
	for _, v := range a.Vectors {
		names = append(names, v.Name)
	}
	return names
}

// compareVector compares a vector with a cell that holds an array, as one of a request does.
func (t *CheckedTable) compareVector(
	name string, got []float64, cell string, statedError float64,
) error {
	want, fault := ingest.Array(cell)
	if fault != nil {
		return errors.New("the expected " + fault.For(name))
	}
	if len(want) != len(got) {
		return fmt.Errorf("%s has %d elements, expected %d", name, len(got), len(want))
	}

	var first error
	for i := range got {
		err := t.compareNumber(fmt.Sprintf("%s[%d]", name, i), got[i], want[i], statedError)
		first = cmp.Or(first, err)
	}
	return first
}

func (t *CheckedTable) compareNumber(name string, got, want, statedError float64) error {
	off := min(math.Abs(got-want), math.MaxFloat64)
	if t.LargestError == nil || off > *t.LargestError {
		t.LargestError = &off
	}
	if allowed := t.tolerance(want, statedError); off > allowed {
		return fmt.Errorf("%s is %.9g, expected %.9g ± %.2g", name, got, want, allowed)
	}
	return nil
}

func (t *CheckedTable) write(b *strings.Builder) {
	fmt.Fprintf(b, "\ntable      %d of %d rows pass", t.Rows-t.Failed, t.Rows)
	if t.Refused > 0 {
		fmt.Fprintf(b, ", %d of them refused as expected", t.Refused)
	}
	if t.Column == "" {
		b.WriteString("; no answer was compared")
	} else if t.LargestError != nil {
		fmt.Fprintf(b, "; the largest difference from %s is %.2g", t.Column, *t.LargestError)
	}
	if t.Open > 0 {
		fmt.Fprintf(b, "; %s could change the label in %d of the rows", labelDoubt(t.manifest), t.Open)
	}
	b.WriteByte('\n')

	for _, line := range t.OpenLines[:min(t.Open, failuresShown)] {
		writeLines(b, fmt.Sprint("line ", line), "the label is open")
	}
	if len(t.Unassigned) > 0 {
		writeLines(b, "no column", ingest.List(t.Unassigned))
	}
	for _, f := range t.Failures[:min(t.Failed, failuresShown)] {
		writeLines(b, fmt.Sprint("line ", f.Line), f.Problem)
		writeLines(b, "  log", f.Log)
	}
	if t.Failed > failuresShown {
		fmt.Fprintf(b, "and %d more; --json lists up to %d\n", t.Failed-failuresShown, failuresMax)
	}
}
