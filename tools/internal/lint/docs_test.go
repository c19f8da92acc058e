package lint_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/tools/internal/lint"
)

// expect fails unless the findings break exactly the given rules, in order.
func expect(t *testing.T, findings []lint.Finding, rules ...string) {
	t.Helper()
	var got []string
	for _, f := range findings {
		got = append(got, f.Rule)
	}
	if strings.Join(got, " ") != strings.Join(rules, " ") {
		t.Errorf("broken rules are %v, want %v: %v", got, rules, findings)
	}
}

func TestWords(t *testing.T) {
	tree := lint.FromFiles(map[string]string{
		"a.md": "TO" + "DO: later\nautoTO" + "DOs are fine\n",
		"b.go": "// See /ho" + "me/user/x.\n" +
			"// See https://example.com/home/page.\n",
		"proto/buf/validate/validate.proto": "// XX" + "X\n",
		"x/testdata/y.txt":                  "FIX" + "ME\n",
	})
	expect(t, lint.CheckWords(tree), "unfinished", "machine-path")
}

func TestMarkdown(t *testing.T) {
	const other = "# Other\n\n## A `typed` graph, twice\n\n## Twice\n\n## Twice\n"
	tests := []struct {
		name  string
		text  string
		rules []string
	}{
		{"clean", "# A\n\n[x](docs/o.md), [y](docs/), [z](https://example.com/none)\n", nil},
		{"no heading", "A\n", []string{"one-h1"}},
		{"two headings", "# A\n\n# B\n", []string{"one-h1"}},
		{"a comment in a script is no heading", "# A\n\n```sh\n# B\n```\n", nil},
		{"dead link", "# A\n\n[x](docs/none.md)\n", []string{"link"}},
		{"dead image", "# A\n\n![x](none.svg \"t\")\n", []string{"link"}},
		{"dead reference", "# A\n\n[x]: none.md\n", []string{"link"}},
		{"link in code", "# A\n\n`[x](none.md)`\n", nil},
		{"absolute link", "# A\n\n[x](/docs/o.md)\n", []string{"link"}},
		{"link out of the tree", "# A\n\n[x](../o.md)\n", []string{"link"}},
		{"heading", "# A\n\n[x](docs/o.md#a-typed-graph-twice) [y](#a)\n", nil},
		{"second heading of a name", "# A\n\n[x](docs/o.md#twice-1)\n", nil},
		{"no such heading", "# A\n\n[x](docs/o.md#thrice)\n", []string{"link"}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			tree := lint.FromFiles(map[string]string{"a.md": test.text, "docs/o.md": other})
			expect(t, lint.CheckMarkdown(tree), test.rules...)
		})
	}
}

func TestDependencies(t *testing.T) {
	const mod = "module m\n\nrequire a.org/x v1.0.0\n\nrequire (\n\tb.org/y v1.0.0\n" +
		"\tc.org/z v1.0.0 // indirect\n\tgithub.com/cerberus-host/cerberus/sdk-wasm/go v0.0.0\n)\n"
	tree := lint.FromFiles(map[string]string{
		"go.mod":            mod,
		"docs/RATIONALE.md": "# R\n\n- `a.org/x`: it is small.\n- `d.org/w`: it was needed once.\n",
	})
	findings := lint.CheckDependencies(tree)
	expect(t, findings, "dependency", "dependency")
	if findings[0].Name != "b.org/y" || findings[1].Name != "d.org/w" {
		t.Errorf("findings are about the wrong modules: %v", findings)
	}
}

func TestGenerated(t *testing.T) {
	files := map[string]string{
		".ci/tools.txt":          "# tools\nprotoc-gen-x example.com/x v1\nbuf example.com/buf v1\n",
		"buf.gen.yaml":           "version: v2\n",
		"proto/a/v1/a.proto":     "syntax = \"proto3\";\n",
		"proto/gen/a/v1/a.pb.go": "package av1\n",
	}
	expect(t, lint.CheckGenerated(lint.FromFiles(files)), "generated")
	files["proto/gen/SOURCES.sha256"] = lint.GeneratedSums(lint.FromFiles(files))
	expect(t, lint.CheckGenerated(lint.FromFiles(files)))

	for name, text := range map[string]string{
		".ci/tools.txt":          "protoc-gen-x example.com/x v2\n",
		"proto/a/v1/a.proto":     "syntax = \"proto2\";\n",
		"proto/gen/a/v1/a.pb.go": "package edited\n",
		"proto/b/v1/b.proto":     "syntax = \"proto3\";\n",
		"buf.yaml":               "lint: {}\n",
		"proto/image.binpb":      "released",
	} {
		t.Run(name, func(t *testing.T) {
			changed := maps.Clone(files)
			changed[name] = text
			expect(t, lint.CheckGenerated(lint.FromFiles(changed)), "generated")
		})
	}

	delete(files, "proto/a/v1/a.proto")
	expect(t, lint.CheckGenerated(lint.FromFiles(files)), "generated")
}

func TestCitations(t *testing.T) {
	for text, rules := range map[string][]string{
		"docs/a.md#one-two": nil, `"One two" in DESIGN.md`: nil, `x/DESIGN.md, "One two"`: nil,
		"notes.md": nil, "docs/b.md": {"link"}, "docs/a.md#one": {"link"}, "y/z/DESIGN.md": {"link"},
		`"One" in DESIGN.md`: {"link"}, `DESIGN.md, "One"`: {"link"},
	} {
		t.Run(text, func(t *testing.T) {
			expect(t, lint.CheckMarkdown(lint.FromFiles(map[string]string{
				"docs/a.md": "# One two\n", "x/DESIGN.md": "# One two\n", "x/y/a.proto": "// See " + text + ".",
			})), rules...)
		})
	}
}

func TestCommits(t *testing.T) {
	for _, test := range []struct {
		name, path, text string
		rules            []string
	}{
		{"commit in a guide", "docs/a.md", "# A\nrelease 872348e.\n", []string{"commit"}},
		{"commit in a reference", "docs/reference/b.md", "# B\nrelease 872348e.\n", nil},
		{"word and number", "docs/a.md", "# A\ndefaced\n1234567\n", nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			tree := lint.FromFiles(map[string]string{test.path: test.text})
			expect(t, lint.CheckCommits(tree), test.rules...)
		})
	}
}
