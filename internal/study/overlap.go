package study

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// numberForm begins the Form of a numeric column. Stored footprints have this text.
const numberForm = "a number"

// Footprint is a site's private record of a contribution, which it compares with later studies:
// the difference of two results exposes the rows and the sites that are in only one of them.
type Footprint struct {
	Study   string            `json:"study"`
	Sites   []abi.Address     `json:"sites,omitempty"`
	Rows    int               `json:"rows,omitempty"`
	Columns []ColumnFootprint `json:"columns"`
}

// ColumnFootprint is a column of a [Footprint].
type ColumnFootprint struct {
	Name string `json:"name"`
	// Form describes the column's range, cuts or values.
	Form string `json:"form"`
	// Cells is a digest of the column's cells, in any order. It is zero without a table.
	Cells abi.Digest `json:"cells,omitzero"`
}

// Footprint returns the footprint of the study file alone.
func (s *Study) Footprint() Footprint {
	f := Footprint{Study: s.Name, Sites: s.Sites}
	for _, c := range s.Columns {
		form := "the groups " + strings.Join(c.Values, ", ")
		if c.Range != nil {
			form = numberForm + " from " + formatNumber(c.Range[0]) + " to " + formatNumber(c.Range[1])
		}
		f.Columns = append(f.Columns, ColumnFootprint{Name: c.Name, Form: form})
	}
	return f
}

// Footprint returns the footprint of the table's contribution.
func (t *Table) Footprint() Footprint {
	f := t.study.Footprint()
	f.Rows = t.Rows + t.Partial
	if t.study.Private() {
		return f
	}

	for i, c := range t.study.Columns {
		var cells []byte
		used := t.usedWith(c.Name)
		if c.Range == nil && c.Cuts == nil {
			var groups []string
			for level, rows := range used.counts([]string{c.Name}) {
				if rows > 0 {
					groups = append(groups, fmt.Sprintln(rows, foldValue(c.Values[level])))
				}
			}
			slices.Sort(groups)
			cells = []byte(strings.Join(groups, ""))
		} else {
			for _, v := range slices.Sorted(slices.Values(used.data[i])) {
				cells = binary.LittleEndian.AppendUint64(cells, math.Float64bits(v))
			}
		}
		f.Columns[i].Cells = abi.LabelledDigest("cerberus/v1/study-column", cells)
	}
	return f
}

// Overlap returns nil if the two studies share no column. Otherwise its sentences name the shared
// columns, and say how the sites, the rows and the cuts differ.
func (f Footprint) Overlap(earlier Footprint) []string {
	var shared, changed, forms []string
	for _, c := range f.Columns {
		i := slices.IndexFunc(earlier.Columns, func(e ColumnFootprint) bool {
			return foldName(e.Name) == foldName(c.Name)
		})
		if i < 0 {
			// The column can be the same under a name with a unit, or under any name with equal numbers.
			i = slices.IndexFunc(earlier.Columns, func(e ColumnFootprint) bool {
				return foldName(withoutUnit(e.Name)) == foldName(withoutUnit(c.Name)) ||
					e.Cells == c.Cells && f.Rows > 0 && strings.HasPrefix(c.Form, numberForm)
			})
		}
		if i < 0 {
			continue
		}
		e := earlier.Columns[i]
		if shared = append(shared, c.Name); e.Cells != c.Cells {
			changed = append(changed, c.Name)
		}
		if e.Form != c.Form {
			forms = append(forms, fmt.Sprintf("%s was %s, and is now %s.", c.Name, e.Form, c.Form))
		}
	}
	if shared == nil {
		return nil
	}
	found := []string{"The study " + earlier.Study + " also used " + strings.Join(shared, ", ") + "."}
	if absent := without(earlier.Sites, f.Sites); absent != "" {
		found = append(found, "The difference of the results exposes the sites that are now absent: "+
			absent+".")
	}
	if added := without(f.Sites, earlier.Sites); added != "" {
		found = append(found, "The difference of the results exposes the sites that are new: "+added+".")
	}
	if f.Rows != earlier.Rows {
		found = append(found, fmt.Sprintf("It had %d of your rows, and this one has %d: the difference "+
			"exposes the rows that are in only one.", earlier.Rows, f.Rows))
	} else if changed != nil {
		found = append(found, fmt.Sprintf("It had as many of your rows, but other values of %s: the "+
			"difference exposes the changes.", strings.Join(changed, ", ")))
	}
	if found = append(found, forms...); len(found) == 1 && f.Rows > 0 {
		found = append(found, "The sites, the number of your rows and these columns are the same.")
	}
	return found
}

// without lists the addresses of a that are not in b.
func without(a, b []abi.Address) string {
	var list []string
	for _, site := range a {
		if !slices.Contains(b, site) {
			list = append(list, site.String())
		}
	}
	return strings.Join(list, ", ")
}
