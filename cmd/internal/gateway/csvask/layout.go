package csvask

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

// A Layout is the columns of a result: "line", some of the table's columns, "answer", the answer's
// numbers, and the columns that describe the answer.
type Layout struct {
	// Numbers names the answer's numbers. Any other is written among the notices.
	Numbers []string
	// Lengths has the length of those among Numbers that are vectors. Each element has a column.
	Lengths map[string]int
	// Unlabeled omits "answer". The others add "not given", "notices" and "stated error".
	Unlabeled, NotGiven, Notices, Bounded bool
	// EachBounded adds "stated error of NAME" for each of several numbers, which can differ in their
	// units. The column "stated error" has only the largest.
	EachBounded bool
	// Versioned adds "version" and "module", which identify the model of an answer.
	Versioned bool
	// Reasons adds "reason 1" to "reason 4".
	Reasons bool
	// Verbatim copies the texts of [client.Row.Verbatim].
	Verbatim bool

	// copied has the indices of the table's columns, and names their names.
	copied []int
	names  []string
}

// NewLayout returns a layout that copies the columns with the given indices, or all if those are
// nil.
func NewLayout(columns []string, copied []int) Layout {
	l := Layout{copied: copied}
	for i := 0; copied == nil && i < len(columns); i++ {
		l.copied = append(l.copied, i)
	}
	for _, i := range l.copied {
		l.names = append(l.names, columns[i])
	}
	return l
}

// pick returns the values of the optional columns that the layout has.
func (l *Layout) pick(notGiven, notices, bounded, version, module string) (list []string) {
	for i, has := range []bool{l.NotGiven, l.Notices, l.Bounded, l.Versioned, l.Versioned} {
		if has {
			list = append(list, []string{notGiven, notices, bounded, version, module}[i])
		}
	}
	return list
}

// NamesVersion reports whether the answers of a Brain have the columns of [Layout.Versioned] in
// every kind of output. Programs expect those of a model with the default version to end without
// them.
func NamesVersion(sealed bool, version string) bool { return sealed && version != VersionDefault }

// VersionDefault is the version of an imported model whose author names none.
const VersionDefault = "1.0.0"

// label returns the value of the column "answer", if the layout has it.
func (l *Layout) label(value string) []string {
	if l.Unlabeled {
		return nil
	}
	return []string{value}
}

func (l *Layout) trailing() []string {
	optional := l.pick("not given", "notices", "stated error", "version", "module")
	names := l.reasons(nil)
	for i := range names {
		names[i] = ReasonColumn(i)
	}
	each := l.eachError(func(name string) string { return "stated error of " + name })
	return slices.Concat(names, []string{"attestation", "refused"}, optional, each)
}

// AttestationColumn returns the index of the column "attestation" in [Layout.Names].
func (l *Layout) AttestationColumn() int {
	trailing := l.trailing()
	return len(l.Names()) - len(trailing) + slices.Index(trailing, "attestation")
}

// eachError returns the cells of [Layout.EachBounded], which are the last ones.
func (l *Layout) eachError(cell func(number string) string) (cells []string) {
	for _, name := range l.Numbers {
		if l.EachBounded && len(l.Numbers) > 1 {
			cells = append(cells, cell(name))
		}
	}
	return cells
}

// reasons returns the cells of the main reasons, if the layout has them. e may be nil.
func (l *Layout) reasons(e *client.Explanation) (cells []string) {
	if l.Reasons {
		cells = make([]string, client.MainReasonsMax)
	}
	if e != nil {
		copy(cells, e.Main)
	}
	return cells
}

// numberColumns returns the names of the columns for the numbers and the elements.
func (l *Layout) numberColumns() []string { return hostcall.FlatNames(l.Numbers, l.Lengths) }

// width returns the number of those columns.
func (l *Layout) width() (columns int) {
	for _, name := range l.Numbers {
		columns += max(1, l.Lengths[name])
	}
	return columns
}

// Names returns the distinct names of the columns.
func (l *Layout) Names() []string {
	return distinct(l.names, l.label("answer"), l.numberColumns(), l.trailing())
}

// Numeric reports for each column whether it has numbers of the answer.
func (l *Layout) Numeric() []bool {
	numeric := slices.Concat(make([]bool, 1+len(l.copied)+len(l.label(""))),
		slices.Repeat([]bool{true}, l.width()), make([]bool, len(l.trailing())))
	if l.Bounded {
		numeric[len(numeric)-len(l.trailing())+slices.Index(l.trailing(), "stated error")] = true
	}
	for i := range l.eachError(Cell) {
		numeric[len(numeric)-1-i] = true
	}
	return numeric
}

// IsJSONNumber reports whether column i of the layout is copied from a number of JSON Lines.
func (l *Layout) IsJSONNumber(row client.Row, i int) bool {
	return i > 0 && i <= len(l.copied) && row.JSONNumbers != nil && row.JSONNumbers[l.copied[i-1]]
}

// Values is like [Layout.Cells], with nil for a missing value.
func (l *Layout) Values(a Answer) []*string {
	cells := l.Cells(a)
	values := make([]*string, len(cells))
	for i := range cells {
		if cells[i] != "" {
			values[i] = &cells[i]
		}
	}
	for k, i := range l.copied {
		if _, ok := a.Row.Verbatim[i]; ok && l.Verbatim {
			values[1+k] = &cells[1+k]
		}
	}
	return values
}

// Cells returns the text of an answer for each column.
func (l *Layout) Cells(a Answer) []string {
	cells := []string{strconv.Itoa(a.Line)}
	for _, i := range l.copied {
		text, ok := a.Row.Verbatim[i]
		if !ok || !l.Verbatim {
			text = a.Row.Cells[i]
		}
		cells = append(cells, text)
	}
	if a.Result == nil {
		return slices.Concat(cells, l.label(""), make([]string, l.width()), l.reasons(nil),
			[]string{"", a.Refused}, l.pick("", "", "", "", ""),
			l.eachError(func(string) string { return "" }))
	}
	number := func(name string) string {
		if v, ok := a.Answer.Get(name); ok {
			return formatNumber(v)
		}
		return ""
	}
	// A regression has no label, and its number may have the name of the label's column.
	cells = append(cells, l.label(cmp.Or(a.Answer.Label, number("answer")))...)
	for _, name := range l.Numbers {
		if l.Lengths[name] == 0 {
			cells = append(cells, number(name))
		}
		for _, element := range a.Answer.Vector(name) {
			cells = append(cells, formatNumber(element))
		}
	}
	cells = append(cells, l.reasons(a.Reasons)...)
	notices, notGiven, stated := slices.Clip(a.Notices), "", ""
	for _, n := range a.Answer.Numbers {
		if !slices.Contains(l.Numbers, n.Name) {
			notices = append(notices, n.Name+" = "+formatNumber(n.Value))
		}
	}
	if a.ClientOnly != nil {
		notices = append(notices, "not attested: "+display.ClientOnly(a.ClientOnly))
	}
	if n := a.NotGiven; n != nil {
		notGiven = fmt.Sprintf("%d of %d: %s", len(n.Names), n.Of, strings.Join(n.Names, ", "))
	}
	if p := a.Precision; hasStatedError(p) && len(p.Numbers) > 0 {
		stated = formatNumber(slices.Max(slices.Collect(maps.Values(p.Numbers))))
	}
	return slices.Concat(cells, []string{a.Attestation.String(), ""},
		l.pick(notGiven, strings.Join(notices, "; "), stated, a.Version, a.Module.String()),
		l.eachError(func(name string) string { return errorCell(a.Precision, name) }))
}

// errorCell returns the stated error of a number, or "" if it has none.
func errorCell(p *client.Precision, number string) string {
	if p == nil {
		return ""
	}
	if bound, ok := p.Numbers[number]; ok {
		return formatNumber(bound)
	}
	return ""
}

// hasStatedError reports whether an answer's error includes the Brain's own, and so gets a column.
func hasStatedError(p *client.Precision) bool {
	return p != nil && (p.Model == client.ModelBounded || p.Formula != "")
}

func formatNumber(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

// Header returns the first line of CSV for spreadsheets.
func (l *Layout) Header(separator rune) []byte {
	numbers := cellTexts(l.numberColumns())
	names := distinct(cellTexts(l.names), l.label("answer"), numbers, l.trailing())
	return append([]byte(ByteOrderMark), encode([][]string{names}, separator)...)
}

// Rows returns answers as lines of CSV for spreadsheets. With semicolons decimals have a comma:
// countries that write the one write the other.
func (l *Layout) Rows(answers []Answer, separator rune) []byte {
	records := make([][]string, len(answers))
	for i, a := range answers {
		cells, numeric := l.Cells(a), l.Numeric()
		for k, column := range l.copied {
			numeric[1+k] = column < len(a.Row.Numeric) && a.Row.Numeric[column]
		}
		if !l.Unlabeled && a.Result != nil && a.Answer.Label == "" {
			numeric[1+len(l.copied)] = true
		}
		records[i] = spreadsheetCells(cells, numeric, separator)
	}
	return encode(records, separator)
}

// spreadsheetCells escapes some cells, and writes the numeric ones as the separator implies.
func spreadsheetCells(cells []string, numeric []bool, separator rune) []string {
	cells = cellTexts(cells)
	for i := range numeric {
		if numeric[i] && separator == ';' {
			cells[i] = strings.Replace(cells[i], ".", ",", 1)
		}
	}
	return cells
}

func cellTexts(cells []string) []string {
	out := make([]string, len(cells))
	for i, c := range cells {
		out[i] = Cell(c)
	}
	return out
}

func encode(records [][]string, separator rune) []byte {
	var text bytes.Buffer
	w := csv.NewWriter(&text)
	w.Comma = separator
	_ = w.WriteAll(records) // A buffer does not fail.
	return text.Bytes()
}
