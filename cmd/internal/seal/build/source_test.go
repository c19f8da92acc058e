package build

import (
	"os"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/seal/list"
)

const (
	aliasTable = `id,name,aliases,birth_date,phones
1,Milo Quessard,Milo Kessar,1970;1971-04-05,+15550100123;+15550100456
2,Kelvaros Trading,Kelvaros Import;Orvane Freight,,
3,Ida Brenn,,in spring,NULL
`
	sha1Hash = "F3BBBD66A63D4BF1747940578EC3D0103530E21D"
)

// withFlags returns a configuration with keys and values as the command line has them.
func withFlags(t *testing.T, keys, values string) Config {
	c := config(t)
	c.Keys, c.Values = nil, strings.Fields(values)
	for key := range strings.FieldsSeq(keys) {
		name, rule, _ := strings.Cut(key, "=")
		c.Keys = append(c.Keys, list.Column{Name: name, Rule: list.Rule(rule)})
	}
	c.NoHeader = strings.ContainsAny(keys, "123456789")
	return c
}

func TestPublishedFiles(t *testing.T) {
	const treasury = "36,\"ORVANE AIRLINES\",-0- \r\n37,\"QUESSARD, Milo\",\"XQ12\"\r\n\x1a"
	for _, c := range []struct {
		// A form feed separates the files.
		files, keys, values string
		rules               string
		entries             int
		question, want      string
	}{
		{aliasTable, "name,aliases", "id", "name=party", 6, "Orvane Freight", "listed: Orvane Freight; 2"},
		{aliasTable, "name,aliases=name", "id", "name=name", 7, "Orvane Freight", "listed: 2"},
		{aliasTable, "phones", "", "phones=phone", 2, "001 555 010 0456", "listed: +15550100456"},
		{aliasTable, "name birth_date", "", "name=party, birth_date=date", 4, "Ida Brenn|1950", "listed: Ida Brenn"},
		{"a,b,c\nMilo,,Quessard\n", "a+b+c", "", "name=party", 1, "Quessard Milo", "listed: Milo Quessard"},
		{"Vorname;Name\nMilo;Quessard\n", "name", "", "name=party", 1, "Milo Quessard", "listed: Milo Quessard"},
		{"name,why\nA B,x\n\falias\nC D\n", "name,alias", "why", "name=party", 2, "C D", "listed: C D"},
		{treasury, "2", "1 3", "name=party", 2, "Orvane Airlines", "listed: ORVANE AIRLINES; 36"},
		{treasury, "3=text", "1", "key=text", 1, "xq12", "listed: 37"},
		{
			treasury + "\f37,1,aka,\"KESSAR, Milo\"\n", "a:2,b:4", "1", "name=party", 3,
			"Milo Kessar", "listed: KESSAR, Milo; 37",
		},
		{"QUESSARD, Milo\t1\n", "1", "2", "name=party", 1, "Milo Quessard", "listed: QUESSARD, Milo; 1"},
		{"no\nDE89370400440532013000\n", "no", "", "no=account", 1, "DE89 3704 0044 0532 0130 00", "listed"},
		{"password\nOpen Sesame\n", "password", "", "password=exact", 1, "open sesame", "not listed"},
		{sha1Hash + ":1074\r\n", "", "", "key=hash", 1, strings.ToLower(sha1Hash), "listed: 1074"},
		{"hash:count\n" + sha1Hash + ":1\n" + sha1Hash + ":1\n", "hash", "count", "key=hash", 1, sha1Hash, "listed: 1"},
		{"# Tools\n" + sha1Hash + "  a.exe\n", "", "", "key=hash", 1, sha1Hash, "listed"},
		{"# Ads\n127.0.0.1 localhost\n0.0.0.0\tads.example.com t.example.net # x\n", "", "", "key=domain", 2, "t.example.net", "listed: t.example.net"},
		{"[Adblock Plus]\n! Ads\n||example.com^$third-party\n", "", "", "key=domain", 1, "a.example.com", "alike: example.com"},
		{"# Ads\nexample.com\n", "", "", "key=domain", 1, "Example.com.", "listed: example.com"},
		{"123456\n#1 fan\npass.me\n", "", "", "key=exact", 3, "#1 fan", "listed"},
	} {
		cfg := withFlags(t, c.keys, c.values)
		built, err := buildList(t, cfg, strings.Split(c.files, "\f")...)
		if err != nil {
			t.Errorf("%q with %q: %v", c.files, c.keys, err)
			continue
		}
		got := lookup(t, cfg, strings.Split(c.question, "|")...)
		if built.Header.Rules() != c.rules || built.Entries != c.entries || built.Found < c.entries ||
			got != c.want {
			t.Errorf("%q with %q: %s, %d entries, %d found, %q", c.files, c.keys, built.Header.Rules(),
				built.Entries, built.Found, got)
		}
	}
}

func TestMisleadingFlagsAreNamed(t *testing.T) {
	for keys, want := range map[string]string{
		"name aliases":           `match either column with --key "name,aliases"`,
		"name=name aliases=name": "must match all key columns at once",
		"name,birth_date":        "suit the rules party and date",
		"name,alias":             `no column "alias" (did you mean "aliases"?)`,
		"name birth_date":        "invalid dates: 1, first in line 4",
		"phones":                 "rows without a key: 2, first in line 3",
		"id":                     "for names, pass --key id=party",
		"aliases=text":           "pass --split",
	} {
		c := withFlags(t, keys, "")
		c.SkipInvalid = true
		built, err := buildList(t, c, aliasTable)
		if err != nil {
			built = &Built{Notices: []string{err.Error()}}
		}
		if got := strings.Join(built.Notices, "\n"); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", keys, got, want)
		}
	}
}

func TestSpreadsheetDamageIsNamedWithoutARule(t *testing.T) {
	_, err := buildList(t, withFlags(t, "no", ""), `[{"no": 4.11111111111111e+15}]`)
	if err == nil || !strings.Contains(err.Error(), "written as a float") {
		t.Errorf("a rounded number: got %v", err)
	}
	built, err := buildList(t, withFlags(t, "name born", ""), "name,born\nIda Brenn,23803\n")
	if err != nil || !strings.Contains(built.Notices[0], "invalid dates") {
		t.Errorf("a date's serial number: got %+v, %v", built, err)
	}
}

func TestRebuildKeepsItsRules(t *testing.T) {
	c := withFlags(t, "name", "")
	rebuild := func(want string, format int) {
		t.Helper()
		built, err := buildList(t, c, aliasTable)
		if err != nil || built.Header.Rules() != want || built.Header.Format() != format {
			t.Fatalf("got %+v, %v; want %s", built, err, want)
		}
		if err := os.Remove(c.Out); err != nil {
			t.Fatal(err)
		}
	}
	rebuild("name=party", 2)
	rebuild("name=party", 2)
	released := &list.StoredKey{Key: list.NewSecretKey(), Created: c.Now, Edition: 1}
	if err := released.Save(c.Home, c.Name); err != nil {
		t.Fatal(err)
	}
	rebuild("name=exact", 1)
	rebuild("name=exact", 1)
}

func FuzzSource(f *testing.F) {
	f.Add(aliasTable, "name,aliases birth_date")
	f.Add("1,A B\n2\n\x1a", "2+1")
	f.Add("0.0.0.0 a.example\n"+sha1Hash+":1\n", "")
	f.Fuzz(func(t *testing.T, text, keys string) {
		c := withFlags(t, keys, "")
		c.SkipInvalid = true
		if built, err := buildList(t, c, text); err == nil && built.Entries == 0 {
			t.Error("an empty list was built")
		}
	})
}
