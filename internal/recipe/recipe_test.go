package recipe

import (
	_ "embed"
	"os"
	"reflect"
	"strings"
	"testing"
)

// everything has each type of line of version 1, in the form that Text writes. Users have folders
// with such lines: more can be added, and none is changed.
//
//go:embed testdata/version1.txt
var everything string

func TestText(t *testing.T) {
	r, err := Parse(everything)
	if err != nil {
		t.Fatal(err)
	}
	if text := r.Text(); text != everything {
		t.Errorf("written again:\n%s", text)
	}
	for _, s := range []Section{Encode, Infer, Decode} {
		list, err := ParseSection("# mine\r\n"+strings.ReplaceAll(everything, "\n", "  \r\n"), s)
		if err != nil || !reflect.DeepEqual(list, *r.section(s)) {
			t.Errorf("%s by itself: %v", s, err)
		}
		used := make(map[string]bool)
		for _, l := range list {
			used[reflect.TypeOf(l).String()] = true
		}
		for _, k := range kindsOf(s) {
			if !used[reflect.TypeOf(k.make()).String()] {
				t.Errorf("the sample has no line %s", k.usage)
			}
		}
	}
}

func TestReference(t *testing.T) {
	doc, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range []Section{Encode, Infer, Decode} {
		for _, k := range kindsOf(s) {
			if !strings.Contains(string(doc), "\n//\t"+k.usage+"\n") {
				t.Errorf("doc.go does not say what this line does: %s", k.usage)
			}
		}
	}
}

func TestParseRefuses(t *testing.T) {
	for _, c := range []struct{ old, mistake, want string }{
		{"recipe 1", "recipe 2", "line 1: a recipe that this program can read begins with"},
		{"\nencode", "", "line 3: the line encode comes first"},
		{"\ninfer", "", `"x" is none of vector`},
		{"\ndecode", "", `"score" is none of input`},
		{"vector x 57", "vector x", "the line is vector VECTOR LENGTH"},
		{"vector x 57", "vector x 57 1", "the line is vector VECTOR LENGTH"},
		{"vector x 57", "vector x 999999999999", `"999999999999" is no whole number`},
		{"vector x 57", "vektor x 57", `"vektor" is none of vector, number`},
		{"> 0.1 17.5", "< 0.1", `"<" is none of >, >=; the line is steps`},
		{"> 0.1 17.5", ">", "the line is steps"},
		{"> 0.1 17.5", "> NaN", `"NaN" is no number`},
		{`"a-zA-Z0-9_"`, `"a-zA-Z0-9_`, "line 13: a word in quotes has no end"},
		{"w0:912", "w0:-1", `"w0:-1" is none of TENSOR and TENSOR:OFFSET`},
		{"x input x", "x", "a line of infer is"},
		{"confidence", "confidence 1", "the line is confidence"},
	} {
		_, err := Parse(strings.Replace(everything, c.old, c.mistake, 1))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q in place of %q: %v", c.mistake, c.old, err)
		}
	}
	if _, err := Parse("#" + strings.Repeat("a", BytesMax)); err == nil {
		t.Error("a recipe of 2^18 bytes was read")
	}
}

func FuzzParse(f *testing.F) {
	f.Add(everything)
	f.Add("cerberus recipe 1\nencode\ninfer\ndecode")
	f.Fuzz(func(t *testing.T, text string) {
		r, err := Parse(text)
		if err != nil {
			return
		}
		again, err := Parse(r.Text())
		if len(r.Text()) <= BytesMax && (err != nil || !reflect.DeepEqual(r, again)) {
			t.Fatalf("%v, written as\n%s", err, r.Text())
		}
	})
}
