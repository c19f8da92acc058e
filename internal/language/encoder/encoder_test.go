package encoder

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/language/encoder/encodertest"
)

func tiny(t *testing.T) *Encoder {
	t.Helper()
	e, err := Open(encodertest.Build(t, 1))
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func passages(t *testing.T, e *Encoder, texts ...string) [][]int16 {
	t.Helper()
	vectors, err := e.Passages(t.Context(), texts, nil)
	if err != nil {
		t.Fatal(err)
	}
	return vectors
}

func question(t *testing.T, e *Encoder, text string) []int16 {
	t.Helper()
	vector, _, err := e.Question(t.Context(), text)
	if err != nil {
		t.Fatal(err)
	}
	return vector
}

func cosine(a, b []int16) float64 {
	sum := 0
	for i := range a {
		sum += int(a[i]) * int(b[i])
	}
	return float64(sum) / Length / Length
}

func TestQuestionFindsItsPassage(t *testing.T) {
	t.Parallel()
	e := tiny(t)
	texts := []string{"Restore the backup from a snapshot.", "Printers need paper and toner.", ""}
	vectors := passages(t, e, texts...)
	for i, text := range texts {
		if !slices.Equal(question(t, e, text), vectors[i]) {
			t.Errorf("%q has another vector as a question than as a passage", text)
		}
		if c := cosine(vectors[i], vectors[i]); c < 0.999 || c > 1.001 {
			t.Errorf("%q has a squared length of %g", text, c)
		}
	}
	q := question(t, e, "How do I restore a backup?")
	if right, wrong := cosine(q, vectors[0]), cosine(q, vectors[1]); right < wrong+0.2 {
		t.Errorf("the cosine is %g to the right passage and %g to the wrong one", right, wrong)
	}
}

// Libraries store vectors, so a change of these bytes needs a new Version. The portable kernels
// compute them too if CERBERUS_CPU says so.
func TestVectorsAreStable(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("バックアップ from a snapshot, ", 40)
	vectors := passages(t, tiny(t), "Restore the backup.", long)
	data, err := binary.Append(nil, binary.LittleEndian, slices.Concat(vectors...))
	if err != nil {
		t.Fatal(err)
	}
	goldentest.Equal(t, fmt.Sprintf("testdata/vectors-%d.txt", Version),
		abi.SumDigest(data).String()+"\n", "Unless the test encoder changed, raise Version.")
}

func TestLongPassagesCountWhole(t *testing.T) {
	t.Parallel()
	e := tiny(t)
	for tokens, want := range map[int][]int{
		0: {2}, 254: {256}, 255: {129, 130}, 510: {172, 172, 172},
	} {
		var sizes []int
		for _, window := range e.windows(strings.Repeat("a ", tokens)) {
			sizes = append(sizes, len(window))
		}
		if !slices.Equal(sizes, want) {
			t.Errorf("%d tokens take windows of %v slots, want %v", tokens, sizes, want)
		}
	}
	start, end := strings.Repeat("ab ", 200), strings.Repeat("yz ", 200)
	v := passages(t, e, start+end, start, end)
	if a, b := cosine(v[0], v[1]), cosine(v[0], v[2]); a < 0.6 || math.Abs(a-b) > 0.001 {
		t.Errorf("the cosines to the two halves are %g and %g", a, b)
	}
}

func TestQuestionReportsTruncation(t *testing.T) {
	t.Parallel()
	e, spaces := tiny(t), strings.Repeat(" ", QuestionBytesMax-1)
	for text, want := range map[string]bool{
		strings.Repeat("a ", 126): false, strings.Repeat("a ", 127): true,
		spaces + "a": false, spaces + " a": true,
	} {
		if _, got, err := e.Question(t.Context(), text); err != nil || got != want {
			t.Errorf("%d bytes: got %t, %v; want %t", len(text), got, err, want)
		}
	}
}

func TestProgressAndCancellation(t *testing.T) {
	t.Parallel()
	e, texts := tiny(t), slices.Repeat([]string{"text"}, 1000)
	var seen []int
	_, err := e.Passages(t.Context(), texts[:3], func(done, total int) {
		seen = append(seen, done, total)
	})
	if err != nil || !slices.Equal(seen, []int{1, 3, 2, 3, 3, 3}) {
		t.Errorf("got the progress %v and %v", seen, err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	last := 0
	vectors, err := e.Passages(ctx, texts, func(done, _ int) { last = done; cancel() })
	if !errors.Is(err, context.Canceled) || vectors != nil || last == len(texts) {
		t.Errorf("got %d vectors after %d texts, and %v", len(vectors), last, err)
	}
	if _, _, err := e.Question(ctx, "text"); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v for a question", err)
	}
}

func oddTexts() []string {
	return []string{
		"", "a", " ", "\xff\xfe\x00", "[SEP] [CLS]", strings.Repeat("a ", 1000),
		strings.Repeat("수", 1000), strings.Repeat("\x80", 1000),
	}
}

func TestQuestionsTakeEqualSlotsAndTime(t *testing.T) {
	t.Parallel()
	e := tiny(t)
	for _, text := range oddTexts() {
		// Tokenising appears to take one tick.
		for tick, want := range map[time.Duration]time.Duration{
			time.Microsecond: padPeriod, padPeriod / 4: padPeriod, padPeriod: 2 * padPeriod,
		} {
			elapsed := -tick
			e.now = func() time.Time { elapsed += tick; return time.Time{}.Add(elapsed) }
			if slots, _ := e.questionWindow(text); len(slots) != questionSlots || elapsed != want {
				t.Errorf("%.20q took %d slots and %v, want %d and %v", text, len(slots), elapsed,
					questionSlots, want)
			}
		}
	}
}

func TestLongQuestionsAreCut(t *testing.T) {
	t.Parallel()
	e := tiny(t)
	for text, start := range map[string]string{
		strings.Repeat("a ", 126) + "b":  strings.Repeat("a ", 126),
		strings.Repeat(" ", 510) + "aあい": "a",
	} {
		if !slices.Equal(question(t, e, text), passages(t, e, start)[0]) {
			t.Errorf("%q does not count as %q", text, start)
		}
	}
}

// An author can choose tokens outside the vocabulary and weights that are not numbers.
func TestHostileEncodersAnswerEveryQuestion(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*encodertest.Parts){
		"few tokens": func(p *encodertest.Parts) { p.Manifest.Inputs[0].Bound = 3 },
		"a huge token": func(p *encodertest.Parts) {
			p.Spec.Template.FirstUser.After[0] = math.MaxInt32
		},
		"zeros": func(p *encodertest.Parts) { clear(p.Model) },
		"invalid scales": func(p *encodertest.Parts) {
			copy(p.Model, strings.Repeat("\xff", len(p.Model)))
		},
	} {
		p := encodertest.NewParts(t, 1)
		change(p)
		e, err := Open(p.Module(t), p.Model)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var clock time.Time
		e.now = func() time.Time { clock = clock.Add(padPeriod); return clock }
		for _, text := range oddTexts() {
			v := question(t, e, text)
			if c := cosine(v, v); len(v) != encodertest.Dimensions || c != 0 && math.Abs(c-1) > 0.002 {
				t.Errorf("%s: %.20q has a squared length of %g", name, text, c)
			}
		}
	}
}
