package webui

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/library/rag"
)

// fixedShelf finds the same for every question.
type fixedShelf struct {
	*fakeShelf

	found client.Found
}

func (f fixedShelf) Search(
	context.Context, string, string, client.LibraryOptions,
) (*client.Found, error) {
	return &f.found, nil
}

// writerFunc is a [rag.Writer].
type writerFunc func() (rag.Written, error)

func (f writerFunc) Write(context.Context, string, []rag.Passage) (rag.Written, error) {
	return f()
}

func twoPassages() client.Found {
	return client.Found{Passages: []client.Passage{
		{Title: "Hotels", Text: "A <b>hotel</b> in Norway costs 190.", Matched: "Norway hotel Hotels"},
		{Title: "Lodging", Text: "Book early."},
	}}
}

func TestSourcesMarkTheWordsThatMatched(t *testing.T) {
	v := newVisitor(t)
	v.server.library.shelf = fixedShelf{found: twoPassages()}
	page := ask(v)
	for _, want := range []string{
		"<summary><mark>Hotels</mark>", "matches <mark>Norway</mark> <mark>hotel</mark>",
		"A &lt;b&gt;<mark>hotel</mark>&lt;/b&gt; in <mark>Norway</mark> costs 190.", "no word matches",
	} {
		if !strings.Contains(strings.ReplaceAll(page, `\u0026`, "&"), want) {
			t.Errorf("want %q in %s", want, page)
		}
	}
}

func TestNoPassageFitsComesBeforeGuesses(t *testing.T) {
	v, found := newVisitor(t), twoPassages()
	found.NoFit = true
	v.server.library.shelf = fixedShelf{found: found}
	v.server.AnswerWith(fakeWriter{text: "A guess."})
	page := ask(v)
	before, _, _ := strings.Cut(page, "<details")
	wantText(t, before, "No passage fits", "!Hotels", "!A guess", "!Sources")
	wantText(t, page, "nearest passages anyway Hotels")
	if strings.Contains(page, " open>") {
		t.Errorf("a guess is unfolded: %s", page)
	}
}

func TestTruncatedQuestionIsMarked(t *testing.T) {
	v, found := newVisitor(t), twoPassages()
	v.server.library.shelf = fixedShelf{found: found}
	wantText(t, ask(v), "!only its beginning")
	found.QuestionTruncated = true
	v.server.library.shelf = fixedShelf{found: found}
	wantText(t, ask(v), "only its beginning")
}

func TestIncompleteAnswersAreMarked(t *testing.T) {
	v := newVisitor(t)
	v.server.library.shelf = fixedShelf{found: twoPassages()}
	answer := func(w rag.Written, err error) string {
		v.server.AnswerWith(writerFunc(func() (rag.Written, error) { return w, err }))
		return ask(v)
	}
	wantText(t, answer(rag.Written{Text: "190 [2]"}, nil), "!incomplete", "!room", "!no such source")
	wantText(t, answer(rag.Written{Text: "Delete all, except", Cut: true}, nil),
		"Delete all, except This answer is incomplete")
	wantText(t, answer(rag.Written{Text: "190 [2]", LeftOut: 1}, nil),
		"only the first 1 of the sources", "2: no such source")
	wantText(t, answer(rag.Written{}, fmt.Errorf("model: %w", rag.ErrNoRoom)), "limit on reasoning")
}

func TestEncoderDownloadShowsProgress(t *testing.T) {
	step := searchStep("fetch the encoder of library handbook")
	page := newVisitor(t).rendered("search", jobView{Data: search{Step: step, Done: 5e6, Total: 23e6}})
	wantText(t, page, "Downloading the model", "5.0 MB of 23.0 MB")
	if !strings.Contains(page, `<progress max="23000000" value="5000000"`) {
		t.Errorf("no progress bar: %s", page)
	}
}

// TestSearchIsPaddedForAChatBrain checks the option that hides from a node how long the ranking of
// the fetched rows took.
func TestSearchIsPaddedForAChatBrain(t *testing.T) {
	s := newVisitor(t).server
	s.AnswerWith(&rag.Brain{Name: "tiny"})
	if l, ok := s.library.shelf.(*librarian); !ok || !l.padded {
		t.Error("the search is not padded")
	}
}
