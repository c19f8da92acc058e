package gateway

import (
	"encoding/json"
	"errors"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/client"
)

func TestKeysAreReadExactlyOrRefused(t *testing.T) {
	columns, renamed := []string{"name", "born"}, map[string]string{"name": "who"}
	for key, want := range map[string][]string{
		`["Ann", "01970"]`:                     {"Ann", "01970"},
		`["Ann", 1970.0]`:                      {"Ann", "1970"},
		`["Ann", 1.97e3]`:                      {"Ann", "1970"},
		`["Ann", null]`:                        {"Ann", ""},
		` {"born": 7, "who": "Ann", "id": []}`: {"Ann", "7"},
		`{"name": "Ann", "born": 7}`:           nil,
		`["Ann", 9007199254740993]`:            nil,
		`["Ann", true]`:                        nil,
		`["Ann", [1970]]`:                      nil,
		`["Ann", 1970, 1]`:                     nil,
		`"Ann"`:                                nil,
	} {
		got, err := parseKeys([]json.RawMessage{[]byte(key)}, columns, renamed)
		if want == nil && !errors.Is(err, client.ErrUsage) ||
			want != nil && (err != nil || !slices.Equal(got[0], want)) {
			t.Errorf("%s: got %q, %v; want %q", key, got, err, want)
		}
	}
	if _, err := parseKeys(nil, columns, map[string]string{"nome": "who"}); err == nil {
		t.Error("a misspelt key column is accepted")
	}
}

func FuzzParseKey(f *testing.F) {
	for _, seed := range []string{`"a"`, `[1.5]`, `{"name":null}`, `[`, ``} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, key []byte) {
		if cells, err := parseKey(key, []string{"name"}); err == nil && len(cells) != 1 {
			t.Errorf("%q has the cells %q", key, cells)
		}
	})
}
