package search

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
)

func keys(text string) (list []uint32) {
	for t := range terms(text) {
		list = append(list, t.key)
	}
	return list
}

func TestTermsAreEqual(t *testing.T) {
	for _, same := range [][]string{
		{"copy", "Copies", "copied", "copying"},
		{"table", "tables"},
		{"stop", "stopped", "stopping"},
		{"class", "classes"},
		{"cafe", "CAFÉ", "cafe\u0301"},
		{"max wal size", "max_wal_size", "--max-wal-size="},
		{"削除する", "削除 除す する"},
		{"aptで", "apt で"},
	} {
		for _, text := range same[1:] {
			if !slices.Equal(keys(text), keys(same[0])) {
				t.Errorf("%q and %q have different terms", same[0], text)
			}
		}
	}
	for _, other := range [][2]string{{"1000", "100"}, {"bus", "bu"}, {"red", "r"}} {
		if slices.Equal(keys(other[0]), keys(other[1])) {
			t.Errorf("%q and %q have the same terms", other[0], other[1])
		}
	}
}

func manual() []string {
	return []string{
		"Modules may have at most 8 MiB.",
		"The node could not open the file, because permission was denied.",
		"Check the directory if you see: could not open file: permission denied. Then start again.",
		"ファイルを削除するには rm を使います。",
		"A module is compiled once, and the node keeps the compiled module.",
	}
}

func rank(question string, cosines ...float64) (*Query, []Hit) {
	q := NewLexicon(slices.Values(manual())).Query(question, EncoderScale())
	candidates := make([]Candidate, len(manual()))
	for i, text := range manual() {
		candidates[i].Text = text
		if i < len(cosines) {
			candidates[i].Meaning = int32(cosines[i] * float64(q.unit))
		}
	}
	return q, q.Rank(candidates)
}

func TestRank(t *testing.T) {
	for _, c := range []struct {
		question string
		cosines  []float64
		best     int
		matched  string
		fits     bool
	}{
		{"how big may a plugin be", []float64{0.6, 0.1, 0.1, 0, 0.3}, 0, "", true},
		{
			"could not open file: permission denied",
			[]float64{0, 0.5, 0.45},
			2, "not open file permission denied", true,
		},
		// A quotation wins although the meaning points elsewhere.
		{
			"db[812]: could not open file: permission denied (anna/x.txt)",
			[]float64{0, 0.6, 0.1},
			2, "not open file permission denied", true,
		},
		{"ファイルの削除", []float64{0.3, 0.3, 0.3, 0.25}, 3, "ファイル 削除", true},
		{"what are the compiled modules", []float64{0.3, 0, 0, 0, 0.3}, 4, "compiled module", true},
		{"xqzzy", []float64{0.1, 0.2}, 1, "", false},
		{"what is the", []float64{0, 0, 0, 0, 0.2}, 4, "", false},
	} {
		q, hits := rank(c.question, c.cosines...)
		matched := strings.Join(q.Matched(manual()[c.best]), " ")
		fits := q.Fits(hits)
		if hits[0].Candidate != c.best || matched != c.matched || fits != c.fits {
			t.Errorf("%s: %+v, matched %q, fits %t", c.question, hits, matched, fits)
		}
	}
}

func TestMarks(t *testing.T) {
	const text = "Copied files: ファイルを削除 (copy)"
	var got []string
	for _, m := range Marks("copies ファイル", text) {
		got = append(got, text[m[0]:m[1]])
	}
	if !slices.Equal(got, []string{"Copied", "ファイル", "copy"}) {
		t.Errorf("%q", got)
	}
}

// TestShortlistApproximatesRank checks the postings against the scores from the text.
func TestShortlistApproximatesRank(t *testing.T) {
	x, err := ParseLexicon(NewLexicon(slices.Values(manual())).Bytes(), len(manual()))
	if err != nil {
		t.Fatal(err)
	}
	const question = "module permission 削除 x MiB"
	q, hits := rank(question)
	scores := x.Query(question, EncoderScale()).Shortlist().Combine(make([]int32, len(hits)))
	for _, h := range hits {
		got := float64(scores[h.Candidate]) / float64(q.unit>>shortlistShift)
		want := h.Score * (1 + q.words + pairsWeight + quotationWeight)
		if want == 0 || math.Abs(got-want) > q.words/16+1e-6 {
			t.Errorf("passage %d: %.3f, want %.3f", h.Candidate, got, want)
		}
	}
}

func TestFrequentTermsLosePostingsFirst(t *testing.T) {
	var texts []string
	for i := range 300 {
		texts = append(texts, fmt.Sprintf("common rare%d", i))
	}
	x, err := ParseLexicon(NewLexicon(slices.Values(texts)).encode(700), len(texts))
	if err != nil {
		t.Fatal(err)
	}
	scores := x.Query("common rare299", EncoderScale()).Shortlist().words
	if scores[299] == 0 || slices.Max(scores[:299]) != 0 {
		t.Errorf("%v", scores)
	}
	if i, _ := x.find(keys("common")[0]); x.entries[i].count != 300 {
		t.Errorf("the frequent term: %+v", x.entries[i])
	}
}

func TestLexiconIsRefused(t *testing.T) {
	if _, err := ParseLexicon([]byte{9, 2, 7, 2, 3, 8}, 3); err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string][]byte{
		"empty":                  nil,
		"posting beyond the end": {9, 2, 7, 2, 3, 16},
		"missing posting":        {9, 2, 7, 2, 3},
		"count of 0":             {9, 2, 7, 0},
		"count too high":         {9, 2, 7, 4},
		"repeated key":           {9, 0, 7, 1, 0, 1},
		"key too large":          {9, 0, 0xff, 0xff, 0xff, 0xff, 0x10, 1},
		"endless number":         bytes.Repeat([]byte{0xff}, 12),
	} {
		if _, err := ParseLexicon(data, 3); !errors.Is(err, ErrLexicon) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzLexicon(f *testing.F) {
	f.Add(NewLexicon(slices.Values(manual())).Bytes(), "open the modules 削除")
	f.Add([]byte{0, 0}, "\xff\u0301a\u0301")
	f.Fuzz(func(t *testing.T, data []byte, question string) {
		x, err := ParseLexicon(data, 5)
		if err != nil {
			return
		}
		q := x.Query(question, EncoderScale())
		if least := slices.Min(q.Shortlist().Combine(make([]int32, 5))); least < 0 {
			t.Errorf("a word score of %d", least)
		}
		if h := q.Rank([]Candidate{{question, math.MaxInt32}})[0]; !(h.Score >= 0 && h.Score <= 1.001) {
			t.Errorf("%+v", h)
		}
		for _, m := range Marks(strings.Join(q.Matched(question), " "), question) {
			if m[0] >= m[1] || m[1] > len(question) {
				t.Errorf("mark %v in %q", m, question)
			}
		}
	})
}

func TestPassageVector(t *testing.T) {
	got := PassageVector([]int16{0, 16, 17, -16, -17, 1638, -16384, math.MinInt16, math.MaxInt16})
	if want := []int8{0, 0, 1, 0, -1, 50, -127, -127, 127}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestLexiconIsBoundedByItsPassages(t *testing.T) {
	data := append([]byte{1, 0}, slices.Repeat([]byte{1, 1}, termsPerPassage+1)...)
	if _, err := ParseLexicon(data, 1); err == nil {
		t.Error("one passage has more terms than bytes")
	}
	if _, err := ParseLexicon(data, 2); err != nil {
		t.Error(err)
	}
}
