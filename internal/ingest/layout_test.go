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

// sheetOf returns a workbook with the cells of some lines of CSV, behind blank columns.
func sheetOf(t *testing.T, lines []string, margin int) []byte {
	t.Helper()
	var rows []string
	for _, line := range lines {
		rows = append(rows, strings.Repeat("|", margin)+strings.ReplaceAll(line, ",", "|"))
	}
	return zipped(t, bookParts("<sheetData>"+textRows(rows...)+"</sheetData>"))
}

// TestEveryRowOfASheetCounts inserts one row that is no data above a row of a valid sheet.
func TestEveryRowOfASheetCounts(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	for range 150 {
		lines, margin := []string{"text,label,id"}, random.IntN(5)
		for i := range 2 + random.IntN(30) {
			lines = append(lines, fmt.Sprintf("t%d,%d,%d", i, random.IntN(9), i))
		}
		valid, err := readBook(sheetOf(t, lines, margin), "")
		if err != nil || valid.LayoutWarnings() != nil {
			t.Fatalf("%q: got %+v, %v", lines, valid, err)
		}

		extras := []string{"", ",,,,note", "text,label,id", "Text,Label,ID", "label,text,id", "id,text"}
		at, extra := 1+random.IntN(len(lines)-1), extras[random.IntN(len(extras))]
		table, err := readBook(sheetOf(t, slices.Insert(lines, at, extra), margin), "")

		place := fmt.Sprintf("%d: a second header", at+1)
		messages := fmt.Sprint(err)
		if err == nil {
			place = fmt.Sprint("first in line ", at+1)
			messages = strings.Join(table.LayoutWarnings(), "\n")
		}
		if !strings.Contains(messages, place) {
			t.Fatalf("%q in row %d: got the messages %q", extra, at+1, messages)
		}
	}
}

func TestSecondHeaders(t *testing.T) {
	inputs := []string{"age", "dose", "pulse"}
	isInput := func(name string) bool { return ingest.HasColumn(name, inputs) }
	isText := func(name string) bool { return name != "" && name[0] > '9' }

	for _, c := range []struct {
		lines   string
		known   func(string) bool
		refused bool
	}{
		{"age,dose 1,2 dose,age 2,1", isInput, true},
		{"age,dose 1,2 age,pulse 1,3", isInput, true},
		{"age,dose 1,2 NA, pulse,age 3,1", isInput, true},
		{"a,b,c,age,dose x,y,z,1,2 d,e,f,age,pulse x,y,z,1,3", isInput, true},
		{"age,dose,note 1,2,x age,pulse,Note 1,3,x", isInput, true},
		{"age,dose 1,2 AGE,Do_se 1,2", isInput, false},
		{"age,dose,note 1,2,x age,dose,pulse 1,2,3", isInput, false},
		{"age,dose 1,2 old,high 1,2", isText, false},
	} {
		lines := strings.Fields(c.lines)
		for _, raw := range [][]byte{[]byte(strings.Join(lines, "\n")), sheetOf(t, lines, 4)} {
			file, err := ingest.Open(raw, "", "")
			if err != nil {
				t.Fatal(err)
			}
			if _, err := file.Table("age", c.known); (err != nil) != c.refused {
				t.Errorf("%s, workbook %t: got %v", c.lines, ingest.IsWorkbook(raw), err)
			}
		}
	}
}

func TestSecondHeaderWithOtherNames(t *testing.T) {
	isInput := func(name string) bool { return name == "age" || name == "dose" }

	for lines, warned := range map[string]bool{
		"age,dose 1,2 years,mg 3,4":   true,
		"age,dose 1,2 NA,none 3,4":    false,
		"age,dose 1,2 other,other":    false,
		"age,dose 1,2 unknown,3 3,4":  false,
		"age,dose old,high young,low": false,
	} {
		table, err := ingest.ReadTable(strings.ReplaceAll(lines, " ", "\n"), "age", isInput)
		if err != nil {
			t.Fatal(err)
		}

		got := strings.Join(table.LayoutWarnings(), "\n")
		if strings.Contains(got, "another header: 1, first in line 3") != warned {
			t.Errorf("%s: got %q", lines, got)
		}
	}
}
