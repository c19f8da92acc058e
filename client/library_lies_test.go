package client_test

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/library"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestTextsThatTwoNodesDoNotShare: a node that fits the hints to changed texts could see by the
// next question which text was looked for. So nobody is asked before a second node, which has made
// the hints itself, has signed the same header.
func TestTextsThatTwoNodesDoNotShare(t *testing.T) {
	first, second, u := twoNodes(t, handbook(t, 1))
	first.shelf = handbook(t, 1, func(rows [][]library.Passage) { rows[2][1].Text = "Ice is warm." })
	_, err := u.Library(t.Context(), "handbook", secretly())
	if !errors.Is(err, client.ErrVerification) || !strings.Contains(err.Error(), second.URL) {
		t.Errorf("%v", err)
	}
	if n := len(first.calls) + len(second.calls); n != 0 {
		t.Errorf("%d questions were asked", n)
	}
}

// TestWordsAboutLibrariesAreChecked: what a node says about a library has to be signed by it, and
// be about the header that it sends.
func TestWordsAboutLibrariesAreChecked(t *testing.T) {
	s := handbook(t, 1)
	for _, c := range []struct {
		name string
		lie  func(*cerberusv1.GetLibraryResponse)
	}{
		{"header", func(r *cerberusv1.GetLibraryResponse) { r.GetHeader()[9] ^= 1 }},
		{"digest", func(r *cerberusv1.GetLibraryResponse) { r.GetLibrary().HeaderDigest[0] ^= 1 }},
		{"name", func(r *cerberusv1.GetLibraryResponse) { r.GetLibrary().Name = "another" }},
		{"header's name", func(r *cerberusv1.GetLibraryResponse) { rename(r, "handbook", "hindbook") }},
		{"header's serial", func(r *cerberusv1.GetLibraryResponse) { rename(r, "serial 1", "serial 2") }},
		{"author", func(r *cerberusv1.GetLibraryResponse) { r.GetLibrary().Author = nil }},
		{"node", func(r *cerberusv1.GetLibraryResponse) { r.Node[0] ^= 1 }},
	} {
		n := newLibrarian(t, s, 0)
		n.told = c.lie
		_, err := newUser(t, n.URL).Library(t.Context(), "handbook", secretly())
		if !errors.Is(err, client.ErrVerification) || !strings.Contains(err.Error(), n.URL) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

// rename changes a header, and the digest with it.
func rename(r *cerberusv1.GetLibraryResponse, old, changed string) {
	r.Header = bytes.Replace(r.GetHeader(), []byte(old), []byte(changed), 1)
	digest := abi.SumDigest(r.GetHeader())
	r.GetLibrary().HeaderDigest = digest[:]
}

// TestLibraryKeepsAuthorAndOrder: after the first use, another author, older texts and other texts
// under the same number are refused until the user accepts them.
func TestLibraryKeepsAuthorAndOrder(t *testing.T) {
	seen := handbook(t, 5)
	other := handbook(t, 6)
	other.author = abi.Address{8}
	for _, c := range []struct {
		name, says string
		now        *shelf
	}{
		{"author", "by 0x08", other},
		{"serial", "older than the 5", handbook(t, 4)},
		{"texts", "different texts", handbook(t, 5, func(rows [][]library.Passage) {
			rows[0][0].Text = "Goats are gone."
		})},
	} {
		first, second, u := twoNodes(t, seen)
		u.library(t, secretly())
		first.shelf, second.shelf = c.now, c.now
		_, err := u.Library(t.Context(), "handbook", secretly())
		if !errors.Is(err, client.ErrChanged) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", c.name, err)
		}
		opts := secretly()
		opts.AcceptNew = true
		u.library(t, opts)
		u.library(t, secretly())
	}
}

// TestReceiptsAreChecked: without two receipts for the same answer to this question, nothing is
// fetched.
func TestReceiptsAreChecked(t *testing.T) {
	s := handbook(t, 1)
	stranger := newLibrarian(t, s, 2)
	for _, c := range []struct {
		name, says string
		lie        func(first, second *librarian, r *cerberusv1.ScanReceipt)
	}{
		{"the first node's", "", func(first, second *librarian, r *cerberusv1.ScanReceipt) {
			second.signer, r.Node = first.key, first.address()
		}},
		{"a stranger's", "", func(_, second *librarian, r *cerberusv1.ScanReceipt) {
			second.signer, r.Node = stranger.key, stranger.address()
		}},
		{"another serial", "", func(_, _ *librarian, r *cerberusv1.ScanReceipt) {
			r.HeaderDigest = make([]byte, abi.DigestBytes)
		}},
		{"another question", "", func(_, _ *librarian, r *cerberusv1.ScanReceipt) {
			r.QuestionDigest = make([]byte, abi.DigestBytes)
		}},
		{"another answer", "computed wrongly", func(_, _ *librarian, r *cerberusv1.ScanReceipt) {
			r.AnswerDigest = make([]byte, abi.DigestBytes)
		}},
		{"no answer", "", func(_, _ *librarian, r *cerberusv1.ScanReceipt) { r.AnswerDigest = nil }},
	} {
		first, second, u := twoNodes(t, s)
		l := u.library(t, secretly())
		find(t, l, "tax0ish")
		second.signed = func(r *cerberusv1.ScanReceipt) { c.lie(first, second, r) }
		before := fetches(first.calls)
		_, err := l.Ask(t.Context(), "tax0ish")
		if !errors.Is(err, client.ErrVerification) || !strings.Contains(err.Error(), second.URL) ||
			!strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", c.name, err)
		}
		if fetches(first.calls)+fetches(second.calls) != before {
			t.Errorf("%s: rows were fetched", c.name)
		}
	}
}

// TestNodeThatSearchesOtherTexts: one that leaves out a part of the vectors, or has those of
// yesterday, is found by the question whose answer is known, also if it is alone.
func TestNodeThatSearchesOtherTexts(t *testing.T) {
	today := handbook(t, 2)
	yesterday := handbook(t, 1, func(rows [][]library.Passage) { rows[9][3].Text = "Vaccines hurt." })
	part := handbook(t, 2, func(rows [][]library.Passage) { rows[9][3].Text = "." })
	for name, worked := range map[string]*shelf{"yesterday's": yesterday, "a part": part} {
		n := newLibrarian(t, today, 0)
		n.works = worked
		_, err := newUser(t, n.URL).library(t, secretly()).Ask(t.Context(), "tax0ish")
		if !errors.Is(err, client.ErrVerification) ||
			!strings.Contains(err.Error(), "searches an outdated or partial copy") {
			t.Errorf("%s: %v", name, err)
		}
		if len(n.calls) != 1 {
			t.Errorf("%s: %d calls", name, len(n.calls))
		}
	}
}

// TestNodeIsCheckedAgain: one that answers the first question from the right texts, and later ones
// from others, is found by another question whose answer is known.
func TestNodeIsCheckedAgain(t *testing.T) {
	n := newLibrarian(t, handbook(t, 2), 0)
	u := newUser(t, n.URL)
	l := u.library(t, secretly())
	find(t, l, "tax0ish")
	n.works = handbook(t, 1, func(rows [][]library.Passage) { rows[9][3].Text = "Vaccines hurt." })
	find(t, l, "tax0ish")
	u.CheckOneIn(1)
	if _, err := l.Ask(t.Context(), "tax0ish"); !errors.Is(err, client.ErrVerification) {
		t.Errorf("%v", err)
	}
}

// TestChangedBlobsAreRefused: hints and index have to be those that the header names, from the
// node as from the store.
func TestChangedBlobsAreRefused(t *testing.T) {
	for _, which := range []func(h *library.Header) abi.Digest{
		func(h *library.Header) abi.Digest { return h.Hints },
		func(h *library.Header) abi.Digest { return h.Index },
	} {
		s := handbook(t, 1)
		first, _, u := twoNodes(t, s)
		digest := which(s.header)
		right := s.blobs[digest]
		wrong := slices.Clone(right)
		wrong[len(wrong)/2] ^= 1
		s.blobs[digest] = wrong
		if _, err := u.library(t, secretly()).Ask(t.Context(), "tax0ish"); !errors.Is(err,
			client.ErrVerification) {
			t.Errorf("%v", err)
		}
		if len(first.calls) != 0 {
			t.Errorf("%d questions", len(first.calls))
		}
		s.blobs[digest] = right
		if err := u.store.Write("cache/blobs/"+strings.TrimPrefix(digest.String(), "sha256:"),
			wrong); err != nil {
			t.Fatal(err)
		}
		found, err := u.library(t, secretly()).Ask(t.Context(), "tax0ish")
		if err != nil || len(found.Passages) == 0 || found.Passages[0].Text != remark("tax", 0) {
			t.Errorf("%+v, %v", found, err)
		}
	}
}

// TestNothingIsFetchedBeforeTheSecondReceipt: however late it is, and if it never comes.
func TestNothingIsFetchedBeforeTheSecondReceipt(t *testing.T) {
	first, second, u := twoNodes(t, handbook(t, 1))
	l := u.library(t, secretly())
	find(t, l, "tax0ish")
	fetched := make(chan struct{})
	fetch := sync.OnceFunc(func() { close(fetched) })
	first.asked = func(_ context.Context, r *cerberusv1.ScanRequest) {
		if r.GetTable() == cerberusv1.ScanTable_SCAN_TABLE_FETCH {
			fetch()
		}
	}
	// Long enough for a client that does not wait.
	const late = 300 * time.Millisecond
	second.asked = func(context.Context, *cerberusv1.ScanRequest) {
		select {
		case <-fetched:
			t.Error("rows are fetched before the second receipt")
		case <-time.After(late):
		}
	}
	find(t, l, "tax0ish")
	ctx, stop := context.WithCancel(t.Context())
	second.asked = func(ctx context.Context, _ *cerberusv1.ScanRequest) {
		stop()
		<-ctx.Done()
	}
	_, err := l.Ask(ctx, "tax0ish")
	first.mu.Lock() // the canceled search may still be running there
	defer first.mu.Unlock()
	if n := fetches(first.calls); !errors.Is(err, context.Canceled) || n != 2 {
		t.Errorf("%v after %d fetches", err, n)
	}
}
