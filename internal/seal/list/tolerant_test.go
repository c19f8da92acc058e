package list

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/goldentest"
)

// ruleCase has the questions about one entry, by their right answers. Semicolons separate them.
type ruleCase struct {
	rule                                      Rule
	entry, listed, alike, notListed, notAsked string
}

func ruleCases() []ruleCase {
	return []ruleCase{
		{
			Party, "VORLANE, Tobrik Ansel", "tobrik ansel vorlane",
			"Mr Tobrik Ansel Vorlane;Senator Tobrik Vorlane;T. Vorlane;Тобрик Ворлане",
			"Tobrik Meyer;K. Vorlane;Vorlane", "NULL;T?brik Vorlane;Tobrik Vorlane|Milo Quessard",
		},
		{
			Party, "KELVAROS TRADING LIMITED", "",
			"The Kelvaros Trading Limited;Kelvaros Trading Co., Ltd.;Kelvaros;Kelvaros Tradng",
			"Orvane Trading Limited;Kelvaros Bank;Trading Limited", "",
		},
		{
			Party, "BRINDLEMARK LLC", "Brindlemark, L.L.C.",
			"Brindlemark;Brindlemark Limited Liability Company;BrindlemarkLLC;Brindle Mark;Prindlemark LLD",
			"LLC;Bridgewater LLC", "",
		},
		{Party, "JOINT STOCK COMPANY VOLTRAZ", "", "JSC Voltraz;ОАО Волтраз", "Joint Stock Company Ural", ""},
		{Party, "ZANTORO BELMIRA, Ruvio Esteban", "", "President Ruvio Zantoro;Ruvio Zantoro;Esteban Zantoro", "Ruvio Lopez", ""},
		{Party, "AL-DARWAQI, Abd al-Rahman", "", "Abdulrahman Aldarwaqi;Abdel Rahman Darwaki", "", ""},
		{Party, "KWON, Zhi Ryong", "", "Kwon Zhiryong;Zhiryong Kwon", "Kwon Min Su", ""},
		{Party, "TORVENKO, Aleksey Ilyich", "", "Alexei Torvenko", "", ""},
		{Party, "AERO-VANTIS", "Aero Vantis", "Aerovantis", "Aero Lines", ""},
		{Party, "O'DRANNELL, Fintan", "Fintan ODrannell", "Fintan O Drannell", "", ""},
		{Party, "QUESSARD, Milo", "", "Milo Quessadr;Nilo Quessard", "Mila Gazzert", "Milо Quessard"},
		{Party, "Grölßner, Jürn", "Jurn Grolssner", "Juern Groelssner", "", "JÃ¼rn GrÃ¶lÃŸner"},
		{Party, "株式会社山田商事", "", "山田商事;山田商事 株式会社", "株式会社川田商事", ""},
		{
			Account, "GB82WEST12345698765432", "gb82 west 1234 5698 7654 32;IBAN: GB82-WEST-12345698765432", "",
			"GB82NWBK12345698765432", "GB82 **** 5432;1.23E+11;N/A",
		},
		{Account, "012-34-5678", "12345678", "", "123456780", "12345678.0"},
		{
			Phone, "+44 20 7946 0123", "0044 20 7946 0123;+44 (0)20 7946-0123 ext. 7;442079460123;011442079460123",
			"020 7946 0123", "+49 20 7946 0123;+44 20 7946 0124", "4.42079E+11;call me;+442079460123 +4930123456",
		},
		{Phone, "+36201234567", "0011 36 20 123 4567", "06 20 123 4567", "", ""},
		{Phone, "+522221234567", "+52 1 222 123 4567", "", "", ""},
		{Phone, "(212) 555-0100", "212.555.0100", "+1 212 555 0100;1-212-555-0100", "213 555 0100", ""},
		{
			Domain, "bücher.example", "XN--BCHER-KVA.example.;https://www.Bücher.example:8443/a?b=c;bücher[.]example",
			"a.b.c.d.bücher.example;me@mail.bücher.example", "bucher.example;http://bücher.example@other.example",
			"example;a.example b.example",
		},
		{
			Hash, strings.Repeat("F3", 20), strings.Repeat("f3", 20), "", strings.Repeat("f4", 20),
			"hunter2;" + strings.Repeat("f3", 16),
		},
		{
			Date, "1965-03-02", "02.03.1965;2 Mar 1965;March 2nd, 1965;19650302;1965-03-02T00:00:00Z;2. März 1965;1965年3月2日",
			"", "03.02.1965;3/22/1965", "02/03/1965;1965;2.3.65;23803;1965-02-30",
		},
	}
}

// The golden file pins every key and score, because published lists and records depend on them.
func TestRulesOfFormat2(t *testing.T) {
	var frozen strings.Builder
	for _, c := range ruleCases() {
		l := build(t, options(c.rule), c.entry)
		entry, _ := normalise(l.Header.Keys, []string{c.entry})
		keys, _ := entry.keys(pattern.entryForms)
		fmt.Fprintf(&frozen, "%s %s: %.23s\n", c.rule, c.entry, abi.SumDigest(fmt.Append(nil, keys)))
		for i, questions := range []string{c.listed, c.alike, c.notListed, c.notAsked} {
			want := []Verdict{Listed, Similar, NotListed, ""}[i]
			for text := range strings.FieldsFuncSeq(questions, func(r rune) bool { return r == ';' }) {
				a, err := l.Lookup(l.key, text)
				if errors.Is(err, ErrKey) && want == "" {
					continue
				}
				if err != nil || a.Verdict != want {
					t.Errorf("%q against %q: got %+v, %v; want %q", text, c.entry, a, err, want)
					continue
				}
				fmt.Fprintf(&frozen, "\t%s: %.23s %d\n", text,
					abi.SumDigest(fmt.Append(nil, must(l.Header.Question(text)).Keys)),
					append(a.Matches, Match{})[0].Similarity)
			}
		}
	}
	fmt.Fprintln(&frozen, "words:", abi.SumDigest([]byte(titles+legalForms+particles+genericWords)))
	const path = "testdata/rules-2.txt"
	if goldentest.Missing(path) {
		must(0, os.WriteFile(path, []byte(frozen.String()), 0o644))
	}
	if frozen.String() != string(must(os.ReadFile(path))) {
		t.Errorf("a published rule has changed; add a new one instead:\n%s", &frozen)
	}
}

// personSample returns the stored sample of format 2.
func personSample(t testing.TB) *testList {
	const path = "testdata/persons.list"
	key := must(ParseSecretKey(unhex(rfcSecretKey)))
	if goldentest.Missing(path) {
		o := options(Party, "id")
		o.Key, o.Title, o.Source = key, "Barred persons", "Gazette"
		o.Keys = append(o.Keys, Column{"born", Date})
		l := build(t, o, "Tobrik Vorlane|1965-03-02=1", "Milo Quessard|1970;1971-04-05=2", "Ida Brenn|=3",
			"Ruvio Zantoro|1958=4", "Ona Pell|circa 1950=5", "Udo Marn|1960 to 1962=6",
			"Eli Sorb|00/04/1980=7")
		must(0, os.WriteFile(path, l.data, 0o644))
	}
	data := must(os.ReadFile(path))
	return &testList{File: must(openBytes(data)), key: key, data: data}
}

func TestDatesBesideNames(t *testing.T) {
	l := personSample(t)
	if h := l.Header; h.Format() != 2 || h.Title != "Barred persons" || h.Source != "Gazette" {
		t.Errorf("the header is\n%s", h.Text())
	}
	checkAnswers(t, l, map[string]string{
		"Tobrik Vorlane|02.03.1965": "listed: Tobrik Vorlane; 1965-03-02; 1",
		"Tobrik Vorlane|1965":       "listed: Tobrik Vorlane; 1965-03-02; 1",
		"Tobrik Vorlane|":           "listed: Tobrik Vorlane; 1965-03-02; 1",
		"Tobrik Vorlane|03/02/1965": "alike: Tobrik Vorlane; 1965-03-02; 1",
		"Tobrik Vorlane|1965-03-03": "not listed",
		"Milo Quessard|1970-12-31":  "listed: Milo Quessard; 1970;1971-04-05; 2",
		"Milo Quessard|5 Apr 1971":  "listed: Milo Quessard; 1970;1971-04-05; 2",
		"Ida Brenn|1999-01-01":      "listed: Ida Brenn; 3",
		"Ruvio Zantoro|06/01/1958":  "listed: Ruvio Zantoro; 1958; 4",
		"Ona Pell|1953-12-31":       "listed: Ona Pell; circa 1950; 5",
		"Udo Marn|1961":             "listed: Udo Marn; 1960 to 1962; 6",
		"Udo Marn|1963":             "not listed",
		"Eli Sorb|1980-04-30":       "listed: Eli Sorb; 00/04/1980; 7",
	})
	for question, want := range map[string]Caveat{
		"Udo Marn|1963": OtherDate, "Marn|": SingleWord, "山田 太郎|": OtherScript,
		"Ann Lee|": "", "Udo Marn|": "",
	} {
		if got := l.ask(t, question).Caveat; got != want {
			t.Errorf("%s has the caveat %q, want %q", question, got, want)
		}
	}
}

func TestDoubtfulAbsenceHasACaveat(t *testing.T) {
	names := build(t, options(Party), "ZANTORO BELMIRA, Ruvio")
	if a := names.ask(t, "Ruvio Zantoro (deceased)"); a.Caveat != NearMatch {
		t.Errorf("a name with a remark: got %+v", a)
	}
	accounts := build(t, options(Account), "DE89370400440532013000")
	for text, want := range map[string]Caveat{
		"DE89370400440532013000 EUR": Checksum, "GB82WEST12345698765432": "", "12345": "",
	} {
		if a := accounts.ask(t, text); a.Caveat != want {
			t.Errorf("%s: got %+v", text, a)
		}
	}
}

func TestUnknownPhonePrefixHasACaveat(t *testing.T) {
	l := build(t, options(Phone), "+54 9 11 2345 6789", "+993 65 123456", "0351 15 234 5678")
	for text, want := range map[string]Caveat{
		"011 15 2345 6789": "national_prefix", "(02966) 15-234567": "national_prefix",
		"+54 11 15 2345 6789": "national_prefix", "15 2345-6789": "national_prefix",
		"8 65 123456": "national_prefix", "+993 8 65 123456": "national_prefix",
		"0351 15 234 5678": "", "+54 9 11 1545 6789": "", "+993 65 654321": "", "0151 2345678": "",
		"+351 151 234 567": "", "(865) 123-4567": "", "+34 865 123 456": "",
	} {
		if a := l.ask(t, text); a.Caveat != want {
			t.Errorf("%s: got %+v, want the caveat %q", text, a, want)
		}
	}
}

func TestDroppedEntryIsNotCalledUnlisted(t *testing.T) {
	o := options(Party)
	o.Keys = append(o.Keys, Column{"born", Date})
	l := build(t, o, numbered("Wei Li|19%02d", partyEntriesPerKey+2)...)
	if a := l.ask(t, fmt.Sprint("Wei Li|19", partyEntriesPerKey+1)); a.Verdict != Similar || !a.More {
		t.Errorf("got %+v", a)
	}
	if a := l.ask(t, "Wei Lindqvist|"); a.Verdict != NotListed || a.More {
		t.Errorf("an unrelated name with a crowded key: got %+v", a)
	}
}

// Any valid cell finds itself with a fixed number of keys, and can be scored against any value.
func FuzzTolerantRules(f *testing.F) {
	for _, c := range ruleCases() {
		f.Add(c.entry, c.alike+valueEnd+c.listed)
	}
	f.Add("ь abdul llc", "a\xff1 to 2")
	f.Fuzz(func(t *testing.T, text, value string) {
		for _, rule := range []Rule{Party, Phone, Domain, Account, Hash, Date} {
			h := &Header{Keys: []Column{{"born", Date}, {"key", rule}}}
			q, err := h.Question("1970", text)
			if err != nil {
				continue
			}
			keys, _ := q.key.keys(pattern.entryForms)
			if len(q.Keys) != h.KeysPerQuestion() || string(keys[0]) != string(q.Keys[0]) {
				t.Errorf("%s: the entry has the keys %q, and the question %q", rule, keys, q.Keys)
			}
			var a Answer
			if rule == Party || rule == Phone {
				q.match(&a, strings.TrimSpace(text))
				if len(a.Matches) == 0 || a.Matches[0].Verdict != Listed {
					t.Errorf("%s: it does not find itself", rule)
				}
			}
			q.match(&a, value[:min(len(value), ValueBytesMax)])
		}
	})
}
