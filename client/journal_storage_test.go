package client_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// plantEntry writes an entry of a table's journal, as its storage can.
func plantEntry(t *testing.T, table client.Stream, row int, entry map[string]any) {
	t.Helper()
	dir := filepath.Join(table.JournalDir, table.Journal)
	err := os.MkdirAll(dir, 0o700)
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, strconv.Itoa(row)), orPanic(json.Marshal(entry)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// firstEntry reads the entry at the first row of a table's journal.
func firstEntry(t *testing.T, table client.Stream) (entry map[string]any) {
	t.Helper()
	text := orPanic(os.ReadFile(filepath.Join(table.JournalDir, table.Journal, "0")))
	if err := json.Unmarshal(text, &entry); err != nil {
		t.Fatal(err)
	}
	return entry
}

// storageLinksNoRows copies one job's entry into another job, once for each row.
func (r *streamRig) storageLinksNoRows(t *testing.T) {
	const rows = 8
	u := r.sellGarbled(t, 1, 2)
	b := orPanic(u.openGarbled(t, client.GarbledAlways))

	var mu sync.Mutex
	var sent []byte
	u.around = func(req *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
		mu.Lock()
		sent = append(sent, req.GetInputs()[0].GetData()...)
		mu.Unlock()
		return send()
	}
	job := func(name string) client.Stream {
		table := new(tally).forestStream(t, rows, 0)
		table.Journal = name
		table.JournalDir = t.TempDir()
		return table
	}

	monday := job("monday")
	interrupt(t, b, monday)
	entry := firstEntry(t, monday)
	questions := slices.Collect(slices.Chunk(sent, len(sent)/rows))

	for _, field := range []string{"salt", "nonce"} {
		// The second job gets entries of the earlier releases' kind.
		if salt := entry["salt"]; salt != nil {
			delete(entry, "salt")
			entry[field] = salt
		}

		copied := job(field)
		for row, question := range questions {
			entry["size"] = 1
			entry["rows"] = 1
			entry["question"] = garble.QuestionDigest(question)
			plantEntry(t, copied, row, entry)
		}

		sent = nil
		if err := b.AskStream(t.Context(), copied); err != nil {
			t.Fatal(err)
		}
		for row, question := range questions {
			if bytes.Contains(sent, question) {
				t.Errorf("with a copied %s, the member sees that row %d is unchanged", field, row)
			}
		}
	}
}

// TestStorageOpensNoSecondAnswer restores the entry from before a call, to which a member then
// signs other answers.
func TestStorageOpensNoSecondAnswer(t *testing.T) {
	slowtest.Heavy(t)
	r := &sealedRig{brain: blindtest.New(t), memberRig: startMembers(t, 3, 1)}
	r.seal(t, r.author, r.brain, publish.SealTerms{Members: r.members, Anybody: new(uint64(100))})
	u := r.asker(t)
	b := u.open(t, "risk")

	opened := 0
	table := new(tally).stream(t, 1, func(int) float64 { return 0.5 })
	table.Journal = "run"
	table.JournalDir = t.TempDir()
	table.OnAnswers = func([]client.RowAnswer) error {
		opened++
		return nil
	}

	var unanswered map[string]any
	ctx := client.WithEvents(t.Context(), func(e client.Event) {
		if e.Phase == "decrypt" {
			unanswered = firstEntry(t, table)
			delete(unanswered, "answer")
		}
	})
	if err := b.AskStream(ctx, table); err != nil {
		t.Fatal(err)
	}

	for _, bit := range []byte{0x10, 0x20, 0} {
		plantEntry(t, table, 0, unanswered)
		r.forge(t, u, func(answer []byte) { answer[len(answer)-6] ^= bit }, 0)

		err := b.AskStream(t.Context(), table)
		if (bit != 0) != errors.Is(err, client.ErrVerification) {
			t.Errorf("an answer that differs by %#x: %v", bit, err)
		}
	}
	if opened != 2 {
		t.Errorf("%d answers were opened, want the first one twice", opened)
	}
}
