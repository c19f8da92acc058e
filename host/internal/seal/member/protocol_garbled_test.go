package member

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"math"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// These weights of [blindtest.WithGarbled] give answers of kilobytes, megabytes and two parts.
const smallAnswer, largeAnswer, twoParts = 2, 6, 7

// garbledQuota is the quota that each member of a garbledWorld has for alice, and for all others.
const garbledQuota = 50_000

// garbledBrains caches Brains by their weight, because their faces are slow to compute.
var garbledBrains = map[int]*blindtest.Brain{}

// garbledWorld is a brainWorld with a sealed forest.
type garbledWorld struct {
	*brainWorld

	trees *blindtest.Brain
	face  *garble.Face
	seal  *seal.Signed
}

func newGarbledWorld(t *testing.T, weight int) *garbledWorld {
	t.Helper()
	if garbledBrains[weight] == nil {
		garbledBrains[weight] = blindtest.New(t, blindtest.WithGarbled(t, weight))
	}

	w := &garbledWorld{brainWorld: newBrainWorld(t), trees: garbledBrains[weight]}
	w.face = must(face.Read(w.trees.Module)).Garbled
	w.reseal(w.trees)
	return w
}

// reseal replaces the seal with one of a Brain.
func (w *garbledWorld) reseal(b *blindtest.Brain) {
	w.seal = w.publish("trees", allow(2*garbledQuota), func(r *seal.Record, c *seal.Contents) {
		r.Kind = seal.Brain
		r.Subject = abi.Digest(w.blobs.put(b.Module))
		c.Secret = b.Model
		c.Quotas.Anybody = 2 * garbledQuota
	})
}

// variant returns a changed copy of the world's Brain.
func (w *garbledWorld) variant(change func(*blindtest.Brain)) *blindtest.Brain {
	return blindtest.New(w.t, func(b *blindtest.Brain) {
		*b = *w.trees
		b.Model = bytes.Clone(b.Model)
		b.Garbled = new(*b.Garbled)
		b.Face = new(*b.Face)
		b.Manifest = must(abi.ModuleManifest(b.Module))
	}, change)
}

// setMemory gives the first member a new runner.
func (w *garbledWorld) setMemory(bytes int64) {
	m := w.members[0]
	cfg := m.runner.RunConfig
	cfg.MemoryBytes = bytes
	cfg.DiskRoom = func(int64) error { return nil }
	m.runner = newRunner(cfg, w.now, m.cfg.Log)
}

// hide returns a new request to the first member, with a row for each key.
func (w *garbledWorld) hide(keys ...uint64) (*cerberusv1.RunRequest, []*garble.Row) {
	var rows []*garble.Row
	var data []byte
	for _, key := range keys {
		row := w.face.Hide([]uint64{key}, abi.SumDigest([]byte(rand.Text())))
		rows = append(rows, row)
		data = append(data, row.Question()...)
	}

	return &cerberusv1.RunRequest{
		Call: callOf(w.members[0], w.seal), Garbled: garble.Version, Rows: uint32(len(keys)),
		Inputs: enclose(data),
	}, rows
}

func enclose(data []byte) []*cerberusv1.NamedBlob {
	digest := abi.SumDigest(data)
	return []*cerberusv1.NamedBlob{
		{Name: garble.InputName, Digest: digest[:], Bytes: int64(len(data)), Data: data},
	}
}

// score opens the answer to a row, and compares it with the forest's score for a key.
func (w *garbledWorld) score(row *garble.Row, key uint64, answer []byte) float64 {
	w.t.Helper()
	want := math.Ldexp(float64(forest.Score(blindtest.Forest().Trees, []uint64{key}, 0)), -forest.Frac)
	scores, intact := must(row.Evaluate(answer)).Run()
	if !intact || len(scores) != 1 || math.Abs(scores[0]-want) > w.face.ErrorBound() {
		w.t.Errorf("key %d: got %v (intact: %t), want %v", key, scores, intact, want)
	}
	return scores[0]
}

// cosign has the second member sign the first one's response, and checks both signatures.
func (w *garbledWorld) cosign(req *cerberusv1.RunRequest, first *cerberusv1.RunResponse) {
	w.t.Helper()
	req = proto.CloneOf(req)
	req.SignatureOnly = true
	req.Nonce = first.GetNonce()
	second := must(w.run(1, w.seal, req))
	if len(second.GetAnswer()) > 0 {
		w.t.Error("the second member returned the answer")
	}

	question := garble.QuestionDigest(req.GetInputs()[0].GetData())
	statement := garble.Statement(w.seal.Digest(), question, abi.SumDigest(first.GetAnswer()))
	for i, resp := range []*cerberusv1.RunResponse{first, second} {
		signer, err := identity.Recover(statement, identity.Signature(resp.GetSignature()))
		if err != nil || signer != w.members[i].cfg.Key.Address() {
			w.t.Errorf("member %d did not sign the answer: %v", i, err)
		}
	}
}

// offer returns the first member's response to GetQuota.
func (w *garbledWorld) offer() *cerberusv1.GetQuotaResponse {
	m := w.members[0]
	req := &cerberusv1.GetQuotaRequest{Call: callOf(m, w.seal)}
	return must(m.GetQuota(w.as(w.t.Context(), alice()), req))
}

// expectRefusal checks that the first member refuses a request, and keeps no count or memory.
func (w *garbledWorld) expectRefusal(name string, req *cerberusv1.RunRequest, want api.Reason) {
	w.t.Helper()
	before := w.members[0].Stats()
	if _, err := w.run(0, w.seal, req); reasonOf(err) != want {
		w.t.Errorf("%s: got %v, want %s", name, err, want)
	}

	after := w.members[0].Stats()
	if after.Questions != before.Questions || after.GarbledReserved != before.GarbledReserved {
		w.t.Errorf("%s: the figures changed from %+v to %+v", name, before, after)
	}
}

func TestGarbledRowsAreCountedAndSigned(t *testing.T) {
	w := newGarbledWorld(t, smallAnswer)
	var keys []uint64
	for key := range uint64(64) {
		keys = append(keys, key)
	}

	req, rows := w.hide(keys...)
	resp := must(w.run(0, w.seal, req))
	size := w.face.AnswerBytes()
	for i, row := range rows {
		w.score(row, keys[i], resp.GetAnswer()[i*size:][:size])
	}
	w.cosign(req, resp)
	if must(parseQuery(req)).info().bulk {
		t.Error("the call is remembered like a block")
	}

	// One other row makes another question.
	_, other := w.hide(0)
	data := req.GetInputs()[0].GetData()
	req.Inputs = enclose(slices.Concat(data[:63*w.face.QuestionBytes()], other[0].Question()))
	must(w.run(0, w.seal, req))
	w.expectLeft(w.members[0], w.seal, alice(), garbledQuota-128)
}

func TestGarbledRepetitionHasNewNonceAndSameScore(t *testing.T) {
	w := newGarbledWorld(t, smallAnswer)
	req, rows := w.hide(5)
	nonces := map[string]bool{}
	scores := map[float64]bool{}

	for range 1 + RepeatsMax {
		resp := must(w.run(0, w.seal, req))
		nonces[string(resp.GetNonce())] = true
		scores[w.score(rows[0], 5, resp.GetAnswer())] = true
		w.cosign(req, resp)

		w.members[0].cfg.Run = w.members[0].runner.RunConfig
		w.members[0] = w.kill(w.members[0])
	}

	if len(nonces) != 1+RepeatsMax || len(scores) != 1 {
		t.Errorf("got %d nonces, and the scores %v", len(nonces), scores)
	}
	w.expectLeft(w.members[0], w.seal, alice(), garbledQuota-1)
	w.expectRefusal("one more answer", req, api.RepeatLimit)
	if stats := w.members[1].Stats(); stats.Signatures != 1 || stats.GarbledReserved != 0 {
		t.Errorf("the second member has %+v", stats)
	}

	req.SignatureOnly = true
	req.Nonce = make([]byte, len(garble.Nonce{}))
	if _, err := w.run(1, w.seal, req); reasonOf(err) != api.RepeatLimit {
		t.Errorf("one more signature: got %v", err)
	}
}

func TestGarbledNonceIsRefusedWithAnswers(t *testing.T) {
	w := newGarbledWorld(t, twoParts)
	w.setMemory(8e9)
	req, _ := w.hide(5)
	nonce := must(w.run(0, w.seal, req)).GetNonce()
	refuse := func(name string, req *cerberusv1.RunRequest) {
		req = proto.CloneOf(req)
		req.Nonce = nonce
		w.expectRefusal(name, req, api.InvalidArgument)
	}

	refuse("the first part again", req)
	req.Part = 1
	refuse("a later part", req)
	must(w.run(0, w.seal, req))
	refuse("a repetition", req)

	req, _ = w.hide(5)
	refuse("a new question to a free seal", req)
	w.listings["trees"] = Listing{Record: w.seal.Text(), Brain: 1, Price: 1}
	refuse("a seal with a price", req)

	w.reseal(w.brain)
	req = w.question()
	refuse("a CKKS row", req)
	req.SignatureOnly = true
	refuse("a CKKS signature", req)
}

func TestMalformedGarbledCalls(t *testing.T) {
	type request = cerberusv1.RunRequest
	w := newGarbledWorld(t, smallAnswer)
	offCurve := make([]byte, w.face.QuestionBytes())
	offCurve[0] = 2

	for name, c := range map[string]struct {
		change func(*request)
		want   api.Reason
	}{
		"version":    {func(r *request) { r.Garbled++ }, api.InvalidArgument},
		"key set":    {func(r *request) { r.KeySet = w.keySet }, api.InvalidArgument},
		"zero":       {func(r *request) { r.Zero = []byte{0} }, api.InvalidArgument},
		"long block": {func(r *request) { r.LongBlock = true }, api.InvalidArgument},
		"no nonce":   {func(r *request) { r.SignatureOnly = true }, api.InvalidArgument},
		"no rows":    {func(r *request) { r.Rows = 0 }, api.InvalidArgument},
		"many rows":  {func(r *request) { r.Rows = 16384 }, api.InvalidArgument},
		"unpaid row": {func(r *request) { r.Rows = 1 }, api.InputMismatch},
		"no input":   {func(r *request) { r.Inputs = nil }, api.InvalidArgument},
		"two inputs": {func(r *request) { r.Inputs = slices.Repeat(r.GetInputs(), 2) }, api.InputMismatch},
		"name":       {func(r *request) { r.Inputs[0].Name = "x" }, api.InputMismatch},
		"upload":     {func(r *request) { r.Inputs[0].Data = nil }, api.InputMismatch},
		"digest":     {func(r *request) { r.Inputs[0].Digest[0]++ }, api.DigestMismatch},
		"point":      {func(r *request) { r.Inputs = enclose(bytes.Repeat(offCurve, 2)) }, api.InputMismatch},
	} {
		req, _ := w.hide(1, 2)
		c.change(req)
		w.expectRefusal(name, req, c.want)
	}
}

func TestGarbledModuleMustConsentAndMatch(t *testing.T) {
	type brain = blindtest.Brain
	w := newGarbledWorld(t, smallAnswer)
	w.setMemory(8e9)

	for name, c := range map[string]struct {
		change  func(*brain)
		refusal string
		want    api.Reason
	}{
		"no consent":       {func(b *brain) { b.Garbled = nil }, "", api.InvalidArgument},
		"another version":  {func(b *brain) { b.Garbled.Version++ }, "", api.InvalidArgument},
		"impossible sizes": {func(b *brain) { b.Garbled.Wires = 1 << 30 }, "", api.SealedBrainFailed},
		"other sizes":      {func(b *brain) { b.Garbled.Nodes *= 2 }, refusalSizes, api.SealedBrainFailed},
		"another model":    {func(b *brain) { b.Model[len(b.Model)-1]++ }, refusalFailed, api.SealedBrainFailed},
		"invalid trees":    {func(b *brain) { setTable(b, []int64{7654321}) }, refusalFailed, api.SealedBrainFailed},
	} {
		w.reseal(w.variant(c.change))
		if offer := w.offer(); offer.GetGarbled() != 0 || offer.GetGarbledRefusal() != c.refusal {
			t.Errorf("%s: the offer is %v", name, offer)
		}

		req, _ := w.hide(5)
		w.expectRefusal(name, req, c.want)
		req.SignatureOnly = true
		req.Nonce = make([]byte, len(garble.Nonce{}))
		w.expectRefusal(name, req, c.want)
	}

	for line := range strings.Lines(w.log.String()) {
		if !strings.Contains(line, `cause="the module`) || strings.Contains(line, "7654321") {
			t.Errorf("the log quotes an error: %s", line)
		}
	}
}

func littleEndian(words []int64) []byte {
	return must(binary.Append(nil, binary.LittleEndian, words))
}

// setTable replaces the trees of a Brain.
func setTable(b *blindtest.Brain, table []int64) {
	b.Model = slices.Concat(littleEndian(table), b.Model[len(b.Model)-abi.SealedRandomBytes:])
	b.Manifest.Model.Digest = abi.SumDigest(b.Model)
	b.Manifest.Model.Bytes = int64(len(b.Model))
	b.Manifest.Model.Tensors[0].Shape = []int{len(table)}
}

// The leaves get a second score, which the module does not output.
func TestOnlyOutputsAreGarbled(t *testing.T) {
	w := newGarbledWorld(t, smallAnswer)
	trees := blindtest.Forest().Trees
	for _, tree := range trees {
		for node := range tree.All {
			if node.IsLeaf() {
				node.Values = append(node.Values, 1<<(forest.Frac-3))
			}
		}
	}

	b := w.variant(func(b *blindtest.Brain) { setTable(b, forest.Table(trees)) })
	shape := *b.Face.Forest
	oneScore := littleEndian(shape.Encode())
	shape.Scores = 2
	b.Module = bytes.Replace(b.Module, oneScore, littleEndian(shape.Encode()), 1)
	w.face = must(face.Read(b.Module)).Garbled
	w.reseal(b)

	req, rows := w.hide(5)
	w.score(rows[0], 5, must(w.run(0, w.seal, req)).GetAnswer())
}
