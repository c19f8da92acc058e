package party

import (
	"bytes"
	"encoding/base64"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

var errKilled = errors.New("killed")

// A machine runs the processes of one home, and watches what they write and send. It can kill a
// process just before or after a write to the disk or the log.
type machine struct {
	t    *testing.T
	rig  *rig
	home string

	mu sync.Mutex
	// countdown is the number of moments that pass before the kill, and negative for no kill.
	countdown int
	dead      bool
	// sent has the distinct requests of each method that writes to the log.
	sent map[string][]string
	// keys are the aggregator keys that were ever written, as the store encodes them.
	keys [][]byte
}

func (r *rig) machine(t *testing.T, home string, countdown int) *machine {
	t.Helper()
	return &machine{t: t, rig: r, home: home, countdown: countdown, sent: map[string][]string{}}
}

// start returns the session of a new process.
func (m *machine) start() *Session {
	s := m.rig.session(m.home, m.carry)
	s.Store.files = watchedStore{s.Store.files, m}
	return s
}

// run calls work in one process, and in a second one if the first is killed.
func (m *machine) run(work func(*Session) error) error {
	err := work(m.start())
	if m.dead {
		m.dead = false
		err = work(m.start())
	}
	return err
}

// moment returns errKilled from the moment of the kill on.
func (m *machine) moment() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.dead = m.dead || m.countdown == 0
	if m.countdown--; m.dead {
		return errKilled
	}
	return nil
}

func (m *machine) carry(req *http.Request, next http.RoundTripper) (*http.Response, error) {
	method := path.Base(req.URL.Path)
	if !slices.Contains([]string{"OpenStudy", "AcceptStudy", "Contribute", "GiveShare"}, method) {
		return next.RoundTrip(req)
	}
	// A refusal stops the workflow at once, while a broken connection would be retried.
	refusal := &http.Response{StatusCode: http.StatusForbidden, Body: http.NoBody, Request: req}
	body, err := io.ReadAll(req.Body)
	if err != nil || m.moment() != nil {
		return refusal, err
	}
	m.mu.Lock()
	if !slices.Contains(m.sent[method], string(body)) {
		m.sent[method] = append(m.sent[method], string(body))
	}
	m.mu.Unlock()
	if method == "GiveShare" {
		m.expectNoKey()
	}
	req.Body = io.NopCloser(bytes.NewReader(body))
	resp, err := next.RoundTrip(req)
	if err == nil && m.moment() != nil {
		return refusal, resp.Body.Close()
	}
	return resp, err
}

// expectNoKey checks that no file of the home has an aggregator key.
func (m *machine) expectNoKey() {
	m.mu.Lock()
	defer m.mu.Unlock()
	home := os.DirFS(m.home)
	err := fs.WalkDir(home, ".", func(name string, _ fs.DirEntry, err error) error {
		data, _ := fs.ReadFile(home, name) // a directory, or renamed by another process
		for _, key := range m.keys {
			if bytes.Contains(data, key) {
				m.t.Errorf("%s still has the key", name)
			}
		}
		return err
	})
	if err != nil || len(m.keys) == 0 {
		m.t.Errorf("searched for %d keys: %v", len(m.keys), err)
	}
}

func (m *machine) expectOneOfEach() {
	m.t.Helper()
	for _, method := range []string{"AcceptStudy", "Contribute", "GiveShare"} {
		if n := len(m.sent[method]); n != 1 {
			m.t.Errorf("%s was sent with %d different contents", method, n)
		}
	}
}

// watchedStore is the disk of a machine.
type watchedStore struct {
	client.Store

	m *machine
}

func (w watchedStore) Write(name string, data []byte) error {
	if key, ok := bytes.CutPrefix(data, []byte(`{"key":"`)); ok {
		w.m.mu.Lock()
		w.m.keys = append(w.m.keys, key[:base64.StdEncoding.EncodedLen(len(protocol.Key{}))])
		w.m.mu.Unlock()
	}
	if err := w.m.moment(); err != nil {
		// The process died before it renamed its temporary file.
		temp := path.Join(path.Dir(name), atomicfile.TempPrefix+"1")
		return errors.Join(err, w.Store.Write(temp, data))
	}
	return errors.Join(w.Store.Write(name, data), w.m.moment())
}

// testKilledSite kills a site before and after each of its writes. The three sites of a study die
// at different moments. The quick run begins with the key.
func (r *rig) testKilledSite(t *testing.T) {
	// A site writes its consent, the expiry, two keys, the contribution, the mark of its release and
	// its share, and sends three messages.
	const moments = 2 * (7 + 3)
	for first := slowtest.Or(6, 0); first < moments; first += 3 {
		x := r.openTrial(t)
		var machines []*machine
		for i, s := range x.sites {
			machines = append(machines, r.machine(t, homeOf(s), first+i))
		}
		for _, i := range []int{0, 1, 2, 0, 1, 0, 2} {
			must(t, machines[i].run(x.visit))
		}
		x.expectResult(x.sites[first/3%3])
		for i, m := range machines {
			m.expectOneOfEach()
			if killed := m.countdown < 0; killed != (first+i < moments) {
				t.Errorf("killed at moment %d of %d: %t", first+i, moments, killed)
			}
		}
	}
}

// testKilledOwner kills the owner before and after each write of an opening.
func (r *rig) testKilledOwner(t *testing.T) {
	sites := []*Session{r.user(), r.user(), r.user()}
	for moment, killed := 0, true; killed; moment++ {
		x := r.draftTrial(t, sites...)
		before, m := r.free(t), r.machine(t, homeOf(r.admin), moment)
		var digest abi.Digest
		must(t, m.run(func(s *Session) error {
			st, err := s.Open(t.Context(), x.file)
			if err == nil {
				digest = st.Digest
			}
			return err
		}))
		if spent := before - r.free(t); spent.String() != "29.7" || len(m.sent["OpenStudy"]) != 1 {
			t.Errorf("moment %d: %d openings set %s units aside", moment, len(m.sent["OpenStudy"]), spent)
		}
		st := &Study{Study: &protocol.Study{Digest: digest}}
		must(t, r.admin.Refresh(t.Context(), st))
		must(t, r.admin.Store.update(t.Context(), digest, func(f *Folder) error {
			key, err := f.readKey(ownerKeyFile)
			if err == nil && !bytes.Equal(key.Public(), st.Opening.ReaderKey) {
				t.Errorf("moment %d: the stored reader key is not the study's", moment)
			}
			return err
		}))
		killed = m.countdown < 0
	}
}

func (r *rig) testTwoProcesses(t *testing.T) {
	x := r.openTrial(t)
	m := r.machine(t, homeOf(x.sites[0]), -1)
	x.joinTogether(m.start(), m.start(), m.start(), x.sites[1], x.sites[2])
	m.expectOneOfEach()
	x.expectResult(x.sites[0])
}

// copyHome returns a copy of a home, as a backup of the disk would restore it.
func copyHome(t *testing.T, home string) string {
	t.Helper()
	copied := t.TempDir()
	from, err := client.NewDirStore(filepath.Dir(home))
	must(t, err)
	to, err := client.NewDirStore(copied)
	must(t, err)
	names, err := from.List(filepath.Base(home))
	must(t, err)
	for _, name := range names {
		data, err := from.Read(name)
		must(t, err)
		must(t, to.Write(name, data))
	}
	return filepath.Join(copied, filepath.Base(home))
}

func (r *rig) testRestoredHome(t *testing.T) {
	x := r.openTrial(t)
	m := r.machine(t, homeOf(x.sites[0]), -1)
	restore := func(home string) *Session {
		m.home = copyHome(t, home)
		return m.start()
	}
	empty := copyHome(t, m.home)
	must(t, m.run(x.visit))
	accepted := copyHome(t, m.home)
	x.visits(1, 2)
	must(t, m.run(x.visit))
	contributed, current := copyHome(t, m.home), m.home

	expectError(t, x.visit(restore(empty)), ErrStoreDiffers, "key", "study leave")
	expectError(t, x.visit(restore(accepted)), ErrStoreDiffers, "contribution")
	var record siteRecord
	_, err := m.start().Store.peek(x.find(r.admin).Digest, siteFile, &record)
	if err != nil || len(m.keys) != 1 || record.Contribution != nil {
		t.Errorf("a restored home made a second key or contribution: %v", err)
	}

	// A copy that made a key of its own, while a node hid the first, does not use it.
	m.home = copyHome(t, empty)
	deceived := r.session(m.home, lie("GetStudy",
		func(m *cerberusv1.GetStudyResponse) { m.Aggregators[0].Acceptance = nil }))
	expectError(t, x.visit(deceived), client.ErrRefused)
	expectError(t, x.visit(m.start()), ErrStoreDiffers, "key")

	m.home = current
	x.visits(1)
	must(t, m.run(x.visit))
	// The copy has the key again, and erases it without making a second share.
	restored := restore(contributed)
	expectError(t, restored.Leave(t.Context(), x.find(restored)), ErrShareGiven)
	must(t, x.visit(restored))
	m.expectNoKey()
	m.expectOneOfEach()
	x.visits(2)
	x.expectResult(restored)
}
