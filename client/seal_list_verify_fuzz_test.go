package client_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// FuzzVerifyScreenings changes the files of a stored record, in which acme is listed and "other" is
// not. A record that is accepted must not contradict the list.
func FuzzVerifyScreenings(f *testing.F) {
	read := func(name string) []byte {
		data, err := os.ReadFile(filepath.Join("testdata", "screening", name))
		if err != nil {
			f.Fatal(err)
		}
		return data
	}
	answers, proof := read("answers.json"), read("proof.json")
	header, digests, rows := read("header"), read("digests.bin"), read("rows.bin")
	h, err := list.ParseHeader(string(header))
	if err != nil {
		f.Fatal(err)
	}
	edition := "editions/" + string(hexOf(abi.SumDigest(header)))
	proofs := fmt.Sprintf("proofs/%x", h.PublicKey[:])
	record := func(answers, proof, header, digests, rows []byte) fstest.MapFS {
		return fstest.MapFS{
			"screenings/000001.json": {Data: answers}, proofs + "/1": {Data: proof},
			edition + "/header": {Data: header}, edition + "/digests": {Data: digests},
			edition + "/rows/1": {Data: rows},
		}
	}
	stored, err := client.VerifyScreenings(f.Context(), record(answers, proof, header, digests, rows))
	if err != nil || stored[0].Count(client.Listed) != 1 || stored[0].Count(client.NotListed) != 1 {
		f.Fatalf("the stored record: %+v, %v", stored, err)
	}
	// Release 872348e answered keys that are now refused as garbled.
	garbled := bytes.Replace(answers, []byte(`["other"]`), []byte(`["??other"]`), 1)
	_, err = client.VerifyScreenings(f.Context(), record(garbled, proof, header, digests, rows))
	if err != nil || bytes.Equal(garbled, answers) {
		f.Fatalf("a record with a garbled key: %v", err)
	}
	f.Add(answers, proof, header, digests, rows)
	f.Add(answers, []byte(`{"keys":[null]}`), header, digests, rows)
	f.Add(answers, proof, header, digests, append([]byte{0xff}, rows[1:]...))
	f.Add([]byte(`{"format":"cerberus screening 1","answers":[null]}`), proof, header, digests, rows)
	f.Fuzz(func(t *testing.T, answers, proof, header, digests, rows []byte) {
		all, err := client.VerifyScreenings(t.Context(), record(answers, proof, header, digests, rows))
		if err != nil {
			if !errors.Is(err, client.ErrVerification) && !errors.Is(err, client.ErrUsage) {
				t.Fatal(err)
			}
			return
		}
		s := all[0]
		if s.Author != stored[0].Author || s.Header != stored[0].Header {
			t.Fatalf("accepted %+v", s.ListInfo)
		}
		for i, a := range s.Answers {
			if a.Status == client.NotAsked {
				continue
			}
			want := notListed
			if sameListKey(t, h, a.Key, acme) {
				want = acmeFound
			}
			if got := s.Describe(&s.Answers[i]); !slices.Equal(got, []string{want}) {
				t.Errorf("%q: got %q, want %q", a.Key, got, want)
			}
		}
	})
}

// sameListKey reports whether a list's rules make the cells equal to a name.
func sameListKey(t *testing.T, h *list.Header, cells []string, name string) bool {
	t.Helper()
	a, errCells := h.QuestionUnchecked(cells...)
	b, errName := h.Question(name)
	if err := errors.Join(errCells, errName); err != nil {
		t.Fatal(err)
	}
	return slices.EqualFunc(a.Keys, b.Keys, slices.Equal)
}
