package rag

import (
	"strings"
	"testing"
)

// codeCases are answers from three passages; "!" stands where a number must be marked as unknown.
func codeCases() []string {
	return []string{
		"Run this [1]:\n\n```sql\nSELECT a[0] FROM t WHERE x = ARRAY[10,20];\n```\nSee [7!].",
		"~~~\nprint [0]\n~~~\n[9!]",
		"````md\n```\nprint [0]\n```\n````\n[9!]",
		"1. Run:\n   ```\n   print [0]\n   ```\n2. Stop [8!].",
		"It was cut:\n```make\nall:\n\techo [0]",
		"Use `print [0]` or ``a ` [5]``, says [4!].",
		"```print [0]``` says [4!].\nAnd [5!].",
		"Run:\n\n    print [0]\n    print [4]\n\nSee [4!].",
		"- First.\n\n    It goes on [4!].",
		"A lone ` is text [4!].",
		"Set x = [10, 20], m[1][0], f([7]) and ARRAY[[4,5]] (see [4!]).",
		"申請します[4!]。\u3000以上",
	}
}

func TestCodeStaysAsItIs(t *testing.T) {
	for _, c := range codeCases() {
		got, _ := Mark(Lines(strings.ReplaceAll(c, "!", "")), 3)
		if want := strings.ReplaceAll(c, "!", ": no such passage"); got != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
	if got := Pieces("`a [1]` as said[2]", 3); len(got) != 3 || got[1].Source != 2 {
		t.Errorf("%+v", got)
	}
}

// FuzzAnswer checks that the pieces of an answer add up to it, and that dropping the reasoning adds
// no text.
func FuzzAnswer(f *testing.F) {
	for _, c := range append(codeCases(), "<think>a</think> b", "a\n```\n</think>") {
		f.Add(c)
	}
	f.Fuzz(func(t *testing.T, answer string) {
		var joined strings.Builder
		for _, p := range Pieces(answer, 3) {
			joined.WriteString(p.Text)
		}
		w := Written{Text: answer}
		w.dropReasoning()
		if joined.String() != answer || !strings.Contains(answer, w.Text) {
			t.Errorf("%q has the pieces %q and the answer %q", answer, joined.String(), w.Text)
		}
	})
}
