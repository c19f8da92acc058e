package ingest

import (
	"encoding/json"
	"errors"
	"io"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"
)

// FuzzTokenizer compares the tokens and their offsets with those of package json.
func FuzzTokenizer(f *testing.F) {
	for _, seed := range []string{
		`{"a": 1.5e3, "b\"\\": {"c":[true,false , null]}, "\u00e9\ud83d":"é"}`, "{}\n\n[ ]\n-0\n", `{"a":`,
		"1\r\n\"x\"", "",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if !utf8.ValidString(text) {
			return
		}
		got, _ := NewTokenizer(text)
		want := json.NewDecoder(strings.NewReader(text))
		want.UseNumber()
		for {
			more := got.More() == want.More()
			a, errA := got.Token()
			b, errB := want.Token()
			if !more || a != b || (errA == nil) != (errB == nil) ||
				errA == nil && got.InputOffset() != want.InputOffset() {
				t.Fatalf("%q: got %#v, %v, want %#v, %v", text, a, errA, b, errB)
			}
			if errA != nil {
				return
			}
		}
	})
}

func TestPlainNumbersReadAsFormattedOnes(t *testing.T) {
	rng, plain := rand.New(rand.NewPCG(1, 2)), 0
	for range 50_000 {
		text := make([]byte, rng.IntN(9))
		for i := range text {
			text[i] = "00123456789..-,e"[rng.IntN(16)]
		}
		if got, ok := readPlain(string(text)); ok {
			plain++
			if want, valid := readFormatted(string(text)); !valid || got != want {
				t.Fatalf("%s: got %+v, want %+v", text, got, want)
			}
		}
	}
	if plain < 5000 {
		t.Errorf("only %d numbers were plain", plain)
	}
}

func readStream(from io.Reader) (rows [][]Cell, s *Rows, err error) {
	s, err = OpenStream(from, "", nil, "x", func(name string) bool { return name == "x" })
	rows, err = allRows(s, err)
	return rows, s, err
}

// FuzzStream compares a stream with the table that is read as a whole.
func FuzzStream(f *testing.F) {
	for _, seed := range []string{
		"title\n\nx;y\n1;\"a\nb\"\nx;y\n\n2\n", "x\ny\nx",
		`{"x": 1, "o": {"k": "v"}}` + "\n\n{\"y\": null}\n",
		"x,y\n\"open", "[{}]",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		rows, s, err := readStream(strings.NewReader(text))
		file, openErr := Open([]byte(text), "", "")
		if err != nil || openErr != nil || len(s.Columns) == 0 {
			return
		}
		want, err := file.Table("x", func(name string) bool { return name == "x" })
		if err != nil || !reflect.DeepEqual(s.Columns, want.Columns) || len(rows) != len(want.Rows) {
			t.Fatalf("%q: got %v and %v, want %v, %v", text, s.Columns, rows, want, err)
		}
		for i, row := range rows {
			if !reflect.DeepEqual(row, want.Rows[i][:len(row)]) {
				t.Fatalf("%q: row %d is %v, want %v", text, i, row, want.Rows[i])
			}
		}
	})
}

func TestStreamKeepsTheRowsBeforeAnError(t *testing.T) {
	const count = 30_000 // several pieces
	lines, broken := strings.Repeat(`{"x": "`+strings.Repeat("a", 100)+"\"}\n", count), errors.New("broken")
	rows, _, err := readStream(strings.NewReader(lines + "{\"x\": \n"))
	if e, ok := errors.AsType[*InputError](err); !ok || e.Line != count+1 || len(rows) != count ||
		rows[count-1][0].Line != count {
		t.Errorf("%d rows before %v", len(rows), err)
	}
	rows, _, err = readStream(io.MultiReader(strings.NewReader(lines+"{"), iotest.ErrReader(broken)))
	if !errors.Is(err, broken) || len(rows) != count {
		t.Errorf("%d rows before %v", len(rows), err)
	}
}
