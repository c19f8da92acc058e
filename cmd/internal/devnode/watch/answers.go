package watch

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

// An answer is what a version says to one request, without encryption.
type answer struct {
	// row tells the author where the request comes from.
	row, request, text string
}

// answerText keeps enough digits to show any change that matters to an encrypted answer.
func answerText(a *hostcall.Answer) string {
	if a == nil {
		return "no answer"
	}

	text := a.Label + a.Text
	for _, n := range a.Numbers {
		text += fmt.Sprintf(" %s %.9g", n.Name, n.Value)
	}
	for _, v := range a.Vectors {
		text += " " + v.Name + " " + vectorText(v.Values)
	}
	return strings.TrimSpace(text)
}

// vectorText adds a checksum to a long vector, so that a change of an omitted element shows.
func vectorText(values []float64) string {
	format := func(value float64) string { return fmt.Sprintf("%.9g", value) }
	text := display.Vector(values, format)
	if len(values) <= display.ElementsShownMax {
		return text
	}

	checksum := crc32.ChecksumIEEE(fmt.Appendf(nil, "%.9g", values))
	return fmt.Sprintf("%s (checksum %08x)", text, checksum)
}

// compare returns the number of new answers whose request is also among the old ones, and those
// that differ. It matches requests and not lines, because the author may have inserted a row.
func compare(before, after []answer) (compared int, changed []Change) {
	old := make(map[string]string, len(before))
	for _, a := range before {
		old[a.request] = a.text
	}

	for _, a := range after {
		text, asked := old[a.request]
		if !asked {
			continue
		}

		compared++
		if text != a.text {
			changed = append(changed, Change{Row: a.row, Before: text, After: a.text})
		}
	}
	return compared, changed
}

// writeExample writes the example values of a module's inputs to a table in dir, and returns its
// path. It returns "" if the module has none.
func writeExample(module, dir string) (string, error) {
	facts, err := toolchain.Inspect(module)
	if err != nil || facts.Manifest.IsLanguage() {
		return "", err
	}

	// English comes last and prevails, so that a translation only fills its gaps.
	examples := make(map[string]string)
	languages := facts.About.Languages
	for _, language := range append(slices.Sorted(maps.Keys(languages)), "en") {
		for name, in := range languages[language].Inputs {
			if in.Example != "" {
				examples[name] = in.Example
			}
		}
	}
	if len(examples) == 0 {
		return "", nil
	}

	header := slices.Sorted(maps.Keys(examples))
	var row []string
	for _, name := range header {
		row = append(row, examples[name])
	}

	var table bytes.Buffer
	if err := csv.NewWriter(&table).WriteAll([][]string{header, row}); err != nil {
		return "", fmt.Errorf("write the example: %w", err)
	}

	path := filepath.Join(dir, "example.csv")
	return path, os.WriteFile(path, table.Bytes(), 0o600)
}
