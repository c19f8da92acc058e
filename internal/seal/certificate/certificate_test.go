package certificate

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

var smallKeys = sync.OnceValue(func() []byte {
	return must(smallCircuit().Setup(context.Background()))
})

func noProgress(int, int) {}

// An exchange has both parties of a request for one row.
type exchange struct {
	buyer, author *identity.Key
	model         *Model
	subject       *Subject
	header        Header
}

// newExchange commits to a model with the given pages for each output. Output k has the score
// (k+1)/8 for each page, if the key is above 9.
func newExchange(tb testing.TB, pages ...int) *exchange {
	tb.Helper()
	e := &exchange{
		buyer: must(identity.GenerateKey(rand.Reader)), author: must(identity.GenerateKey(rand.Reader)),
		model: &Model{seed: []byte(rand.Text())},
	}
	for k, n := range pages {
		stump := &forest.Tree{
			Set: forest.Set{9}, No: leaf(-1), Yes: leaf(int64(k+1) << forest.Frac / 8 / 64),
		}
		e.model.addOutput(newProgram(slices.Repeat([]*forest.Tree{stump}, n*pageSteps), 0).paginate())
	}
	brain := blindtest.New(tb, blindtest.WithForest(tb), func(b *blindtest.Brain) {
		b.Commitment, b.Face, b.LongFace = e.model.Commitment(), nil, nil
		for range pages[1:] {
			declared, planned := b.Manifest.Outputs[0], b.BlockFace.Outputs[0]
			declared.Name, planned.Name = "z", "z"
			b.Manifest.Outputs = append(b.Manifest.Outputs, declared)
			b.BlockFace.Outputs = append(b.BlockFace.Outputs, planned)
		}
	})
	e.subject = must(NewSubject(brain.Module))
	e.header = Header{Author: e.author.Address(), Module: abi.SumDigest(brain.Module), TableRows: 20}
	return e
}

func (e *exchange) prover(keys []byte, row ...uint64) (*Prover, error) {
	h := e.header
	h.Circuit = smallCircuit().Digest
	r, err := NewRequest(h, []Row{{17, row}}, keys, e.buyer)
	if err != nil {
		return nil, err
	}
	return NewProver(e.subject, e.model, r)
}

func verify(ctx context.Context, file []byte) error {
	c, err := Parse(file)
	if err != nil {
		return err
	}
	return c.Verify(ctx, noProgress)
}

func TestVerifier(t *testing.T) {
	slowtest.Heavy(t)
	e := newExchange(t, 2, 1)
	p := must(e.prover(smallKeys(), 10))
	file := must(p.Prove(t.Context(), e.author, noProgress))
	if c := must(Parse(file)); verify(t.Context(), file) != nil ||
		math.Abs(c.Score(0, 0)-0.25) > e.subject.Step()/2 || c.Score(0, 1) != c.Score(0, 0) {
		t.Fatalf("got %v and the scores %v", verify(t.Context(), file), c.scores)
	}
	other := newExchange(t, 2, 1)
	request := func(h Header, key uint64) *Request {
		return must(NewRequest(h, []Row{{17, []uint64{key}}}, smallKeys(), e.buyer))
	}
	// forge replaces the last proof with a valid one for a witness that was changed.
	forge := func(c *Certificate, change func(*relation)) {
		w := p.witness(2)
		if change(w); !p.prove(2, w) {
			t.Fatal("the forged witness is invalid")
		}
		c.proofs[2].Proof = p.cert.proofs[2].Proof
	}
	for name, change := range map[string]func(*Certificate){
		"score one step higher": func(c *Certificate) { c.scores[0]++ },
		"score one step lower":  func(c *Certificate) { c.scores[1]-- },
		"overflowing score":     func(c *Certificate) { c.scores[0] += 1 << 62 },
		"missing proof":         func(c *Certificate) { c.proofs = c.proofs[:2] },
		"further proof":         func(c *Certificate) { c.proofs = append(c.proofs, c.proofs[2]) },
		"repeated proof":        func(c *Certificate) { c.proofs[1] = c.proofs[0] },
		"reordered proofs":      func(c *Certificate) { slices.Reverse(c.proofs[:2]) },
		"another link":          func(c *Certificate) { c.proofs[0].link.SetOne() },
		"another row":           func(c *Certificate) { c.Request = request(e.header, 11) },
		"missing page": func(c *Certificate) {
			c.digests[0], c.proofs = c.digests[1], []proof{c.proofs[2], c.proofs[2]}
		},
		"another class": func(c *Certificate) {
			slices.Reverse(c.digests)
			c.proofs = append(c.proofs[2:], c.proofs[:2]...)
		},
		"another module": func(c *Certificate) {
			other.header.Author = e.header.Author
			c.Request = request(other.header, 10)
		},
		"unsigned key": func(c *Certificate) {
			unsigned := c.Request.signed[:len(c.Request.signed)-identity.SignatureBytes]
			c.Request.signed = appendSignature(bytes.Clone(unsigned), e.author)
		},
		"nonzero first sum": func(c *Certificate) {
			forge(c, func(w *relation) {
				before, after := link{positions: []position{{0, 1}}}, p.links[2]
				after.positions = []position{{after.positions[0].slot, after.positions[0].sum + 1}}
				c.proofs[2].link = after.digest()
				w.Positions[1], w.Before, w.After = 1, before.digest(), after.digest()
			})
		},
	} {
		c := must(Parse(file))
		if change(c); !errors.Is(verify(t.Context(), c.encode(e.author)), ErrInvalid) {
			t.Errorf("%s: not refused", name)
		}
	}
	if err := verify(t.Context(), must(Parse(file)).encode(e.buyer)); !errors.Is(err, ErrInvalid) {
		t.Errorf("without the author's signature: got %v", err)
	}
}

// TestStoredCertificate verifies a certificate of format 1 from [TestVerifier].
func TestStoredCertificate(t *testing.T) {
	c := must(Parse(must(os.ReadFile("testdata/1.certificate"))))
	if err := c.Verify(t.Context(), noProgress); err != nil || math.Abs(c.Score(0, 1)-0.25) > 2e-5 {
		t.Errorf("got %v and the scores %v", err, c.scores)
	}
}

func TestCertificatesShareNothing(t *testing.T) {
	slowtest.Heavy(t)
	e := newExchange(t, 1)
	p, seen := must(e.prover(smallKeys(), 3)), make(map[string]bool)
	for range 2 {
		made := must(Parse(must(p.Prove(t.Context(), e.author, noProgress)))).proofs[0]
		seen[made.link.String()] = true
		for _, point := range made.points() {
			seen[string(point.Marshal())] = true
		}
	}
	if len(seen) != 12 {
		t.Errorf("only %d of 12 links and points differ", len(seen))
	}
}

// TestCraftedKeys changes a key so that a proof would depend on the model.
func TestCraftedKeys(t *testing.T) {
	slowtest.Heavy(t)
	e := newExchange(t, 1)
	honest := must(e.prover(smallKeys(), 10))
	var pk groth16.ProvingKey
	var vk groth16.VerifyingKey
	g := honest.key.G1.Alpha
	shift := func(list *[]bn254.G1Affine, i int) {
		*list = slices.Clone(*list)
		(*list)[i].Add(&(*list)[i], &g)
	}
	const exposes, fails, invalid = "would not hide", "honest setup", "a point is invalid"
	for name, tt := range map[string]struct {
		want   string
		change func()
	}{
		"wire in C":                      {fails, func() { shift(&pk.G1.K, 1) }},
		"node in the proof of knowledge": {fails, func() { shift(&pk.CommitmentKeys[0].BasisExpSigma, 1) }},
		"unchecked proof of knowledge": {exposes, func() {
			shift(&pk.CommitmentKeys[0].BasisExpSigma, 1)
			vk.CommitmentKeys[0].G.SetInfinity()
			vk.CommitmentKeys[0].GSigmaNeg.SetInfinity()
		}},
		"unmasked commitment": {exposes, func() {
			basis := &pk.CommitmentKeys[0].Basis
			*basis = append(slices.Clone((*basis)[:len(*basis)-1]), bn254.G1Affine{})
		}},
		"unmasked A": {exposes, func() { pk.G1.Delta.SetInfinity() }},
		"unchecked C": {exposes, func() {
			pk.G2.B, vk.G2 = make([]bn254.G2Affine, len(pk.G2.B)), groth16.VerifyingKey{}.G2
		}},
		"outside the curve":    {invalid, func() { pk.G1.Beta.X.SetOne() }},
		"outside the subgroup": {invalid, func() { vk.G2.Delta = bn254.MapToCurve2(&vk.G2.Delta.X) }},
		"too short":            {"truncated", func() { pk.G2.B = pk.G2.B[1:] }},
		"too long":             {"too long", func() { pk.G2.B = append(slices.Clip(pk.G2.B), pk.G2.Beta) }},
	} {
		pk, vk = *honest.key, *honest.cert.Request.vk
		pk.CommitmentKeys = slices.Clone(pk.CommitmentKeys)
		vk.CommitmentKeys = slices.Clone(vk.CommitmentKeys)
		tt.change()
		var file []byte
		p, err := e.prover(append(verifyingPoints(&vk), provingPoints(&pk)...).append(nil), 10)
		if err == nil {
			file, err = p.Prove(t.Context(), e.author, noProgress)
		}
		if file != nil || err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %d bytes and %v, want %q", name, len(file), err, tt.want)
		}
	}
}

// zeroKeys returns a verifying key of zeros, which needs no setup.
func zeroKeys() []byte {
	return verifyingPoints(readVerifyingKey(new(decoder), sizeFor(1, 1))).append(nil)
}

func TestInvalidRequests(t *testing.T) {
	e := newExchange(t, 1)
	for want, rows := range map[string][]Row{
		"cannot encode":   {{1, []uint64{64}}},
		"another module":  {{1, []uint64{1, 1}}},
		"not in order":    {{2, []uint64{1}}, {2, []uint64{1}}},
		"out of range":    {{21, []uint64{1}}},
		"another circuit": {{20, []uint64{63}}},
	} {
		r, err := NewRequest(e.header, rows, zeroKeys(), e.buyer)
		if err == nil {
			_, err = NewProver(e.subject, e.model, r)
		}
		if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	r := must(NewRequest(e.header, []Row{{1, []uint64{1}}}, zeroKeys(), e.buyer))
	if _, err := ParseRequest(append(r.Encode(), 0)); !errors.Is(err, ErrInvalid) {
		t.Errorf("a key that the requester did not sign: got %v", err)
	}
}

func TestFailureEndsNoProof(t *testing.T) {
	c, called := &Certificate{proofs: make([]proof, 100)}, make([]bool, 100)
	ok := c.all(t.Context(), func(i int) bool {
		called[i] = true
		return i > 0
	}, noProgress)
	if ok || slices.Contains(called, false) {
		t.Errorf("got %t after the calls %v", ok, called)
	}
}

// overwrite returns the first n bytes of a file, with a patch at an offset.
func overwrite(file, patch []byte, at, n uint) []byte {
	file = bytes.Clone(file)
	copy(file[at%uint(len(file)):], patch)
	return file[:min(n, uint(len(file)))]
}

// The fuzz tests sign their files, as a dishonest party would.

func FuzzRequest(f *testing.F) {
	e := newExchange(f, 1)
	valid := must(NewRequest(e.header, []Row{{1, []uint64{1}}}, zeroKeys(), e.buyer)).signed
	valid = valid[:len(valid)-identity.SignatureBytes]
	for at := uint(0); at < 200; at += 3 {
		f.Add([]byte{0xff}, at, uint(len(valid))>>(at%2*6))
	}
	f.Fuzz(func(t *testing.T, patch []byte, at, n uint) {
		file := appendSignature(overwrite(valid, patch, at, n), e.buyer)
		if r, err := ParseRequest(file); err == nil && !bytes.Equal(r.Encode(), file) {
			t.Error("the request has another encoding")
		}
	})
}

func FuzzCertificate(f *testing.F) {
	e := newExchange(f, 1)
	c := &Certificate{
		Request: must(NewRequest(e.header, []Row{{1, []uint64{1}}}, zeroKeys(), e.buyer)),
		Subject: e.subject, digests: e.model.digests, scores: []int64{0},
		proofs: []proof{{Proof: groth16.Proof{Commitments: make([]bn254.G1Affine, 1)}}},
	}
	valid := c.encode(e.author)
	must(Parse(valid))
	valid = valid[:len(valid)-identity.SignatureBytes]
	for back := 1; back < 480; back += 7 {
		f.Add([]byte{0x40}, uint(len(valid)-back), uint(len(valid)-back%2*back))
	}
	f.Fuzz(func(t *testing.T, patch []byte, at, n uint) {
		file := appendSignature(overwrite(valid, patch, at, n), e.author)
		if c, err := Parse(file); err == nil {
			if _ = c.Verify(t.Context(), noProgress); !bytes.Equal(c.encode(e.author), file) {
				t.Error("the certificate has another encoding")
			}
		}
	})
}
