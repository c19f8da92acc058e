package gateway

import (
	"encoding/json"
	"errors"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/client"
)

func TestKeysAreReadExactlyOrRefused(t *testing.T) {
	columns := client.ListInfo{Keys: []client.ListColumn{{Column: "name"}, {Column: "born"}}}
	renamed := map[string]string{"name": "who"}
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

func TestKeysJoinNamesAndMayLackTheDate(t *testing.T) {
	info := client.ListInfo{Keys: []client.ListColumn{
		{Column: "born", Rule: "date"}, {Column: "name", Rule: "party"},
	}}
	for _, key := range []string{
		`"Ann Lee"`, `{"name": "Ann Lee"}`, `{"first_name": "Ann", "name": "Lee", "born": null}`,
		`{"Surname": "Lee", "Name": "Ann"}`, `{"first": "Ann", "middle": null, "last": "Lee"}`,
		`{"first name": "Ann", "name": "Ann Lee"}`,
	} {
		got, err := parseKeys([]json.RawMessage{[]byte(key)}, info, nil)
		if err != nil || !slices.Equal(got[0], []string{"", "Ann Lee"}) {
			t.Errorf("%s: got %q, %v", key, got, err)
		}
	}
}

func FuzzParseKey(f *testing.F) {
	for _, seed := range []string{`"a"`, `[1.5]`, `{"name":null}`, `[`, ``} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, key []byte) {
		info := &client.ListInfo{Keys: []client.ListColumn{{Column: "name", Rule: "party"}}}
		if cells, err := parseKey(key, info, []string{"name"}); err == nil && len(cells) != 1 {
			t.Errorf("%q has the cells %q", key, cells)
		}
	})
}

func TestTimesInKeys(t *testing.T) {
	const local, instant = `[{"$time": "1965-03-02 10:00:00"}]`, `[{"$opaque": "1965-03-01T23:00:00Z"}]`
	for _, rule := range []string{"date", "digits", "exact"} {
		info := client.ListInfo{Keys: []client.ListColumn{{Column: "born", Rule: rule}}}
		for _, key := range []string{local, instant} {
			got, err := parseKeys([]json.RawMessage{[]byte(key)}, info, nil)
			if read := key == local && rule == "date"; read != (err == nil) {
				t.Errorf("%s under %s: got %q, %v", key, rule, got, err)
			}
		}
	}
}
