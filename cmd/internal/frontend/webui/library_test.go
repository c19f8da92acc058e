package webui

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/library/rag"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// fakeShelf has one passage, which contains hostile markup.
type fakeShelf struct {
	names []string
	// changed and alone make a search require the user's consent.
	changed, alone bool
	asked          []string
}

const hostile = `<img src=x> <a href="http://example.com">go</a> [here](http://example.com)`

func (f *fakeShelf) Libraries(context.Context) ([]*cerberusv1.LibraryRecord, error) {
	var list []*cerberusv1.LibraryRecord
	for _, name := range f.names {
		list = append(list, &cerberusv1.LibraryRecord{Name: name, Bytes: 12_300_000, PublishedMs: 1})
	}
	return list, nil
}

func (f *fakeShelf) Search(
	_ context.Context, name, question string, agreed client.LibraryOptions,
) (*client.Found, error) {
	f.asked = append(f.asked, fmt.Sprint(name, "/", question))
	if f.changed && !agreed.AcceptNew {
		return nil, client.Problem{Code: client.ProblemLibraryChanged}
	}
	if f.alone && !agreed.OneNode {
		return nil, client.Problem{Code: client.ProblemOneNode}
	}
	return &client.Found{
		Library: name, Searched: 9, Way: client.LibraryAsked, Signed: make([]client.Signer, 2),
		Passages: []client.Passage{{Title: hostile, Source: hostile, Place: hostile, Text: hostile}},
	}, nil
}

// fakeWriter says the same to everybody.
type fakeWriter struct {
	text string
	err  error
}

func (f fakeWriter) Write(
	context.Context, string, []rag.Passage,
) (rag.Written, error) {
	return rag.Written{Text: f.text, By: hostile}, f.err
}

func ask(v *visitor, more ...string) string {
	form := url.Values{"library": {"handbook"}, "question": {"who " + hostile}}
	for _, name := range more {
		form.Set(name, "yes")
	}
	_, page := v.call("POST /library/ask", form)
	return v.last(page)
}

// TestLibraryWordsOfOthersAreText: neither a passage nor a model makes markup, and numbers of
// sources are the page's.
func TestLibraryWordsOfOthersAreText(t *testing.T) {
	v := newVisitor(t)
	v.server.library.shelf = &fakeShelf{names: []string{"handbook"}}
	v.server.AnswerWith(fakeWriter{text: hostile + " says [1], and [7]\x1b[31m."})
	for _, v.lang = range languages {
		page := ask(v)
		if strings.Contains(page, "<img") || strings.Contains(page, "<a ") {
			t.Errorf("words of others became markup: %s", page)
		}
		if strings.Count(page, `data-open="passage-1"`) != 1 || strings.Contains(page, "passage-7") ||
			!strings.Contains(page, `<details id="passage-1">`) {
			t.Errorf("sources: %s", page)
		}
		if strings.Count(plainText(page), hostile) != 7 || strings.Contains(page, "\x1b") {
			t.Errorf("text: %s", plainText(page))
		}
	}
	v.lang = "en"
	if text := plainText(ask(v)); !strings.Contains(text, "7: no such source") ||
		!strings.Contains(text, "on this computer by the model "+hostile) ||
		!strings.Contains(text, "2 nodes signed the same") {
		t.Errorf("%s", text)
	}
}

func TestLibraryWithoutAnAnswerHasItsPassages(t *testing.T) {
	v := newVisitor(t)
	v.server.library.shelf = &fakeShelf{names: []string{"handbook"}}
	if text := plainText(ask(v)); !strings.Contains(text, "Sources: 1") ||
		strings.Contains(text, "Written") {
		t.Errorf("without a model: %s", text)
	}
	v.server.AnswerWith(fakeWriter{err: errors.New("no model answers")})
	if text := plainText(ask(v)); !strings.Contains(text, "no model answers") ||
		!strings.Contains(text, "Sources: 1") {
		t.Errorf("a model that fails: %s", text)
	}
}

// TestLibraryThatChanged: other texts, and the word of one node, are taken only after the person
// agreed to each.
func TestLibraryThatChanged(t *testing.T) {
	v := newVisitor(t)
	v.server.library.shelf = &fakeShelf{names: []string{"handbook"}, changed: true, alone: true}
	var agreed []string
	for _, next := range []string{"accept", "alone"} {
		page := ask(v, agreed...)
		if strings.Contains(page, "<ol") || !strings.Contains(page, `name="`+next+`"`) {
			t.Errorf("after %q: %s", agreed, page)
		}
		agreed = append(agreed, next)
		for _, name := range agreed {
			if !strings.Contains(page, `name="`+name+`"`) {
				t.Errorf("%s was agreed to, and is forgotten: %s", name, page)
			}
		}
	}
	if page := ask(v, agreed...); !strings.Contains(page, "<ol") {
		t.Errorf("agreed to all: %s", page)
	}
}

func TestLibraryPage(t *testing.T) {
	v := newVisitor(t)
	shelf := new(fakeShelf)
	v.server.library.shelf, v.server.drafts.cluster = shelf, new(fakeCluster)
	for _, v.lang = range languages {
		_, page := v.call("GET /view/library", nil)
		if !strings.Contains(page, "data-documents") {
			t.Errorf("no library: %s", page)
		}
	}
	v.lang = "en"
	for i := range librariesMax + 5 {
		shelf.names = append(shelf.names, fmt.Sprint("book-", i))
	}
	_, page := v.call("GET /view/library?library=book-3&question=secret", nil)
	if strings.Count(page, `href="#/library?library`) != librariesMax ||
		strings.Contains(page, "secret") ||
		!strings.Contains(page, `value="book-3"`) || !strings.Contains(page, "12.3 MB") {
		t.Errorf("%s", page)
	}
	for _, question := range []string{" \n", strings.Repeat("a", client.QuestionBytesMax+1)} {
		code, page := v.call("POST /library/ask", url.Values{
			"library": {"book-3"}, "question": {question},
		})
		if code != http.StatusUnprocessableEntity || !strings.Contains(page, `aria-invalid="true"`) {
			t.Errorf("%d: %s", code, page)
		}
	}
	if len(shelf.asked) != 0 {
		t.Errorf("a faulty question was asked: %q", shelf.asked)
	}
}

// emptyShelf is a library in which no passage matches.
type emptyShelf struct{ *fakeShelf }

func (emptyShelf) Search(
	context.Context, string, string, client.LibraryOptions,
) (*client.Found, error) {
	return new(client.Found), nil
}

// TestBrainIsCalledWithoutPassages checks that a node cannot tell from the absence of calls that
// the search found nothing.
func TestBrainIsCalledWithoutPassages(t *testing.T) {
	var called atomic.Bool
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		called.Store(true)
		http.NotFound(w, r)
	}))
	defer node.Close()
	c, err := client.New(client.Config{Node: node.URL, Store: client.NewMemStore()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	v := newVisitor(t)
	v.server.library.shelf = emptyShelf{}
	v.server.client = c
	v.server.AnswerWith(&rag.Brain{Name: "tiny"})
	if text := plainText(ask(v)); !called.Load() {
		t.Errorf("the Brain was not opened: %s", text)
	}
}
