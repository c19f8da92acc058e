package client_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/codec"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

func TestGarbled(t *testing.T) {
	slowtest.Heavy(t)
	r := newStreamRig(t)
	t.Run("answers without keys", r.garblesWithoutKeys)
	t.Run("resumes with a new store", r.resumesGarbled)
	t.Run("storage links no rows", r.storageLinksNoRows)
	t.Run("waits unpaid for memory", r.waitsForMemory)
	t.Run("reuses a reading of free memory", r.reusesFreeMemory)
	t.Run("bounds the responses", r.boundsResponses)
	t.Run("always sends no ciphertext", r.alwaysGarbles)
	t.Run("damage changes no call", r.damageChangesNoCall)
	t.Run("pads the walk", r.padsTheWalk)
	t.Run("quotes after a failover", r.quotesAfterFailover)
	t.Run("outlasts a crash between parts", r.garbledOutlastsCrash)
}

func (r *streamRig) sellGarbled(t *testing.T, members, weight int) *buyer {
	t.Helper()
	return r.sellBrain(t, blindtest.New(t, blindtest.WithGarbled(t, weight)), members, "0.01", 999)
}

func (u *buyer) openGarbled(t *testing.T, mode client.GarbledMode) (*client.Brain, error) {
	t.Helper()
	opts := client.OpenOptions{Garbled: mode, Payment: client.Payment{MaxPrice: "0.01"}}
	return u.Open(t.Context(), u.terms.Name, opts)
}

func (u *buyer) checkNoKeys(t *testing.T) {
	t.Helper()
	if keys, err := u.Keys(); len(keys) > 0 || err != nil {
		t.Errorf("the store has the keys %v; %v", keys, err)
	}
}

// rewriteResponse changes the message in a successful response.
func rewriteResponse[M proto.Message](
	t *testing.T, send sendFunc, m M, change func(M),
) (*http.Response, error) {
	t.Helper()
	resp, err := send()
	if err != nil || resp.StatusCode != http.StatusOK {
		return resp, err
	}

	body, err := io.ReadAll(resp.Body)
	err = errors.Join(err, resp.Body.Close())
	resp.Body = io.NopCloser(bytes.NewReader(changeAnswer(t, m, change)(body)))
	return resp, err
}

func (r *streamRig) garblesWithoutKeys(t *testing.T) {
	u, y := r.sellGarbled(t, 2, 2), new(tally)
	var questions [][]byte
	u.around = func(req *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
		if !req.GetSignatureOnly() {
			questions = append(questions, req.GetInputs()[0].GetData())
		}
		return send()
	}

	session := u.brain.NewSession()
	defer session.Close(t.Context())
	if err := session.Prepare(t.Context()); err != nil {
		t.Fatal(err)
	}

	for range 2 {
		got := orPanic(u.brain.Ask(t.Context(), []byte(`{"x": 0}`)))
		if got.Protocol != client.ProtocolGarbled || got.Attestation.Members != 2 ||
			got.Bytes.Download < int64(u.brain.GarbledBytes()) || got.Price != "0.01" {
			t.Errorf("got %+v", got)
		}
	}

	// The table has all 64 keys, and some of them twice.
	if err := u.brain.AskStream(t.Context(), y.forestStream(t, 70, 0)); err != nil {
		t.Fatal(err)
	}
	points := make(map[string]bool)
	for point := range slices.Chunk(slices.Concat(questions...), 32) {
		points[string(point)] = true
	}
	if len(points) != 2*72 {
		t.Errorf("72 rows of two digits have only %d different points", len(points))
	}

	u.checkNoKeys(t)
	r.checkBooks(t, u, y.cost+20_000, "0.72")
}

func (r *streamRig) resumesGarbled(t *testing.T) {
	u, y := r.sellGarbled(t, 2, 2), new(tally)
	table := y.forestStream(t, 10, 0)
	table.JournalDir = t.TempDir()
	interrupt(t, u.brain, table)

	_, b := r.reopen(t, u, client.NewMemStore(), u.terms.Name)
	if err := b.AskStream(t.Context(), table); err != nil {
		t.Fatal(err)
	}
	r.checkBooks(t, u, y.cost, "0.1")
}

// decliner is a transport behind which all members but the first decline to garble.
type decliner struct {
	t     *testing.T
	next  http.RoundTripper
	first string
}

func (d *decliner) RoundTrip(r *http.Request) (*http.Response, error) {
	send := func() (*http.Response, error) { return d.next.RoundTrip(r) }
	if r.URL.Path != cerberusv1connect.MemberServiceGetQuotaProcedure {
		return send()
	}

	d.first = cmp.Or(d.first, r.URL.Host)
	decline := func(offer *cerberusv1.GetQuotaResponse) {
		if r.URL.Host != d.first {
			offer.Garbled = 0
		}
	}
	return rewriteResponse(d.t, send, new(cerberusv1.GetQuotaResponse), decline)
}

func (r *streamRig) alwaysGarbles(t *testing.T) {
	_, err := r.sellForest(t, 1, "0.01").openGarbled(t, client.GarbledAlways)
	wantSealError(t, err, client.ErrRefused, "no garbled rows")

	u := r.sellGarbled(t, 2, 2)
	u.base = &decliner{t: t, next: u.base}
	b := orPanic(u.openGarbled(t, client.GarbledAlways))
	session := b.NewSession()
	defer session.Close(t.Context())
	if err := session.Prepare(t.Context()); err != nil {
		t.Fatal(err)
	}

	_, err = b.Ask(t.Context(), []byte(`{"x": 0}`))
	wantSealError(t, err, client.ErrNotAsked, "does not offer garbled rows")
	table := new(tally).forestStream(t, 30, 0)
	wantSealError(t, b.AskStream(t.Context(), table), client.ErrNotAsked, "garbled rows")
	table.Controls = []client.Control{}
	wantSealError(t, b.AskStream(t.Context(), table), client.ErrUsage, "--garbled=always")

	u.checkNoKeys(t)
	if len(u.calls) > 0 {
		t.Errorf("the members got the calls %v", u.calls)
	}

	// By default, the same members get a ciphertext.
	got, err := u.brain.Ask(t.Context(), []byte(`{"x": 0}`))
	if err != nil || got.Protocol != client.ProtocolCKKS {
		t.Errorf("got %+v, %v", got, err)
	}
}

// An observer records all that a member can see of a client: its requests, and its padded times.
type observer struct {
	next http.RoundTripper
	seen []string
}

func (o *observer) RoundTrip(r *http.Request) (*http.Response, error) {
	o.seen = append(o.seen, fmt.Sprint(r.URL.Path, " ", r.ContentLength))
	return o.next.RoundTrip(r)
}

func (*observer) Spent(uint64) time.Duration { return 0 }

func (o *observer) UseUp(_ context.Context, budget time.Duration) {
	o.seen = append(o.seen, budget.String())
}

// damageChangesNoCall has a member damage the transfer's entry for a first digit of 5.
func (r *streamRig) damageChangesNoCall(t *testing.T) {
	u := r.sellGarbled(t, 1, 2)
	key, _, err := identity.LoadOrCreateKey(filepath.Join(r.dirs[0], "node.key"), nil)
	if err != nil {
		t.Fatal(err)
	}
	u.around = func(req *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
		return rewriteResponse(t, send, new(cerberusv1.RunResponse), func(resp *cerberusv1.RunResponse) {
			const headerBytes, entryBytes = 80, 64
			for row := range slices.Chunk(resp.GetAnswer(), u.brain.GarbledBytes()) {
				clear(row[headerBytes+5*entryBytes:][:entryBytes])
			}

			signature := key.Sign(garble.Statement(abi.Digest(req.GetCall().GetSealDigest()),
				garble.QuestionDigest(req.GetInputs()[0].GetData()), abi.SumDigest(resp.GetAnswer())))
			resp.Signature = signature[:]
		})
	}

	o := &observer{next: u.base}
	u.base = o
	u.WorkBy(func() client.Effort { return o })
	ask := func(key int) []string {
		o.seen = nil
		_, err := u.brain.Ask(t.Context(), fmt.Appendf(nil, `{"x": %v}`, float64(key)/(1<<32)))
		problem, _ := errors.AsType[client.Problem](err)
		withheld := errors.Is(err, client.ErrNoAnswer) && problem.Code == client.ProblemWithheld
		if key == 5 && !withheld || key != 5 && err != nil {
			t.Errorf("key %d: %v", key, err)
		}
		return o.seen
	}

	ask(0) // It calibrates the padding.
	want := ask(4)
	for _, key := range []int{5, 6} {
		if got := ask(key); !slices.Equal(got, want) {
			t.Errorf("for key %d the member sees\n%q, want\n%q", key, got, want)
		}
	}

	// A table continues after the damaged row.
	u.base = o.next
	u.DisablePadding()
	table := new(tally).forestStream(t, 3, 4)
	table.Together = false
	var failed []bool
	table.OnAnswers = func(answers []client.RowAnswer) error {
		for _, a := range answers {
			failed = append(failed, a.Err != nil)
		}
		return nil
	}
	err = u.brain.AskStream(t.Context(), table)
	if err != nil || !slices.Equal(failed, []bool{false, true, false}) {
		t.Errorf("these rows have failed: %v; %v", failed, err)
	}
}

func (r *streamRig) padsTheWalk(t *testing.T) {
	u, o := r.sellGarbled(t, 1, 2), new(observer)
	u.WorkBy(func() client.Effort {
		o.seen = nil
		return o
	})

	walk := func(int) (codec.Vectors, error) {
		o.seen = append(o.seen, "walk")
		return codec.Vectors{"y": {0}}, nil
	}
	scores := codec.Scores{Count: 1, Row: walk, RowTime: time.Hour}
	err := u.brain.DecodeScores(t.Context(), `{"x": 0}`, scores)
	if got := strings.Join(o.seen, " "); err != nil || !strings.HasPrefix(got, "walk 1h") {
		t.Errorf("the last padded period has %q; %v", got, err)
	}
}

// garbledOutlastsCrash kills the member after the first of two parts. It then garbles again for
// free, and the second member signs under the new nonce.
func (r *streamRig) garbledOutlastsCrash(t *testing.T) {
	u, y := r.sellGarbled(t, 2, 7), new(tally)
	sent, killed, done := make(chan abi.Address), make(chan struct{}), make(chan error, 1)
	u.afterAnswer(2, func(member abi.Address) {
		sent <- member
		<-killed
	})
	go func() { done <- u.brain.AskStream(t.Context(), y.forestStream(t, 1, 40)) }()

	select {
	case err := <-done:
		t.Fatalf("the answer has no second part; %v", err)
	case member := <-sent:
		i := r.cluster.Index(member[:])
		r.cluster.Kill(i)
		close(killed)
		r.cluster.Restart(i, nil)
	}

	if err := <-done; err != nil || y.rows != 1 {
		t.Fatalf("%d rows, %v", y.rows, err)
	}
	r.checkBooks(t, u, y.cost, "0.01")
}
