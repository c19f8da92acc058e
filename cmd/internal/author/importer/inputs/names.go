package inputs

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// Names lists the categories or numeric codes of a column that a module publishes.
type Names struct {
	Column string   `json:"column"`
	Names  []string `json:"names"`
	// Special reports that the module shows which names the model treats specially.
	Special bool `json:"special,omitempty"`
}

// published returns the column's categories or codes.
func (c *Column) published() []string {
	names := c.choices()
	for _, code := range c.Codes {
		names = append(names, show.Number(code))
	}
	return names
}

// A nameSurvey compares the published names of a column with the cells of the table.
type nameSurvey struct {
	// unlisted counts the rows whose value is not published, and unique those whose published value
	// no other row has.
	rows, unlisted, unique int
	// selective is set if the names are a selection from a larger vocabulary.
	selective bool
}

// surveyNames sets the survey of each column that has published names.
//
// Any encoder meets a few new categories, so those do not make its names a selection. Many unlisted
// rows do, and so do a few if the model only asks whether a name is listed.
func (t *Table) surveyNames(m *onnx.Model) {
	const manyUnlisted = 0.1
	for i := range t.Client.Columns {
		col := &t.Client.Columns[i]
		if !col.asked() || col.unlisted || len(col.published()) == 0 {
			continue
		}

		s := t.countNames(i)
		if s.unlisted > 0 && !col.padded {
			s.selective = float64(s.unlisted) >= manyUnlisted*float64(s.rows) || t.testsMembership(m, i)
		}
		col.survey = s
	}
}

// countNames returns the counts of a column's survey.
func (t *Table) countNames(at int) nameSurvey {
	col := &t.Client.Columns[at]
	s := nameSurvey{rows: len(t.Rows), unlisted: len(col.unseen)}
	counts := make(map[string]int)
	for _, row := range t.Rows {
		v := row[at].Number
		same := func(code float64) bool { return float32(code) == float32(v) }
		switch {
		case !col.Numeric():
			counts[row[at].Text]++
		case slices.ContainsFunc(col.Codes, same):
			counts[show.Number(v)]++
		case num.Finite(v) && v != col.MissingNumber():
			s.unlisted++
		}
	}

	for _, count := range counts {
		s.unique += num.Bit(count == 1)
	}
	return s
}

// testsMembership reports whether, in a few rows, the model gives one answer for the published
// names of a column and another for an unknown name.
func (t *Table) testsMembership(m *onnx.Model, at int) bool {
	const baseRows, namesMax = 8, 64
	col := &t.Client.Columns[at]
	answers := func(value Cell) []float64 {
		probes := make([][]Cell, baseRows)
		for i := range probes {
			probes[i] = slices.Clone(t.Rows[i])
			probes[i][at] = value
		}

		output := graph.AnswerOf(m).Numbers
		values, err := m.Run(t.Client.Given(probes), output)
		if err != nil || values[output] == nil {
			return nil // The model rejects the value.
		}
		return values[output].Values
	}

	var listed []Cell
	unknown := Cell{Number: 2*num.MaxAbs(col.Codes) + 1}
	for _, code := range col.Codes {
		listed = append(listed, Cell{Number: code})
	}
	for _, name := range col.choices() {
		listed = append(listed, Cell{Text: name})
	}
	if !col.Numeric() {
		unknown.Text = col.Values[0]
	}

	first := answers(listed[0])
	for i := 1; i < len(listed); i += 1 + len(listed)/namesMax {
		if !slices.Equal(answers(listed[i]), first) {
			return false
		}
	}
	other := answers(unknown)
	return other != nil && !slices.Equal(other, first)
}

// PublishedNames returns the names that a module with the given encode section publishes, and
// warnings about those that may be secret.
func (c *Client) PublishedNames(encode []recipe.Line) (names []Names, warnings []string) {
	for i := range c.Columns {
		col := &c.Columns[i]
		if col.Use == ColumnUnused {
			continue
		}

		n := Names{Column: col.Name, Names: col.published()}
		exposed := col.padded && col.singledOut(encode)
		if len(n.Names) == 0 && c.Sealed && col.singledOut(encode) {
			if codes := c.comparedCodes(i); len(codes) > 1 { // A single number is a sentinel.
				n.Names = codes
				exposed = true
			}
		}
		if len(n.Names) == 0 {
			continue
		}

		n.Special = exposed || col.survey.selective
		names = append(names, n)
		if warning := col.namesWarning(n, exposed, c.Sealed); warning != "" {
			warnings = append(warnings, warning)
		}
	}
	return names, warnings
}

// comparedCodes returns the numbers with which the first steps test a column for equality.
func (c *Client) comparedCodes(at int) (codes []string) {
	reads := func(f *Formula) bool {
		for f.op == recipe.OpSingle || f.op == recipe.OpTrunc {
			f = f.operands[0]
		}
		return f.kind == formulaColumn && f.column == at
	}
	for _, f := range c.front.calculator.order {
		if f.op != recipe.OpEqual || !slices.ContainsFunc(f.operands, reads) {
			continue
		}
		for _, operand := range f.operands {
			if operand.kind == formulaConstant {
				codes = append(codes, show.Number(operand.number))
			}
		}
	}
	return num.Distinct(codes)
}

// singledOut reports whether one of the client's lines treats the column's names differently.
func (c *Column) singledOut(encode []recipe.Line) bool {
	return slices.ContainsFunc(encode, func(line recipe.Line) bool {
		switch l := line.(type) {
		case *recipe.Lookup:
			return l.Field == c.Name && len(l.Cases) < len(c.choices())
		case *recipe.Read:
			return l.Of == c.Value()
		}
		return false
	})
}

// namesWarning returns the warning about a column's published names, or "". exposed is the result
// of [Column.singledOut].
func (c *Column) namesWarning(n Names, exposed, sealed bool) string {
	unexpected := slices.DeleteFunc(slices.Clone(n.Names), func(name string) bool {
		return c.vocabulary == nil || c.vocabulary[name]
	})

	switch {
	case exposed && sealed:
		return fmt.Sprintf("clients compute a step that shows the special names of %q; if those are "+
			"secret, make the column a text, encode it on its own, and publish its whole vocabulary "+
			"with --categories", c.Name)

	case c.survey.selective:
		fix := "publish the column's whole vocabulary with --categories"
		if !sealed {
			fix = "add --sealed and " + fix
		}
		return fmt.Sprintf("the module lists only the special names of %q (%s), and %d of %d rows have "+
			"others; if that list is secret, %s, and if it is personal data, train without the column",
			c.Name, show.Quoted(n.Names), c.survey.unlisted, c.survey.rows, fix)

	case len(unexpected) > 0:
		return fmt.Sprintf("the module also publishes %s of %q that the model knows but the vocabulary "+
			"lacks (%s); add them to --categories, or train without them",
			show.Count(len(unexpected), "name"), c.Name, show.Quoted(unexpected))

	case c.vocabulary == nil && 2*c.survey.unique > c.survey.rows:
		return fmt.Sprintf("the published names of %q identify %d of %d rows; if they are personal "+
			"data, train without the column, and otherwise confirm them with --categories",
			c.Name, c.survey.unique, c.survey.rows)
	}
	return ""
}
