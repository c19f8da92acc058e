package client_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/language/encoder/encodertest"
	"github.com/cerberus-host/cerberus/library"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// encodedHandbook builds the handbook in format 2, with the test encoder.
func encodedHandbook(t *testing.T) (*shelf, *library.Collection) {
	t.Helper()
	var passages []library.Passage
	for _, topic := range topics() {
		for i := range passagesOfRow {
			passages = append(passages, library.Passage{
				Title: "On " + topic, Source: topic + ".md", Text: remark(topic, i),
			})
		}
	}
	module, model := encodertest.Build(t, 1)
	c, err := library.Build(t.Context(), passages, library.Options{
		Name: "handbook", Encoder: &library.Encoder{Module: module, Model: model},
	})
	if err != nil {
		t.Fatal(err)
	}
	tables, err := library.NewTables(c.Header, c.Open)
	if err != nil {
		t.Fatal(err)
	}
	s := &shelf{
		header: c.Header, author: abi.Address{7}, blobs: map[abi.Digest][]byte{},
		search: tables.Search, fetch: tables.Fetch,
	}
	for i := range c.Header.Blobs() {
		data, err := c.Blob(i)
		if err != nil {
			t.Fatal(err)
		}
		s.put(data)
	}
	return s, c
}

func TestLibraryWithEncoder(t *testing.T) {
	s, _ := encodedHandbook(t)
	first, _, u := twoNodes(t, s)
	var scores []float64
	for way, opts := range map[string]client.LibraryOptions{
		client.LibraryAsked: secretly(), client.LibraryDownloaded: {},
	} {
		found := find(t, u.library(t, opts), "what about Comet2ish?")
		best := found.Passages[0]
		if found.Way != way || found.Encoder != "tiny-encoder" || found.NoFit ||
			best.Text != remark("comet", 2) || best.Matched != "comet2ish" ||
			best.Score <= found.Passages[1].Score {
			t.Errorf("%s: %+v", way, found)
		}
		if m := best.Marks(best.Text); len(m) != 1 || best.Text[m[0][0]:m[0][1]] != "comet2ish" {
			t.Errorf("%s: marks %v", way, m)
		}
		scores = append(scores, best.Score)

		// The encoder and the word index come from the cache.
		later := newUserOf(t, first.URL, u.store)
		found = find(t, later.library(t, opts), "xqzzy")
		if n := later.wire.count(cerberusv1connect.BlobServiceReadBlobProcedure); n != 0 || !found.NoFit {
			t.Errorf("%s: %d blobs were read again; %+v", way, n, found)
		}
	}
	if slices.Max(scores)-slices.Min(scores) > 0.005 {
		t.Errorf("the two ways give the scores %v", scores)
	}
}

func TestLongQuestionIsReportedAsTruncated(t *testing.T) {
	s, _ := encodedHandbook(t)
	_, _, u := twoNodes(t, s)
	l := u.library(t, secretly())
	find(t, l, "fetch the encoder")
	short, long := find(t, l, "tax0ish"), find(t, l, strings.Repeat("Hello. ", 85)+"tax0ish")
	if short.QuestionTruncated || !long.QuestionTruncated || short.Traffic != long.Traffic {
		t.Errorf("short: %+v\nlong: %+v", short, long)
	}
}

// TestEncoderIsNoReasonToDownload checks that the encoder's bytes, which both ways need, do not
// count towards the cost at which the client downloads a library.
func TestEncoderIsNoReasonToDownload(t *testing.T) {
	s, _ := encodedHandbook(t)
	first, _, u := twoNodes(t, s)
	found := find(t, u.library(t, secretly()), "tax0ish")
	state, err := u.store.Read("cache/libraries/" + clusterText() + "/handbook.json")
	h := first.shelf.header
	common := h.Module.Bytes + h.Model.Bytes + h.Words.Bytes
	spent := found.Traffic.Sent + found.Traffic.Received - common
	if err != nil || !strings.Contains(string(state), fmt.Sprintf(`"spent": %d`, spent)) {
		t.Errorf("%s, %v; want %d", state, err, spent)
	}
}

// TestBadEncoderIsRefused checks that no search is made with an encoder or a word index that a node
// has changed, or that the author has published broken.
func TestBadEncoderIsRefused(t *testing.T) {
	flip := func(s *shelf, b library.Blob) { s.blobs[b.Digest][b.Bytes/2] ^= 1 }
	replace := func(s *shelf, b *library.Blob, data []byte) {
		b.Digest, b.Bytes = s.put(data), int64(len(data))
	}
	for name, spoil := range map[string]func(*shelf){
		"changed module":  func(s *shelf) { flip(s, s.header.Module) },
		"changed weights": func(s *shelf) { flip(s, s.header.Model) },
		"changed words":   func(s *shelf) { flip(s, s.header.Words) },
		"no module":       func(s *shelf) { replace(s, &s.header.Module, []byte("text")) },
		"no word index":   func(s *shelf) { replace(s, &s.header.Words, []byte{9, 1, 7, 1, 0xc0, 2}) },
		"other numbers":   func(s *shelf) { s.header.Numbers = 128 },
	} {
		s, _ := encodedHandbook(t)
		spoil(s)
		first, _, u := twoNodes(t, s)
		for _, opts := range []client.LibraryOptions{secretly(), {}} {
			_, err := u.library(t, opts).Ask(t.Context(), "tax0ish")
			if !errors.Is(err, client.ErrVerification) || len(first.calls) != 0 {
				t.Errorf("%s: %v after %d searches", name, err, len(first.calls))
			}
		}
	}
}

func TestEncoderIsNotUploadedBelowLevel5(t *testing.T) {
	s, c := encodedHandbook(t)
	var file bytes.Buffer
	if _, err := c.WriteTo(&file); err != nil {
		t.Fatal(err)
	}
	u := newUser(t, newLibrarian(t, s, 0).URL)
	_, err := u.PublishLibrary(t.Context(), bytes.NewReader(file.Bytes()), int64(file.Len()))
	if !errors.Is(err, client.ErrRefused) || !strings.Contains(err.Error(), "--encoder builtin") {
		t.Errorf("%v", err)
	}
}

func TestNoPassageFitsBuiltin(t *testing.T) {
	_, _, u := twoNodes(t, handbook(t, 1))
	for _, opts := range []client.LibraryOptions{secretly(), {}} {
		l := u.library(t, opts)
		for question, want := range map[string]bool{
			"xqzzy": true, "who won the football match": true, "chapter on glaciers": false,
		} {
			if found := find(t, l, question); found.NoFit != want || len(found.Passages) == 0 {
				t.Errorf("%s: %+v", question, found)
			}
		}
	}
}

// TestQuestionsWithEncoderSendTheSame checks that every question makes a search and two fetches of
// the same sizes, and that a lie about the first fetch does not prevent the second.
func TestQuestionsWithEncoderSendTheSame(t *testing.T) {
	s, _ := encodedHandbook(t)
	first, _, u := twoNodes(t, s)
	l := u.library(t, secretly())
	find(t, l, "tax0ish")
	want := u.trailOf(func() { find(t, l, "tax0ish") })
	if len(want) != 4 {
		t.Fatalf("%q", want)
	}
	first.said = func(r *cerberusv1.ScanRequest, resp *cerberusv1.ScanResponse) {
		if r.GetTable() == cerberusv1.ScanTable_SCAN_TABLE_FETCH {
			resp.Answers = resp.GetAnswers()[:3]
		}
	}
	for _, question := range []string{"xqzzy", "???", strings.Repeat("the comet ", 400), "彗星"} {
		var found *client.Found
		got := u.trailOf(func() { found = find(t, l, question) })
		if !slices.Equal(got, want) || found.RowsRefused != 2 {
			t.Errorf("%.20s: %d rows refused; %q, not %q", question, found.RowsRefused, got, want)
		}
	}
}
