package client_test

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	"github.com/cerberus-host/cerberus/library"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// replacer is a transport that replaces the responses of some methods.
type replacer struct {
	next http.RoundTripper
	// responses maps the names of methods to messages.
	responses sync.Map
}

func (r *replacer) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := r.next.RoundTrip(req)
	m, replaced := r.responses.Load(path.Base(req.URL.Path))
	if err != nil || !replaced {
		return resp, err
	}
	body, err := proto.Marshal(m.(proto.Message))
	err = errors.Join(err, resp.Body.Close())
	resp.StatusCode, resp.Header = http.StatusOK, http.Header{"Content-Type": {"application/proto"}}
	resp.Body, resp.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return resp, err
}

// sealAuthor is the author of a rig, with a store of its own and a node that can be made to lie.
type sealAuthor struct {
	*client.Client

	t     *testing.T
	node  *replacer
	store client.Store
}

func newSealAuthor(r *memberRig) *sealAuthor {
	r.t.Helper()
	store, node := client.NewMemStore(), &replacer{next: r.transport()}
	if err := store.Write("identity.key", r.author.SigningKey().Marshal()); err != nil {
		r.t.Fatal(err)
	}
	return &sealAuthor{r.userBy(client.Config{Store: store, Transport: node}), r.t, node, store}
}

// publishList builds an edition of one entry under key, and publishes it.
func (a *sealAuthor) publishList(key *list.SecretKey, terms publish.SealTerms,
) (*publish.SealStatus, error) {
	a.t.Helper()
	file := filepath.Join(a.t.TempDir(), "list")
	_, err := list.Build(a.t.Context(), file, func(yield func(list.Entry, error) bool) {
		yield(list.Entry{Keys: []string{"Acme"}}, nil)
	}, list.Options{
		Name: terms.Name, Edition: 1, Key: key, Keys: []list.Column{{Name: "key", Rule: list.Exact}},
	})
	data, readErr := os.ReadFile(file)
	if err := errors.Join(err, readErr); err != nil {
		a.t.Fatal(err)
	}
	return publish.New(a.Client).PublishList(a.t.Context(), bytes.NewReader(data), int64(len(data)),
		key.Bytes(), terms)
}

// published fails the test unless a record was published and confirmed by all its members.
func (a *sealAuthor) published(s *publish.SealStatus, err error) *publish.SealStatus {
	a.t.Helper()
	if err != nil {
		a.t.Fatal(err)
	}
	for _, r := range s.Reports {
		if !r.Confirmed {
			a.t.Fatalf("member %s: %s", r.Address, r.Problem)
		}
	}
	return s
}

func wantSealError(t *testing.T, err, kind error, text string) {
	t.Helper()
	if !errors.Is(err, kind) || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want %q with %q", err, kind, text)
	}
}

// TestPublishingSeals has two members and a third node. Its parts share the cluster, in order.
//
//nolint:tparallel // The parts run in order.
func TestPublishingSeals(t *testing.T) {
	t.Parallel()
	r := startMembers(t, 3, 2)
	for _, part := range []struct {
		name string
		run  func(*testing.T, *memberRig, *sealAuthor)
	}{
		{"terms", testSealTerms},
		{"move with an open session", testMoveAwaitsBookings},
		{"refused moves", testMoveRefusals},
		{"key holders", testSealKeyHolders},
		{"linear model", testSealCopies},
		{"lying node", testSealVerification},
		{"pinned author", testSealAuthorPin},
		{"no downgrade", testSealDowngrade},
		{"lying member", testSealRecipients},
		{"removal held back", testSealRemoval},
		{"blobs", testSealBlobs},
		{"restored store", testSealRecovery},
		{"restored linear model", testSealRecoveredCopies},
		{"orders", testSealOrders},
		{"absent member", testSealAbsentMember},
	} {
		t.Run(part.name, func(t *testing.T) {
			own := *r
			own.t = t
			part.run(t, &own, newSealAuthor(&own))
		})
	}
}

func testSealTerms(t *testing.T, r *memberRig, a *sealAuthor) {
	ctx, key := t.Context(), list.NewSecretKey()
	_, err := a.publishList(key, publish.SealTerms{Name: "terms"})
	wantSealError(t, err, client.ErrUsage, "--member")
	_, err = a.publishList(key,
		publish.SealTerms{Name: "terms", Members: []abi.Address{r.cluster.Node(2).Address()}})
	wantSealError(t, err, client.ErrRefused, "seals-of")
	_, err = a.publishList(key, publish.SealTerms{Name: "terms", Members: r.members, Price: "1"})
	wantSealError(t, err, client.ErrRefused, "nothing has a price")

	a.published(a.publishList(key, publish.SealTerms{
		Name: "terms", Members: r.members, Allow: map[abi.Address]uint64{{1}: 10, {2}: 20}, Brain: 77,
	}))
	a.published(publish.New(a.Client).SetSeal(ctx, "terms", publish.SealTerms{
		Allow: map[abi.Address]uint64{{3}: 30}, Pooled: []abi.Address{{2}}, Anybody: new(uint64(4)),
		Valid: 48 * time.Hour,
	}))
	s := a.published(a.publishList(key, publish.SealTerms{Name: "terms"}))
	if s.Serial != 3 || len(s.Members) != 2 || s.Brain != 77 ||
		s.LastDay.Sub(s.Date) != 48*time.Hour ||
		s.Quotas.Anybody != 4 ||
		!maps.Equal(s.Quotas.Accounts, map[abi.Address]uint64{{1}: 10, {3}: 30}) {
		t.Errorf("a new edition has %+v and %+v", s.Seal, s.Quotas)
	}
	if seen, err := publish.New(r.user()).SealStatus(ctx, "77"); err != nil || seen.Name != "terms" ||
		seen.Quotas != nil || seen.Reports != nil {
		t.Errorf("another account sees %+v, %v", seen, err)
	}

	// Another store of the same account has neither the secret nor the members.
	other := newSealAuthor(r)
	_, err = publish.New(other.Client).SetSeal(ctx, "terms", publish.SealTerms{})
	wantSealError(t, err, client.ErrUsage, "--home")
	if unconfirmed, err := publish.New(a.Client).RemoveSeal(ctx, "terms"); err != nil ||
		len(unconfirmed) > 0 {
		t.Fatalf("unconfirmed: %v; %v", unconfirmed, err)
	}
	_, err = publish.New(a.Client).SetSeal(ctx, "terms", publish.SealTerms{})
	wantSealError(t, err, client.ErrNoSeal, "terms")
	sameName := publish.SealTerms{Name: "terms", Members: r.members}
	if s := other.published(other.publishList(key, sameName)); s.Serial != 5 {
		t.Errorf("after its removal the seal has serial %d", s.Serial)
	}
}

func testSealKeyHolders(t *testing.T, r *memberRig, a *sealAuthor) {
	key, fewer := list.NewSecretKey(), publish.SealTerms{Name: "holders", Members: r.members[:1]}
	a.published(a.publishList(key, fewer))
	allMembers := publish.SealTerms{Members: r.members}
	if !a.published(publish.New(a.Client).SetSeal(t.Context(), "holders", allMembers)).MembersChanged {
		t.Error("the author is not told that the shares have changed")
	}
	_, err := publish.New(a.Client).SetSeal(t.Context(), "holders", fewer)
	wantSealError(t, err, client.ErrUsage, "--new-key")
	if _, err := publish.New(a.Client).RemoveSeal(t.Context(), "holders"); err != nil {
		t.Fatal(err)
	}
	_, err = a.publishList(key, fewer)
	wantSealError(t, err, client.ErrUsage, "--new-key")
	a.published(a.publishList(list.NewSecretKey(), fewer))
}

func testSealCopies(t *testing.T, r *memberRig, a *sealAuthor) {
	ctx := t.Context()
	b := blindtest.New(t, func(b *blindtest.Brain) { b.Face.Linear = true })
	inputs := uint64(b.Manifest.Inputs[0].Length)
	terms := publish.SealTerms{Name: "linear", Members: r.members, Anybody: new(inputs + 1)}
	_, err := publish.New(a.Client).PublishSealedBrain(ctx, b.Module, b.Model[1:], terms)
	wantSealError(t, err, client.ErrUsage, "another model")
	_, err = publish.New(a.Client).PublishSealedBrain(ctx, b.Module, b.Model, terms)
	wantSealError(t, err, client.ErrUsage, "--allow-copy")
	terms.Anybody = &inputs
	if _, err := publish.New(a.Client).PublishSealedBrain(ctx, b.Module, b.Model, terms); err != nil {
		t.Fatal(err)
	}
	_, err = a.publishList(list.NewSecretKey(), terms)
	wantSealError(t, err, client.ErrUsage, "seal remove")
	// Another name does not hide the model, and the second member's share would grow.
	first := slices.MinFunc(r.members, seal.CompareAddresses)
	terms.Name, terms.Members = "again", slices.DeleteFunc(slices.Clone(r.members),
		func(m abi.Address) bool { return m == first })
	_, err = publish.New(a.Client).PublishSealedBrain(ctx, b.Module, b.Model, terms)
	wantSealError(t, err, client.ErrUsage, "--allow-copy")
	// The pool may have been used, so moving its quota to an account adds answers.
	moved := publish.SealTerms{Anybody: new(uint64(0)), Allow: map[abi.Address]uint64{{1}: 1}}
	_, err = publish.New(a.Client).SetSeal(ctx, "linear", moved)
	wantSealError(t, err, client.ErrUsage, "--allow-copy")
	moved.AllowCopy = true
	_, err = publish.New(a.Client).SetSeal(ctx, "linear", moved)
	if _, renewal := publish.New(a.Client).SetSeal(ctx, "linear", publish.SealTerms{}); err != nil ||
		renewal != nil {
		t.Errorf("with --allow-copy: %v; the renewal: %v", err, renewal)
	}
}

// changedRecord returns a valid record that differs from s by a change, signed by key.
func changedRecord(t *testing.T, s *client.Seal, key *identity.Key, change func(*seal.Record),
) []byte {
	t.Helper()
	sealKey, err := seal.GenerateKey()
	if err != nil {
		t.Fatal(err)
	}
	r := s.Signed.Record
	r.Author, r.Members = key.Address(), []abi.Address{key.Address()}
	change(&r)
	signed, _, err := seal.Seal(r, seal.Contents{Secret: []byte{1}},
		[]seal.Recipient{sealKey.Recipient(r.Cluster, key)}, key)
	if err != nil {
		t.Fatal(err)
	}
	return signed.Text()
}

// lyingNode returns a new client, and a function that makes its node send a record for every name.
func lyingNode(r *memberRig) (*client.Client, func(record []byte)) {
	node := &replacer{next: r.transport()}
	return r.userBy(client.Config{Transport: node}), func(record []byte) {
		node.responses.Store("GetSeal",
			&cerberusv1.GetSealResponse{Seal: &cerberusv1.Seal{Record: record}})
	}
}

func testSealVerification(t *testing.T, r *memberRig, a *sealAuthor) {
	ctx, key := t.Context(), a.SigningKey()
	old := a.published(a.publishList(list.NewSecretKey(),
		publish.SealTerms{Name: "lies", Members: r.members}))
	s := a.published(publish.New(a.Client).SetSeal(ctx, "lies", publish.SealTerms{})).Seal
	u, send := lyingNode(r)
	if _, err := u.Seal(ctx, "lies", client.SealOptions{}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		record []byte
		kind   error
		text   string
	}{
		{bytes.Replace(s.Signed.Text(), []byte("serial 2"), []byte("serial 3"), 1), client.ErrVerification, "not signed"},
		{old.Signed.Text(), client.ErrVerification, "2 was seen before"},
		{changedRecord(t, s, key, func(*seal.Record) {}), client.ErrVerification, "two different records"},
		{changedRecord(t, s, key, func(r *seal.Record) { r.Name = "other" }), client.ErrVerification, `the seal "other"`},
		{changedRecord(t, s, key, func(r *seal.Record) { r.Cluster = "other" }), client.ErrVerification, "cluster other"},
		{changedRecord(t, s, key, func(r *seal.Record) {
			r.Serial, r.Date, r.LastDay = 3, time.Unix(0, 0), time.Unix(0, 0)
		}), client.ErrRefused, "last day was 1970-01-01"},
	} {
		send(c.record)
		_, err := u.Seal(ctx, "lies", client.SealOptions{AcceptNew: true})
		wantSealError(t, err, c.kind, c.text)
	}
	_, err := r.user().Seal(ctx, "nothing", client.SealOptions{})
	wantSealError(t, err, client.ErrNoSeal, "nothing")
}

func testSealAuthorPin(t *testing.T, r *memberRig, a *sealAuthor) {
	ctx, other := t.Context(), r.user().SigningKey()
	old := a.published(a.publishList(list.NewSecretKey(),
		publish.SealTerms{Name: "pins", Members: r.members}))
	s := a.published(publish.New(a.Client).SetSeal(ctx, "pins", publish.SealTerms{})).Seal
	u, send := lyingNode(r)
	_, err := u.Seal(ctx, "pins", client.SealOptions{Author: other.Address()})
	wantSealError(t, err, client.ErrVerification, "not by "+other.Address().String())
	if _, err := u.Seal(ctx, "pins", client.SealOptions{}); err != nil {
		t.Fatal(err)
	}
	send(changedRecord(t, s, other, func(r *seal.Record) { r.Serial = 1 }))
	_, err = u.Seal(ctx, "pins", client.SealOptions{})
	wantSealError(t, err, client.ErrChanged, "--author "+other.Address().String())
	for _, opts := range []client.SealOptions{{Author: other.Address()}, {}} {
		if _, err := u.Seal(ctx, "pins", opts); err != nil {
			t.Errorf("%+v: %v", opts, err)
		}
	}
	// The detour has not erased the first author's serial.
	send(old.Signed.Text())
	_, err = u.Seal(ctx, "pins", client.SealOptions{Author: a.Address()})
	wantSealError(t, err, client.ErrVerification, "2 was seen before")
}

// A public Brain could take a list's key as a public argument, or answer "not listed".
func testSealDowngrade(t *testing.T, r *memberRig, a *sealAuthor) {
	ctx, node := t.Context(), &replacer{next: r.transport()}
	u := r.userBy(client.Config{Transport: node})
	a.published(a.publishList(list.NewSecretKey(),
		publish.SealTerms{Name: "swap", Members: r.members}))
	if _, err := u.Seal(ctx, "swap", client.SealOptions{}); err != nil {
		t.Fatal(err)
	}
	module := abi.Digest{1}
	node.responses.Store("GetBrain", &cerberusv1.GetBrainResponse{Brain: &cerberusv1.Brain{
		Number: 9, Name: "swap", ActiveModule: module[:],
		Versions: []*cerberusv1.ModuleVersion{{ModuleDigest: module[:]}},
	}})
	for _, ref := range []string{"swap", "9"} {
		_, err := u.Open(ctx, ref, client.OpenOptions{})
		wantSealError(t, err, client.ErrChanged, "swap was a seal")
	}
	_, err := u.Describe(ctx, "swap")
	wantSealError(t, err, client.ErrChanged, "swap was a seal")

	texts, err := library.Build(ctx, []library.Passage{{Title: "a", Source: "a", Text: "not listed"}},
		library.Options{Name: "swap"})
	if _, removal := publish.New(a.Client).RemoveSeal(ctx, "swap"); err != nil || removal != nil {
		t.Fatal(err, removal)
	}
	publishLibrary(t, r.cluster.Node(0).Admin, texts)
	_, err = u.Library(ctx, "swap", client.LibraryOptions{})
	wantSealError(t, err, client.ErrChanged, "swap was a seal")
	for _, opts := range []client.LibraryOptions{{AcceptNew: true}, {}} {
		if _, err := u.Library(ctx, "swap", opts); err != nil {
			t.Errorf("%+v: %v", opts, err)
		}
	}
}

func testSealRecipients(t *testing.T, r *memberRig, a *sealAuthor) {
	ctx, terms := t.Context(), publish.SealTerms{Name: "forged", Members: r.members[:1]}
	s := a.published(a.publishList(list.NewSecretKey(), terms))
	thief := r.user().SigningKey()
	key, err := seal.GenerateKey()
	if err != nil {
		t.Fatal(err)
	}
	forged := key.Recipient(s.Signed.Cluster, thief)
	a.node.responses.Store("GetRecipient", &cerberusv1.GetRecipientResponse{
		Recipient: forged.Text, Signature: forged.Signature,
	})
	_, err = publish.New(a.Client).SetSeal(ctx, "forged", terms)
	wantSealError(t, err, client.ErrVerification, "not signed by "+r.members[0].String())

	a.node.responses.Store("ConfirmSeal",
		&cerberusv1.ConfirmSealResponse{Signature: s.Signed.Confirm(thief)})
	if s, err := publish.New(a.Client).SealStatus(ctx, "forged"); err != nil || s.Serial != 1 ||
		s.Reports[0].Confirmed {
		t.Errorf("with a forged confirmation: %+v, %v", s, err)
	}
}

// dropRemoval is a transport that loses every RemoveSeal, as a dishonest leader could.
type dropRemoval struct{ next http.RoundTripper }

func (d dropRemoval) RoundTrip(r *http.Request) (*http.Response, error) {
	if path.Base(r.URL.Path) != "RemoveSeal" {
		return d.next.RoundTrip(r)
	}
	header := http.Header{"Content-Type": {"application/proto"}}
	return &http.Response{StatusCode: http.StatusOK, Header: header, Body: http.NoBody}, r.Body.Close()
}

func testSealRemoval(t *testing.T, r *memberRig, a *sealAuthor) {
	u, key := r.user(), list.NewSecretKey()
	a.node.next = dropRemoval{a.node.next}
	a.published(a.publishList(key, publish.SealTerms{
		Name: "removed", Members: r.members, Anybody: new(uint64(9)),
		Allow: map[abi.Address]uint64{u.Address(): 9},
	}))
	if unconfirmed, err := publish.New(a.Client).RemoveSeal(t.Context(), "removed"); err != nil ||
		len(unconfirmed) > 0 {
		t.Fatalf("unconfirmed: %v; %v", unconfirmed, err)
	}
	wantEvaluated(t, probeMembers(t, u, "removed", key, client.Payment{}), 1, 0, "quota_used_up")
	// Without the secret, no member can be asked to confirm.
	unconfirmed, err := publish.New(newSealAuthor(r).Client).RemoveSeal(t.Context(), "removed")
	if err != nil || len(unconfirmed) != 2 {
		t.Errorf("unconfirmed: %v; %v", unconfirmed, err)
	}
}

func testSealBlobs(t *testing.T, r *memberRig, a *sealAuthor) {
	ctx := t.Context()
	s := a.published(a.publishList(list.NewSecretKey(),
		publish.SealTerms{Name: "blobs", Members: r.members}))
	envelope := &cerberusv1.ReadBlobRequest{Digest: s.Signed.Envelope[:], Limit: 1}
	if _, err := r.cluster.Node(0).Admin.Blobs.ReadBlob(ctx, envelope); err == nil {
		t.Error("another admin has read the envelope")
	}
	// A list whose record keeps other blobs alive than its header names.
	record := changedRecord(t, s.Seal, a.SigningKey(), func(r *seal.Record) { r.Serial++ })
	err := sendSeal(ctx, a.Client,
		&cerberusv1.PublishSealRequest{Record: record, PartDigests: [][]byte{s.Subject[:]}})
	wantSealError(t, err, client.ErrRefused, "names other blobs")
}

func testSealAbsentMember(t *testing.T, r *memberRig, a *sealAuthor) {
	a.published(a.publishList(list.NewSecretKey(),
		publish.SealTerms{Name: "absent", Members: r.members}))
	stale := a.backup(r)
	a.published(publish.New(a.Client).SetSeal(t.Context(), "absent", allowing(1, 10)))
	r.cluster.Stop(1)
	s, err := publish.New(stale.Client).SetSeal(t.Context(), "absent", publish.SealTerms{})
	if err != nil {
		t.Fatal(err)
	}
	for _, report := range s.Reports {
		if report.Confirmed != (report.Address == r.members[0]) {
			t.Errorf("%+v", report)
		}
	}
	r.cluster.Restart(1, nil)
	r.cluster.Await("the confirmation of the member that was absent", func() bool {
		s, err := publish.New(a.Client).SealStatus(t.Context(), "absent")
		return err == nil &&
			!slices.ContainsFunc(s.Reports, func(r publish.MemberReport) bool { return !r.Confirmed })
	})
}
