package extract_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/extract"
)

// folder writes files, by their names, and returns where.
func folder(t testing.TB, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		name = filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func read(t testing.TB, from string) *extract.Found {
	t.Helper()
	found, err := extract.Read(t.Context(), []string{from}, func(int, int) {})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

const (
	markdown = "---\ntitle: \"Pain\"\nlayout: page\n---\n# Painkillers\n\n" +
		"See *[the\nlist](https://a.example/b)*.\n\n" +
		"## Dose\n\n- one tablet\n- two `tablets` & more\n\n```\n# no heading\n\tindented\n```\n\n" +
		"| age | dose |\n|---|---|\n| 12 | 1 |\n\n<!-- hidden -->\n"
	page = `<!doctype html><html><head><title>Painkillers - Site</title><style>p{}</style></head><body>
		<nav><a href="/">Home</a></nav><h1>Painkillers</h1><p>See <em><a href="https://a.example/b">the
		list</a></em>.<h2>Dose</h2><ul><li>one tablet<li><p>two <code>tablets</code> &amp; more</ul>
<pre># no heading
	indented</pre><script>alert("x < y")</script>
		<table><tr><th>age<th>dose<tr><td>12</td><td>1</td></table><footer>Imprint</footer></body></html>`
)

func TestMarkdownAndHTMLSayTheSame(t *testing.T) {
	want := []library.Passage{{
		Title: "Painkillers", Text: "See the list.\n\nDose\n- one tablet\n- two tablets & more\n\n" +
			"# no heading\n    indented\n\nage | dose\n12 | 1",
	}}
	for name, text := range map[string]string{"a.md": markdown, "a.html": page} {
		got := read(t, folder(t, map[string]string{name: text})).Passages
		for i := range got {
			got[i].Source = ""
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestFormsOfAFile(t *testing.T) {
	const text = "Café\n\nThe café is open.\n\nNot on Sundays.\n"
	want := read(t, folder(t, map[string]string{"a.txt": text})).Passages
	if len(want) != 1 || want[0].Title != "Café" {
		t.Fatalf("%q", want)
	}
	wide := []byte("\xff\xfe")
	for _, unit := range utf16.Encode([]rune(text)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	for form, saved := range map[string]string{
		"Windows": "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"), "UTF-16": string(wide),
		"separate accents":                strings.ReplaceAll(text, "é", "e\u0301"),
		"space at ends":                   strings.ReplaceAll(text, "\n", "  \n"),
		"characters that control or hide": strings.ReplaceAll(text, "open", "\x1b\u202eo\u00adp\u200ben"),
		"colours":                         strings.ReplaceAll(text, "open", "\x1b[1;32mopen\x1b[0m"),
		"unbroken spaces":                 strings.ReplaceAll(text, " ", "\u00a0"),
	} {
		got := read(t, folder(t, map[string]string{"a.txt": saved})).Passages
		if !slices.Equal(got, want) {
			t.Errorf("%s: %q", form, got)
		}
	}
	old := "<meta charset=windows-1252><h1>Caf\xe9</h1>The caf\xe9 is open.<p>Not on Sundays."
	got := read(t, folder(t, map[string]string{"a.html": old})).Passages
	if len(got) != 1 || got[0].Text != want[0].Text {
		t.Errorf("a page that names its encoding: %q", got)
	}
}

func TestWhatIsLeftOutIsNamed(t *testing.T) {
	outside := folder(t, map[string]string{"secret.txt": "Nobody asked for this."})
	dir := folder(t, map[string]string{
		"a.txt": "The same text.", "b.txt": "The same text.\r\n", "empty.md": "\n", "scan.PDF": "%PDF-",
		"photo.txt": "\x89PNG\r\n", "old.txt": "\xcf\xf0\xe8\xe2\xe5\xf2", "table.csv": "a,b",
		".hidden.txt": "Hidden.",
		"inner/b.md":  "# Other\n\nAnother text.", "bad.go": "package", "inner/x_test.go": "package",
		"void.txt": "", "void2.txt": "\n",
	})
	if err := os.Truncate(filepath.Join(dir, "empty.md"), extract.FileBytesMax+1); err != nil {
		t.Fatal(err)
	}
	for name, to := range map[string]string{
		"file.txt": filepath.Join(outside, "secret.txt"), "folder": outside, "nowhere.txt": "nothing",
		"up.txt": "../" + filepath.Base(outside) + "/secret.txt", "again.md": "inner/b.md", "loop": ".",
	} {
		if err := os.Symlink(to, filepath.Join(dir, name)); err != nil {
			t.Skip("no links here:", err)
		}
	}
	found := read(t, dir)
	if len(found.Passages) != 2 || found.Documents != 2 || found.Passages[1].Source != "inner/b.md" {
		t.Errorf("%q", found.Passages)
	}
	want := map[string]string{
		"b.txt": "the same as a.txt", "empty.md": "larger than 64 MiB", "scan.PDF": "no PDF reader",
		"photo.txt": "PNG", "old.txt": "--encoding", "table.csv": "not a supported",
		"bad.go":   "read Go",
		"file.txt": "out of the directory", "folder": "out of the directory",
		"up.txt":      "out of the directory",
		"nowhere.txt": "broken link", "void.txt": "no text", "void2.txt": "no text",
	}
	for _, u := range found.Unread {
		if says, ok := want[u.File]; !ok || !strings.Contains(u.Reason, says) {
			t.Errorf("%s: %s", u.File, u.Reason)
		}
		delete(want, u.File)
	}
	if len(want) > 0 {
		t.Errorf("not named: %v", want)
	}
}

func TestGoDocumentation(t *testing.T) {
	dir := folder(t, map[string]string{
		"clock/clock.go": `// Package clock tells the time.
//
// # Zones
//
// There are some.
package clock

// Clock is a clock.
type Clock struct {
	Zone string // where it is
	hand int
}

// Now returns the time of [Clock].
func (c *Clock) Now() (hour int) { return c.hand }

// hidden is not shown.
func hidden() {}

func Undocumented() {}
`,
		"cmd/tick/main.go": "// Tick ticks.\npackage main\n",
		"internal/a.go":    "// Package a is hidden.\npackage a\n",
	})
	want := []library.Passage{
		{Title: "package clock", Text: "Package clock tells the time.\n\nZones\nThere are some."},
		{
			Title: "clock.Clock",
			Text: "type Clock struct {\n    Zone string // where it is\n" +
				"    // contains filtered or unexported fields\n}\n\nClock is a clock.",
		},
		{
			Title: "clock.Clock.Now",
			Text:  "func (c *Clock) Now() (hour int)\n\nNow returns the time of [Clock].",
		},
		{Title: "command tick", Text: "Tick ticks."},
	}
	got := read(t, dir).Passages
	for i := range got {
		got[i].Source = ""
	}
	if !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestPassagesAreCutWhereTextsPause(t *testing.T) {
	sentence := "A sentence that says little, and is not short. "
	paragraph := strings.TrimSpace(strings.Repeat(sentence, 8))
	text := "# Title\n\n## First\n\n" + strings.Repeat(paragraph+"\n\n", 9) + "## Second\n\n" +
		strings.Repeat(sentence, 70) + "\n\n## Third\n\n" + strings.Repeat("x", 3000) +
		"\n\n# Other\n\nShort."
	got := read(t, folder(t, map[string]string{"a.md": text})).Passages
	for i, p := range got {
		if len(p.Text) > 1200 || len(p.Text) < 600 && i < len(got)-1 {
			t.Errorf("passage %d has %d bytes", i, len(p.Text))
		}
		if p.Place != "Third" && !strings.HasSuffix(p.Text, ".") {
			t.Errorf("passage %d ends within a sentence: %q", i, p.Text)
		}
		if p.Place == "First" && len(p.Text)%(len(paragraph)+2) != len(paragraph) {
			t.Errorf("passage %d ends within a paragraph: %q", i, p.Text)
		}
	}
	last := got[len(got)-1]
	if last.Title != "Title" || last.Place != "Other" || last.Text != "Short." {
		t.Errorf("%q", last)
	}
}

func FuzzRead(f *testing.F) {
	for kind, text := range map[string]string{
		"md": markdown, "html": page, "txt": "Title\n\nText. 。",
		"mdx": "import A from 'a'\n\n<A b={1} title='c'>d{/* e */}</A> ~~f~~ %% g %% [[h|i]]",
		"rst": restructured, "docx": wordBody,
		"go": "// Package a is.\npackage a\n// B\ntype B int",
	} {
		f.Add(kind, text)
	}
	f.Fuzz(func(t *testing.T, kind, text string) {
		if !slices.Contains([]string{"md", "html", "txt", "go", "mdx", "rst", "docx"}, kind) {
			return
		}
		if kind == "docx" {
			text = wordFile(t, text)
		}
		found := read(t, folder(t, map[string]string{"a." + kind: text}))
		if len(found.Passages) == 0 && len(found.Unread) == 0 && kind != "go" {
			t.Error("neither read nor named")
		}
		for _, p := range found.Passages {
			if err := p.Check(); err != nil || len(p.Text) > 1200 {
				t.Errorf("%q: %v", p, err)
			}
		}
	})
}
