package main

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

// TestDocumentedCommands: every command line of the documents has a command and flags that
// exist, and as many arguments as that takes.
func TestDocumentedCommands(t *testing.T) {
	root := filepath.Join("..", "..")
	found := 0
	for _, page := range append(manualPages(t), "README.md") {
		text, err := os.ReadFile(filepath.Join(root, page))
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasPrefix(string(text), "<!-- Code generated ") {
			continue
		}
		for _, line := range commandLines(string(text)) {
			found++
			if err := checkCommand(line); err != nil {
				t.Errorf("%s: %s: %v", page, line, err)
			}
		}
	}
	if found < 20 {
		t.Errorf("only %d command lines were found", found)
	}
}

// commandLines returns the lines of fenced code that run cerberus, with continued ones joined. In a
// console block, lines without a prompt are output.
func commandLines(page string) []string {
	var lines []string
	page = strings.ReplaceAll(page, "\\\n", " ")
	fence := ""
	for line := range strings.SplitSeq(page, "\n") {
		line, prompt := strings.CutPrefix(strings.TrimSpace(line), "$ ")
		switch line = strings.TrimPrefix(line, "bin/"); {
		case strings.HasPrefix(line, "```") && fence == "":
			fence = line
		case strings.HasPrefix(line, "```"):
			fence = ""
		case fence != "" && (prompt || fence != "```console") && strings.HasPrefix(line, "cerberus "):
			for _, end := range []string{"  #", " >", " | "} {
				line, _, _ = strings.Cut(line, end)
			}
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	return lines
}

func checkCommand(line string) error {
	// Variables in capitals stand for addresses.
	line = regexp.MustCompile(`\$[A-Z_]+`).ReplaceAllString(line, abi.Address{1}.String())
	c, rest, err := newRoot(cli.Streams{}).Find(shellWords(line)[1:])
	if err != nil {
		return err
	}
	if err := c.ParseFlags(rest); err != nil {
		return err
	}
	return c.ValidateArgs(c.Flags().Args())
}

// shellWords splits a line at its blanks, but not within quotes.
func shellWords(line string) []string {
	var quote rune
	words := strings.FieldsFunc(line, func(r rune) bool {
		switch {
		case quote == 0 && (r == '"' || r == '\''):
			quote = r
		case r == quote:
			quote = 0
		}
		return quote == 0 && r == ' '
	})
	for i, w := range words {
		words[i] = strings.Trim(w, `"'`)
	}
	return words
}

// TestDocumentedManifest: an author finds every member of the manifest explained.
func TestDocumentedManifest(t *testing.T) {
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "reference", "manifest.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range []reflect.Type{
		reflect.TypeFor[abi.Manifest](), reflect.TypeFor[abi.Field](), reflect.TypeFor[abi.Input](),
		reflect.TypeFor[abi.Output](), reflect.TypeFor[abi.Model](), reflect.TypeFor[abi.Tensor](),
		reflect.TypeFor[abi.Answer](),
	} {
		for field := range part.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if !strings.Contains(string(page), "`"+name+"`") {
				t.Errorf("%s: nothing about %q", part, name)
			}
		}
	}
}

// TestDocumentedTexts: the about.json of the reference has every member, and the build takes it.
func TestDocumentedTexts(t *testing.T) {
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "reference", "manifest.md"))
	if err != nil {
		t.Fatal(err)
	}
	const begin = "{\n  \"about\""
	_, rest, _ := strings.Cut(string(page), "```json\n"+begin)
	example, _, _ := strings.Cut(begin+rest, "```")
	_, err = about.ParseSource([]byte(example), &abi.Manifest{
		Request: []abi.Field{
			{Keys: map[string][]string{"": {"age", "sex", "pressure"}}},
			{Name: "curve", Type: abi.FieldText, MaxBytes: abi.RequestBytesMax},
		},
		Answer: abi.Answer{Labels: []string{"high"}, Numbers: []string{"surplus"}},
	})
	if err != nil {
		t.Error(err)
	}
	for _, part := range []reflect.Type{
		reflect.TypeFor[about.Section](), reflect.TypeFor[about.Text](), reflect.TypeFor[about.Input](),
		reflect.TypeFor[about.Range](), reflect.TypeFor[about.Number](),
	} {
		for field := range part.Fields() {
			// The build or the import sets them.
			if field.Anonymous || strings.HasPrefix(field.Name, "LongFace") ||
				slices.Contains([]string{
					"Commitment", "Reasons", "Analysis", "Garbled", "ClientOnly", "ErrorLimits", "Whole",
				}, field.Name) {
				continue
			}
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if !strings.Contains(example, `"`+name+`":`) {
				t.Errorf("%s: nothing about %q", part, name)
			}
		}
	}
}
