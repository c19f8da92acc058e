//go:build !wasip1

package table

import (
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestSavedFormsGiveTheSameTable(t *testing.T) {
	const want = "name,x,y\na,0.5,3e-05\nb,-1,2"
	for _, text := range []string{
		"\ufeffid,x,y\r\na,0.5,0.00003\r\nb,-1,2\r\n",
		"id,x,y\ra,.5,3E-05\rb,-1.0,+2\r",
		"\n,,,\nid,x,y,\na,0.5,0.00003,\n\nb,-1,2,\n,,,\n,,,\n",
		"\"id\",\"x\",\"y\"\n\"a\",\"0.5\",\"0.00003\"\n \"b\" , -1 , 2",
		"id,\tx,\ty\na,\t0.5,\t0.00003\nb,\t-1,\t2",
		"id,note; long,x,allele,y\na,\"one,\r\n\"\"two\"\"\",0.5,NA,3e-5\nb,size 5\",-1,,2",
	} {
		parsed, err := Parse(text)
		if err != nil || parsed.Text() != want {
			t.Errorf("%q: got %+v, %v", text, parsed, err)
		}
	}
}

func TestOnlyColumnsWithoutAnyNumberAreText(t *testing.T) {
	for cells, want := range map[[2]string]bool{
		{"A", "T"}: true, {"rs12", ""}: true, {"NA", "NaN"}: true, {"", ""}: true,
		{"1", "NA"}: false, {"", "2"}: false, {"1", "Inf"}: false, {"1", "1e999"}: false,
		{`"1,5"`, `"2,5"`}: false, {"5%", "7%"}: false, {"$1", "$2"}: false, {"−1", "−2"}: false,
	} {
		parsed, err := Parse("name,x,y\na,1," + cells[0] + "\nb,2," + cells[1])
		if err != nil || len(parsed.Others) != 1 || parsed.Others[0].Text != want {
			t.Errorf("%q: got %+v, %v", cells, parsed, err)
		}
	}
}

func TestLimitsAreNamed(t *testing.T) {
	wide := strings.Repeat(",1", 1<<12) + "\n"
	for want, text := range map[string]string{
		"16 MiB":        strings.Repeat("x", BytesMax+1),
		"131072 rows":   "name,x\n" + strings.Repeat("a,1\n", rowsMax+1),
		"32768 columns": strings.Repeat("x,", columnsMax),
		"2097152 cells": strings.Repeat("a"+wide, 2+cellsMax>>12),
		`xxx…" in`:      "name,x\na," + strings.Repeat("x", 1000),
	} {
		if _, err := Parse(text); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %.200v, want %q", err, want)
		}
	}
}

func TestReadFile(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("large.csv", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate("large.csv", BytesMax+1); err != nil {
		t.Fatal(err)
	}

	for file, want := range map[string]string{
		"large.csv": "16 MiB", ".": "not a regular file",
		"../t.csv": "inside", "none.csv": "put the table",
	} {
		if _, err := ReadFile(file); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", file, err, want)
		}
	}
}

func TestReaderAgreesWithPackageCSV(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"a", "b c", ",", `"`, "\n", ";", "é", "1"}

	for range 2000 {
		records := make([][]string, 3)
		for i := range 9 {
			cell := strconv.Itoa(i)[:random.IntN(2)]
			for range 1 + random.IntN(4) {
				cell += pieces[random.IntN(len(pieces))]
			}
			records[i/3] = append(records[i/3], cell)
		}

		var text strings.Builder
		if err := csv.NewWriter(&text).WriteAll(records); err != nil {
			t.Fatal(err)
		}

		r := newReader(text.String())
		for _, want := range records {
			if !r.next() || !slices.Equal(r.cells, want) {
				t.Fatalf("%q: got %q, want %q: %v", text.String(), r.cells, want, r.err)
			}
		}
	}
}

func FuzzTable(f *testing.F) {
	for text, want := range map[string]string{
		"\ufeffname,x\r\n\"a, \"\"b\"\"\", 1e-3\r\n\r\n": "",

		",0,1\n0,0.5,2\n":              "",
		"name,,a\nr,1,x\n":             `"x" in the column "a"`,
		"a,1,2\nb,3,4\n":               "must be a header",
		"rs1,A,0.5\nrs2,T,0.1\n":       "must be a header",
		"x,y\n,2\n":                    "does not begin with a name",
		"name;x\na;1,5\n":              "semicolons",
		"name;rate, net\na;1,5\n":      "semicolons",
		"\"name\";\"x\"\n\"a\";1\n":    "semicolons",
		"name\tx\na\t1\n":              "tabs",
		"Rates\nname,x\na,1\n":         "title",
		"Rates,,\nname,x,y\na,1,2\n":   "title",
		"Rates, 2024\nname,x\na,1\n":   "if line 1 is a title",
		"Rates, 2024\nname,x,y\na,1,2": "if line 1 is a title",
		"name,x\na,1,2\n":              "line 2 has 3 cells",
		"name,x\n\"a\nb\",1\nc,\n":     `line 4 has "" in the column "x"`,
		"name,x\na,\"1,5\"\n":          `"1,5"`,
		"name,x\na,NaN\n":              "not a finite number",
		"name,x\n\"a,1\nb,2":           "not closed",
		"name,x\n\"a\"b,1":             "after a closing quote",
		"n\x00,\x00x\x00":              "not UTF-8",
		"name,x\n":                     "no rows",
	} {
		if _, err := Parse(text); (err == nil) != (want == "") ||
			err != nil && !strings.Contains(err.Error(), want) {
			f.Errorf("%q: got %v, want %q", text, err, want)
		}
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		parsed, err := Parse(text)
		if err != nil {
			return
		}

		again, err := Parse(parsed.Text())
		if err != nil || !slices.Equal(again.Numbers, parsed.Numbers) || again.Nameless != nil {
			t.Fatalf("%+v is written as %+v: %v", parsed, again, err)
		}
		for _, other := range []*Table{again, ParseOutline(parsed.Outline())} {
			if !slices.Equal(other.Names, parsed.Names) || !slices.Equal(other.Columns, parsed.Columns) {
				t.Errorf("%+v is written as %+v", parsed, other)
			}
		}
	})
}
