package rows

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// namesShown is how many keys or inputs a notice names.
const namesShown = 8

var identifier = regexp.MustCompile(`(?i:(^|[_ .-])(id|uuid))$|[a-z](Id|ID)$`)

// IsIdentifier reports whether a column has the name of an identifier, such as "id" or "loanId".
func IsIdentifier(column string) bool {
	const suffixBytes = 8 // The search would otherwise try every position of a long name.
	return identifier.MatchString(column[max(0, len(column)-suffixBytes):])
}

// omissions names the members of a record that are not in the table.
type omissions struct {
	// unknown name no input, and conflicting name one that already has another value.
	unknown, conflicting []string
}

// A spareColumn feeds no input, but may have been meant to.
type spareColumn struct {
	index int
	// meant are the inputs that its name resembles, or whose gaps it fills.
	meant []string
}

// findSpare sets the spare columns.
func (r *reader) findSpare() {
	if r.manifest.IsLanguage() { // Its optional fields are settings.
		return
	}

	// The budget is in words of a [rowSet], and bounds the work for a very wide table.
	budget := 1 << 24
	fed := slices.Sorted(maps.Keys(r.places))
	for _, i := range r.kept {
		name := r.table.Columns[i].Text
		if !r.isReported(name) {
			continue
		}

		spare := spareColumn{index: i}
		if input := r.resembled(name); input != "" {
			spare.meant = []string{input}
		}
		for k := 0; k < len(fed) && budget > 0; k++ {
			budget -= 16 + r.present().rows/64
			if r.present().fillsGaps(i, fed[k]) {
				spare.meant = append(spare.meant, r.places[fed[k]].String())
			}
		}
		if r.keyed || spare.meant != nil {
			r.spare = append(r.spare, spare)
		}
	}

	r.columns = make(map[place]int, len(r.places))
	for i, to := range r.places {
		r.columns[to] = i
	}
}

// resembled returns the input in whose name a path ends, or else the one that it resembles, or "".
func (r *reader) resembled(name string) string {
	if to, ok := r.names.find(lastKey(name)); ok {
		return to.String()
	}

	if r.inputs == nil {
		r.inputs = newResemblance(Fields(r.manifest), r.texts)
	}
	return r.inputs.nearest(name)
}

// lastKey returns the end of a path, such as "age" for "patient.age".
func lastKey(path string) string { return path[strings.LastIndexByte(path, '.')+1:] }

// isReported reports whether an unused value under a name can get a notice.
func (r *reader) isReported(name string) bool { return !IsIdentifier(name) && !r.ignores(name) }

// ignores reports whether the options leave out a column, or the key of a row that leads to it.
func (r *reader) ignores(name string) bool {
	root, _, _ := strings.Cut(name, ".")
	return ingest.HasColumn(name, r.options.Ignore) || ingest.HasColumn(root, r.options.Ignore)
}

// notices describes the values of a row that its request lacks, and that may have been meant for
// it.
func (r *reader) notices(row sourceRow) (notices []string) {
	omitted := r.omitted[row.index]
	if omitted.conflicting != nil {
		notices = append(notices, fmt.Sprintf("not used: %s, because another key gives the same input "+
			"a different value; remove one", listNames(omitted.conflicting)))
	}

	filled := func(c spareColumn) bool { return isPresent(row.cells[c.index]) }
	if omitted.unknown == nil && !slices.ContainsFunc(r.spare, filled) {
		return notices
	}
	missing, unstated := r.gaps(row)
	if missing == nil {
		return notices
	}

	var unused []string
	wanted := make(map[string]bool)
	report := func(name string, meant ...string) {
		reported := unstated
		for _, input := range meant {
			if slices.Contains(missing, input) {
				wanted[input], reported = true, true
			}
		}
		if reported {
			unused = appendName(unused, name)
		}
	}

	for _, name := range omitted.unknown {
		if unstated { // Comparing names is slow, and would change nothing.
			report(name)
		} else {
			report(name, r.resembled(name))
		}
	}
	for _, c := range r.spare {
		if filled(c) {
			report(r.table.Columns[c.index].Text, c.meant...)
		}
	}
	if unused == nil {
		return notices
	}

	if !unstated {
		missing = slices.DeleteFunc(missing, func(input string) bool { return !wanted[input] })
	}
	return append(notices, fmt.Sprintf("not used: %s, although the row has no value for %s; check "+
		"the names", listNames(unused), listNames(missing)))
}

// gaps returns the inputs that a request lacks. unstated reports that one of them may stand under
// any other key. A blank cell or a null rules that out, because it has the right name.
func (r *reader) gaps(row sourceRow) (missing []string, unstated bool) {
	null := make(map[place]bool)
	for _, name := range row.nulls {
		if to, ok := r.inputOf(name); ok {
			null[to] = true
		}
	}

	add := func(to place) {
		missing = append(missing, to.String())

		i, ok := r.columns[to]
		absent := !ok || row.cells[i].Text == "" && row.cells[i].Verbatim == nil
		unstated = unstated || r.keyed && absent && !null[to]
	}

	for _, f := range r.manifest.Request {
		keys := []string{""}
		if f.Type == abi.FieldNumbers {
			keys = f.Keys[r.form.valueAt(row.values, place{field: f.KeysBy}).text]
		}

		for _, key := range keys {
			if to := (place{f.Name, key}); !r.form.valueAt(row.values, to).given() {
				add(to)
			}
		}
	}
	return missing, unstated
}

// besideWhole returns a notice if a row has inputs beside the whole request, and otherwise nil.
func (r *reader) besideWhole(cells []ingest.Cell) []string {
	var unused []string
	for i, c := range cells {
		if r.places[i] != (place{}) && hasValue(c) {
			unused = appendName(unused, r.table.Columns[i].Text)
		}
	}
	if unused == nil {
		return nil
	}
	return []string{fmt.Sprintf("not used: %s, because %q holds the whole request; remove one or the "+
		"other", listNames(unused), whole)}
}

func hasValue(c ingest.Cell) bool { return strings.TrimSpace(c.Text) != "" }

// appendName keeps only as many names as [listNames] needs.
func appendName(names []string, name string) []string {
	if len(names) > namesShown {
		return names
	}
	return append(names, name)
}

func listNames(names []string) string {
	if len(names) > namesShown {
		return ingest.List(names[:namesShown]) + " and others"
	}
	return ingest.List(names)
}
