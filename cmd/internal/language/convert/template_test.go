package convert

import (
	"errors"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/spec"
	"github.com/cerberus-host/cerberus/internal/language/vocabulary"
)

// TestMain runs as the renderer if its arguments are "render" and a timeout.
func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == "render" {
		timeout, _ := time.ParseDuration(os.Args[2])
		if renderChild(os.Stdin, os.Stdout, timeout) != nil {
			os.Exit(1)
		}
		return
	}
	m.Run()
}

func renderer(t *testing.T, timeout string) []string {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return []string{self, "render", timeout}
}

// derive takes a template apart for the vocabulary of the tiny Llama.
func derive(t *testing.T, template string, renderer []string) (*splitter, *spec.Template, error) {
	t.Helper()
	dir := copyModel(t, "llama")
	writeTestFile(t, dir, "chat_template.jinja", template)
	return deriveIn(t, dir, renderer)
}

func deriveIn(t *testing.T, dir string, renderer []string) (*splitter, *spec.Template, error) {
	t.Helper()
	v, err := vocabulary.Load(os.DirFS(dir))
	if err != nil {
		t.Fatal(err)
	}
	m := &model{task: abi.TaskChat}
	s, err := newSplitter(v)
	if err != nil {
		t.Fatal(err)
	}
	_, err = m.readTemplate(t.Context(), os.DirFS(dir), v, renderer)
	return s, &m.Template, err
}

// TestTemplates compares with apply_chat_template of the transformers library.
func TestTemplates(t *testing.T) {
	type templates map[string]struct {
		Template string      `json:"template"`
		Cases    []reference `json:"cases"`
	}
	for name, test := range readReferences[templates](t, "templates.json") {
		dir := copyModel(t, path.Dir(name))
		writeTestFile(t, dir, "chat_template.jinja", test.Template)
		s, parts, err := deriveIn(t, dir, nil)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for _, want := range test.Cases {
			got, allowed := s.assemble(parts, conversation{Messages: want.Messages, Open: true})
			if allowed != (want.Error == "") || !slices.Equal(got, want.Tokens) {
				t.Errorf("%s: %q has the tokens\n%v, want\n%v %s", name, want.Messages, got, want.Tokens,
					want.Error)
			}
		}
	}
}

func TestRefusedTemplates(t *testing.T) {
	each := func(body string) string {
		return "{% for m in messages %}<|im_start|>" + body + "<|im_end|>{% endfor %}"
	}
	for template, says := range map[string]string{
		"{% raw %}a{% endraw %}":                       "raw blocks",
		"\n":                                           "is empty",
		"{% for %}":                                    "cannot be rendered",
		"{{ 'x' * -1 }}{{ 'x' * 100000 }}":             "cannot be rendered",
		"{{ 'x' * 100000 }}":                           "exceeds 64 KiB",
		"{{ strftime_now('%Y') }}":                     "cannot be rendered",
		"{{ messages[-1].content }}":                   "fixed text",
		each("{{ m.content | upper }}"):                "fixed text",
		each("{{ loop.index }}{{ m.content }}"):        "one at a time",
		each("{{ m.content | replace('\n', ' ') }}"):   "one at a time",
		each("{{ m.content.split('[/R]')[-1] }}"):      "[/R]",
		each("{{ m.content }}{{ '/a' in m.content }}"): "/a",
		strings.Repeat("x", templateBytesMax+1):        "larger than",
	} {
		_, _, err := derive(t, template, nil)
		if !errors.Is(err, ErrModel) || !strings.Contains(err.Error(), says) {
			t.Errorf("%.80q: error %v, want %q", template, err, says)
		}
	}
}

// TestTemplateDate checks that the current date cannot change a module.
func TestTemplateDate(t *testing.T) {
	_, parts, err := derive(t, "{% for m in messages %}<|im_start|>{% if strftime_now is defined %}"+
		"{{ strftime_now('%Y') }}{% else %}undated{% endif %}{{ m.content }}<|im_end|>{% endfor %}",
		renderer(t, "1h"))
	if err != nil || parts.User.Lead != "undated" {
		t.Errorf("part %+v, error %v", parts.User, err)
	}
}

func TestRenderLimits(t *testing.T) {
	const loop = "{% for i in range(1000) %}"
	for name, test := range map[string]struct{ template, timeout string }{
		"time":   {strings.Repeat(loop, 5) + strings.Repeat("{% endfor %}", 5), "50ms"},
		"memory": {"{{ ('x' * 400000000) | length }}", "1h"},
		"stack":  {"{% macro f() %}{{ f() }}{% endmacro %}{{ f() }}", "1h"},
	} {
		_, _, err := derive(t, test.template, renderer(t, test.timeout))
		if !errors.Is(err, errRenderLimit) {
			t.Errorf("%s: error %v, want %v", name, err, errRenderLimit)
		}
	}
}

func TestBegunAnswer(t *testing.T) {
	s, parts, err := deriveIn(t, "testdata/mistral", nil)
	if err != nil {
		t.Fatal(err)
	}
	want := s.whole.Encode("<|im_start|> Hi<|endoftext|> The</think> ")
	for _, text := range []string{"The</think> ", " The</think> "} {
		c := conversation{Messages: []message{{abi.RoleUser, "Hi"}, {abi.RoleOpen, text}}}
		if got, _ := s.assemble(parts, c); !slices.Equal(got, want) {
			t.Errorf("%q has the tokens %v, want %v", text, got, want)
		}
	}
}

func TestRefusedSpecialTokens(t *testing.T) {
	for _, test := range []struct{ flag, says string }{
		{`"rstrip":`, "one at a time"}, {`"special":`, "uses </think>"},
	} {
		dir := copyModel(t, "qwen3")
		text, _ := os.ReadFile("testdata/qwen3/tokenizer.json")
		writeTestFile(t, dir, "tokenizer.json",
			strings.ReplaceAll(string(text), test.flag+"false", test.flag+"true"))
		checkRefused(t, dir, test.says)
	}
}

func FuzzRewriteTemplate(f *testing.F) {
	// The results are those of Jinja2 3.1.
	for source, want := range map[string]string{
		"{% if 1 %}{{ 1 }}\n{{ 2 }}{% endif %}":       "1\n2",
		"a\n {{ 1 }}{%- if 1 -%}{{ 2 }} b{% endif %}": "a\n 12 b",
		"{{ 1 }} {% if 1 %}\n  {% endif %}\n\nx":      "1 \nx",
		" {# it's #}\n'\\n\"}}\n {#+ a +#}\nb":        "'\\n\"}}\n \nb",
		"{{ '\\r\\u2581\\x27\\\\u0041}}' }}":          "\r\u2581'\\u0041}}",
	} {
		got := renderJob{Template: source, Conversations: []conversation{{}}}.renderHere()[0]
		if f.Add(source); got.Text != want {
			f.Errorf("%q gives %q, want %q", source, got, want)
		}
	}
	f.Fuzz(func(_ *testing.T, source string) { rewriteTemplate(source) })
}
