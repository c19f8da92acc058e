package guest

import (
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/table"
)

// distinctTables returns each file once, from a variant that leaves out columns if there is one.
func distinctTables(variants []*formula.Formula) []*formula.Table {
	var tables []*formula.Table
	for _, f := range variants {
		for _, t := range f.Tables {
			i := slices.IndexFunc(tables, func(u *formula.Table) bool { return u.File == t.File })
			if i < 0 {
				tables = append(tables, t)
			} else if t.LeftOut != nil {
				tables[i] = t
			}
		}
	}
	return tables
}

// publicText returns what anyone may know of a table: for a secret one, a stand-in.
func publicText(t *formula.Table) string {
	if t.Secret {
		return t.Content.StandIn(t.Limits.Low).Text()
	}
	return t.Content.Text()
}

// publicTables returns the entries from which the build plans.
func publicTables(variants []*formula.Formula) string {
	var entries []string
	for _, t := range distinctTables(variants) {
		entries = append(entries, Entry(tablePrefix+t.File, publicText(t)))
	}
	return strings.Join(entries, "")
}

// moduleTables returns the entries from which clients run the function. A table whose numbers only
// the node uses is reduced to its outline.
func (m Module) moduleTables(variants []*formula.Formula) string {
	var entries strings.Builder
	for _, t := range distinctTables(variants) {
		reads := func(f *formula.Formula) bool { return f.ClientReads(t.File) }
		if slices.ContainsFunc(variants, reads) {
			entries.WriteString(Entry(tablePrefix+t.File, publicText(t)))
		} else {
			entries.WriteString(Entry(outlinePrefix+t.File, t.Content.Outline()))
		}
	}

	// A few operations look at a constant while they are declared, as Pow does at its exponent.
	if entries.Len() > 0 && !m.declaresAlike(variants, storedSource(ParseEntries(entries.String()))) {
		return publicTables(variants)
	}
	return entries.String()
}

// declaresAlike reports whether the function declares these variants from another source too.
func (m Module) declaresAlike(variants []*formula.Formula, source Source) bool {
	for number, want := range variants {
		source.Public = formula.Variant(number)

		var f *formula.Formula
		if formula.Catch(func() { f = m.Trace(source) }) != nil || f.Fingerprint() != want.Fingerprint() {
			return false
		}
	}
	return true
}

// storedSource returns a source of the tables in a module.
func storedSource(stored Entries) Source {
	parsed := make(map[string]*table.Table)
	for name, content := range stored {
		if file, ok := strings.CutPrefix(name, outlinePrefix); ok {
			parsed[file] = table.ParseOutline(content)
		}
	}
	return Source{Table: func(file string) string { return stored[tablePrefix+file] }, parsed: parsed}
}
