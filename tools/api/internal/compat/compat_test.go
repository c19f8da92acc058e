package compat_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/tools/api/internal/compat"
)

// parse returns the API of a package p with the given declarations.
func parse(t *testing.T, source string) compat.API {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "p.go", "package p\n"+source, 0)
	if err != nil {
		t.Fatal(err)
	}
	p, err := new(types.Config).Check("github.com/cerberus-host/cerberus/p", files,
		[]*ast.File{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return compat.API{"native": {p}}
}

// TestBreaks reads each released API back from its archive, which must keep unexported fields, tags
// and the values of constants.
func TestBreaks(t *testing.T) {
	tests := []struct{ name, before, after, want string }{
		{"added function", "func F() {}", "func F() {}; func G() {}", ""},
		{"removed function", "func F() {}", "func G() {}", "p.F: removed"},
		{"constant", "const C = 1", "const C = 2", "p.C: value changed from 1 to 2"},
		{
			"comparable", "type T struct { a *int }", "type T struct { a []int }",
			"p.T: old is comparable, new is not",
		},
		{"interface", "type I interface { A() }", "type I interface { A(); B() }", "p.I.B: added"},
		{
			"JSON name", "type T struct { A int `json:\"a\"` }", "type T struct { A int `json:\"b\"` }",
			`p.T.A: JSON name changed from "a" to "b"`,
		},
		{
			"new JSON name", "type T struct { A int }", "type T struct { A int `json:\"a\"` }",
			`p.T.A: JSON name changed from "A" to "a"`,
		},
		{"JSON option", "type T struct { A int }", "type T struct { A int `json:\",omitzero\"` }", ""},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			archive, err := parse(t, test.before).Marshal()
			if err != nil {
				t.Fatal(err)
			}
			released, err := compat.Unmarshal(archive)
			if err != nil {
				t.Fatal(err)
			}
			got := strings.Join(compat.Breaks(released, parse(t, test.after)), "\n")
			if got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestRemovedPackage(t *testing.T) {
	got := compat.Breaks(parse(t, "func F() {}"), compat.API{})
	if want := "package p: removed"; strings.Join(got, "\n") != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
