package ingest

import (
	"bufio"
	"io"
	"path"
	"slices"
	"strings"
)

// linesSampled is how many lines [MayBeTable] inspects.
const linesSampled = 50

// MayBeTable reports whether a file could be a table rather than one item on each line: by the
// extension of its name, because it is a workbook or JSON, or because at least half of its first
// lines are quoted or contain the same separator. Titles above a table do not hide it.
func MayBeTable(from io.Reader, name, encoding string) bool {
	extensions := []string{
		".csv", ".tsv", ".tab", ".xlsx", ".xlsm", ".xls", ".ods", ".json", ".jsonl", ".ndjson",
	}
	in := bufio.NewReaderSize(from, sampleBytes)
	head, _ := in.Peek(sampleBytes) // An error recurs when the caller reads the file.
	if slices.Contains(extensions, strings.ToLower(path.Ext(name))) || IsWorkbook(head) {
		return true
	}
	rows, err := OpenLines(in, encoding, true)
	if err != nil {
		return false
	}
	lines, having := 0, make(map[rune]int)
	for row, err := range rows.All() {
		if err != nil || lines == linesSampled {
			break
		}
		text := row[0].Text
		if lines++; lines == 1 && IsJSON(text) {
			return true
		}
		for _, mark := range ",;|\t\"" {
			if strings.ContainsRune(text, mark) && (mark != '"' || text[0] == '"') {
				having[mark]++
			}
		}
	}
	for _, n := range having {
		if n > 1 && 2*n >= lines {
			return true
		}
	}
	return false
}
