package client_test

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// The entry of the lists that these tests publish.
const (
	plantedKey   = "planted-key-4f1c9a"
	plantedValue = "planted-value-77b2e0"
)

// publishPlanted publishes a list with one entry under a new key to all members.
func (r *memberRig) publishPlanted(terms publish.SealTerms) *list.SecretKey {
	r.t.Helper()
	key, path := list.NewSecretKey(), filepath.Join(r.t.TempDir(), "list")
	_, err := list.Build(r.t.Context(), path, func(yield func(list.Entry, error) bool) {
		yield(list.Entry{Keys: []string{plantedKey}, Values: []string{plantedValue}}, nil)
	}, list.Options{
		Name: terms.Name, Edition: 1, Key: key, Keys: []list.Column{{Name: "key", Rule: list.Exact}},
		Values: []string{"reason"},
	})
	if err != nil {
		r.t.Fatal(err)
	}
	data, err := os.ReadFile(path)
	if terms.Members = r.members; err == nil {
		_, err = publish.New(r.author).PublishList(r.t.Context(), bytes.NewReader(data), int64(len(data)),
			key.Bytes(),
			terms)
	}
	if err != nil {
		r.t.Fatal(err)
	}
	return key
}

func probeMembers(
	t *testing.T, c *client.Client, name string, key *list.SecretKey, p client.Payment,
) client.MembersProbe {
	t.Helper()
	s, err := c.Seal(t.Context(), name, client.SealOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return c.ProbeMembers(s, key.Public(), p)
}

func wantEvaluated(t *testing.T, m client.MembersProbe, n, want int, wantReason string) {
	t.Helper()
	if done, reason, err := m.Evaluate(t.Context(), n); done != want || reason != wantReason {
		t.Errorf("%d of %d keys were evaluated, want %d and %q; error %q: %v", done, n, want, wantReason,
			reason, err)
	}
}

// evaluateSpy passes requests on, except that a test may handle those of Evaluate.
type evaluateSpy struct {
	next     http.RoundTripper
	evaluate func(*http.Request) (*http.Response, error)
}

func (s *evaluateSpy) RoundTrip(r *http.Request) (*http.Response, error) {
	if s.evaluate != nil && strings.HasSuffix(r.URL.Path, "/Evaluate") {
		return s.evaluate(r)
	}
	return s.next.RoundTrip(r)
}

// refuseAll returns a handler for an evaluateSpy that refuses every call.
func refuseAll(reason api.Reason) func(*http.Request) (*http.Response, error) {
	return func(r *http.Request) (*http.Response, error) {
		w := httptest.NewRecorder()
		err := api.WriteError(w, r, api.Refuse(reason, "", "refused"))
		return w.Result(), errors.Join(err, r.Body.Close())
	}
}

// takenBudget sums the amounts taken, up to a limit.
type takenBudget struct{ taken, limit typed.Amount }

func (b *takenBudget) Take(amount typed.Amount) error {
	if b.taken+amount > b.limit {
		return client.ErrPrice
	}
	b.taken += amount
	return nil
}

func (b *takenBudget) Return(amount typed.Amount) { b.taken -= amount }

// sharedLog collects the log of several nodes.
type sharedLog struct {
	mu   sync.Mutex
	text []byte
}

func (l *sharedLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text = append(l.text, p...)
	return len(p), nil
}

// TestMembers has two members and a third node. Its parts share the cluster, in order.
//
//nolint:tparallel // The parts run in order.
func TestMembers(t *testing.T) {
	t.Parallel()
	log := new(sharedLog)
	r := startMembers(t, 3, 2, func(o *host.Options) {
		o.Log = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		o.Config.Credit = 2 * typed.Unit
	})
	for _, part := range []struct {
		name string
		run  func(*testing.T, *memberRig)
	}{
		{"quotas", testMemberQuotas},
		{"certificate", testMemberCertificate},
		{"prices", testMemberPrices},
		{"largest block", testLargestBlock},
		{"secrets", func(t *testing.T, r *memberRig) { t.Helper(); testMemberSecrets(t, r, log) }},
		{"absent", testMemberAbsent},
	} {
		t.Run(part.name, func(t *testing.T) {
			own := *r
			own.t = t
			part.run(t, &own)
		})
	}
}

func testMemberQuotas(t *testing.T, r *memberRig) {
	spy := &evaluateSpy{next: r.transport()}
	u := r.userBy(client.Config{Transport: spy})
	key := r.publishPlanted(publish.SealTerms{
		Name: "quotas", Allow: map[abi.Address]uint64{u.Address(): 21},
	})
	wantEvaluated(t, probeMembers(t, r.user(), "quotas", key, client.Payment{}), 1, 0, "quota_used_up")
	wantEvaluated(t, probeMembers(t, r.author, "quotas", key, client.Payment{}), 1030, 1030, "")

	// The response to the first call is lost, and an eavesdropper replays the call at every node.
	spy.evaluate = func(req *http.Request) (*http.Response, error) {
		spy.evaluate = nil
		body, _ := io.ReadAll(req.Body)
		for i, host := range []string{req.URL.Host, r.cluster.Endpoint(0), r.cluster.Endpoint(1)} {
			again := req.Clone(req.Context())
			again.URL.Host, again.Body = host, io.NopCloser(bytes.NewReader(body))
			resp, err := spy.next.RoundTrip(again)
			if err != nil || resp.Body.Close() != nil || (resp.StatusCode == http.StatusOK) != (i == 0) {
				t.Errorf("copy %d of the call: %v, %v", i, resp, err)
			}
		}
		return nil, io.ErrUnexpectedEOF
	}
	m, other := probeMembers(t, u, "quotas", key, client.Payment{}),
		probeMembers(t, u, "quotas", key, client.Payment{})
	wantEvaluated(t, m, 3, 3, "")
	// m does not know that another process uses the same quota.
	wantEvaluated(t, other, 4, 4, "")
	wantEvaluated(t, m, 20, 14, "quota_used_up")
	if cost := m.HangUp(t.Context()); cost != (client.Cost{}) {
		t.Errorf("free questions cost %+v", cost)
	}
	_, err := publish.New(r.author).SetSeal(t.Context(), "quotas",
		publish.SealTerms{Allow: map[abi.Address]uint64{u.Address(): 25}})
	if err != nil {
		t.Fatal(err)
	}
	wantEvaluated(t, m, 1, 1, "") // It follows the new record.
	m = probeMembers(t, u, "quotas", key, client.Payment{})
	spy.evaluate = refuseAll(api.QuotaUsedUp) //nolint:bodyclose // The client closes the body.
	wantEvaluated(t, m, 9, 0, "quota_used_up")
	m.HangUp(t.Context())
	spy.evaluate = nil
	wantEvaluated(t, m, 9, 3, "quota_used_up")
}

func testMemberCertificate(t *testing.T, r *memberRig) {
	node := &url.URL{Scheme: "https", Host: r.cluster.Node(0).Addr().String()}
	c, err := client.New(client.Config{Node: node.String()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for i, member := range r.members {
		req := httptest.NewRequestWithContext(t.Context(), http.MethodGet, node.String()+"/livez", nil)
		req.Close = true
		resp, err := c.MemberTransport(node, member).RoundTrip(req)
		if err == nil {
			err = resp.Body.Close()
		}
		if (err == nil) != (i == 0) {
			t.Errorf("node 0 as member %d: %v", i, err)
		}
	}
}

func testMemberPrices(t *testing.T, r *memberRig) {
	ctx, spy := t.Context(), &evaluateSpy{next: r.transport()}
	u := r.userBy(client.Config{Transport: spy})
	payer := u.Address()
	err := admin.New(r.author).SetNetwork(ctx, &cerberusv1.Terms{
		PaidOn: cerberusv1.PaidOn_PAID_ON_RESULT, MinerShare: 25, OwnerShare: 75,
	})
	if err == nil {
		_, err = admin.New(r.author).IssueUnits(ctx,
			&cerberusv1.IssueUnitsRequest{To: payer[:], Amount: "3"})
	}
	if err != nil {
		t.Fatal(err)
	}
	key := r.publishPlanted(publish.SealTerms{Name: "priced", Anybody: new(uint64(50)), Price: "0.1"})
	wantEvaluated(t, probeMembers(t, u, "priced", key, client.Payment{}), 1, 0, "price")

	budget := &takenBudget{limit: 2_300_000}
	m := probeMembers(t, u, "priced", key, client.Payment{MaxPrice: "0.1", Budget: budget})
	wantEvaluated(t, m, 1, 1, "")
	cost := m.HangUp(ctx)
	if cost.Price != "0.1" || budget.taken != 100_000 {
		t.Errorf("one question costs %+v, and took %s of the budget", cost, budget.taken)
	}
	// A session covers five questions here, and the budget ends within one.
	wantEvaluated(t, m, 40, 22, "price")
	if cost := m.HangUp(ctx); cost.Price != "2.2" || cost.Receipt != nil {
		t.Errorf("22 questions cost %+v", cost)
	}
	if reason := m.AnswerForSignature(ctx, r.members[0]); reason != "price_rose" {
		t.Errorf("an answer for the voucher of a signature: %q", reason)
	}
	m.HangUp(ctx)

	// Members that keep losing sessions get two vouchers each.
	budget.limit = 100 * typed.Unit
	spy.evaluate = refuseAll(api.UnknownSession) //nolint:bodyclose // The client closes the body.
	if wantEvaluated(t, m, 1, 0, "unknown_session"); budget.taken != 2_700_000 {
		t.Errorf("%s units are signed", budget.taken)
	}
	m.HangUp(ctx)
	// A call whose reply is lost is part of the cost, once for each member.
	spy.evaluate = func(*http.Request) (*http.Response, error) { return nil, io.ErrUnexpectedEOF }
	wantEvaluated(t, m, 1, 0, "member_absent")
	if cost := m.HangUp(ctx); cost.Price != "0.2" || cost.Lost != 2 || budget.taken != 2_900_000 {
		t.Errorf("lost replies cost %+v, and %s units are signed", cost, budget.taken)
	}
	// A payer without units signs for one member only.
	budget.taken = 0
	m = probeMembers(t, r.user(), "priced", key, client.Payment{MaxPrice: "0.1", Budget: budget})
	if wantEvaluated(t, m, 1, 0, "too_few_units"); budget.taken != 100_000 {
		t.Errorf("%s units are signed", budget.taken)
	}
	r.cluster.Await("the author's share of 2.3 units", func() bool {
		purse, err := r.author.Account(ctx, r.author.Address())
		return err == nil && purse.GetHeld() == "1.725"
	})
}

// testLargestBlock checks that the limit on a list's batch does not shorten a forest's block. It
// runs after testMemberPrices, which sets the terms.
func testLargestBlock(t *testing.T, r *memberRig) {
	u := r.user()
	payer := u.Address()
	_, err := admin.New(r.author).IssueUnits(t.Context(),
		&cerberusv1.IssueUnitsRequest{To: payer[:], Amount: "1"})
	if err != nil {
		t.Fatal(err)
	}
	for name, price := range map[string]string{"free-block": "", "priced-block": "0.0001"} {
		key := r.publishPlanted(publish.SealTerms{Name: name, Anybody: new(uint64(20_000)), Price: price})
		m := probeMembers(t, u, name, key, client.Payment{MaxPrice: price})
		answered, signed, err := m.PayForBlock(t.Context(), forest.RowsMax)
		if err != nil || answered != forest.RowsMax || signed != forest.RowsMax {
			t.Errorf("%s: %d rows are answered and %d signed, want %d: %v", name, answered, signed,
				forest.RowsMax, err)
		}
		m.HangUp(t.Context())
	}
}

// testMemberSecrets searches all that leaves the members' memory for planted secrets.
func testMemberSecrets(t *testing.T, r *memberRig, log *sharedLog) {
	const quota = 731_954_208_613_442
	ctx, u := t.Context(), r.user()
	key := r.publishPlanted(publish.SealTerms{
		Name: "secrets", Allow: map[abi.Address]uint64{u.Address(): quota},
	})
	wantEvaluated(t, probeMembers(t, u, "secrets", key, client.Payment{}), 2, 2, "")
	_, _, refusal := probeMembers(t, r.user(), "secrets", key, client.Payment{}).Evaluate(ctx, 1)
	places := map[string][]byte{"error": fmt.Append(nil, refusal)}
	operator := r.userBy(client.Config{Node: "http://" + r.cluster.Endpoint(0), Store: r.store})
	diagnostics, err := admin.New(operator).Diagnostics(ctx)
	if err != nil || !bytes.Contains(diagnostics.GetMetrics(), []byte("cerberus_seal_questions")) {
		t.Fatalf("the diagnostics lack the member's metrics, or: %v", err)
	}
	places["diagnostics"] = slices.Concat(diagnostics.GetSettings(), diagnostics.GetMetrics(),
		diagnostics.GetLog())
	heap, _, err := admin.New(operator).Profile(ctx, cerberusv1.ProfileKind_PROFILE_KIND_HEAP, 0)
	backup, backupErr := admin.New(operator).Backup(ctx)
	if err := errors.Join(err, backupErr); err != nil {
		t.Fatal(err)
	}
	places["heap profile"], places["backup"] = gunzipIfPacked(heap), gunzipIfPacked(backup)
	log.mu.Lock()
	places["log"] = slices.Clone(log.text)
	log.mu.Unlock()
	for _, dir := range r.dirs {
		readAllFiles(t, dir, places)
	}
	own := filepath.Join(r.dirs[0], "seals", "member.db")
	sealKey := regexp.MustCompile(`AGE-SECRET-KEY-PQ-1\w+`).Find(places[own])
	for name, secret := range map[string][]byte{
		"k": key.Bytes(), "entry": []byte(plantedKey), "value": []byte(plantedValue), "seal key": sealKey,
		"quota": binary.BigEndian.AppendUint64(nil, quota), "decimal quota": fmt.Append(nil, quota),
		"share": binary.BigEndian.AppendUint64(nil, quota/2), "decimal share": fmt.Append(nil, quota/2),
	} {
		for place, data := range places {
			found := bytes.Contains(data, secret) || bytes.Contains(data, hex.AppendEncode(nil, secret)) ||
				bytes.Contains(data, base64.RawStdEncoding.AppendEncode(nil, secret))
			if found != (name == "seal key" && place == own) {
				t.Errorf("%s is in %s: %t", name, place, found)
			}
		}
	}
}

func gunzipIfPacked(data []byte) []byte {
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return data
	}
	plain, _ := io.ReadAll(r)
	return plain
}

// readAllFiles adds the files below dir to a map. A running node may remove some meanwhile.
func readAllFiles(t *testing.T, dir string, files map[string][]byte) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			files[path], err = os.ReadFile(path)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func testMemberAbsent(t *testing.T, r *memberRig) {
	u := r.user()
	key := r.publishPlanted(publish.SealTerms{Name: "absent", Anybody: new(uint64(6))})
	m := probeMembers(t, u, "absent", key, client.Payment{})
	r.cluster.Stop(0)
	wantEvaluated(t, m, 5, 3, "member_absent")
	m.HangUp(t.Context())

	// The member returns without its file, and so with another seal key.
	if err := os.RemoveAll(filepath.Join(r.dirs[0], "seals")); err != nil {
		t.Fatal(err)
	}
	r.cluster.Restart(0, nil)
	wantEvaluated(t, m, 1, 0, "envelope_invalid")
	if _, err := publish.New(r.author).SetSeal(t.Context(), "absent",
		publish.SealTerms{}); err != nil {
		t.Fatal(err)
	}
	wantEvaluated(t, probeMembers(t, u, "absent", key, client.Payment{}), 5, 3, "quota_used_up")
}
