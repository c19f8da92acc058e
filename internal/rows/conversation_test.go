package rows_test

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/rows"
)

// chats returns a valid conversation in each form that the manual names.
func chats() []string {
	return []string{
		"1/2/27, 9:41 - Ann: good news\nat last\n1/2/27, 9:42 - Ben: well done\n1/2/27, 9:43 - Ann: thanks",
		"[1/2/27, 9:41:00] Ann: good news\n[1/2/27, 9:42:00] Ben: well done\n[1/2/27, 9:43:00] Ann: thanks",
		"Ann: good news\nat last\nBen: well done\nAnn: thanks",
		"09:41:00 From Ann to Everyone:\n\tgood news\n\n09:42:00 From Ben to Everyone:\n\twell done",
		"00:01:00\tAnn:\tgood news\n00:02:00\tBen:\twell done\n00:03:00\tAnn:\tthanks",
		"Ann\n  9:41 AM\ngood news\n9:42\nat last\n\nBen\n  9:43 AM\nwell done",
		"Ann  9:41 AM\ngood news\nBen  9:43 AM\nwell done",
		"WEBVTT\n\n1\n00:01.000 --> 00:02.000\nAnn: good news\n\n2\n00:03.000 --> 00:04.000\nBen: well done",
		"1\n00:00:01,000 --> 00:00:02,000\nAnn: good news\n\n2\n00:00:03,000 --> 00:00:04,000\nBen: well done",
	}
}

// chatReader returns a function that reads a file for the Brain emotion.
func chatReader(t *testing.T) func(file string) (*rows.List, error) {
	t.Helper()
	m, texts := shipped(t, "emotion")
	return func(file string) (*rows.List, error) {
		return rows.Read([]byte(file), m, texts, rows.Options{})
	}
}

func zipped(t *testing.T, files [][2]string) string {
	t.Helper()
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for _, f := range files {
		content, err := w.CreateHeader(&zip.FileHeader{Name: f[0]})
		if err == nil {
			_, err = io.WriteString(content, f[1])
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return archive.String()
}

// TestConversationAccountsForAnAddedLine adds a line of text, or the start of a message in some
// form. The latter must not pass for the words of another speaker.
func TestConversationAccountsForAnAddedLine(t *testing.T) {
	const text = "Zed is here"
	added := []string{
		text, "3/2/27, 8:02 in the morning - Zed: hi", "3 Feb 2027 @ 8:02 | Zed | hi", "[3/2, 8:02] Zed: hi",
		"Zed, [03.02.2027 08:02]", "[8:02 AM] Zed", "Zed — 03/02/2027 08:02",
	}
	read, random := chatReader(t), rand.New(rand.NewPCG(1, 2))

	for range 600 {
		lines := strings.Split(chats()[random.IntN(len(chats()))], "\n")
		at, line := random.IntN(len(lines)+1), added[random.IntN(len(added))]
		if line == "[8:02 AM] Zed" && strings.Contains(lines[0], "/27") {
			continue // In WhatsApp's export, a time without a date is just text.
		}
		file := strings.Join(slices.Insert(lines, at, line), "\n")

		list, err := read(file)
		if err != nil {
			continue
		}
		named := regexp.MustCompile(fmt.Sprintf(`^lines? [^:]*\b%d\b`, at+1))
		accounted := slices.ContainsFunc(list.Rows, func(row rows.Row) bool {
			speaker := row.Cells[len(row.Cells)-2]
			shown := strings.Contains(strings.Join(row.Cells, " "), "Zed")
			return strings.Contains(speaker, "Zed") || shown && (line == text || row.Err != nil)
		})
		if !accounted && !slices.ContainsFunc(list.Warnings, named.MatchString) {
			t.Fatalf("line %d of %q is not accounted for: %s%q", at+1, file, requests(list), list.Warnings)
		}
	}
}

func TestConversationKeepsItsWordsAroundAnAddedMark(t *testing.T) {
	read, random := chatReader(t), rand.New(rand.NewPCG(3, 4))
	words := regexp.MustCompile(`good|news|well|done|thanks`)

	for range 200 {
		chat := chats()[random.IntN(len(chats()))]
		places := words.FindAllStringIndex(chat, -1)
		at := places[random.IntN(len(places))][random.IntN(2)]
		file := chat[:at] + "\u200e" + chat[at:]

		want, err := read(chat)
		if err != nil || len(want.Warnings) > 0 {
			t.Fatalf("%q: %v, %+v", chat, err, want)
		}
		got, err := read(file)
		if err != nil || requests(got) != requests(want) {
			t.Fatalf("%q: %v, %+v", file, err, got)
		}
	}
}

func TestArchiveAccountsForAnAddedFile(t *testing.T) {
	names := []string{"notes.txt", "00000003-WhatsApp Chat with Zed.txt", "old/log.TXT", "day.json", "b.zip"}
	read, random := chatReader(t), rand.New(rand.NewPCG(5, 6))

	for range 50 {
		chat := []string{"_chat.txt", "WhatsApp Chat with Ann.txt"}[random.IntN(2)]
		name := names[random.IntN(len(names))]
		files := [][2]string{{"a.jpg", ""}, {chat, chats()[0]}, {"b.opus", ""}}
		files = slices.Insert(files, random.IntN(len(files)+1), [2]string{name, "Zed: hi"})

		list, err := read(zipped(t, files))
		if err != nil || len(list.Rows) != 3 ||
			!strings.Contains(strings.Join(list.Warnings, " "), name) {
			t.Fatalf("%s beside %s: %v, %+v", name, chat, err, list)
		}
	}
}

func TestJSONConversationAccountsForAnAddedKey(t *testing.T) {
	values := []string{`"x"`, `{"by":"x"}`, `[]`, `[{"name":"a]","users":["U1"]}]`, "{\"in\":[1,\n2]}"}
	read, random := chatReader(t), rand.New(rand.NewPCG(7, 8))

	for range 50 {
		messages := [][]string{{`"user":"U1"`, `"text":"[good]"`}, {`"user":"U2"`, `"text":"sad"`}}
		i := random.IntN(len(messages))
		messages[i] = slices.Insert(messages[i], random.IntN(3), `"zed":`+values[random.IntN(len(values))])
		form := []string{"[{%s},\n{%s}]", "{%s}\n{%s}\n"}[random.IntN(2)]
		file := fmt.Sprintf(form, strings.Join(messages[0], ","), strings.Join(messages[1], ","))

		list, err := read(file)
		if err != nil || requests(list) != `{"text":"[good]"} `+"\n"+`{"text":"sad"} `+"\n" ||
			!strings.Contains(fmt.Sprint(list.Ignored, list.Warnings), "zed") {
			t.Fatalf("%s: %v, %+v", file, err, list)
		}
	}
}

func TestSyntaxIsNoMessage(t *testing.T) {
	m, texts := shipped(t, "emotion")
	for file, want := range map[string]string{
		`[{"user":"U1","text":"cut`:                      "invalid JSON",
		`["good","sad"]`:                                 "must be an object",
		`[{"who":"Ann","body":"good"}]`:                  "text",
		`{"messages":[{"from":"Ann","text":"good"}]}`:    "jq .messages",
		zipped(t, [][2]string{{"general/1.json", "[]"}}): "unpack it",
	} {
		_, err := rows.Read([]byte(file), m, texts, rows.Options{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60q: got %v, want %q", file, err, want)
		}
		if !rows.IsTable([]byte(file), m, texts) {
			t.Errorf("%.60q is taken for one message", file)
		}
	}

	const prose = "[sighs] well\nthat is it"
	_, err := rows.Read([]byte(prose), m, texts, rows.Options{})
	if rows.IsTable([]byte(prose), m, texts) || err == nil || strings.Contains(err.Error(), "JSON") {
		t.Errorf("prose in brackets is taken for JSON: %v", err)
	}
}
