package webui

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// fakeBrains are so many Brains that say the same of themselves.
type fakeBrains struct {
	count int
	says  schema
	err   error
	// summaries are those of single Brains, by name, if says is nil.
	summaries map[string]string
}

func (f fakeBrains) Brains(context.Context) (list []*cerberusv1.Brain, err error) {
	for i := range f.count {
		digest := abi.SumDigest([]byte{byte(i), byte(i >> 8)})
		list = append(list, &cerberusv1.Brain{
			Number: uint32(i + 1), Name: fmt.Sprint("brain-", i+1), ActiveModule: digest[:],
			Versions: []*cerberusv1.ModuleVersion{{ModuleDigest: digest[:], Version: hostile}},
			Licence:  &cerberusv1.Licence{Owner: make([]byte, 20)}, Price: "0.05",
		})
	}
	return append(list, &cerberusv1.Brain{Number: 1000, Name: "retired"}), nil
}

func (f fakeBrains) Summaries(ctx context.Context, language string) ([]client.Summary, error) {
	brains, err := f.Brains(ctx)
	list := make([]client.Summary, f.count)
	for i, b := range brains[:f.count] {
		text := client.SummaryText{Title: b.GetName(), Summary: f.summaries[b.GetName()]}
		if f.says != nil {
			words := f.says.About(language)
			text.Title, text.Summary = words.Title, words.Summary
		}
		list[i] = client.Summary{Record: b, Text: text, English: text}
	}
	return list, err
}

func (f fakeBrains) Seals(context.Context, string) ([]gateway.Sealed, error) { return nil, nil }

func (f fakeBrains) SealStatus(context.Context, string) (*publish.SealStatus, error) {
	return nil, client.ErrNoSeal
}

func (f fakeBrains) Exams(context.Context) ([]admin.Exam, error) {
	return []admin.Exam{{Name: "hidden-set", Rows: 4, Scores: []admin.ExamScore{
		{Brain: "entrant", Right: 2, Accuracy: .5, Low: .15, High: .85},
	}}}, nil
}

func (f fakeBrains) learn(context.Context, []*cerberusv1.Brain) {}

func (f fakeBrains) said(*cerberusv1.Brain) schema {
	if f.err != nil {
		return nil
	}
	return f.says
}

func (f fakeBrains) describe(context.Context, string) (schema, error) { return f.says, f.err }

// talker returns a Brain with hostile markup in its texts.
func talker(tb testing.TB) schema {
	tb.Helper()
	d := clinic(tb)
	d.m.IntendedUse, d.m.LimitsOfUse = hostile, hostile
	d.m.Answer = abi.Answer{Labels: []string{"good", hostile}, Numbers: []string{"trust"}}
	return d
}

func TestBrainList(t *testing.T) {
	v := newVisitor(t)
	v.server.tasks = &fakeTasks{count: 20}
	v.server.brains = fakeBrains{count: 120, says: talker(t)}
	for _, v.lang = range languages {
		_, page := v.call("GET /view/brains", nil)
		if n := strings.Count(page, `href="#/brains?brain=`); n != 100 ||
			strings.Contains(page, "<img") || strings.Contains(page, "retired") ||
			!strings.Contains(page, "<b>50.0 %</b> <small>15.0–85.0") {
			t.Errorf("%d Brains: %s", n, page)
		}
	}
	_, page := v.call("POST /brains/list", url.Values{"text": {"BRAIN-11"}})
	if n := strings.Count(page, `href="#/brains?brain=`); n != 11 {
		t.Errorf("%d Brains fit: %s", n, page)
	}
	v.server.brains = fakeBrains{count: 1, err: errors.New("no module")}
	if _, page := v.call("GET /view/brains", nil); !strings.Contains(page, ">brain-1</a>") {
		t.Errorf("a Brain that says nothing of itself: %s", page)
	}
}

// TestBrainSearch: the page finds a Brain by meaning, beyond the rows of the unfiltered list.
func TestBrainSearch(t *testing.T) {
	v := newVisitor(t)
	v.server.tasks = &fakeTasks{}
	v.server.brains = fakeBrains{count: 120, summaries: map[string]string{
		"brain-3": "Estimates the rent of a flat.", "brain-117": "Tells the breed of a dog.",
	}}
	_, page := v.call("POST /brains/list", url.Values{"text": {"puppy"}})
	links := strings.Split(page, `href="#/brains?brain=`)[1:]
	if len(links) != 5 || !strings.HasPrefix(links[0], `brain-117"`) {
		t.Errorf("%d Brains: %s", len(links), page)
	}
}

func TestBrain(t *testing.T) {
	v := newVisitor(t)
	withUnits(v)
	pins := &fakePins{lock: client.Lock{Brains: map[string]abi.Digest{"/brain-1": {1}}}}
	v.server.keys.pins, v.server.tasks = pins, &fakeTasks{}
	v.server.brains = fakeBrains{count: 1, says: talker(t)}
	for _, v.lang = range languages {
		_, page := v.call("GET /view/brains?brain=brain-1", nil)
		if strings.Contains(page, "<img") || !strings.Contains(page, `href="#/ask?brain=brain-1"`) {
			t.Errorf("%s", page)
		}
	}
	v.lang = "en"
	_, page := v.call("GET /view/brains?brain=brain-1", nil)
	text := plainText(page)
	for _, want := range []string{
		"sent unencrypted heart, eye", "Numbers for “heart”: 2", "Numbers for “eye”: 1",
		"text of at most 40 B", "One of these: good, <img", "Numbers: trust",
		"another version before",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in %s", want, text)
		}
	}
	if _, page := v.call("GET /view/brains?brain=%3Cimg%3E", nil); strings.Contains(page, "<img") ||
		!strings.Contains(page, `role="alert"`) {
		t.Errorf("no such Brain: %s", page)
	}
}

func TestTrack(t *testing.T) {
	v := newVisitor(t)
	v.server.tasks = &fakeTasks{count: 20}
	tracks, err := v.server.tracks(t.Context())
	if got := tracks[0]; err != nil || got.Asked != 18 || got.Proven != 18 ||
		got.Usual() != "1.0 ms" {
		t.Errorf("%+v, %v", got, err)
	}
}
