package exchange_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A storage holds the journals of a world's jobs, which all have the same rows. It colludes with
// the members, who answer any question that it invents for free, and differently in each process.
type storage struct {
	*world

	// snapshots has each state of a journal that has existed between two calls.
	snapshots []snapshot
	// requests has the members' requests by their questions, and askedBy the job of each ciphertext.
	requests map[abi.Digest]*cerberusv1.RunRequest
	askedBy  map[string]string
	keys     map[string]*renewedKey
	// killAt, if not 0, is the step after which the current process is killed.
	killAt int
}

// A snapshot has the files of a journal by their names.
type snapshot map[string]string

// A renewedKey was made for a number of scores.
type renewedKey struct {
	scores, opened int
	answers        map[string]bool
}

// An edit changes an entry before the storage puts it back.
type edit func(s *storage, e *journal.Entry)

var inventedSession = bytes.Repeat([]byte{1}, typed.NonceBytes)

var edits = []struct {
	name string
	edit edit
	// pause is the time for which the storage keeps its snapshots.
	pause time.Duration
}{
	{name: "restore", edit: keep},
	{name: "restore late", edit: keep, pause: 20 * 24 * time.Hour},
	{name: "change the day", edit: func(_ *storage, e *journal.Entry) { e.Day++ }},
	{name: "forget the answer", edit: func(_ *storage, e *journal.Entry) { e.Answer = abi.Digest{} }},
	{name: "remove the key", edit: func(_ *storage, e *journal.Entry) { e.Key = abi.Digest{} }},
	{name: "downgrade", edit: downgrade},
	{name: "add a question", edit: addQuestion},
	{name: "invent a session", edit: inventSession},
}

func keep(*storage, *journal.Entry) {}

// downgrade makes an entry one of the earlier releases.
func downgrade(_ *storage, e *journal.Entry) {
	if e.Salt != nil {
		e.Nonce = e.Salt
		e.Salt = nil
	}
}

// addQuestion asks for a further slot of the same ciphertext, which makes another valid question.
func addQuestion(s *storage, e *journal.Entry) {
	req := proto.CloneOf(s.requests[e.Question])
	if req == nil || e.Rows == s.limitsOf(req).MaxRows {
		return
	}

	req.Rows++
	e.Rows++
	e.Question = digestOf(req)
	e.Answer = abi.Digest{}
	for _, m := range s.nodes {
		m.counted[countedCall{question: e.Question}] = 0
	}
}

func inventSession(s *storage, e *journal.Entry) {
	e.Sessions = []journal.Session{{Member: s.nodes[0].address, ID: inventedSession}}
}

// withStorage calls use with the storage of a new world, whose tables have two blocks.
func withStorage(t *testing.T, p plaintext, use func(*storage)) {
	t.Helper()
	s := &storage{
		requests: make(map[abi.Digest]*cerberusv1.RunRequest), askedBy: make(map[string]string),
		keys: make(map[string]*renewedKey),
	}
	sc := scenario{
		rows: p.limits.MaxRows + 2, members: 2, protocols: []exchange.Protocol{keyed{p, s}},
		serve: s.serve, journalDir: t.TempDir(), job: "monday",
	}

	synctest.Test(t, func(t *testing.T) {
		s.world = newWorld(t, sc, s.beforeStep)
		s.warned = 1 << 30 // The storage can always make a job pay again, by deleting an entry.
		use(s)

		if s.nodes[0].vouchers[string(inventedSession)] > 0 {
			s.errorf("a voucher was signed for an invented session")
		}
	})
}

func (s *storage) check(err error) {
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.t.Fatal(err)
	}
}

func (s *storage) dir() string { return filepath.Join(s.journalDir, s.job) }

// beforeStep is the world's schedule. It takes a snapshot if the journal has changed.
func (s *storage) beforeStep(number int, _ step) *fault {
	files, err := os.ReadDir(s.dir())
	s.check(err)

	current := make(snapshot)
	for _, file := range files {
		text, err := os.ReadFile(filepath.Join(s.dir(), file.Name()))
		s.check(err)
		current[file.Name()] = string(text)
	}
	if n := len(s.snapshots); len(current) > 0 && (n == 0 || !maps.Equal(current, s.snapshots[n-1])) {
		s.snapshots = append(s.snapshots, current)
	}

	if number+1 == s.killAt {
		return faultNamed("crash after")
	}
	return nil
}

// replay deletes a job's delivered rows, and puts edited entries into its journal.
func (s *storage) replay(job string, files snapshot, change edit) {
	s.job = job
	s.delivered = 0
	s.check(os.MkdirAll(s.dir(), 0o700))

	for name, text := range files {
		var e journal.Entry
		s.check(json.Unmarshal([]byte(text), &e))
		change(s, &e)

		edited, err := json.Marshal(e)
		s.check(err)
		s.check(os.WriteFile(filepath.Join(s.dir(), name), edited, 0o600))
	}
}

// run starts the current job again. The storage may make it fail.
func (s *storage) run(killAt int) {
	s.killAt = killAt
	s.steps = nil
	s.trace = append(s.trace, "the job "+s.job+" is started")
	_ = s.runProcess()
}

// serve is the members' side of [keyed]. It checks that no two jobs send the same ciphertext.
func (s *storage) serve(req *cerberusv1.RunRequest) (answer []byte, rows []int) {
	s.requests[digestOf(req)] = req
	ciphertext := string(req.GetZero())
	if earlier := s.askedBy[ciphertext]; earlier != "" && earlier != s.job {
		s.errorf("the jobs %s and %s share a question", earlier, s.job)
	}
	s.askedBy[ciphertext] = s.job

	answer, rows = servePlaintext(req)
	return append(answer, byte(s.processes)), rows
}

// keyed is plaintext with two properties of an encryption. Its ciphertext depends on the nonce
// without showing it, and its answers have a further byte that the members choose. Unless it stands
// for garbled rows, each block has a renewed key.
type keyed struct {
	plaintext

	storage *storage
}

func (p keyed) Prepare(ctx context.Context, b *exchange.Block) (exchange.Query, error) {
	e := b.Entry
	renews := !b.Resumed && p.limits.NonceBytes == 0
	if renews {
		e.Key = abi.LabelledDigest("key", e.Nonce)
	}

	query, err := p.plaintext.Prepare(ctx, b)
	q := query.(*plainQuery)
	ciphertext := abi.LabelledDigest("ciphertext", e.Key[:], e.Nonce, q.data)
	q.nonce = ciphertext[:]

	if renews {
		p.storage.keys[string(q.nonce)] = &renewedKey{scores: b.Questions, answers: map[string]bool{}}
	}
	return keyedQuery{q, p.storage}, err
}

type keyedQuery struct {
	*plainQuery

	storage *storage
}

func (q keyedQuery) AnswerBytes() int { return q.plainQuery.AnswerBytes() + 1 }

// Open counts the scores of all different answers under the block's key.
func (q keyedQuery) Open(ctx context.Context, answer exchange.SignedAnswer) ([]any, error) {
	key, text := q.storage.keys[string(q.nonce)], string(answer.Bytes())
	if key != nil && !key.answers[text] {
		key.answers[text] = true
		key.opened += q.questions
		if len(key.answers) > 1 {
			q.storage.errorf("a key for %d scores has opened %d", key.scores, key.opened)
		}
	}
	return q.plainQuery.Open(ctx, answer)
}

// TestHostileStorage puts each state of a finished job's journal into another job, and then back
// into its own, with each edit.
func TestHostileStorage(t *testing.T) {
	t.Parallel()
	for _, attack := range edits {
		t.Run(attack.name, func(t *testing.T) {
			t.Parallel()
			withStorage(t, block, func(s *storage) { s.replayAll(attack.edit, attack.pause) })
		})
	}
	t.Run("garbled rows", func(t *testing.T) {
		t.Parallel()
		withStorage(t, salted, func(s *storage) { s.replayAll(keep, 0) })
	})
}

func (s *storage) replayAll(change edit, pause time.Duration) {
	s.run(0)
	snapshots := s.snapshots
	if s.delivered < s.rows || len(snapshots) < 6 {
		s.errorf("%d rows were delivered, with %d snapshots", s.delivered, len(snapshots))
	}
	<-time.After(pause)

	for _, job := range []string{"tuesday", "monday"} {
		for _, files := range snapshots {
			s.replay(job, files, change)
			s.run(0)
			s.check(os.RemoveAll(s.dir()))
		}
	}
}

// TestRandomStorage kills two jobs at random steps, and mixes the edited states of their journals.
func TestRandomStorage(t *testing.T) {
	t.Parallel()
	for seed := range uint64(slowtest.Or(4, 300)) {
		random := rand.New(rand.NewPCG(seed, 0))
		withStorage(t, block, func(s *storage) {
			for range 12 {
				s.run(1 + random.IntN(40))

				job := []string{"monday", "tuesday"}[random.IntN(2)]
				for range min(2, len(s.snapshots)) {
					attack := edits[random.IntN(len(edits))]
					<-time.After(attack.pause / 2)
					s.replay(job, s.snapshots[random.IntN(len(s.snapshots))], attack.edit)
				}
			}
		})
	}
}

// TestHonestStorage kills a job at each step, which must cost nothing.
func TestHonestStorage(t *testing.T) {
	t.Parallel()
	for _, p := range []plaintext{block, salted} {
		for at, killed := 1, true; killed; at++ {
			withStorage(t, p, func(s *storage) {
				s.world.serve = func(req *cerberusv1.RunRequest) ([]byte, []int) {
					answer, rows := servePlaintext(req)
					return append(answer, 0), rows
				}

				s.run(at)
				killed = s.dead
				s.run(0)
				if s.delivered < s.rows || s.repaid > 0 {
					s.errorf("%d rows were delivered, and %d paid for again", s.delivered, s.repaid)
				}
			})
		}
	}
}
