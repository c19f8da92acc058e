package client_test

import (
	"bytes"
	"errors"
	"io/fs"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

const runProcedure = cerberusv1connect.MemberServiceRunProcedure

// sealedRig has three nodes, of which the first two are members of the Brain "risk".
type sealedRig struct {
	*memberRig

	brain *blindtest.Brain
	// second is another author whose seals the members serve.
	second *client.Client

	mu  sync.Mutex
	log bytes.Buffer
}

func (r *sealedRig) Write(line []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.log.Write(line)
}

func TestSealedBrain(t *testing.T) {
	r := &sealedRig{brain: blindtest.New(t)}
	store := client.NewMemStore()
	second := newUserOf(t, "http://127.0.0.1:1", store).Address()
	r.memberRig = startMembers(t, 3, 2, func(o *host.Options) {
		o.Log = slog.New(slog.NewTextHandler(r, &slog.HandlerOptions{Level: slog.LevelDebug}))
		o.Config.Admins = append(o.Config.Admins, second)
		o.Config.SealsOf = append(o.Config.SealsOf, second)
	})
	r.second = r.userBy(client.Config{Store: store})
	r.seal(t, r.author, r.brain, publish.SealTerms{Members: r.members, Anybody: new(uint64(1000))})
	for _, test := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"answers", r.answers},
		{"adds the declared error", r.addsDeclaredError},
		{"refuses options", r.refusesOptions},
		{"checks the face", r.checksFace},
		{"has a key for each author and module", r.hasOwnKeys},
		{"needs two honest members", r.needsHonestMembers},
		{"wild scores change no call", r.wildScoresChangeNoCall},
		{"quota and pins", r.quotaAndPins},
		{"loses a member", r.losesMember},
		{"has a price", r.hasPrice},
		{"answers blocks", r.answersBlocks},
		{"quota ends in blocks", r.quotaEndsInBlocks},
		{"blocks keep their answers", r.blocksKeepTheirAnswers},
		{"blocks look alike", r.blocksLookAlike},
		{"blocks have the price of rows", r.blocksHaveThePriceOfRows},
		{"a block needs its signer", r.blockNeedsItsSigner},
		{"a member shortens blocks", r.memberShortensBlocks},
		{"leaves no secret", r.leavesNoSecret},
		{"absent member", r.absentMember},
	} {
		t.Run(test.name, test.run)
	}
}

func (*sealedRig) seal(
	t *testing.T, by *client.Client, b *blindtest.Brain, terms publish.SealTerms,
) {
	t.Helper()
	if _, err := publish.New(by).PublishSealedBrain(t.Context(), b.Module, b.Model,
		terms); err != nil {
		t.Fatal(err)
	}
}

// asker returns a user of the node that is no member.
func (r *sealedRig) asker(t *testing.T) *user {
	t.Helper()
	u := newUser(t, "http://"+r.cluster.Endpoint(2))
	u.wire.base = r.transport()
	return u
}

func (r *sealedRig) answers(t *testing.T) {
	u := r.asker(t)
	d, err := u.Describe(t.Context(), "risk")
	if err != nil || !d.Sealed() || d.Manifest().Name != "risk" {
		t.Fatalf("%+v, %v", d, err)
	}
	got := ask(t, u, "risk", `{"x": 0.5}`)
	score, _ := got.Answer.Get("score")
	p := got.Precision
	if got.Answer.Label != "yes" || math.Abs(score-math.Pi/4) > p.Numbers["score"] ||
		math.Abs(p.Numbers["score"]-p.Scores) > 1e-9 || p.Scores > 0.01 ||
		p.Label != client.LabelSettled {
		t.Errorf("%+v with the precision %+v", got.Answer, p)
	}
	if got.Attestation.String() != "the word of 2 members" || got.Bytes.Keys == 0 ||
		u.wire.count(runProcedure) != 2 {
		t.Errorf("%+v after %d runs", got, u.wire.count(runProcedure))
	}
	tie := ask(t, u, "risk", `{"x": 0}`)
	if tie.Precision.Label != client.LabelOpen || tie.Bytes.Keys != 0 {
		t.Errorf("a score of 0 has the precision %+v, and sent %+v", tie.Precision, tie.Bytes)
	}
	if len(got.Notices) != 0 || len(tie.Notices) != 1 ||
		tie.Notices[0] != tie.Precision.LabelNotice() {
		t.Errorf("a settled label has the notices %q, and an open one %q", got.Notices, tie.Notices)
	}
	r.seal(t, r.author, blindtest.New(t),
		publish.SealTerms{Name: "alone", Members: r.members[:1], Anybody: new(uint64(1))})
	if a := ask(t, u, "alone", `{"x": 1}`).Attestation; a.String() != "the word of 1 member" {
		t.Errorf("a seal with one member gives %v", a)
	}
}

// addsDeclaredError checks that an answer's stated error covers both the blinding and the author's
// bound on the difference from the trained model.
func (r *sealedRig) addsDeclaredError(t *testing.T) {
	const declared = 0.1 // 25,000 millionths of the output's bound, which is 4
	bounded := blindtest.New(t, func(b *blindtest.Brain) { b.Manifest.Outputs[0].ErrorPPM = 25_000 })
	r.seal(t, r.author, bounded,
		publish.SealTerms{Name: "bounded", Members: r.members[:1], Anybody: new(uint64(1))})
	u := r.asker(t)
	base := ask(t, u, "risk", `{"x": 0.1}`).Precision
	got := ask(t, u, "bounded", `{"x": 0.1}`).Precision
	if base.Model != client.ModelApproximate || got.Model != client.ModelBounded {
		t.Errorf("the models are %s and %s, want approximate and bounded", base.Model, got.Model)
	}
	if added := got.Numbers["score"] - base.Numbers["score"]; math.Abs(added-declared) > 1e-9 {
		t.Errorf("the stated error grew by %g, want %g", added, declared)
	}
	// The score is 0.03, which exceeds the error of blinding but not the declared error.
	if base.Label != client.LabelSettled || got.Label != client.LabelOpen {
		t.Errorf("the labels are %s and %s, want settled and open", base.Label, got.Label)
	}
}

func (r *sealedRig) refusesOptions(t *testing.T) {
	u, ctx, request := r.asker(t), t.Context(), []byte(`{"x": 1}`)
	b := u.open(t, "risk")
	last := func(_ any, err error) error { return err }
	for want, err := range map[string]error{
		"--attest":   last(u.Open(ctx, "risk", client.OpenOptions{Attest: client.AttestRerun})),
		"--region":   last(u.Open(ctx, "risk", client.OpenOptions{Regions: []string{"eu"}})),
		"--detach":   last(b.Submit(ctx, request)),
		"AskRow":     last(b.AskMany(ctx, [][]byte{request})),
		"--together": last(b.ReadRows(strings.NewReader("x\n1\n"), client.RowOptions{Together: true})),
		"in clear":   last(b.Plain(ctx, request)),
		"the model":  last(b.Eval(ctx, strings.NewReader("x,label\n1,yes\n"), 0, nil)),
	} {
		if !errors.Is(err, client.ErrUsage) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
	if n := u.wire.count(runProcedure) + u.wire.uploads(); n != 0 {
		t.Errorf("%d questions were sent", n)
	}
}

func (r *sealedRig) checksFace(t *testing.T) {
	wrong := blindtest.New(t, func(b *blindtest.Brain) { b.Face.Outputs[0].Level = 1 })
	r.seal(t, r.author, wrong, publish.SealTerms{Name: "wrong", Members: r.members[:1]})
	u := r.asker(t)
	if _, err := u.Open(t.Context(), "wrong", client.OpenOptions{}); !errors.Is(err, blind.ErrShape) {
		t.Errorf("an output that cannot be blinded: %v", err)
	}
	careful, err := client.New(client.Config{
		Node: "http://" + r.cluster.Endpoint(2), Transport: r.transport(),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer careful.Close()
	if _, err := careful.Open(t.Context(), "risk", client.OpenOptions{}); err == nil ||
		!strings.Contains(err.Error(), "128-bit") {
		t.Errorf("an insecure parameter set: %v", err)
	}
}

func (r *sealedRig) hasOwnKeys(t *testing.T) {
	terms := publish.SealTerms{Name: "copy", Members: r.members, Anybody: new(uint64(10))}
	r.seal(t, r.second, r.brain, terms)
	terms.Name = "retrained"
	r.seal(t, r.author, blindtest.New(t), terms)
	u := r.asker(t)
	for i, name := range []string{"risk", "copy", "retrained"} {
		ask(t, u, name, `{"x": 1}`)
		keys, err := u.Keys()
		if err != nil || len(keys) != i+1 ||
			slices.ContainsFunc(keys, func(k client.KeyInfo) bool { return k.Name == client.DefaultKey }) {
			t.Fatalf("after asking %s, the keys are %v; %v", name, keys, err)
		}
	}
}

// forge makes the liars sign a changed answer. The member that answers is 0, and the one that only
// signs is 1.
func (r *sealedRig) forge(t *testing.T, u *user, change func(answer []byte), liars ...int) {
	t.Helper()
	keys := make(map[abi.Address]*identity.Key)
	for _, dir := range r.dirs {
		key, _, err := identity.LoadOrCreateKey(filepath.Join(dir, "node.key"), nil)
		if err != nil {
			t.Fatal(err)
		}
		keys[key.Address()] = key
	}
	var answer []byte
	lie := func(resp *cerberusv1.RunResponse) {
		req := new(cerberusv1.RunRequest)
		if err := proto.Unmarshal(u.wire.bodies[len(u.wire.bodies)-1], req); err != nil {
			t.Error(err)
		}
		if !req.GetSignatureOnly() {
			answer = slices.Clone(resp.GetAnswer())
			change(answer)
		}
		if !slices.Contains(liars, count(req.GetSignatureOnly())) {
			return
		}
		q := blind.Question{
			Module: abi.SumDigest(r.brain.Module), KeySet: abi.Digest(req.GetKeySet()), Zero: req.GetZero(),
			Inputs: []abi.Digest{abi.Digest(req.GetInputs()[0].GetDigest())},
		}
		call := req.GetCall()
		signature := keys[abi.Address(call.GetMember())].Sign(
			q.Statement(abi.Digest(call.GetSealDigest()), answer))
		if resp.Signature = signature[:]; !req.GetSignatureOnly() {
			resp.Answer = answer
		}
	}
	u.wire.after[runProcedure] = changeAnswer(t, new(cerberusv1.RunResponse), lie)
}

// nudge changes the lowest bit of the first of an answer's four numbers of 12 bits.
func nudge(answer []byte) { answer[len(answer)-6] ^= 1 }

func (r *sealedRig) needsHonestMembers(t *testing.T) {
	unsigned := func(u *user) {
		u.wire.after[runProcedure] = changeAnswer(t, new(cerberusv1.RunResponse),
			func(resp *cerberusv1.RunResponse) { nudge(resp.GetAnswer()) })
	}
	for name, c := range map[string]struct {
		lie     func(*user)
		oneNode bool
	}{
		"the first lies":  {func(u *user) { r.forge(t, u, nudge, 0) }, false},
		"the second lies": {func(u *user) { r.forge(t, u, nudge, 1) }, false},
		"malformed": {func(u *user) {
			r.forge(t, u, func(a []byte) { copy(a, bytes.Repeat([]byte{0xff}, 6)) }, 0, 1)
		}, false},
		"changed in transit": {unsigned, true},
	} {
		u, h := r.asker(t), new(heard)
		b, err := u.Open(t.Context(), "risk", client.OpenOptions{OneNode: c.oneNode})
		if err != nil {
			t.Fatal(err)
		}
		c.lie(u)
		got, err := b.Ask(client.WithEvents(t.Context(), h.tell), []byte(`{"x": 1}`))
		if got != nil || !errors.Is(err, client.ErrNotAsked) ||
			!errors.Is(err, client.ErrVerification) || h.has("decrypt") {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

// wildScoresChangeNoCall compares the calls for a table that is answered with those for a table
// whose scores colluding members have replaced, and for one that the module refuses.
func (r *sealedRig) wildScoresChangeNoCall(t *testing.T) {
	u := r.asker(t)
	ask(t, u, "risk", `{"x": 1}`)
	b := u.open(t, "risk")
	trail := func(rows string, want error) []string {
		table, err := b.ReadRows(strings.NewReader(rows), client.RowOptions{})
		if err != nil {
			t.Fatal(err)
		}
		return u.trailOf(func() {
			for i := range table.List {
				if _, err := b.AskRow(t.Context(), table, i); !errors.Is(err, want) {
					t.Errorf("row %d: got %v, want %v", i, err, want)
				}
			}
		})
	}
	honest, refused := trail("x\n0\n1\n", nil), trail("x\n2\n3\n", client.ErrNoAnswer)
	r.forge(t, u, func(answer []byte) { answer[len(answer)-5] ^= 0x08 }, 0, 1)
	wild := trail("x\n0\n0\n", client.ErrNoAnswer)
	if !slices.Equal(honest, wild) || !slices.Equal(honest, refused) {
		t.Errorf("the calls differ:\n%q\n%q\n%q", honest, wild, refused)
	}
}

// notAsked checks that a question fails for a reason, and returns the code of its problem.
func notAsked(t *testing.T, b *client.Brain, reason string) string {
	t.Helper()
	got, err := b.Ask(t.Context(), []byte(`{"x": 1}`))
	var p client.Problem
	if got != nil || !errors.Is(err, client.ErrNotAsked) || !errors.As(err, &p) ||
		p.Values["reason"] != reason {
		t.Errorf("got %+v and %v with %+v, want %s", got, err, p.Values, reason)
	}
	return p.Code
}

func (r *sealedRig) quotaAndPins(t *testing.T) {
	u, ctx := r.asker(t), t.Context()
	terms := publish.SealTerms{
		Name: "few", Members: r.members, Allow: map[abi.Address]uint64{u.Address(): 2},
	}
	r.seal(t, r.author, blindtest.New(t), terms)
	b := u.open(t, "few")
	ask(t, u, "few", `{"x": 1}`)
	ask(t, u, "few", `{"x": 1}`)
	notAsked(t, b, "quota_used_up")

	// A Brain that is open follows new terms, but not another module.
	terms.Allow[u.Address()] = 3
	if _, err := publish.New(r.author).SetSeal(ctx, "few",
		publish.SealTerms{Allow: terms.Allow}); err != nil {
		t.Fatal(err)
	}
	if _, err := b.Ask(ctx, []byte(`{"x": 1}`)); err != nil {
		t.Errorf("after the quota was raised: %v", err)
	}
	r.seal(t, r.author, blindtest.New(t), terms)
	notAsked(t, b, "seal_replaced")
	if _, err := u.Open(ctx, "few", client.OpenOptions{}); !errors.Is(err, client.ErrChanged) {
		t.Errorf("another module: %v", err)
	}
	for ref, author := range map[string]abi.Address{
		"risk": r.second.Address(), "risk@" + abi.Digest{1}.String(): {},
	} {
		if _, err := u.Open(ctx, ref, client.OpenOptions{Author: author}); err == nil {
			t.Errorf("%s was opened for the author %s", ref, author)
		}
	}
	u.wire.after[cerberusv1connect.SealServiceGetSealProcedure] = func(body []byte) []byte {
		return bytes.Replace(body, []byte("risk"), []byte("rask"), 1)
	}
	if _, err := u.Open(ctx, "risk", client.OpenOptions{}); !errors.Is(err, client.ErrNotAsked) {
		t.Errorf("a changed seal: %v", err)
	}
}

func (r *sealedRig) losesMember(t *testing.T) {
	brain, u := blindtest.New(t), r.asker(t)
	terms := publish.SealTerms{Name: "shrunk", Members: r.members, Anybody: new(uint64(10))}
	r.seal(t, r.author, brain, terms)
	before := u.open(t, "shrunk")
	// The member that leaves is the one that the client calls first.
	terms.Members = []abi.Address{slices.MaxFunc(r.members, seal.CompareAddresses)}
	r.seal(t, r.author, brain, terms)
	for _, b := range []*client.Brain{before, u.open(t, "shrunk")} {
		if code := notAsked(t, b, ""); code != client.ProblemOneNode {
			t.Errorf("the problem is %s", code)
		}
	}
	r.askOneNode(t, u, "shrunk")
}

// hasPrice asks by the Brain's number. The second member's signature costs nothing.
func (r *sealedRig) hasPrice(t *testing.T) {
	u, request := r.asker(t), []byte(`{"x": 1}`)
	err := admin.New(r.author).SetNetwork(t.Context(), &cerberusv1.Terms{
		PaidOn: cerberusv1.PaidOn_PAID_ON_RESULT, MinerShare: 25, OwnerShare: 75,
	})
	if err != nil {
		t.Fatal(err)
	}
	r.seal(t, r.author, blindtest.New(t), publish.SealTerms{
		Name: "sold", Members: r.members, Anybody: new(uint64(10)), Brain: 7, Price: "0.25",
	})
	payer := u.Address()
	_, err = admin.New(r.author).IssueUnits(t.Context(),
		&cerberusv1.IssueUnitsRequest{To: payer[:], Amount: "1"})
	if err != nil {
		t.Fatal(err)
	}
	b := u.open(t, "7")
	if _, err := b.Ask(t.Context(), request); !errors.Is(err, client.ErrPrice) {
		t.Errorf("without an agreed price: %v", err)
	}
	b, err = b.Paying(client.Payment{MaxPrice: "0.25", MaxTotal: "0.25"})
	if err != nil {
		t.Fatal(err)
	}
	got, err := b.Ask(t.Context(), request)
	if err != nil || got.Brain != "sold" || got.Price != "0.25" || got.Attestation.Members != 2 {
		t.Fatalf("%+v, %v", got, err)
	}
	if _, err := b.Ask(t.Context(), request); !errors.Is(err, client.ErrPrice) {
		t.Errorf("beyond the total: %v", err)
	}
}

// leavesNoSecret searches the logs and the disks of all nodes for the model and for ciphertexts.
func (r *sealedRig) leavesNoSecret(t *testing.T) {
	random := r.brain.Model[len(r.brain.Model)-blind.KeyBytes:]
	search := func(where string, data []byte) {
		for name, secret := range map[string][]byte{
			"weights": r.brain.Model[:8], "the model's secret": random,
			"a weight in digits": []byte("3.14159"), "a ciphertext": []byte("CBCT\x01\x00"),
		} {
			if bytes.Contains(data, secret) {
				t.Errorf("%s has %s", where, name)
			}
		}
	}
	modules := 0
	for _, dir := range r.dirs {
		err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.Type().IsRegular() {
				var data []byte
				data, err = os.ReadFile(path)
				search(path, data)
				modules += count(bytes.Contains(data, r.brain.Module))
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
	r.mu.Lock()
	defer r.mu.Unlock()
	search("the log", r.log.Bytes())
	if modules == 0 || r.log.Len() == 0 {
		t.Errorf("the search found the public module %d times, and %d bytes of log", modules, r.log.Len())
	}
}

func (r *sealedRig) absentMember(t *testing.T) {
	r.cluster.Stop(1)
	r.cluster.Leader(2)
	u := r.asker(t)
	if code := notAsked(t, u.open(t, "risk"), "member_absent"); code != client.ProblemOneNode {
		t.Errorf("the problem is %s", code)
	}
	if n := u.wire.count(runProcedure); n != 0 {
		t.Errorf("%d questions were spent", n)
	}
	r.askOneNode(t, u, "risk")
}

func (*sealedRig) askOneNode(t *testing.T, u *user, name string) {
	t.Helper()
	b, err := u.Open(t.Context(), name, client.OpenOptions{OneNode: true})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := b.Ask(t.Context(), []byte(`{"x": 1}`)); err != nil || got.Attestation.Members != 1 {
		t.Errorf("%+v, %v", got, err)
	}
}
