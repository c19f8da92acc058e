package quote

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
)

func validFile(tb testing.TB) []byte {
	tb.Helper()
	q := &Quote{
		Context: Context{Model: "risk", Identifiers: map[string]string{"loan_id": "A&B <7>"}},
		Request: json.RawMessage(`{"x": 1}`), Keys: []uint64{1<<64 - 1},
		Result:     Result{Status: Scored, Label: "yes", Scores: map[string]float64{"p": 0.1}},
		Signatures: []Signature{{Seal: "a\nb\n", Value: []byte{1}}},
	}

	header, err := q.Header()
	if err != nil {
		tb.Fatal(err)
	}
	return append(header, "the\nanswer"...)
}

func TestParse(t *testing.T) {
	file := validFile(t)
	q, err := Parse(file)
	if err != nil || q.Keys[0] != 1<<64-1 || string(q.Answer) != "the\nanswer" {
		t.Fatalf("got %+v, %v", q, err)
	}
	if !bytes.Contains(file, []byte("A&B <7>")) {
		t.Error("a search would not find the identifier")
	}

	const signature = `{"seal":"a\nb\n","value":"AQ=="}`
	for _, tt := range []struct{ old, new, want string }{
		{"cerberus quote", "cerberus seal", "another kind"},
		{"quote 1", "quote 2", "newer release"},
		{"quote 1\n", "quote 1\r\n", "saved as text"},
		{"cerberus quote", "\ufeffcerberus quote", "saved as text"},
		{"}\nthe\nanswer", "}", "truncated"},
		{`"label":"yes"`, `"label":"no","label":"yes"`, "edited"},
		{`"label"`, `"LABEL"`, "edited"},
		{`"label"`, `"note":"approved","label"`, "edited"},
		{`"index":0`, `"index":"0"`, "malformed"},
		{"scored", "approved", "status"},
		{"18446744073709551615", "", "0 keys"},
		{signature, "", "0 signatures"},
		{signature, strings.Repeat(signature+",", 2) + signature, "3 signatures"},
		{signature, strings.Repeat("{},", valuesMax) + "{}", "too long"},
		{"risk", strings.Repeat("r", headerBytesMax), "too long"},
	} {
		_, err := Parse(bytes.Replace(file, []byte(tt.old), []byte(tt.new), 1))
		if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("with %.40q: got %v, want %q", tt.new, err, tt.want)
		}
	}
}

func TestHeaderRefusesUnreadableQuotes(t *testing.T) {
	q, _ := Parse(validFile(t))
	q.Call = "\xff"
	if _, err := q.Header(); !errors.Is(err, ErrInvalid) {
		t.Errorf("got %v for a quote that no reader accepts", err)
	}
}

func FuzzParse(f *testing.F) {
	file := validFile(f)
	for n := 0; n <= len(file); n += 13 {
		f.Add(file[:n])
		f.Add(slices.Concat(file[:n], []byte{'1'}, file[n:]))
	}

	f.Fuzz(func(t *testing.T, data []byte) {
		q, err := Parse(data)
		if err != nil {
			if !errors.Is(err, ErrInvalid) {
				t.Errorf("got %v, want ErrInvalid", err)
			}
			return
		}

		if header, err := q.Header(); err != nil || !bytes.Equal(append(header, q.Answer...), data) {
			t.Errorf("the quote has another encoding: %v", err)
		}
	})
}
