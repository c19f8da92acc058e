package record_test

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/language/record"
)

// sample is a record of version 1, which every later release must read.
const sample = `{
  "cerberus_chat": 1,
  "module": "sha256:0101010101010101010101010101010101010101010101010101010101010101",
  "turns": [
    {
      "messages": [{"role": "user", "content": "Hi"}],
      "options": {"max_tokens": 1, "temperature": 0.3, "seed": "18446744073709551615"},
      "answer": "Hel"
    },
    {"messages": null, "options": {"max_tokens": 1, "temperature": 0, "seed": "2"}, "answer": "lo"}
  ]
}`

func TestParse(t *testing.T) {
	saved := []byte("\ufeff" + strings.ReplaceAll(sample, "\n", "\r\n"))
	r, err := record.Parse(saved)
	if err != nil || !record.Is(saved) {
		t.Fatal(err)
	}
	want := []client.Message{{Role: "user", Content: "Hi"}, {Role: "assistant", Content: "Hello"}}
	if got := r.Messages(); !reflect.DeepEqual(got, want) || r.Turns[0].Options.Seed != 1<<64-1 {
		t.Errorf("%+v", r)
	}
	for _, change := range [][2]string{
		{`_chat": 1`, `_chat": 2`}, {`"2"`, `"0"`}, {`"answer"`, `"reply"`}, {"]\n}", "]}{}"},
	} {
		_, err := record.Parse([]byte(strings.Replace(sample, change[0], change[1], 1)))
		if !errors.Is(err, record.ErrRecord) {
			t.Errorf("%s: %v", change[1], err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(sample))
	f.Add([]byte(`{"cerberus_chat":1,"turns":[{"options":{"seed":"1"}}]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := record.Parse(data)
		if err != nil {
			return
		}
		again, err := json.Marshal(r)
		if err != nil || !record.Is(again) || len(r.Messages()) == 0 {
			t.Errorf("%s, %v", again, err)
		}
	})
}
