package client_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// listRig is a cluster of two nodes, of which the first is a member.
type listRig struct {
	*memberRig

	key *list.SecretKey
}

// watchList returns the file of an edition that lists Acme Trading and some more names.
func watchList(tb testing.TB, o list.Options, more ...string) (*list.File, []byte) {
	tb.Helper()
	entries := []list.Entry{{Keys: []string{"Acme Trading"}, Values: []string{"fraud, 2024"}}}
	for _, name := range more {
		entries = append(entries, list.Entry{Keys: []string{name}, Values: []string{"new"}})
	}
	o.Values, o.PadTo = []string{"reason"}, 300
	path := filepath.Join(tb.TempDir(), "watch.list")
	_, err := list.Build(tb.Context(), path, func(yield func(list.Entry, error) bool) {
		for i := 0; i < len(entries) && yield(entries[i], nil); i++ {
		}
	}, o)
	if err != nil {
		tb.Fatal(err)
	}
	data, err := os.ReadFile(path)
	if err != nil {
		tb.Fatal(err)
	}
	file, err := list.OpenFile(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		tb.Fatal(err)
	}
	return file, data
}

// publishLibrary seals an edition with a new secret, or with r.key if it is a later one. All
// accounts share the quota.
func (r *listRig) publish(
	t *testing.T, name string, edition uint64, rule list.Rule, quota uint64, more ...string,
) *list.File {
	t.Helper()
	if edition == 1 {
		r.key = list.NewSecretKey()
	}
	file, data := watchList(t, list.Options{
		Name: name, Edition: edition, Key: r.key, Keys: []list.Column{{Name: "name", Rule: rule}},
	}, more...)
	_, err := publish.New(r.author).PublishList(t.Context(), bytes.NewReader(data), int64(len(data)),
		r.key.Bytes(), publish.SealTerms{Members: r.members, Anybody: &quota})
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// wired returns a new account whose calls a test can see and change.
func (r *listRig) wired(t *testing.T, cfg client.Config) (*client.Client, *wire) {
	t.Helper()
	w := newWire(t)
	w.base, cfg.Transport = r.transport(), w
	return r.userBy(cfg), w
}

func tryList(
	t *testing.T, c *client.Client, name string, o client.ListOptions,
) (*client.List, error) {
	t.Helper()
	s, err := c.Seal(t.Context(), name, client.SealOptions{AcceptNew: true})
	if err != nil {
		return nil, err
	}
	return c.OpenList(t.Context(), s, o)
}

func openList(t *testing.T, c *client.Client, name string, o client.ListOptions) *client.List {
	t.Helper()
	l, err := tryList(t, c, name, o)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func keysOf(names ...string) (keys [][]string) {
	for _, name := range names {
		keys = append(keys, []string{name})
	}
	return keys
}

// screen screens names, which must succeed.
func screen(t *testing.T, l *client.List, names ...string) *client.Screening {
	t.Helper()
	s, err := l.Screen(t.Context(), keysOf(names...))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// expectAnswers compares each answer's text, or the reason of one that was not asked.
func expectAnswers(t *testing.T, s *client.Screening, want ...string) {
	t.Helper()
	var got []string
	for i, a := range s.Answers {
		text := strings.Join(s.Describe(&s.Answers[i]), " | ")
		if a.Status == client.NotAsked && a.Cause != "" {
			text = a.Reason
		}
		got = append(got, text)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func recordIn(t *testing.T, dir string) client.Store {
	t.Helper()
	store, err := client.NewDirStore(dir)
	if err != nil {
		t.Fatal(err)
	}
	return store
}

const (
	acme      = "Trading, ACME"
	acmeFound = "listed: fraud, 2024"
	notListed = "not listed"
)

// TestLists runs the tests that need a cluster on a single one, because it is slow to start.
func TestLists(t *testing.T) {
	r := &listRig{memberRig: startMembers(t, 2, 1)}
	for _, c := range []struct {
		name string
		test func(*testing.T, *listRig)
	}{
		{"Answers", testListAnswers},
		{"Doubts", testListDoubts},
		{"Quota", testListQuota},
		{"Batches", testListBatches},
		{"DownloadWhenCheaper", testListDownloadWhenCheaper},
		{"Record", testListRecord},
		{"Replaced", testListReplaced},
		{"ChangedResponses", testListChangedResponses},
		{"ChangedRow", testListChangedRow},
		{"ForgedDigests", testListForgedDigests},
		{"Expired", testListExpired},
		{"ChangedRecord", testListChangedRecord},
		{"SameCalls", testListSameCalls},
		{"HangsUp", testListHangsUp},
		{"AbsentNode", testListAbsentNode},
	} {
		t.Run(c.name, func(t *testing.T) { c.test(t, r) })
	}
}

func testListAnswers(t *testing.T, r *listRig) {
	r.publish(t, "answers", 1, list.Alike, 100)
	for way, o := range map[string]client.ListOptions{
		client.LibraryDownloaded: {}, client.LibraryAsked: {NoDownload: true},
	} {
		c, w := r.wired(t, client.Config{})
		s := screen(t, openList(t, c, "answers", o), acme, "Akme Trading", "another firm", " ,")
		expectAnswers(t, s, "listed: Acme Trading; fraud, 2024", "alike: Acme Trading; fraud, 2024",
			notListed, client.ReasonInvalidKey)
		if s.Way != way || s.Questions != 12 || s.Author != r.author.Address() || s.Edition != 1 ||
			(len(s.Signed) == 2) != o.NoDownload {
			t.Errorf("%+v", s)
		}
		if w.sent(acme) || w.sent("another") {
			t.Error("a key was sent in clear")
		}
	}
}

// testListDoubts checks the keys for which "not listed" or "alike" alone could be false.
func testListDoubts(t *testing.T, r *listRig) {
	r.publish(t, "errors", 1, list.Text, 10)
	l := openList(t, r.user(), "errors", client.ListOptions{})
	expectAnswers(t, screen(t, l, "#N/A", "Nut\nAcme Trading"), client.ReasonInvalidKey,
		client.ReasonInvalidKey)

	var crowd []string
	for i := range list.EntriesPerKeyMax + 1 {
		crowd = append(crowd, "Bo"+strings.Repeat("o", i)+"lt")
	}
	r.publish(t, "crowd", 1, list.Alike, 100, crowd...)
	s := screen(t, openList(t, r.user(), "crowd", client.ListOptions{}), crowd...)
	for i, a := range s.Answers {
		said := strings.Contains(strings.Join(s.Describe(&s.Answers[i]), "\n"), "may be listed")
		if a.MayBeListed != (a.Status != client.Listed) || said != a.MayBeListed {
			t.Errorf("%s is %s, and MayBeListed is %v", a.Key, a.Status, a.MayBeListed)
		}
	}
	if s.Count(client.Alike) != 1 {
		t.Errorf("%d names are only alike", s.Count(client.Alike))
	}
}

// testListQuota checks that a table keeps the answers from before the quota ended, and that a key
// with only some of its four questions has none.
func testListQuota(t *testing.T, r *listRig) {
	r.publish(t, "quota", 1, list.Alike, 10)
	l := openList(t, r.user(), "quota", client.ListOptions{NoDownload: true})
	s, err := l.Screen(t.Context(), keysOf("other", "Akme Trading", acme, acme))
	if !errors.Is(err, client.ErrRefused) {
		t.Errorf("%v", err)
	}
	expectAnswers(t, s, notListed, "alike: Acme Trading; fraud, 2024", "quota_used_up",
		"quota_used_up")
}

func testListBatches(t *testing.T, r *listRig) {
	r.publish(t, "batches", 1, list.Name, 2000)
	names := make([]string, list.BatchMax, list.BatchMax+1)
	for i := range names {
		names[i] = fmt.Sprint("firm ", i)
	}
	c, w := r.wired(t, client.Config{})
	s := screen(t, openList(t, c, "batches", client.ListOptions{}), append(names, acme)...)
	calls := w.count(cerberusv1connect.MemberServiceEvaluateProcedure)
	if calls != 2 || s.Count(client.NotListed) != len(names) ||
		s.Answers[len(names)].Status != client.Listed {
		t.Errorf("%d calls, %d keys are not listed", calls, s.Count(client.NotListed))
	}
}

func testListDownloadWhenCheaper(t *testing.T, r *listRig) {
	key := list.NewSecretKey()
	path := filepath.Join(t.TempDir(), "large.list")
	report, err := list.Build(t.Context(), path, func(yield func(list.Entry, error) bool) {
		yield(list.Entry{Keys: []string{acme}}, nil)
	}, list.Options{
		Name: "large", Edition: 1, Key: key, Keys: []list.Column{{Name: "name", Rule: list.Name}},
		PadTo: 100_000,
	})
	if err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(path)
	if err == nil {
		_, err = publish.New(r.author).PublishList(t.Context(), bytes.NewReader(data), report.Bytes,
			key.Bytes(),
			publish.SealTerms{Members: r.members, Anybody: new(uint64(1000))})
	}
	if err != nil {
		t.Fatal(err)
	}
	shape := report.Header.Shape()
	asMuch := 1 + int(report.Header.TableBytes())/(shape.QuestionBytes()+shape.AnswerBytes())
	half := slices.Repeat([]string{acme}, (asMuch+1)/2)
	c := r.user()
	c.DownloadAtOnce(0)
	for i, want := range []string{client.LibraryAsked, client.LibraryDownloaded} {
		s := screen(t, openList(t, c, "large", client.ListOptions{}), half...)
		if s.Way != want || s.Count(client.Listed) != len(half) {
			t.Errorf("screening %d: the table was %s, %d keys are listed", i, s.Way, s.Count(client.Listed))
		}
	}
	if s := screen(t, openList(t, c, "large", client.ListOptions{}), acme); s.Traffic.Received > 200 {
		t.Errorf("the cached table cost %+v", s.Traffic)
	}
}

// testListRecord checks that recorded keys spend no quota, also in a new edition, and that an
// auditor gets the same answers.
func testListRecord(t *testing.T, r *listRig) {
	dir, c := t.TempDir(), r.user()
	var made []*client.Screening
	run := func(o client.ListOptions, questions int, names ...string) *client.Screening {
		t.Helper()
		o.Record = recordIn(t, dir)
		l := openList(t, c, "recorded", o)
		n, err := l.Questions(keysOf(names...))
		s := screen(t, l, names...)
		if err != nil || n != questions || s.Questions != questions {
			t.Errorf("%d questions were announced and %d spent, want %d: %v", n, s.Questions, questions, err)
		}
		made = append(made, s)
		return s
	}
	const listed, latin1 = "Acme Trading", "p\xe4ss"
	r.publish(t, "recorded", 1, list.Exact, 3)
	expectAnswers(t, run(client.ListOptions{}, 2, listed, "Bolt", ""), acmeFound, notListed,
		client.ReasonInvalidKey)
	r.publish(t, "recorded", 2, list.Exact, 3, "Bolt")
	expectAnswers(t, run(client.ListOptions{NoDownload: true}, 1, latin1, "Bolt", listed), notListed,
		"listed: new", acmeFound)
	expectAnswers(t, run(client.ListOptions{}, 0, "Bolt"), "listed: new")
	r.publish(t, "recorded", 1, list.Exact, 1)
	expectAnswers(t, run(client.ListOptions{}, 1, listed), acmeFound)

	verified, err := client.VerifyScreenings(t.Context(), os.DirFS(dir))
	if err != nil || len(verified) != len(made) {
		t.Fatalf("%d screenings, %v", len(verified), err)
	}
	for i, s := range verified {
		same := func(a, b client.ListAnswer) bool {
			return slices.Equal(a.Key, b.Key) && slices.Equal(s.Describe(&a), s.Describe(&b))
		}
		if s.Header != made[i].Header || s.Author == (abi.Address{}) ||
			!slices.EqualFunc(s.Answers, made[i].Answers, same) {
			t.Errorf("verified %+v, recorded %+v", s, made[i])
		}
	}
}

// testListReplaced fetches from an edition that the author has replaced since it was opened.
func testListReplaced(t *testing.T, r *listRig) {
	r.publish(t, "replaced", 1, list.Name, 10)
	o := client.ListOptions{NoDownload: true, Record: client.NewMemStore()}
	l := openList(t, r.user(), "replaced", o)
	expectAnswers(t, screen(t, l, "Bolt"), notListed)
	r.publish(t, "replaced", 2, list.Name, 10, "Bolt")
	s, err := l.Screen(t.Context(), keysOf("Bolt", "Nut"))
	if !errors.Is(err, client.ErrRefused) {
		t.Errorf("%v", err)
	}
	expectAnswers(t, s, "seal_replaced", "seal_replaced")
}

// testListAbsentNode stops the member, and so must be the last test.
func testListAbsentNode(t *testing.T, r *listRig) {
	r.publish(t, "absent", 1, list.Name, 10)
	c := r.userBy(client.Config{Node: "http://" + r.cluster.Endpoint(0)})
	l := openList(t, c, "absent", client.ListOptions{Record: client.NewMemStore()})
	screen(t, l, acme)
	r.cluster.Kill(0)
	s, err := l.Screen(t.Context(), keysOf(acme, "other"))
	if !errors.Is(err, client.ErrUnreachable) {
		t.Errorf("%v", err)
	}
	expectAnswers(t, s, acmeFound, "member_absent")
}
