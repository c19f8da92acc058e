package dialogue_test

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/dialogue"
)

// parse returns each message as "LINE|TIME|SPEAKER|TEXT", with a suffix if it is not scored.
func parse(text string) (list []string) {
	isHeader := func(line string) bool { return line == "speaker,text" }
	for _, m := range dialogue.Parse(text, isHeader) {
		kind := []string{"", "|attachment", "|system"}[m.Kind]
		list = append(list, fmt.Sprintf("%d|%s|%s|%s%s", m.Line, m.Time, m.Speaker, m.Text, kind))
	}
	return list
}

func TestTimestamps(t *testing.T) {
	for _, stamp := range []string{
		"12/31/26, 9:41 PM", "12/31/26, 9:41\u202fpm", "31/12/2026, 21:41:07", "31.12.26, 21:41",
		"31-12-2026 21:41", "2026/12/31 21:41", "31/12/2026 à 21:41", "31/12/26, 9:41\u00a0p.\u00a0m.",
		"31.12.2026 klo 21.41", "2026/12/31 午後9:41", "2026. 12. 31. 21:41", "21:41, 31/12/2026",
		"2026-12-31, 21 h 41", "31/12/2026، 9:41 م",
	} {
		for _, form := range []string{"%s - Ann Lee: see: this", "[%s] Ann Lee: see: this"} {
			line := fmt.Sprintf(form, stamp)
			if got, want := parse(line), "1|"+stamp+"|Ann Lee|see: this"; len(got) != 1 || got[0] != want {
				t.Errorf("%q: got %q, want %q", line, got, want)
			}
		}
	}
}

type sample struct {
	text string
	want []string
}

func conversations() map[string]sample {
	return map[string]sample{
		"Android": {
			`1/2/27, 9:41 - Messages are end-to-end encrypted.
1/2/27, 9:42 - Ann changed the subject to "plan: B"
1/2/27, 9:43 - Ann: first

Ben: is no speaker here
1/2/27, 9:44 - +49 151 234: <Medien ausgeschlossen>
1/2/27, 9:45 - Ben: IMG-1.jpg (file attached)
lovely
1/2/27, 9:46 - Ben: IMG-2.jpg (file attached)
1/2/27, 9:47 - Ben: This message was deleted
1/2/27, 9:48 - Ben: <3 you <This message was edited>
1/2/27, 9:49 - Ben:
1/2/27, 9:50 - Ben: https://example.com/a`,
			[]string{
				"1|1/2/27, 9:41||Messages are end-to-end encrypted.|system",
				`2|1/2/27, 9:42||Ann changed the subject to "plan: B"|system`,
				"3|1/2/27, 9:43|Ann|first\n\nBen: is no speaker here",
				"6|1/2/27, 9:44|+49 151 234|<Medien ausgeschlossen>|attachment",
				"7|1/2/27, 9:45|Ben|lovely",
				"9|1/2/27, 9:46|Ben|IMG-2.jpg (file attached)|attachment",
				"10|1/2/27, 9:47|Ben|This message was deleted|system",
				"11|1/2/27, 9:48|Ben|<3 you",
				"12|1/2/27, 9:49|Ben|",
				"13|1/2/27, 9:50|Ben|https://example.com/a|attachment",
			},
		},
		"iPhone": {
			"[1.2.27, 09:41:00] Family: \u200eAnn added you\n" +
				"\u200e[1.2.27, 09:42:00] Ann: \u200eimage omitted\n" +
				"\u200e[1.2.27, 09:43:00] ~\u202fBen: look \u200e<attached: 1.jpg>\n" +
				"[1.2.27, 09:44:00] Ann: thanks @\u2068Ben\u2069 \u200e<This message was edited>\n" +
				"\u200e[1\u200f.2.27, 09:45:00] Ann: cake \u200eBild weggelassen\n" +
				"\u200e[1.2.27, 09:46:00] Ann: a.pdf • \u200e3 Seiten \u200eDokument weggelassen\n",
			[]string{
				"1|1.2.27, 09:41:00||Ann added you|system",
				"2|1.2.27, 09:42:00|Ann|image omitted|attachment",
				"3|1.2.27, 09:43:00|Ben|look",
				"4|1.2.27, 09:44:00|Ann|thanks @Ben",
				"5|1.2.27, 09:45:00|Ann|cake",
				"6|1.2.27, 09:46:00|Ann|a.pdf • 3 Seiten Dokument weggelassen|attachment",
			},
		},
		"transcript": {
			`Call of Monday
Ann: first
Here is my plan: wait until 10:30
  Ben: is indented
https://example.com
[10:02] Dr. Ben Ng: second :)
mary jane:third
10:03 mary jane: fourth
**Ann:** fifth
太郎：六`,
			[]string{
				"1|||Call of Monday|system",
				"2||Ann|first\nHere is my plan: wait until 10:30\n  Ben: is indented\nhttps://example.com",
				"6|10:02|Dr. Ben Ng|second :)", "7||mary jane|third", "8|10:03|mary jane|fourth",
				"9||Ann|fifth", "10||太郎|六",
			},
		},
		"names": {
			"Support agent: <so sorry>\nLudwig van Dijk: b\nSmith, John: c\nEve:\nd\n\nFay:e\n" +
				"(10:01:02 AM) Maria Garcia (Acme Customer Success): f",
			[]string{
				"1||Support agent|<so sorry>", "2||Ludwig van Dijk|b", "3||Smith, John|c", "4||Eve|d",
				"7||Fay|e", "8|10:01:02 AM|Maria Garcia (Acme Customer Success)|f",
			},
		},
		"dates and events": {
			"[10:03] Tom: ok\n[10:04] * Tom has left\n2027-01-03 10:08 Tom O'Neil: awful",
			[]string{"1|10:03|Tom|ok", "2|10:04||* Tom has left|system", "3|2027-01-03 10:08|Tom O'Neil|awful"},
		},
		"Slack": {
			"Priya Shah  10:02 AM\nthanks\nsee you at 10:30\nTom  10:03 AM\nno",
			[]string{"1|10:02 AM|Priya Shah|thanks\nsee you at 10:30", "4|10:03 AM|Tom|no"},
		},
		"Zoom": {
			"10:02:11 From Priya Shah to Everyone:\n\tthanks\n10:02:40 From  Tom  to  Priya Shah : no",
			[]string{"1|10:02:11|Priya Shah|thanks", "3|10:02:40|Tom|no"},
		},
		"prose":  {"Dear Ann,\nthank you.\nPS: see you soon", nil},
		"table":  {"Export: Monday\nspeaker,text\nAnn,Note: first\nBen,Note: second", nil},
		"JSON":   {"[\n{\"text\": \"a\"},\n{\"text\": \"b\"}\n]", nil},
		"spaces": {" \n\n", nil},
	}
}

func TestParse(t *testing.T) {
	for name, c := range conversations() {
		if got := parse(c.text); !slices.Equal(got, c.want) {
			t.Errorf("%s:\n got %q\nwant %q", name, got, c.want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, c := range conversations() {
		f.Add(c.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		dialogue.Unzip([]byte(text), 1<<16)

		last := 0
		for _, m := range dialogue.Parse(text, func(string) bool { return false }) {
			if m.Line <= last || m.Line > 1+strings.Count(text, "\n") {
				t.Errorf("line %d follows line %d", m.Line, last)
			}
			last = m.Line
		}
	})
}

func TestUnzip(t *testing.T) {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for _, name := range []string{"notes.txt", "_chat.txt", "__MACOSX/._chat.txt", "z.txt"} {
		file, err := w.Create(name)
		if err == nil {
			_, err = io.WriteString(file, name)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}

	if got := dialogue.Unzip(archive.Bytes(), 9); string(got) != "_chat.txt" {
		t.Errorf("got %q, want the chat", got)
	}
	if got := dialogue.Unzip(archive.Bytes(), 8); got != nil {
		t.Errorf("got %q, which exceeds the limit", got)
	}
}
