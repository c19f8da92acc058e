package dialogue_test

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/dialogue"
)

// parse returns each message as "LINE|TIME|SPEAKER|TEXT", with a suffix if it is not scored, and
// then the start of each warning.
func parse(text string) (list []string) {
	isHeader := func(line string) bool { return line == "speaker,text" }
	messages, warnings := dialogue.Parse(text, isHeader)
	for _, m := range messages {
		kind := []string{"", "|attachment", "|system", "|reaction"}[m.Kind]
		list = append(list, fmt.Sprintf("%d|%s|%s|%s%s", m.Line, m.Time, m.Speaker, m.Text, kind))
	}

	for _, warning := range warnings {
		list = append(list, warningStart.FindString(warning))
	}
	return list
}

var warningStart = regexp.MustCompile(`^(?:lines? [^:]+: )?\S+ \S+ \S+`)

func TestTimestamps(t *testing.T) {
	for _, stamp := range []string{
		"12/31/26, 9:41 PM", "12/31/26, 9:41\u202fpm", "31/12/2026, 21:41:07", "31.12.26, 21:41",
		"31-12-2026 21:41", "2026/12/31 21:41", "31/12/2026 à 21:41", "31/12/26, 9:41\u00a0p.\u00a0m.",
		"31.12.2026 klo 21.41", "2026/12/31 午後9:41", "2026. 12. 31. 21:41", "21:41, 31/12/2026",
		"2026-12-31, 21 h 41", "31/12/2026، 9:41 م", "31/12/2026, 9:41 in the morning",
		"31/12/26, 2:41 de la madrugada", "31.12.26 г., 21:41 ч.", "31/12/26, दोपहर 2:41", "31 Dec 2026, 21:41",
		"Dec 31, 2026 at 9:41 PM", "2026年12月31日 晚上9:41", "9:41 in the evening, 31/12/2026",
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
				"9||Ann|fifth", "10||太郎|六", "lines 2, 10: the words before",
			},
		},
		"names": {
			"Support agent: <so sorry>\nLudwig van Dijk: b\nSmith, John: c\nEve:\nd\n\nFay:e\n" +
				"(10:01:02 AM) Maria Garcia (Acme Customer Success): f",
			[]string{
				"1||Support agent|<so sorry>", "2||Ludwig van Dijk|b", "3||Smith, John|c", "4||Eve|d",
				"7||Fay|e", "8|10:01:02 AM|Maria Garcia (Acme Customer Success)|f",
				"lines 1, 2, 3, 4, 7: the words before",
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

func allSamples() map[string]sample {
	all := conversations()
	maps.Copy(all, phoneSamples())
	maps.Copy(all, meetingSamples())
	maps.Copy(all, otherSamples())
	maps.Copy(all, slackSamples())
	maps.Copy(all, addressSamples())
	maps.Copy(all, doubtfulSamples())
	return all
}

func TestParse(t *testing.T) {
	for name, c := range allSamples() {
		t.Run(name, func(t *testing.T) {
			if got := parse(c.text); !slices.Equal(got, c.want) {
				t.Errorf("\n got %q\nwant %q", got, c.want)
			}
		})
	}
}

func FuzzParse(f *testing.F) {
	for _, c := range allSamples() {
		f.Add(c.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		messages, _ := dialogue.Parse(text, func(string) bool { return false })
		last := 0
		for _, m := range messages {
			if m.Line <= last || m.Line > 1+strings.Count(text, "\n") {
				t.Errorf("line %d follows line %d", m.Line, last)
			}
			last = m.Line
		}
	})
}

func FuzzWithoutArrays(f *testing.F) {
	f.Add(`[{"text":"[a]","files":[{"tags":["]"]},` + "\n" + `2]},{"by":{"roles":[]}}]`)
	f.Add(`{"a":[1]}` + "\n" + `{"a":[`)
	f.Fuzz(func(t *testing.T, text string) {
		flat, _ := dialogue.WithoutArrays(text)
		if strings.Count(flat, "\n") != strings.Count(text, "\n") ||
			json.Valid([]byte(text)) && !json.Valid([]byte(flat)) {
			t.Errorf("%q became %q", text, flat)
		}
	})
}

// archiveOf returns an archive in which each file contains its name.
func archiveOf(tb testing.TB, names ...string) []byte {
	tb.Helper()
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for _, name := range names {
		file, err := w.Create(name)
		if err == nil {
			_, err = io.WriteString(file, name)
		}
		if err != nil {
			tb.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		tb.Fatal(err)
	}
	return archive.Bytes()
}

func unzip(archive []byte, limit int64) ([]byte, []string, error) {
	return dialogue.Unzip(bytes.NewReader(archive), int64(len(archive)), limit)
}

func TestUnzip(t *testing.T) {
	for _, c := range []struct {
		names    []string
		want     string
		warnings int
	}{
		{[]string{"a.mp4", "_chat.txt", "__MACOSX/._chat.txt"}, "_chat.txt", 0},
		{[]string{"notes.txt", "_chat.txt", "00000007-WhatsApp Chat with Cy.txt"}, "_chat.txt", 1},
		{[]string{"notes.txt", "Chat de WhatsApp con Cy.txt"}, "Chat de WhatsApp con Cy.txt", 1},
		{[]string{"xl/workbook.xml", "notes.txt"}, "", 0},
	} {
		text, warnings, err := unzip(archiveOf(t, c.names...), 100)
		if err != nil || string(text) != c.want || len(warnings) != c.warnings {
			t.Errorf("%q: got %q, %q, %v", c.names, text, warnings, err)
		}
	}

	archive := archiveOf(t, "_chat.txt", "a video with a long name.mp4")
	if _, _, err := unzip(archive, 9); err != nil {
		t.Errorf("the limit applies to more than the text: %v", err)
	}
	if _, _, err := unzip(archive, 8); err == nil || !strings.Contains(err.Error(), "split it") {
		t.Errorf("the text exceeds the limit: %v", err)
	}
}

func FuzzUnzip(f *testing.F) {
	f.Add(archiveOf(f, "_chat.txt", "notes.txt", "a.jpg"))
	f.Fuzz(func(t *testing.T, archive []byte) {
		const limit = 1 << 10
		if text, _, err := unzip(archive, limit); len(text) > limit || text != nil && err != nil {
			t.Errorf("got %d bytes and %v", len(text), err)
		}
	})
}
