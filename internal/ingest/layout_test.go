package ingest_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// account returns the cells of a table and its error or warnings, on which the whole-file and the
// streaming reader must agree.
func account(t *testing.T, text string) (cells, messages string) {
	t.Helper()
	file, err := ingest.Open([]byte(text), "", "")
	if err != nil {
		return "", err.Error()
	}
	table, err := file.Table("text,label", known)

	stream, streamErr := ingest.OpenStream(strings.NewReader(text), "", nil, "text,label", known)
	for more := streamErr == nil; more; {
		var row []ingest.Cell
		row, streamErr = stream.Next()
		more = row != nil
	}
	if fmt.Sprint(streamErr) != fmt.Sprint(err) {
		t.Fatalf("%q: the stream fails with %v, want %v", text, streamErr, err)
	}
	if err != nil {
		return "", err.Error()
	}

	if got, want := stream.LayoutWarnings(), table.LayoutWarnings(); !slices.Equal(got, want) {
		t.Errorf("%q: the stream warns %q, want %q", text, got, want)
	}
	return flat(table), strings.Join(table.LayoutWarnings(), "\n")
}

// TestEveryLineCounts inserts one line above a row of a valid table. Only a line that is a row
// itself may pass without a message.
func TestEveryLineCounts(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 600 {
		lines := []string{"text,label,id"}
		for i := range 2 + random.IntN(30) {
			lines = append(lines, fmt.Sprintf("t%d,%d,%d", i, random.IntN(9), i))
		}
		separator := []string{",", ";", "\t"}[random.IntN(3)]
		join := func(lines []string) string {
			return strings.ReplaceAll(strings.Join(lines, "\n"), ",", separator) + "\n"
		}
		before, messages := account(t, join(lines))
		if messages != "" {
			t.Fatalf("%q: %s", lines, messages)
		}

		rows := []string{"new,1,99", "new,1,99,more", `"open,1,99`}
		others := []string{
			"Report", "# note", "new,1", "", ",,", `""`, "text,label,id", "Text,Label,ID",
			"label,text,id", "a\x00,1,2",
		}
		at, extra := random.IntN(len(lines)), slices.Concat(rows, others)[random.IntN(13)]
		if at == 0 && (strings.Trim(extra, `,"`) == "" || strings.Count(extra, ",") > 1) {
			at++ // Blank rows around a table are no part of it, and a full one would be its header.
		}

		after, messages := account(t, join(slices.Insert(lines, at, extra)))
		used := after != before && after != "" && slices.Contains(rows, extra)
		if !used && !strings.Contains(messages, fmt.Sprint("line ", at+1)) {
			t.Fatalf("%q in line %d: got the messages %q", extra, at+1, messages)
		}
	}
}

func TestLayoutWarnings(t *testing.T) {
	for text, want := range map[string]string{
		"\n,\ntext,label\na,1\n,\n\n":                "",
		"sep=;\ntext;label\n\"a\n\nb\";1\nc;2":       "",
		"0,1,text\n1,0,a\n2,1,b\n":                   "",
		"a,1\nb,2\n\ntext,label\nc,3\n":              `rows above the header are skipped: 2, first in line 1 ("a")`,
		"text\na\ntext\nb\n":                         "repeat the header are skipped: 1, first in line 3",
		"text\na\n\n\"\"\nb\n":                       "blank rows within the table are skipped: 2, first in line 3",
		"text,label\n\"a\nb\",1\n\nx,y\nc,2\n":       "skipped: 1, first in line 4",
		"id,text,label\n1,a,2\nSource: us\n":         "fewer cells than the header: 1, first in line 3",
		"label,text\n1,\"a\n2,b\n3,c\"\n":            "look like rows: 1, first in line 2",
		"text,label\na,b\nlabel,text\nc,d\n":         "look like another header: 1, first in line 3",
		"text,label\na,1\nlabel,text\n":              "look like another header: 1, first in line 3",
		"text,label\na,1\nlabel,text\n2,b\n":         "line 3, column 1: a second header has the columns in another order",
		fmt.Sprintf("%-257sustar\x0000%9s", "a", ""): "tar archive",
	} {
		_, got := account(t, text)
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

// TestEveryLineIsAKey inserts one line into a file of lines.
func TestEveryLineIsAKey(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 100 {
		lines := slices.Repeat([]string{"key"}, 1+random.IntN(20))
		extras := []string{"key", "# note", `"open`, "sep=;", "```", "a,b", "a\x00b"}
		at, extra := 1+random.IntN(len(lines)), extras[random.IntN(len(extras))]
		lines = slices.Insert(lines, at, extra)

		rows, err := ingest.OpenLines(strings.NewReader(strings.Join(lines, "\n")), "", at%2 == 0)
		var got []string
		for err == nil {
			var row []ingest.Cell
			if row, err = rows.Next(); row == nil {
				break
			}
			got = append(got, row[0].Text)
		}
		if !slices.Equal(got, lines) && !strings.Contains(fmt.Sprint(err), fmt.Sprint("line ", at+1)) {
			t.Fatalf("%q: got %q, %v", lines, got, err)
		}
	}
}
