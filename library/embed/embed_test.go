package embed_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/library/embed"
)

func length[T int8 | int32](numbers []T) float64 {
	var sum float64
	for _, n := range numbers {
		sum += float64(n) * float64(n)
	}
	return math.Sqrt(sum)
}

func score(question, passage string) int64 {
	q, p := embed.Question(question), embed.Passage(passage)
	var sum int64
	for i := range q {
		sum += int64(q[i]) * int64(p[i])
	}
	return sum
}

func TestQuestionFindsItsPassage(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, question, right, wrong string }{
		{
			"words", "can I take ibuprofen with blood pressure tablets",
			"Do not take ibuprofen together with tablets that lower the blood pressure.",
			"The car park behind the town hall is closed on market days.",
		},
		{
			"meaning alone", "doctor for sick animals",
			"A veterinarian treats horses, dogs and cats.",
			"A lawyer speaks for somebody in court.",
		},
		{
			"accents", "Öffnungszeiten der Bücherei",
			"Die BÜCHEREI hat montags andere Öffnungszeiten.",
			"Der Parkplatz hinter dem Rathaus ist an Markttagen gesperrt.",
		},
		{
			"no gaps", "図書館の開館時間", "市立図書館は月曜日が休みです。", "駐車場は市場の日に閉まります。",
		},
	} {
		if score(c.question, c.right) <= score(c.question, c.wrong) {
			t.Errorf("%s: %q is nearer to the question than %q", c.name, c.wrong, c.right)
		}
		order := embed.Rank(c.question, []string{c.wrong, "", c.right})
		if !slices.Equal(order, []int{2, 0, 1}) && !slices.Equal(order, []int{2, 1, 0}) {
			t.Errorf("%s: Rank = %v, want the third passage first", c.name, order)
		}
	}
	if order := embed.Rank("question", nil); len(order) != 0 {
		t.Errorf("Rank of no passages = %v", order)
	}
}

func FuzzNumbersStayInTheirBounds(f *testing.F) {
	for _, text := range []string{
		"", " ", "a", "\xff\xfe", "\u6f22\u5b57",
		strings.Repeat("word ", 1<<20), strings.Repeat("x", 1<<20),
		strings.Repeat("one two three ", 2000),
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		passage, question := embed.Passage(text), embed.Question(text)
		if l := length(passage[:]); l > embed.PassageLength {
			t.Errorf("the passage %.20q is %f long", text, l)
		}
		if l := length(question[:]); l > embed.QuestionLength {
			t.Errorf("the question %.20q is %f long", text, l)
		}
		if embed.Rank(text, []string{text})[0] != 0 {
			t.Errorf("Rank lost the passage %.20q", text)
		}
	})
}
