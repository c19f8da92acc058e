package benchfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"
)

// ErrFile is returned when a file of figures would not be accepted: an area without a name
// or rows or that is not complete, or a figure that is there twice.
var ErrFile = errors.New("invalid benchmark file")

// File is what one area measured, a [Row] for each figure.
type File = Table[Row]

// Comparison is what one area measured of engines, an [Operation] for each row.
type Comparison = Table[Operation]

// Savings is what one area measured of the compiler, a [Saving] for each Program.
type Savings = Table[Saving]

// Imports is what one area measured of trained models, an [Import] for each.
type Imports = Table[Import]

// Peers compares FHE libraries, with a [Peer] for each library, operation and ring.
type Peers = Table[Peer]

// Table holds the results of one area of benchmarks. The flag --record writes it as JSON.
type Table[R Kind] struct {
	// Area is one word, unique among the files.
	Area string `json:"area"`
	// Machine describes processor, cores, system and compiler.
	Machine string `json:"machine"`
	// Date is the day of the measurement, UTC, as 2006-01-02.
	Date string `json:"date"`
	Rows []R    `json:"rows"`
	// Figures are single numbers that belong to the area but not to one of its rows.
	Figures []Row `json:"figures,omitempty"`
	// Failure says why rows are missing; empty if none are. Such a file is not recorded.
	Failure string `json:"failure,omitempty"`

	added func(R)
}

// Kind is a kind of rows.
type Kind interface {
	Row | Operation | Saving | Import | Peer
	fmt.Stringer
	// name is unique in a table, cells are what people see of the row.
	name() string
	cells() []string
}

// Row is one measured number.
type Row struct {
	// Figure says what was measured, unique in its file.
	Figure string  `json:"figure"`
	Value  float64 `json:"value"`
	// Unit is that of Value, such as "ms" or "KB".
	Unit string `json:"unit"`
	// Asked is the bound that the project sets itself, such as "<= 5 ms"; empty for none.
	Asked string `json:"asked"`
	// Reference is what the same run measured for comparison, or how; empty for none.
	Reference string `json:"reference"`
}

// Amount is the value with its unit.
func (r Row) Amount() string {
	return strconv.FormatFloat(r.Value, 'g', -1, 64) + " " + r.Unit
}

// String is the figure with its amount.
func (r Row) String() string { return r.Figure + ": " + r.Amount() }

func (r Row) name() string { return r.Figure }

func (r Row) cells() []string { return []string{r.Figure, r.Amount(), r.Asked, r.Reference} }

// New begins the file of an area, measured on this machine at that time.
func New(area string, now time.Time) *File { return begin[Row](area, now) }

// NewComparison does so for an area that compares engines.
func NewComparison(area string, now time.Time) *Comparison { return begin[Operation](area, now) }

// NewSavings does so for the area that measures the compiler.
func NewSavings(area string, now time.Time) *Savings { return begin[Saving](area, now) }

func begin[R Kind](area string, now time.Time) *Table[R] {
	return &Table[R]{Area: area, Machine: machine(), Date: now.UTC().Format(time.DateOnly)}
}

// OnAdd has every row that is added from now on told to a function, nil for none.
func (f *Table[R]) OnAdd(told func(R)) { f.added = told }

// Add adds a row. Numbers are kept to five significant digits: more would be noise.
func (f *Table[R]) Add(r R) {
	switch r := any(&r).(type) {
	case *Row:
		r.Value = rounded(r.Value)
	case *Operation:
		r.NS, r.ReferenceNS, r.Ratio = rounded(r.NS), rounded(r.ReferenceNS), rounded(r.Ratio)
	case *Saving:
		*r = r.rounded()
	case *Import:
		*r = r.rounded()
	case *Peer:
		*r = r.rounded()
	}
	f.Rows = append(f.Rows, r)
	if f.added != nil {
		f.added(r)
	}
}

// AddFigure adds one of [Table.Figures], and rounds its value as [Table.Add] does.
func (f *Table[R]) AddFigure(r Row) {
	r.Value = rounded(r.Value)
	f.Figures = append(f.Figures, r)
}

// rounded keeps five significant digits.
func rounded(x float64) float64 {
	v, err := strconv.ParseFloat(strconv.FormatFloat(x, 'g', 5, 64), 64)
	if err != nil {
		return x
	}
	return v
}

// Check returns [ErrFile] unless the file can be recorded.
func (f *Table[R]) Check() error {
	if f.Area == "" || len(f.Rows) == 0 {
		return fmt.Errorf("%w: area %q has %d rows", ErrFile, f.Area, len(f.Rows))
	}
	if f.Failure != "" {
		return fmt.Errorf("%w: area %s is incomplete: %s", ErrFile, f.Area, f.Failure)
	}
	seen := make(map[string]bool, len(f.Rows))
	for _, r := range f.Rows {
		if r.name() == "" || seen[r.name()] {
			return fmt.Errorf("%w: figure %q of area %s is unnamed or a duplicate", ErrFile,
				r.name(), f.Area)
		}
		seen[r.name()] = true
	}
	return nil
}

// Print writes the rows as a table for people.
func (f *Table[R]) Print(w io.Writer) error {
	if _, err := fmt.Fprintf(w, "\n%s (%s, %s)\n", f.Area, f.Machine, f.Date); err != nil {
		return fmt.Errorf("print figures: %w", err)
	}
	if err := errors.Join(printRows(w, f.Rows), printRows(w, f.Figures)); err != nil {
		return fmt.Errorf("print figures: %w", err)
	}
	if f.Failure == "" {
		return nil
	}
	if _, err := fmt.Fprintf(w, "  not complete: %s\n", f.Failure); err != nil {
		return fmt.Errorf("print figures: %w", err)
	}
	return nil
}

func printRows[R Kind](w io.Writer, rows []R) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, r := range rows {
		if _, err := fmt.Fprintf(table, "  %s\n", strings.Join(r.cells(), "\t")); err != nil {
			return err
		}
	}
	return table.Flush()
}

// Write records the file, whose folder must be there.
func (f *Table[R]) Write(path string) error {
	if err := f.Check(); err != nil {
		return fmt.Errorf("record figures: %w", err)
	}
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetIndent("", "  ")
	encoder.SetEscapeHTML(false) // people read "<= 5 ms" in the file, too
	if err := encoder.Encode(f); err != nil {
		return fmt.Errorf("record figures: %w", err)
	}
	if err := os.WriteFile(path, b.Bytes(), 0o644); err != nil { //nolint:gosec // a document
		return fmt.Errorf("record figures: %w", err)
	}
	return nil
}

// machine describes where the figures were measured.
func machine() string {
	model := "unknown processor"
	if b, err := os.ReadFile("/proc/cpuinfo"); err == nil {
		for line := range strings.SplitSeq(string(b), "\n") {
			name, value, ok := strings.Cut(line, ":")
			if ok && strings.TrimSpace(name) == "model name" {
				model = strings.TrimSpace(value)
				break
			}
		}
	}
	return fmt.Sprintf("%s, %d cores, %s/%s, %s", model, runtime.NumCPU(), runtime.GOOS,
		runtime.GOARCH, runtime.Version())
}
