package apilist_test

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/tools/internal/apilist"
)

const module = "github.com/cerberus-host/cerberus/"

// imports are packages that others import by path.
type imports map[string]*types.Package

func (i imports) Import(path string) (*types.Package, error) {
	if p := i[path]; p != nil {
		return p, nil
	}
	return nil, errors.New("no package " + path)
}

// list makes packages from sources, in the order given. Each source starts with its
// package's path; the package clause is added.
func list(t *testing.T, sources ...string) *apilist.API {
	t.Helper()
	known := imports{}
	for _, source := range sources {
		path, code, _ := strings.Cut(source, ": ")
		name := path[strings.LastIndex(path, "/")+1:]
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, name+".go", "package "+name+"\n"+code, 0)
		if err != nil {
			t.Fatal(err)
		}
		config := types.Config{Importer: known}
		p, err := config.Check(module+path, files, []*ast.File{file}, nil)
		if err != nil {
			t.Fatal(err)
		}
		known[module+path] = p
	}
	return apilist.New(slices.Collect(maps.Values(known)))
}

func TestLost(t *testing.T) {
	tests := []struct{ name, before, after, lost string }{
		{"function gone", "func F() {}", "func G() {}", "func F()"},
		{"another parameter", "func F(int) {}", "func F(int64) {}", "func F(int)"},
		{"one more parameter", "func F(...int) {}", "func F(int, ...int) {}", "func F(...int)"},
		{"another name of a parameter", "func F(a int) {}", "func F(b int) {}", ""},
		{
			"another result", "func F() (int, error) { panic(0) }", "func F() int { panic(0) }",
			"func F() (int, error)",
		},
		{"byte", "func F([]byte) {}", "func F([]uint8) {}", ""},
		{"constraint", "func F[T any](T) {}", "func F[U comparable](U) {}", "func F[any]($0)"},
		{"variable", "var V []int", "var V [2]int", "var V []int"},
		{"value", "const C = 1", "const C = 2", "const C = 1"},
		{"type of a constant", "const C = 1", "const C int = 1", "const C untyped int"},
		{"limit", "const NameBytesMax = 1", "const NameBytesMax = 2", ""},
		{"field gone", "type T struct { A, B int }", "type T struct { A int }", "type T struct, B int"},
		{
			"another type of a field", "type T struct { A int }", "type T struct { A *int }",
			"type T struct, A int",
		},
		{"new field", "type T struct { A int }", "type T struct { b, A int; C string }", ""},
		{
			"name in JSON", "type T struct { A int `json:\"a\"` }",
			"type T struct { A int `json:\"b\"` }", "type T struct, A json a",
		},
		{
			"promoted field", "type t struct { A int }; type T struct { *t }",
			"type t struct {}; type T struct { *t }", "type T struct, promoted A int",
		},
		{
			"field that was promoted", "type t struct { A int }; type T struct { t }",
			"type T struct { A int }", "",
		},
		{"embeds itself", "type t struct { *t; A int }; type T struct { t }", "type T struct { A int }", ""},
		{"another underlying type", "type T int", "type T int8", "type T int"},
		{"method gone", "type T int; func (T) M() {}", "type T int", "method (T) M()"},
		{
			"method of a pointer", "type T int; func (T) M() {}", "type T int; func (*T) M() {}",
			"method (T) M()",
		},
		{"method of a value", "type T int; func (*T) M() {}", "type T int; func (T) M() {}", ""},
		{"wider union", "type I interface { int | uint }", "type I interface { int | uint | bool }", ""},
		{
			"narrower union", "type I interface { ~int | uint }", "type I interface { int | uint }",
			"type I interface, allows ~int",
		},
		{"new method", "type T int", "type T int; func (T) M() {}", ""},
		{
			"method of an interface", "type I interface { A() }", "type I interface { A(); B() }",
			"type I interface { A() }",
		},
		{"sealed interface", "type I interface { A(); s() }", "type I interface { A(); B(); s() }", ""},
		{
			"method of a sealed interface", "type I interface { A(); s() }", "type I interface { s() }",
			"type I interface, A()",
		},
		{"opened interface", "type I interface { A(); s() }", "type I interface { A() }", ""},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			released := list(t, "p: "+test.before).Lines()
			want := ""
			if test.lost != "" {
				want = "pkg p, " + test.lost
			}
			if got := strings.Join(list(t, "p: "+test.after).Lost(released), "\n"); got != want {
				t.Errorf("lost %q, want %q", got, want)
			}
		})
	}
}

// TestCalls lets the generated interfaces of calls grow, as a schema does.
func TestCalls(t *testing.T) {
	const path = "proto/gen/cerberus/v1/cerberusv1connect: "
	small := list(t, path+"type I interface { A() }")
	large := list(t, path+"type I interface { A(); B() }")
	if lost := large.Lost(small.Lines()); len(lost) != 0 {
		t.Errorf("a new call loses %q", lost)
	}
	if lost := small.Lost(large.Lines()); len(lost) != 1 {
		t.Errorf("a call that is gone loses %q", lost)
	}
}

// TestMoves follows a type to another package and back again.
func TestMoves(t *testing.T) {
	const body = "type T struct { A int; Next *T }; func (*T) M(T) {}"
	uses := `; import "` + module + `a"; func F(...a.T) []*a.T { panic(0) }`
	here := []string{"b: type X int", "a: " + body, "user: " + uses[2:]}
	moved := []string{"b: " + body, `a: import "` + module + `b"; type T = b.T`, "user: " + uses[2:]}
	before, after := list(t, here...), list(t, moved...)
	if lost := after.Lost(before.Lines()); strings.Join(lost, "\n") != "pkg b, type X int" {
		t.Errorf("moving a type loses %q", lost)
	}
	back := list(t, "a: "+body, `b: import "`+module+`a"; type T = a.T`, "user: "+uses[2:])
	if lost := back.Lost(after.Lines()); len(lost) != 0 {
		t.Errorf("moving a type back loses %q", lost)
	}
	less := list(t, "b: type T struct { A int }", `a: import "`+module+`b"; type T = b.T`)
	want := []string{"pkg a, method (*T) M(a.T)", "pkg a, type T struct, Next *a.T"}
	if lost := less.Lost(list(t, "a: "+body).Lines()); !slices.Equal(lost, want) {
		t.Errorf("a smaller type behind an alias loses %q, want %q", lost, want)
	}
}

func TestReleased(t *testing.T) {
	folder := t.TempDir()
	files := map[string]string{"1.txt": "b\na\n", "2.txt": "c\nb\n", "except.txt": "d\n"}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for skip, want := range map[string]string{"": "a b c", "2.txt": "a b"} {
		if got, err := apilist.Released(folder, skip); err != nil || strings.Join(got, " ") != want {
			t.Errorf("without %q: %q, %v, want %q", skip, got, err, want)
		}
	}
}

func TestExceptions(t *testing.T) {
	lines, err := apilist.Exceptions([]byte("# It was\n# wrong.\nb\na\n\n# Nobody could call it.\nc\n"))
	if err != nil || strings.Join(lines, " ") != "b a c" {
		t.Errorf("got %q, %v", lines, err)
	}
	for _, text := range []string{"a\n", "#\na\n", "# Why.\na\n\nb\n"} {
		if _, err := apilist.Exceptions([]byte(text)); !errors.Is(err, apilist.ErrExcept) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
