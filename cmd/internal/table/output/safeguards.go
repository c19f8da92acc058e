package output

import (
	"encoding/csv"
	"encoding/json"
	"io"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/safeguard"
)

// storedSafeguards returns those of a checkpoint's rows, for a client that requires some.
func (c *checkpoint) storedSafeguards(required safeguard.Set) safeguard.Set {
	stored := required.Stored(c.Safeguards)
	if c.Rows == c.Refused+c.Garbled { // No key has decrypted an answer.
		stored.OnlyGarbled = true
		stored.LimitKeyUse = true
		stored.Assumed = false
	}
	return stored
}

// checkSafeguards refuses to continue an output that lacks a required signer. Any other weakness
// causes only a warning, because scripts may rely on continuing an output with stricter flags.
func (f *File) checkSafeguards(required safeguard.Set) error {
	stored := f.state.storedSafeguards(required)
	if lack := stored.LacksProtection(safeguard.Set{Signers: required.Signers}); lack != "" {
		return usagef("%s has answers that were accepted %s; use the same flags, or %s", f.path, lack,
			f.restart())
	}

	if lack := stored.LacksProtection(required); lack != "" {
		f.warnings = append(f.warnings, f.path+" has answers that were accepted "+lack+
			"; before you show them, "+f.restart())
	}
	if doubt := stored.Doubt(required); doubt != "" {
		f.warnings = append(f.warnings, doubt+"; if in doubt, "+f.restart())
	}
	if lack := stored.LacksCheck(required); lack != "" {
		f.warnings = append(f.warnings, f.path+" has answers that were accepted "+lack+
			"; see their column attestation")
	} else if required.Checks() && f.hasUncheckedRow() {
		f.warnings = append(f.warnings, f.path+" has answers that an earlier release accepted without "+
			"a proof or a rerun; see their column attestation, or "+f.restart())
	}

	f.safeguards = required.Stored(f.state.Safeguards).Merge(required)
	return nil
}

// hasUncheckedRow reports whether the data file has an answer with the attestation "none".
func (f *File) hasUncheckedRow() bool {
	if f.data == nil || f.state.Version != "" { // A sealed Brain's answers are always signed.
		return false
	}

	data := io.NewSectionReader(f.data, 0, f.state.Bytes)
	next := f.encoder.cellReader(data, f.encoder.layout.AttestationColumn())
	for {
		state, err := next()
		if err != nil { // checkData reports a file that was changed.
			return false
		}
		if state == client.AttestationNone {
			return true
		}
	}
}

// cellReader returns a function that reads the next line of a data file, and returns its text in a
// column, or "" if it has none.
func (e *encoder) cellReader(data io.Reader, column int) func() (string, error) {
	if e.format == formatCSV || e.format == formatTSV {
		records := csv.NewReader(data)
		records.Comma = e.separator
		records.LazyQuotes = true // A byte order mark may precede the first quote.

		return func() (string, error) {
			record, err := records.Read()
			if column >= len(record) {
				return "", err
			}
			return record[column], err
		}
	}

	lines := json.NewDecoder(data)
	return func() (string, error) {
		var line, cell any
		err := lines.Decode(&line)

		if object, ok := line.(map[string]any); ok {
			cell = object[e.columns[column].Name]
		} else if cells, ok := line.([]any); ok && column < len(cells) {
			cell = cells[column]
		}

		text, _ := cell.(string)
		return text, err
	}
}

// Warnings returns the doubts about the rows of earlier runs.
func (f *File) Warnings() []string { return f.warnings }

// Begun reports whether a run has begun the output at a path, and whether a client that requires
// some safeguards may continue it.
func Begun(path string, required safeguard.Set) (begun, suitable bool) {
	c, err := (&File{path: path}).readCheckpoint()
	if err != nil {
		return true, true // Open reports the error.
	}

	begun = c.ID != ""
	return begun, begun && c.storedSafeguards(required).LacksProtection(required) == ""
}
