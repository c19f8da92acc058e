package pipe

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
)

func TestInvalidCalls(t *testing.T) {
	for _, c := range []struct {
		line string
		id   int64
		want string
	}{
		{`hello`, 0, "not one JSON object"},
		{`[1]`, 0, "not one JSON object"},
		{`{"id":1,"do":"hello"} {}`, 0, "not one JSON object"},
		{`{"id":1,"do":"ask","name":"a","request":{"x":NaN}}`, 0, "NaN"},
		{`null`, 0, "not one JSON object"},
		{`{"do":"hello"}`, 0, "needs an id"},
		{`{"id":0,"do":"hello"}`, 0, "needs an id"},
		{`{"id":"1","do":"hello"}`, 0, "needs an id"},
		{`{"id":1.5,"do":"hello"}`, 0, "needs an id"},
		{`{"id":9007199254740992,"do":"hello"}`, 0, "needs an id"},
		{`{"id":2}`, 2, "must be one of ask, blocks,"},
		{`{"id":2,"do":"fit"}`, 2, `unknown call "fit"`},
		{`{"id":2,"do":"ask","name":"a","text":"b","modul":"c"}`, 2, `no field "modul"`},
		{`{"id":2,"do":"hello","ID":3}`, 2, `no field "ID"`},
		{`{"id":2,"do":"search","name":"a","text":"b","module":"c"}`, 2, `no field "module"`},
		{`{"id":2,"do":"search","name":"a","text":null}`, 2, `needs the field "text"`},
		{`{"id":2,"do":"ask","name":"a"}`, 2, "either"},
		{`{"id":2,"do":"ask","name":"a","text":"","request":{}}`, 2, "either"},
		{`{"id":2,"do":"ask","name":"a","request":"b"}`, 2, "must be an object"},
		{`{"id":2,"do":"ask","name":7,"text":"b"}`, 2, `"name" cannot be this number`},
		{`{"id":2,"do":"chat","name":"a","messages":[{"text":"b"}]}`, 2, `unknown field "text"`},
		{"{\"id\":2,\"do\":\"ask\",\"name\":\"a\",\"text\":\"\xe9\"}", 2, "UTF-8"},
	} {
		got, err := parseCall([]byte(c.line))
		if err == nil || !strings.Contains(err.Error(), c.want) || got.ID != c.id {
			t.Errorf("%s: id %d, error %v; want %d, %q", c.line, got.ID, err, c.id, c.want)
		}
	}
}

func TestNullIsAbsent(t *testing.T) {
	c, err := parseCall([]byte(`{"id":1,"do":"ask","name":"a","request":null,"text":"","module":null}`))
	if err != nil || c.Request != nil || c.Text == nil {
		t.Errorf("got %+v, %v", c, err)
	}
}

// TestManualNamesEveryField compares the table of calls in the manual with their signatures.
func TestManualNamesEveryField(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/internals/pipe.md")
	if err != nil {
		t.Fatal(err)
	}
	for do, s := range signatures() {
		_, row, found := strings.Cut(string(page), "\n| `"+do+"` |")
		cell, _, _ := strings.Cut(row, "|")
		got := strings.Fields(strings.NewReplacer("`", "", ",", "", "[", "", "]", "", " or", "").
			Replace(cell))
		if want := strings.Fields(s.required + " " + s.optional); !found || !slices.Equal(got, want) {
			t.Errorf("the manual gives %s the fields %v, want %v", do, got, want)
		}
	}
}

// FuzzCalls reads lines through the smallest buffer, and compares them with [bytes.Lines].
func FuzzCalls(f *testing.F) {
	const limit = 120
	f.Add([]byte(`{"id":1,"do":"hello"}` + "\r\n\n" + `{"id":2,"do":"cancel","call":1}`))
	f.Add([]byte(`{"id":3,"do":"ask","name":"a","request":{"x":[1,null]}}` + "\n"))
	f.Add([]byte(`{"id":4,"do":"chat","name":"a","messages":[{"role":"user"}],"seed":"7"}`))
	f.Add([]byte(`{"id":5,"do":"rows","name":"a","table":"x\n1","columns":{"y":"x"}}`))
	f.Add([]byte(strings.Repeat("x", limit) + "\n" + strings.Repeat("y", limit+1) + "\nz"))
	f.Add([]byte(strings.Repeat("x", 2*limit)))
	f.Fuzz(func(t *testing.T, data []byte) {
		r := bufio.NewReaderSize(bytes.NewReader(data), 16)
		for want := range bytes.Lines(data) {
			want = bytes.TrimSuffix(want, []byte("\n"))
			line, err := readLine(r, limit)
			if len(want) > limit && errors.Is(err, errLongLine) {
				continue
			}
			if err != nil || len(line) > limit || !bytes.Equal(line, want) {
				t.Fatalf("read %q, %v; want %q", line, err, want)
			}
			c, err := parseCall(line)
			_, known := signatures()[c.Do]
			if c.ID < 0 || c.ID > idMax || err == nil && (c.ID == 0 || !known) {
				t.Fatalf("%q: got %+v, %v", line, c, err)
			}
		}
		if _, err := readLine(r, limit); !errors.Is(err, io.EOF) {
			t.Fatalf("after the last line: %v", err)
		}
	})
}
