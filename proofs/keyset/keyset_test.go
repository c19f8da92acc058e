package keyset_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"math/big"
	"os"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
	"github.com/cerberus-host/cerberus/proofs/keyset"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

// size is the opening's: a polynomial of the test's ring takes two blocks.
const size = 16

func tinyParams(t testing.TB, specialBits int) *fhe.Params {
	t.Helper()
	set, err := rns.GeneratePrimes(rns.PrimeShape{
		LogN: 5, FirstBits: 46, ScaleBits: 40, SpecialBits: specialBits, QCount: 3, PCount: 2,
	})
	if err != nil {
		t.Fatal(err)
	}
	set.Name = "insecure-tiny"
	p, err := fhe.NewParams(set)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// scene is a key set with its commitments.
type scene struct {
	keys   *fhe.KeySet
	digest abi.Digest
	setup  opening.Prover
	made   *keyset.Commitments
}

func newScene(t testing.TB) *scene {
	t.Helper()
	return newSceneUpTo(t, 2)
}

// newSceneUpTo is newScene with keys that are made for the levels up to one, of three.
func newSceneUpTo(t testing.TB, level int) *scene {
	t.Helper()
	p := tinyParams(t, 50)
	s := &scene{}
	var err error
	s.keys, err = fhetest.UniformKeys(p, fhe.KeyNeed{
		Relin: true, Galois: slices.Sorted(slices.Values([]uint64{
			p.GaloisElement(1), p.GaloisElement(2),
		})),
	})
	if err != nil {
		t.Fatal(err)
	}
	s.keys = s.keys.UpTo(level)
	if s.digest, err = s.keys.Digest(); err != nil {
		t.Fatal(err)
	}
	if s.setup, err = opening.NewClear(size); err != nil {
		t.Fatal(err)
	}
	s.made, err = keyset.Commit(t.Context(), s.keys, s.digest, s.setup, keyset.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *scene) check(c *keyset.Commitments) (*keyset.Checked, error) {
	return c.Check(context.Background(), s.keys, s.digest, s.setup.Verifier())
}

// TestCommitments: honest commitments are those that a System asks for, whatever the number
// of workers was, and survive their encoding.
func TestCommitments(t *testing.T) {
	s := newScene(t)
	parsed, err := keyset.Parse(s.made.Encode())
	if err != nil {
		t.Fatal(err)
	}
	checked, err := s.check(parsed)
	if err != nil {
		t.Fatal(err)
	}
	if checked.KeySet() != s.digest || checked.Setup() != s.setup.Verifier().Digest() ||
		checked.Digest() != abi.SumDigest(s.made.Encode()) {
		t.Error("another identity than the one that was committed to")
	}
	pool := cores.New(3)
	defer pool.Close()
	var progress atomic.Int64
	shared, err := keyset.Commit(t.Context(), s.keys, s.digest, s.setup, keyset.Options{
		Cores: pool, OnProgress: func(int, int) { progress.Add(1) },
	})
	if err != nil || !bytes.Equal(shared.Encode(), s.made.Encode()) {
		t.Errorf("another encoding with three cores, error %v", err)
	}
	if want := keyset.Blocks(s.keys.Params, len(s.keys.Keys), size); int(progress.Load()) != want {
		t.Errorf("progress ends at %d of %d", progress.Load(), want)
	}
	restored, err := keyset.Restore(s.keys.Params, checked.Bytes())
	if err != nil || restored.Digest() != checked.Digest() {
		t.Errorf("restored %v", err)
	}
	s.compare(t, restored)
}

// TestCommitmentsForFewerLevels: commitments to keys that are made for fewer levels are those that
// a System of these levels asks for, and are refused for one of a higher level.
func TestCommitmentsForFewerLevels(t *testing.T) {
	for level := range 2 {
		s := newSceneUpTo(t, level)
		checked, err := s.check(s.made)
		if err != nil {
			t.Fatal(err)
		}
		restored, err := keyset.Restore(s.keys.Params, checked.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		if level == 1 {
			s.compare(t, restored)
			continue
		}
		for _, c := range []*keyset.Checked{checked, restored} {
			_, err = c.For(rotation(t, s.keys.Params), s.setup.Verifier())
			if !errors.Is(err, keyset.ErrKeys) {
				t.Errorf("a higher level: %v", err)
			}
		}
	}
}

// compare holds commitments against those of every single key polynomial of a System.
func (s *scene) compare(t *testing.T, checked *keyset.Checked) {
	t.Helper()
	system := rotation(t, s.keys.Params)
	points, err := checked.For(system, s.setup.Verifier())
	if err != nil {
		t.Fatal(err)
	}
	v := s.setup.Verifier()
	sh, err := protocol.NewShape(system, v.Size(), v.OpeningBytes())
	if err != nil {
		t.Fatal(err)
	}
	if len(points) == 0 || len(points) != len(sh.Keys) {
		t.Fatalf("%d commitments for %d polynomials", len(points), len(sh.Keys))
	}
	public := &identity.Publics{Params: s.keys.Params, Keys: s.keys}
	for i, poly := range sh.Keys {
		w, err := public.Coeffs(system, poly)
		if err != nil {
			t.Fatal(err)
		}
		for b := range sh.Blocks {
			want, err := s.setup.Commit(w[b*size : (b+1)*size])
			if err != nil {
				t.Fatal(err)
			}
			if !want.Equal(&points[i][b]) {
				t.Errorf("block %d of polynomial %d is another", b, i)
			}
		}
	}
}

// rotation is the System of one rotation, one level below the top.
func rotation(t *testing.T, p *fhe.Params) *identity.System {
	t.Helper()
	b := fhetest.NewPlanBuilder(p, abi.PackSlots)
	in := b.Input(p.MaxLevel()-1, fhetest.HalfBits(p))
	b.Output(b.Rotate(in, fhe.NoReg, p.GaloisElement(1)))
	s, err := identity.Build(b.Compiled().Plan, identity.Options{CommittedKeys: true})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// renamed is a setup that says that it is another.
type renamed struct{ opening.Prover }

func (r renamed) Verifier() opening.Verifier { return renamedVerifier{r.Prover.Verifier()} }

type renamedVerifier struct{ opening.Verifier }

func (renamedVerifier) Digest() abi.Digest { return abi.SumDigest([]byte("another setup")) }

// pointsAt is where the points of commitments to three keys begin.
const pointsAt = 4 + 2 + 64 + 12 + 3*8

// swap exchanges two points.
func swap(a, b int) func([]byte) {
	return func(d []byte) {
		x, y := d[pointsAt+a*64:][:64], d[pointsAt+b*64:][:64]
		z := bytes.Clone(x)
		copy(x, y)
		copy(y, z)
	}
}

// shift adds a multiple of the generator to a point.
func shift(t *testing.T, d []byte, at int, by fr.Element) {
	t.Helper()
	_, _, g, _ := bn254.Generators() //nolint:dogsled // in the affine form of G1 only
	g.ScalarMultiplication(&g, by.BigInt(new(big.Int)))
	var p bn254.G1Affine
	if _, err := p.SetBytes(d[pointsAt+at*64:][:64]); err != nil {
		t.Fatal(err)
	}
	raw := p.Add(&p, &g).RawBytes()
	copy(d[pointsAt+at*64:], raw[:])
}

// TestForgeKeyCommitments: commitments to other keys are refused, one point's change
// suffices, and so does a change of what they claim to be of.
func TestForgeKeyCommitments(t *testing.T) {
	s := newScene(t)
	honest := s.made.Encode()
	blocks := keyset.Blocks(s.keys.Params, 3, size)
	tau, _ := keyset.Challenges(s.made, s.keys.Params)
	one := fr.One()
	for name, change := range map[string]func([]byte){
		"two points of one polynomial": swap(0, 1),
		"points of two keys":           swap(0, blocks-1),
		"another point":                func(d []byte) { shift(t, d, 0, one) },
		// The honest opening would do, if the challenges did not follow the points.
		"points that cancel": func(d []byte) {
			shift(t, d, 0, tau)
			shift(t, d, 1, *new(fr.Element).Neg(&one))
		},
		"infinity":          func(d []byte) { clear(d[pointsAt:][:64]) },
		"another opening":   func(d []byte) { d[len(d)-1] ^= 1 },
		"another key set":   func(d []byte) { d[6] ^= 1 },
		"another setup":     func(d []byte) { d[6+32] ^= 1 },
		"another key's":     func(d []byte) { d[pointsAt-8] ^= 4 },
		"another blocksize": func(d []byte) { d[6+64] = size / 2 },
		"a point less": func(d []byte) {
			d[6+72]--
			rest := d[pointsAt+(blocks-1)*64:]
			binary.LittleEndian.PutUint32(rest, uint32(len(rest)-4))
		},
	} {
		data := bytes.Clone(honest)
		change(data)
		c, err := keyset.Parse(data)
		if err == nil {
			_, err = s.check(c)
		}
		if !errors.Is(err, keyset.ErrKeys) {
			t.Errorf("%s: error %v", name, err)
		}
	}
}

// TestForgeNames: whole commitments, with an opening of their own, that say that they are of
// another key set, setup or key; and such to keys that are a little different.
func TestForgeNames(t *testing.T) {
	s := newScene(t)
	named, err := keyset.Commit(t.Context(), s.keys, abi.SumDigest([]byte("other")), s.setup,
		keyset.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.check(named); !errors.Is(err, keyset.ErrKeys) {
		t.Errorf("another key set from the start: error %v", err)
	}
	// Kept, they would pass for checked under the other setup, whose basis is another.
	if named, err = keyset.Commit(t.Context(), s.keys, s.digest, renamed{s.setup},
		keyset.Options{}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.check(named); !errors.Is(err, keyset.ErrKeys) {
		t.Errorf("another setup from the start: error %v", err)
	}
	relabelled, err := keyset.Relabel(t.Context(), s.made, s.keys, s.setup, []uint64{0, 5, 7})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.check(relabelled); !errors.Is(err, keyset.ErrKeys) {
		t.Errorf("other names for the keys: error %v", err)
	}
	// A key that differs in one coefficient, under the same digest.
	s.keys.Keys[1].B[0].Limbs[0][7] ^= 1
	if _, err := s.check(s.made); !errors.Is(err, keyset.ErrKeys) {
		t.Errorf("another coefficient: error %v", err)
	}
	s.keys.Keys[1].B[0].Limbs[0][7] ^= 1
	s.keys.Seed[0] ^= 1
	if _, err := s.check(s.made); !errors.Is(err, keyset.ErrKeys) {
		t.Errorf("another seed: error %v", err)
	}
}

// TestChallenges: those of key commitments follow every item that proofs/DESIGN.md lists.
func TestChallenges(t *testing.T) {
	s := newScene(t)
	tau, gamma := keyset.Challenges(s.made, s.keys.Params)
	data := s.made.Encode()
	h := protocol.NewTranscript("cerberus/key-set-commitments/v1")
	h.Append("version", []byte(protocol.Version))
	h.Append("params", []byte(s.keys.Params.Name()))
	h.Append("commitments", data[:pointsAt])
	h.Append("points", data[pointsAt:][:64*keyset.Blocks(s.keys.Params, 3, size)])
	if h.Scalar("tau") != tau || h.Scalar("gamma") != gamma {
		t.Error("other challenges than those of the documented transcript")
	}
}

// TestRefuseKeyCommitments: what cannot be committed to or asked for.
func TestRefuseKeyCommitments(t *testing.T) {
	s := newScene(t)
	commit := func(ctx context.Context, keys *fhe.KeySet) error {
		_, err := keyset.Commit(ctx, keys, s.digest, s.setup, keyset.Options{})
		return err
	}
	if err := commit(t.Context(), nil); !errors.Is(err, keyset.ErrKeys) {
		t.Errorf("no keys: %v", err)
	}
	ended, stop := context.WithCancel(t.Context())
	stop()
	if err := commit(ended, s.keys); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
	if _, err := s.made.Check(ended, s.keys, s.digest, s.setup.Verifier()); !errors.Is(err,
		context.Canceled) {
		t.Errorf("cancelled check: %v", err)
	}
	checked, err := s.check(s.made)
	if err != nil {
		t.Fatal(err)
	}
	other, err := opening.NewClear(2 * size)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := checked.For(rotation(t, s.keys.Params), other); !errors.Is(err, keyset.ErrKeys) {
		t.Errorf("another setup: %v", err)
	}
	primes := rotation(t, tinyParams(t, 49))
	if _, err := checked.For(primes, s.setup.Verifier()); !errors.Is(err, keyset.ErrKeys) {
		t.Errorf("other primes: %v", err)
	}
	b := fhetest.NewPlanBuilder(s.keys.Params, abi.PackSlots)
	b.Output(b.Rotate(b.Input(1, 30), fhe.NoReg, s.keys.Params.GaloisElement(3)))
	lacking, err := identity.Build(b.Compiled().Plan, identity.Options{CommittedKeys: true})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := checked.For(lacking, s.setup.Verifier()); !errors.Is(err, keyset.ErrKeys) {
		t.Errorf("a key that is not there: %v", err)
	}
	s.keys.Keys[0].B[0].Limbs[0][0] = s.keys.Params.ModuliQP()[0]
	if err := commit(t.Context(), s.keys); !errors.Is(err, keyset.ErrKeys) {
		t.Errorf("a residue that is not reduced: %v", err)
	}
}

// TestGolden: commitments that exist stay readable and valid. Statements name them by their digest,
// so the same keys and setup must give the same bytes for ever.
func TestGolden(t *testing.T) {
	const path = "testdata/formats/v1/commitments.cksc"
	s := newScene(t)
	if goldentest.Missing(path) {
		if err := os.WriteFile(path, s.made.Encode(), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	stored, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(stored, s.made.Encode()) {
		t.Error("the commitments have changed: give them a new version")
	}
	c, err := keyset.Parse(stored)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.check(c); err != nil {
		t.Error(err)
	}
}

// FuzzParse: what is read is what would be written.
func FuzzParse(f *testing.F) {
	honest := newScene(f).made.Encode()
	f.Add(honest)
	f.Add(honest[:len(honest)-1])
	f.Add(append(bytes.Clone(honest), 0))
	f.Add([]byte("CKSC"))
	for _, version := range []byte{0, byte(identity.Versions()[0]) + 1} {
		f.Add(slices.Concat(honest[:4], []byte{version}, honest[5:]))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		c, err := keyset.Parse(data)
		if err != nil {
			if !errors.Is(err, keyset.ErrFormat) {
				t.Fatal(err)
			}
			return
		}
		if !bytes.Equal(c.Encode(), data) {
			t.Fatal("two encodings of the same commitments")
		}
	})
}

// TestFormat: every prefix and every changed count is refused.
func TestFormat(t *testing.T) {
	honest := newScene(t).made.Encode()
	for n := range honest {
		if _, err := keyset.Parse(honest[:n]); !errors.Is(err, keyset.ErrFormat) {
			t.Fatalf("%d bytes: %v", n, err)
		}
	}
	const elements, points = 6 + 68, 6 + 72
	const first = points + 4 + 3*8
	for name, change := range map[string]struct {
		at int
		by byte
	}{
		"magic": {0, 1}, "version 0": {4, 1},
		"an unknown version": {4, 1 ^ byte(identity.Versions()[0]+1)}, "size of 0": {6 + 64, size}, "size": {6 + 64 + 3, 1},
		"elements": {elements, 0x80}, "elements beyond": {elements + 3, 0x80},
		"points": {points, 0x80}, "points beyond": {points + 3, 0x80},
		"a compressed point": {first, 0x80}, "a point off the curve": {first + 63, 1},
		"the opening's length": {len(honest) - 32*size - 1, 1},
	} {
		data := bytes.Clone(honest)
		data[change.at] ^= change.by
		if _, err := keyset.Parse(data); !errors.Is(err, keyset.ErrFormat) {
			t.Errorf("%s: %v", name, err)
		}
	}
	unknown := bytes.Clone(honest)
	unknown[4] = byte(identity.Versions()[0] + 1)
	if _, err := keyset.Parse(unknown); !errors.Is(err, identity.ErrVersion) {
		t.Errorf("of the next release: %v", err)
	}
	if _, err := keyset.Parse(append(bytes.Clone(honest), 0)); !errors.Is(err, keyset.ErrFormat) {
		t.Errorf("a byte behind the end: %v", err)
	}
}
