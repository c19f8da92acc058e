package webui

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// choicesMax bounds the unused inputs that are offered for all columns together.
const choicesMax = 50_000

// The values of a column's control. An empty one means that the user has not decided.
const (
	columnStays = "stay"
	// columnFeeds is followed by the name of an input.
	columnFeeds = "to:"
)

func columnControl(i int) string { return "column-" + strconv.Itoa(i) }

// A family is a set of numbered columns, such as emb0 to emb31, that can feed an array together.
type family struct {
	stem string
	// columns has the indices of its members.
	columns []int
	// field is the array that it feeds, and near the one that it resembles.
	field, near string
}

func (f family) control() string { return "family-" + strconv.Itoa(f.columns[0]) }

// isFollowedBy reports whether a member with a menu of its own does what its family does. fed says
// whether the user has chosen an input for the family.
func (f family) isFollowedBy(choice string, fed bool) bool {
	if f.field != "" {
		return choice == columnFeeds+f.field
	}
	return fed && !strings.HasPrefix(choice, columnFeeds)
}

// families returns those of the table, in the order of their first columns.
func (t *table) families() (list []family) {
	m := t.brain.Manifest()
	if !rows.HasArrays(m) {
		return nil
	}

	byStem := make(map[string]int)
	for i, c := range t.header.Columns {
		stem, numbered := rows.Stem(c.Name)
		array, isElement := rows.ArrayOf(m, c.Field)
		if !numbered || !isElement && (c.Field != "" || isList(c.Sample)) {
			continue
		}

		key := ingest.FoldColumn(stem)
		if _, known := byStem[key]; !known {
			byStem[key] = len(list)
			list = append(list, family{stem: stem})
		}

		f := &list[byStem[key]]
		f.columns, f.field = append(f.columns, i), cmp.Or(f.field, array)
		if isArray(m, c.Near) {
			f.near = c.Near
		}
	}
	return slices.DeleteFunc(list, func(f family) bool { return len(f.columns) == 1 && f.field == "" })
}

// isList reports whether a cell holds a whole array.
func isList(cell string) bool {
	if strings.IndexAny(cell, "[{") == 0 {
		return true
	}

	elements, _ := ingest.Flags(cell)
	_, notNumber := ingest.Number(cell, '.')
	return len(elements) > 1 && notNumber != nil
}

func isArray(m *abi.Manifest, input string) bool {
	f, _ := m.Field(input)
	return f.Type == abi.FieldArray
}

// errSameName is returned for a column that cannot be told from an earlier one by its name.
var errSameName = errors.New("two columns have the same name")

// assignColumns sets the table's options from the values of the controls.
func (t *table) assignColumns(values map[string]string) error {
	h := t.header
	t.options.Columns = make(map[string]string)
	chosenInput := func(choice string) (string, bool) {
		input, ok := strings.CutPrefix(choice, columnFeeds)
		return input, ok && slices.Contains(h.Fields, input)
	}

	var stems []string
	ofFamily := make(map[int]string)
	for _, f := range t.families() {
		input, fed := chosenInput(values[f.control()])
		if fed {
			t.options.Columns[input] = f.stem
			stems = append(stems, f.stem)
		}

		for _, i := range f.columns {
			own := values[columnControl(i)]
			undecided := own == "" && f.near == "" && h.Columns[i].Near != ""
			if own == "" && !undecided || f.isFollowedBy(own, fed) {
				ofFamily[i] = values[f.control()]
			}
		}
	}

	for i, c := range h.Columns {
		choice, follows := ofFamily[i]
		if _, fed := chosenInput(choice); fed {
			continue
		}
		if !follows {
			choice = values[columnControl(i)]
		}

		if input, ok := chosenInput(choice); ok {
			if slices.ContainsFunc(h.Columns[:i], func(o client.Column) bool { return o.Name == c.Name }) {
				return errSameName
			}
			t.options.Columns[input] = c.Name
		} else if choice == columnStays || ingest.HasColumn(c.Name, stems) {
			// An undecided column that is named like a stem would be used in place of its family.
			t.options.Ignore = append(t.options.Ignore, c.Name)
		}
	}
	return nil
}

// freeInputs returns the inputs that no column feeds, as many as the page can offer.
func (t *table) freeInputs() []string {
	h, fed := t.header, make(map[string]bool)
	for _, c := range h.Columns {
		array, _ := rows.ArrayOf(t.brain.Manifest(), c.Field)
		fed[cmp.Or(array, c.Field)] = true
	}

	free := slices.DeleteFunc(slices.Clone(h.Fields), func(input string) bool { return fed[input] })
	return free[:min(len(free), choicesMax/max(len(h.Columns), 1))]
}

// describeColumns makes a control for each family and each other column. The members of an unused
// family have their own too, while a single value lacks a column. So do those of a used one, if
// they do not fit its array or have been set aside.
func (s *Server) describeColumns(lang string, t *table, p client.Problem, view *tableView) {
	h, free := t.header, t.freeInputs()
	arrays := slices.DeleteFunc(slices.Clone(free), func(input string) bool {
		return !isArray(t.brain.Manifest(), input)
	})
	texts := s.columnTexts(lang, t.brain, h.Fields)
	kind := p.Values["kind"]
	misfit := kind == rows.CodeElements || kind == rows.CodeDuplicateColumn

	add := func(name, label string, c client.Column, offered []string) (stays bool) {
		e := field{Name: name, ID: name, Value: columnStays}
		e.Label, e.Values, e.Help = label, texts, abi.Printable(c.Sample, cellBytesShown)
		switch {
		case c.Field != "":
			e.Value = columnFeeds + c.Field
		case c.Near != "":
			e.Value, e.Fault = "", s.words.text(lang, "table.near", texts[columnFeeds+c.Near])
		case kind == rows.CodeDuplicateColumn && p.Values["name"] == c.Name:
			e.Value = ""
		}

		e.choose(columnChoices(cmp.Or(c.Field, c.Near), offered), e.Value == "")
		view.Columns = append(view.Columns, e)
		return e.Value == columnStays && (c.Name != "" || c.Sample != "")
	}

	familyOf := make(map[int]family)
	for _, f := range t.families() {
		for _, i := range f.columns {
			familyOf[i] = f
		}
	}

	for i, c := range h.Columns {
		label := s.columnName(lang, c.Name, i)
		f, isMember := familyOf[i]
		if !isMember && add(columnControl(i), label, c, free) {
			view.Staying = append(view.Staying, label)
		}

		if isMember && i == f.columns[0] {
			last := f.columns[len(f.columns)-1]
			all := s.words.text(lang, "table.family", label,
				s.columnName(lang, h.Columns[last].Name, last), len(f.columns))
			first := client.Column{Name: c.Name, Sample: c.Sample, Field: f.field, Near: f.near}
			if add(f.control(), all, first, arrays) {
				view.Staying = append(view.Staying, all)
			}
		}

		switch {
		case !isMember:
		case f.field == "" && f.near == "" && len(free) > len(arrays):
			add(columnControl(i), label, c, free)
		case f.field != "" && c.Field == "":
			if add(columnControl(i), label, c, slices.Concat([]string{f.field}, free)) {
				view.Staying = append(view.Staying, label)
			}
		case f.field != "" && misfit && len(f.columns) > 1:
			c.Field = f.field
			add(columnControl(i), label, c, free)
		}
	}
}

// columnChoices returns the values of a control: to stay, to feed its own input, or another.
func columnChoices(own string, others []string) []string {
	values := []string{columnStays}
	if own != "" {
		values = append(values, columnFeeds+own)
	}
	for _, input := range others {
		if input != own {
			values = append(values, columnFeeds+input)
		}
	}
	return values
}

// columnTexts returns the text for each value of a column's control.
func (s *Server) columnTexts(lang string, b schema, inputs []string) map[string]string {
	texts := map[string]string{columnStays: s.words.text(lang, "table.stays")}
	for i, label := range inputLabels(b.About(lang), inputs) {
		if f, ok := b.Manifest().Field(inputs[i]); ok && f.Public {
			label = s.words.text(lang, "table.public", label)
		}
		texts[columnFeeds+inputs[i]] = label
	}
	return texts
}

// columnName returns the name of column i for the page.
func (s *Server) columnName(lang, name string, i int) string {
	if strings.TrimSpace(name) == "" {
		return s.words.text(lang, "table.unnamed", i+1)
	}
	return abi.Printable(name, cellBytesShown)
}
