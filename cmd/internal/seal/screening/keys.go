package screening

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// KeyOptions say how [ReadKeys] reads a file. Errors name the flags of "cerberus ask" that set
// them.
type KeyOptions struct {
	// Rows go to the list's reader.
	Rows client.RowOptions
	// Range is the value of --row, or empty for all rows.
	Range string
	// Lines takes each line as a key.
	Lines bool
}

// ReadKeys returns the keys that the arguments after a list's name stand for. r is the loaded
// source of the first argument, or of standard input. single reports that the user asked about one
// key, and not about a file that happens to have one.
func ReadKeys(
	l *client.List, args []string, r input.Source, o KeyOptions,
) (table *client.ListRows, single bool, err error) {
	fromFile := input.AreFiles(args)
	if fromFile && len(args) > 1 {
		return nil, false, usage.Errorf("screen one file at a time, not %d", len(args))
	}

	if r.Name == "" && (takesBytes(l) || !strings.HasPrefix(args[0], "{") || !json.Valid(r.Bytes)) {
		table, err = argumentKey(l, args)
		return table, true, err
	}

	first := 1
	if o.Range != "" {
		first, o.Rows.Limit, err = input.RowRange(o.Range)
		if err != nil {
			return nil, false, err
		}
	}

	// A single piped password is the key, even if it looks like JSON.
	piped := takesBytes(l) && !fromFile && len(o.Rows.Columns) == 0 && isOneLine(r.Bytes)
	if o.Lines || piped {
		table, err = l.ReadLines(r.Bytes, o.Rows)
	} else {
		table, err = l.ReadKeys(r.Bytes, r.ContentName(), o.Rows)
	}
	if err != nil {
		return nil, false, err
	}
	if o.Rows.Limit > len(table.List) {
		return nil, false, input.OutOfRange(o.Range, len(table.List))
	}

	table.List = table.List[first-1:]
	table.Keys = table.Keys[first-1:]
	return table, len(table.Keys) == 1 && (o.Range != "" || !fromFile), nil
}

func isOneLine(data []byte) bool {
	return !bytes.Contains(bytes.TrimSpace(data), []byte("\n")) && !ingest.IsWorkbook(data)
}

// takesBytes reports whether a list's key is one exact column, for which an argument such as
// "key=123" is the key itself.
func takesBytes(l *client.List) bool {
	keys := l.Info().Keys
	return len(keys) == 1 && keys[0].Rule == string(list.Exact)
}

// argumentKey reads one key from arguments: a COLUMN=VALUE for each key column, or the bare value
// if only one is required.
func argumentKey(l *client.List, args []string) (*client.ListRows, error) {
	var columns, forms []string
	var required []int
	info := l.Info()
	for i, k := range info.Keys {
		if !info.Optional(i) {
			required = append(required, i)
		}
		columns = append(columns, k.Column)
		forms = append(forms, display.ShellQuote(k.Column+"=VALUE"))
	}

	key := make([]string, len(columns))
	given := make(map[int]bool)
	for _, arg := range args {
		name, value, isPair := strings.Cut(arg, "=")
		i, _ := ingest.FindColumn(ingest.Normal(name), columns) // An ambiguous name is no column.
		if isPair && i >= 0 && !takesBytes(l) {
			key[i] = value
			given[i] = true
		} else if takesBytes(l) || len(required) == 1 && (!isPair || strings.Contains(name, "://")) {
			key[required[0]] = arg
			given[required[0]] = true
		}
	}

	incomplete := slices.ContainsFunc(required, func(i int) bool { return !given[i] })
	if incomplete || len(given) != len(args) {
		if takesBytes(l) {
			return nil, usage.Errorf("a key of %s is one argument; put it in quotes",
				display.Plain(l.Name()))
		}
		return nil, usage.Errorf("a key of %s has the form %s", display.Plain(l.Name()),
			strings.Join(forms, " "))
	}

	return &client.ListRows{
		Rows: &client.Rows{Columns: columns, List: []client.Row{{Cells: key}}}, Keys: [][]string{key},
	}, nil
}
