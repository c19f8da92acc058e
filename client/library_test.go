package client_test

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/library"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// passagesOfRow is how many passages each row of a test's collection has.
const passagesOfRow = 4

// topics are what a test's collection is about, a row for each.
func topics() []string {
	return []string{
		"goat", "violin", "glacier", "tax", "bicycle", "bread", "comet", "harbour", "knitting", "vaccine",
	}
}

// remark is the text of a passage that no other one has the words of.
func remark(topic string, i int) string {
	return fmt.Sprintf("The %s of chapter %d has a %s%dish remark that nothing else has.", topic, i,
		topic, i)
}

// handbook makes a collection of small passages.
func handbook(tb testing.TB, serial uint64, changes ...func(rows [][]library.Passage)) *shelf {
	tb.Helper()
	rows := make([][]library.Passage, len(topics()))
	for i, topic := range topics() {
		for j := range passagesOfRow {
			rows[i] = append(rows[i], library.Passage{
				Title: "On " + topic, Source: topic + ".md", Place: fmt.Sprint("part ", j),
				Text: remark(topic, j),
			})
		}
	}
	for _, change := range changes {
		change(rows)
	}
	return newShelf(tb, serial, rows)
}

// twoNodes returns nodes that have the same collection, and a user who knows the first.
func twoNodes(tb testing.TB, s *shelf) (first, second *librarian, u *user) {
	tb.Helper()
	first, second = newLibrarian(tb, s, 0), newLibrarian(tb, s, 1)
	first.others = []*librarian{second}
	return first, second, newUser(tb, first.URL)
}

// secretly has nodes asked, however small the collection is.
func secretly() client.LibraryOptions { return client.LibraryOptions{NoDownload: true} }

// library opens the handbook, which must succeed.
func (u *user) library(tb testing.TB, opts client.LibraryOptions) *client.Library {
	tb.Helper()
	u.CheckOneIn(0)
	l, err := u.Library(tb.Context(), "handbook", opts)
	if err != nil {
		tb.Fatal(err)
	}
	return l
}

// find asks a question that must be answered.
func find(tb testing.TB, l *client.Library, question string) *client.Found {
	tb.Helper()
	found, err := l.Ask(tb.Context(), question)
	if err != nil {
		tb.Fatal(err)
	}
	return found
}

func TestLibraryIsAsked(t *testing.T) {
	first, second, u := twoNodes(t, handbook(t, 3))
	l := u.library(t, secretly())
	found := find(t, l, "which remark is comet2ish?")
	if len(found.Passages) == 0 || found.Passages[0].Text != remark("comet", 2) {
		t.Errorf("%+v", found.Passages)
	}
	if found.Way != client.LibraryAsked || found.Serial != 3 || found.Searched != 40 ||
		found.RowsRefused != 0 || found.Alone != "" || len(found.Signed) != 2 ||
		found.Signed[0].URL != first.URL || found.Signed[1].URL != second.URL {
		t.Errorf("%+v", found)
	}
	if u.wire.sent("comet") {
		t.Error("the question was sent in clear")
	}
	again := find(t, l, "comet2ish")
	if again.Traffic.Received >= found.Traffic.Received {
		t.Errorf("hints are fetched again: %+v, then %+v", found.Traffic, again.Traffic)
	}
	// What was fetched for a version serves later uses of it.
	before := u.wire.count(cerberusv1connect.BlobServiceReadBlobProcedure)
	later := newUserOf(t, first.URL, u.store)
	find(t, later.library(t, secretly()), "comet2ish")
	if n := later.wire.count(cerberusv1connect.BlobServiceReadBlobProcedure); before == 0 || n != 0 {
		t.Errorf("%d blobs were read at first, %d later", before, n)
	}
}

// TestLibraryOfOneNode: it works, and says that it rests on one node's word.
func TestLibraryOfOneNode(t *testing.T) {
	n := newLibrarian(t, handbook(t, 1), 0)
	found := find(t, newUser(t, n.URL).library(t, secretly()), "violin0ish")
	if len(found.Signed) != 1 || found.Alone != "the cluster has no other" ||
		found.Passages[0].Text != remark("violin", 0) {
		t.Errorf("%+v", found)
	}
}

// TestNodeThatGoesAwayIsMissed: where two nodes have signed, one alone counts only if the user says
// so.
func TestNodeThatGoesAwayIsMissed(t *testing.T) {
	first, second, u := twoNodes(t, handbook(t, 1))
	u.library(t, secretly())
	second.Close()
	_, err := u.Library(t.Context(), "handbook", secretly())
	if !errors.Is(err, client.ErrRefused) || !strings.Contains(err.Error(), "--one-node") ||
		!strings.Contains(err.Error(), second.URL) {
		t.Errorf("%v", err)
	}
	opts := secretly()
	opts.OneNode = true
	if found := find(t, u.library(t, opts), "tax1ish"); len(found.Signed) != 1 || found.Alone == "" {
		t.Errorf("%+v", found)
	}
	// Who has not seen two takes what there is.
	found := find(t, newUser(t, first.URL).library(t, secretly()), "tax1ish")
	if len(found.Signed) != 1 || !strings.Contains(found.Alone, second.URL) {
		t.Errorf("%+v", found)
	}
}

// An open library replaces a failed node, but never continues with one signature instead of two.
func TestLibraryMovesToAnotherNode(t *testing.T) {
	s := handbook(t, 1)
	first, second, u := twoNodes(t, s)
	third := newLibrarian(t, s, 2)
	first.others = append(first.others, third)
	l := u.library(t, secretly())
	second.Close()
	if found := find(t, l, "tax1ish"); len(found.Signed) != 2 || found.Signed[1].URL != third.URL ||
		found.Passages[0].Text != remark("tax", 1) {
		t.Errorf("%+v", found)
	}
	third.Close()
	if _, err := l.Ask(t.Context(), "tax1ish"); !errors.Is(err, client.ErrUnreachable) {
		t.Errorf("with one node left: %v", err)
	}
}

// TestNodeThatIsNotReadyIsWaitedFor: one that makes the library ready will sign in a moment, so the
// other's word alone is not enough yet.
func TestNodeThatIsNotReadyIsWaitedFor(t *testing.T) {
	first, second, u := twoNodes(t, handbook(t, 1))
	detail, err := connect.NewErrorDetail(&cerberusv1.ErrorDetail{Reason: "library_loading"})
	if err != nil {
		t.Fatal(err)
	}
	loading := connect.NewError(connect.CodeUnavailable, errors.New("making it ready"))
	loading.AddDetail(detail)
	second.refusal = loading
	_, err = u.Library(t.Context(), "handbook", secretly())
	if !errors.Is(err, client.ErrUnreachable) || !strings.Contains(err.Error(), "--one-node") {
		t.Errorf("%v", err)
	}
	second.refusal = nil
	if found := find(t, u.library(t, secretly()), "tax0ish"); len(found.Signed) != 2 {
		t.Errorf("%+v after %d calls", found, len(first.calls))
	}
}

// TestSmallLibraryIsDownloaded: then no node is asked anything.
func TestSmallLibraryIsDownloaded(t *testing.T) {
	first, second, u := twoNodes(t, handbook(t, 1))
	l := u.library(t, client.LibraryOptions{})
	found := find(t, l, "bread3ish")
	if found.Way != client.LibraryDownloaded || found.Traffic.Received == 0 ||
		len(found.Signed) != 2 || found.Passages[0].Text != remark("bread", 3) {
		t.Errorf("%+v", found)
	}
	if found = find(t, l, "harbour3ish"); found.Traffic != (client.Traffic{}) {
		t.Errorf("%+v", found.Traffic)
	}
	if n := len(first.calls) + len(second.calls); n != 0 {
		t.Errorf("%d questions to nodes", n)
	}
}

// TestLibraryIsDownloadedWhenQuestionsCostAsMuch: at first nodes are asked, and never with
// NoDownload.
func TestLibraryIsDownloadedWhenQuestionsCostAsMuch(t *testing.T) {
	first, _, u := twoNodes(t, handbook(t, 1))
	u.DownloadAtOnce(0)
	for _, opts := range []client.LibraryOptions{{}, secretly()} {
		if found := find(t, u.library(t, opts), "tax0ish"); found.Way != client.LibraryAsked {
			t.Errorf("%+v", found)
		}
	}
	later := newUserOf(t, first.URL, u.store)
	later.DownloadAtOnce(0)
	found := find(t, later.library(t, client.LibraryOptions{}), "tax0ish")
	if found.Way != client.LibraryDownloaded {
		t.Errorf("%+v", found)
	}
}

// TestNewerTextsReplaceOlder: also in the store.
func TestNewerTextsReplaceOlder(t *testing.T) {
	first, second, u := twoNodes(t, handbook(t, 1))
	find(t, u.library(t, secretly()), "tax0ish")
	before, err := u.store.List("cache/blobs")
	if err != nil || len(before) == 0 {
		t.Fatalf("%v, %v", before, err)
	}
	newer := handbook(t, 2, func(rows [][]library.Passage) {
		rows[3][0].Text = "Taxes are fax0ish now."
	})
	first.shelf, second.shelf = newer, newer
	found := find(t, u.library(t, secretly()), "fax0ish")
	if found.Serial != 2 || found.Passages[0].Text != "Taxes are fax0ish now." {
		t.Errorf("%+v", found)
	}
	after, err := u.store.List("cache/blobs")
	if err != nil || len(after) != len(before) || slices.Equal(before, after) {
		t.Errorf("%v, then %v, %v", before, after, err)
	}
}

// TestPassagesAreCleaned: what turns text around, or hides it, does not reach a terminal.
func TestPassagesAreCleaned(t *testing.T) {
	s := handbook(t, 1, func(rows [][]library.Passage) {
		rows[0][0].Title = "On \u202etaog"
		rows[0][0].Text = "First goat0ish line\n\u202etxet and \u200bmore"
	})
	for _, opts := range []client.LibraryOptions{secretly(), {}} {
		_, _, u := twoNodes(t, s)
		got := find(t, u.library(t, opts), "goat0ish").Passages[0]
		const text = "First goat0ish line\n\ufffdtxet and \ufffdmore"
		if got.Title != "On \ufffdtaog" || got.Text != text {
			t.Errorf("%#v", got)
		}
	}
}

// TestNodeWithoutLibraries: an older node does not know the calls.
func TestNodeWithoutLibraries(t *testing.T) {
	n := newLibrarian(t, handbook(t, 1), 0)
	known := n.Config.Handler
	n.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, cerberusv1connect.LibraryServiceName) {
			http.NotFound(w, r)
			return
		}
		known.ServeHTTP(w, r)
	})
	_, err := newUser(t, n.URL).Library(t.Context(), "handbook", client.LibraryOptions{})
	if !errors.Is(err, client.ErrRefused) ||
		!strings.Contains(err.Error(), "the node is too old for this") {
		t.Errorf("%v", err)
	}
}

func TestQuestionsAreBounded(t *testing.T) {
	_, _, u := twoNodes(t, handbook(t, 1))
	l := u.library(t, secretly())
	for _, q := range []string{"", " \n", "\xff", strings.Repeat("a", client.QuestionBytesMax+1)} {
		if _, err := l.Ask(t.Context(), q); !errors.Is(err, client.ErrUsage) {
			t.Errorf("%.10q: %v", q, err)
		}
	}
	if _, err := u.Library(t.Context(), "hand/book", secretly()); !errors.Is(err, client.ErrUsage) {
		t.Errorf("%v", err)
	}
}

func fetches(calls []scanCall) int {
	n := 0
	for _, c := range calls {
		if c.table == cerberusv1.ScanTable_SCAN_TABLE_FETCH {
			n++
		}
	}
	return n
}

// A node without a leader costs a client one wait, and is asked last afterwards.
func TestLeaderlessNodeIsAskedLast(t *testing.T) {
	s := handbook(t, 1)
	first, second, u := twoNodes(t, s)
	first.others = append(first.others, newLibrarian(t, s, 2))
	refusals := 0
	u.wire.refuse = func(string, []byte) api.Reason {
		if strings.Contains(u.wire.trail[len(u.wire.trail)-1], second.Listener.Addr().String()) {
			refusals++
			return api.NotReady
		}
		return ""
	}
	u.library(t, secretly())
	before := refusals
	if u.library(t, secretly()); before == 0 || refusals != before {
		t.Errorf("the node was asked %d times, and then %d more", before, refusals-before)
	}
}
