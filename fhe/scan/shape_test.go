package scan

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

// TestShapes checks the sizes that DESIGN.md has, and that memory is what a node was told.
func TestShapes(t *testing.T) {
	for _, c := range []struct {
		shape                            Shape
		together, question, hint, answer int
	}{
		{Search(10_000), 128, 102_400, 273_024, 15_000},
		{Search(100_000), 128, 102_400, 2_702_592, 150_000},
		{Search(1_000_000), 256, 204_800, 13_502_592, 1_500_000},
		{Fetch(16_800, 256), 64, 53_248, 908_928, 23_100},
		{Fetch(42_000, 1024), 32, 106_496, 4_537_728, 57_750},
		{Fetch(109_000, 4096), 16, 212_992, 23_545_728, 149_875},
	} {
		s := c.shape
		if err := s.Check(); err != nil {
			t.Errorf("%+v: %v", s, err)
		}
		got := [...]int{s.Together, s.QuestionBytes(), s.HintBytes(), s.AnswerBytes()}
		if want := [...]int{c.together, c.question, c.hint, c.answer}; got != want {
			t.Errorf("%+v: together, question, hint and answer are %d, not %d", s, got, want)
		}
	}
	s := Shape{Vectors: 300, Numbers: 250, Together: 128}
	table, _ := both(t, s, tame)
	// The hint has 3 rows before it is cut, and the public half has one for each number.
	parts := 4*(len(table.matrix.data)+(3+250)*secretSize) + len(table.Hint())
	if got := s.TableBytes(); got != int64(parts) {
		t.Errorf("%+v takes %d bytes, not %d", s, parts, got)
	}
}

// TestShapesRefused looks at the reason, too. None may allocate anything first.
func TestShapesRefused(t *testing.T) {
	for why, s := range map[string]Shape{
		"0 vectors":              {Vectors: 0, Numbers: 256, Together: 128},
		"1048577 vectors":        {Vectors: 1<<20 + 1, Numbers: 1, Together: 512},
		"-1 numbers":             {Vectors: 1, Numbers: -1, Together: 128},
		"4097 numbers":           {Vectors: 1, Numbers: 4097, Together: 128},
		"exceed":                 {Vectors: 1 << 20, Numbers: 513, Together: 256},
		"4 vectors per group":    {Vectors: 1, Numbers: 1, Together: 4},
		"96 vectors per group":   {Vectors: 1, Numbers: 256, Together: 96},
		"1024 vectors per group": {Vectors: 1, Numbers: 1024, Together: 1024},
		"hint is too long":       {Vectors: 1 << 20, Numbers: 256, Together: 64},
		"32 vectors of 4096 num": {Vectors: 1, Numbers: 4096, Together: 32, Exact: true},
	} {
		_ = s.TableBytes() // whoever plans memory may ask first
		for name, err := range map[string]error{
			"Check": s.Check(), "NewTable": newTableError(s), "NewAsker": newAskerError(s),
		} {
			if !errors.Is(err, ErrShape) || !strings.Contains(err.Error(), why) {
				t.Errorf("%s of %+v: %v", name, s, err)
			}
		}
	}
}

func newTableError(s Shape) error {
	_, err := NewTable(s, testSeed, entry(tame).read)
	return err
}

func newAskerError(s Shape) error {
	_, err := NewAsker(s, testSeed, nil)
	return err
}

// TestQuestionsRefused tries numbers that cannot be asked with.
func TestQuestionsRefused(t *testing.T) {
	search, fetch := Shape{Vectors: 5, Numbers: 3, Together: 8}, Fetch(5, 3)
	for _, c := range []struct {
		shape   Shape
		numbers []int32
	}{
		{search, nil},
		{search, []int32{1, 2}},
		{search, []int32{1, 2, 3, 4}},
		{search, []int32{800_000, 1, 0}},
		{search, []int32{-1 << 31, -1 << 31, 1<<31 - 1}},
		{fetch, []int32{0, 0, 0}},
		{fetch, []int32{0, 2, 0}},
		{fetch, []int32{1, 1, 0}},
		{fetch, []int32{-1, 1, 1}},
		{fetch, []int32{0, 0, -1}},
		{fetch, []int32{1, 0}},
	} {
		_, a := both(t, c.shape, all(1))
		if _, err := a.Ask(c.numbers); !errors.Is(err, ErrQuestion) {
			t.Errorf("%d: %v", c.numbers, err)
		}
	}
}

// TestAnswersRefused tries bytes that are nearly an answer.
func TestAnswersRefused(t *testing.T) {
	table, asker := both(t, Fetch(5, 3), wild)
	q := ask(t, asker, row(table.Shape(), 1))
	right := answer(t, table, q.Bytes())[0]
	padded := slices.Clone(right)
	padded[len(padded)-1] |= 0x80 // 55 bits take 7 bytes
	for what, wrong := range map[string][]byte{
		"none": nil, "a shorter one": right[1:], "a longer one": append(right, 0), "a last bit": padded,
	} {
		if _, err := q.Open(wrong); !errors.Is(err, ErrAnswer) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// TestReadError passes on what reading a vector returned.
func TestReadError(t *testing.T) {
	broken := errors.New("broken")
	_, err := NewTable(Search(10), testSeed, func(vector int, _ []int8) error {
		if vector == 3 {
			return broken
		}
		return nil
	})
	if !errors.Is(err, broken) || !strings.Contains(err.Error(), "vector 3") {
		t.Error(err)
	}
}

// TestSeeds differ by label and embedding.
func TestSeeds(t *testing.T) {
	seen := map[Seed]bool{}
	for _, label := range []string{"", "search", "fetch"} {
		for _, embedding := range [][32]byte{{}, {1}, {31: 1}} {
			seen[NewSeed(label, embedding)] = true
		}
	}
	if len(seen) != 9 {
		t.Errorf("%d seeds instead of 9", len(seen))
	}
}
