package client

import (
	"slices"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// checkRequired refuses a table that lacks a number without which a sealed Brain refuses every row,
// because refused rows are paid for. The decision depends on the names of the columns alone, so it
// tells the members nothing about the rows.
func (b *Brain) checkRequired(list *rows.List) error {
	if !b.Sealed() || len(list.Unassigned) == 0 || b.recipe() == nil {
		return nil
	}
	for _, key := range requiredKeys(b.recipe()) {
		if slices.Contains(list.Unassigned, key) {
			all := ingest.List(list.Columns)
			err := ingest.Cell{Line: 1}.Errorf("there is no column %q, which the model needs; the "+
				"columns are %s. Add it, or choose one with --column FIELD=COLUMN", key, all)
			return invalidInput(ingest.Coded(rows.CodeMissingColumn, err, "field", key, "columns", all))
		}
	}
	return nil
}

// requiredKeys returns the keys of the numbers that a recipe reads from every request, and for
// which it accepts no missing value.
func requiredKeys(r *recipe.Recipe) (keys []string) {
	var read []recipe.Value
	optional := make(map[recipe.Value]bool)
	for _, line := range r.Encode {
		switch l := line.(type) {
		case *recipe.Read:
			read = append(read, l.Of)
		case *recipe.Number:
			read = append(read, l.Of)
		case *recipe.Key:
			read = append(read, l.Of)
		case *recipe.Steps:
			read = append(read, l.Of)
		case *recipe.Optional:
			optional[l.Of] = true
		case *recipe.Missing:
			optional[l.Of] = true
		case *recipe.Default:
			optional[l.Of] = true
		}
	}
	for _, v := range read {
		if v.Field != "" && v.Key != "" && !optional[v] {
			keys = append(keys, v.Key)
		}
	}
	return keys
}
