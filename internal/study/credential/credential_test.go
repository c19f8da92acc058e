package credential

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/big"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/fft"
	"github.com/consensys/gnark-crypto/ecc/bn254/kzg"
	"github.com/consensys/gnark/frontend"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// secretOf returns the secret of member i, who is i years old.
func secretOf(i int) Secret { return Secret{byte(i), byte(i >> 8)} }

func adults() Ranges {
	return Ranges{{18, 299}, {392, 392}, {0, math.MaxUint32}, {0, math.MaxUint32}}
}

func poll() abi.Digest { return abi.SumDigest([]byte("poll")) }

// The list has more members than one subtree.
var (
	testFile = sync.OnceValue(func() []byte {
		members := make([]Member, 301)
		for i := range members {
			members[i] = Member{Key: secretOf(i).Key(), Values: [Attributes]uint32{uint32(i), 392}}
		}
		return must(NewList(abi.Address{7}, []string{"age", "branch"}, members,
			strings.NewReader(strings.Repeat("tau ", 16))))
	})
	testKeys       = sync.OnceValue(func() *Keys { return must(must(ParseList(testFile())).Keys("")) })
	testCredential = sync.OnceValue(func() Credential {
		// The proof is made with keys that went through the cache.
		dir := must(os.MkdirTemp("", "keys"))
		defer os.RemoveAll(dir)
		testKeys().store(dir)
		return must(must(testKeys().list.Keys(dir)).Prove(secretOf(18), poll(), adults()))
	})
)

func TestCredentialIsBoundToItsStatement(t *testing.T) {
	t.Parallel()
	c, encoded := testCredential(), testKeys().Policy(adults()).Bytes()
	policy := must(ParsePolicy(encoded))
	if err := policy.Verify(poll(), c); err != nil {
		t.Fatal(err)
	}
	refused := func(name string, p *Policy, study abi.Digest, c Credential) {
		t.Helper()
		if err := p.Verify(study, c); !errors.Is(err, ErrProof) {
			t.Errorf("%s: %v", name, err)
		}
	}
	refused("another study", policy, abi.Digest{1}, c)
	var alias abi.Digest
	study := poll()
	sum := new(big.Int).SetBytes(study[:])
	if sum.Cmp(fr.Modulus()) < 0 {
		sum.Add(sum, fr.Modulus())
	} else {
		sum.Sub(sum, fr.Modulus())
	}
	sum.FillBytes(alias[:])
	refused("a study that is equal modulo the field", policy, alias, c)
	refused("another address", policy, poll(), Credential{c.Nullifier, abi.Address{1}, c.Proof})
	refused("another nullifier", policy, poll(),
		Credential{secretOf(19).Nullifier(poll()), c.Address, c.Proof})
	refused("no proof", policy, poll(), Credential{c.Nullifier, c.Address, nil})
	refused("a longer proof", policy, poll(),
		Credential{c.Nullifier, c.Address, append(slices.Clone(c.Proof), 0)})
	for i := fr.Bytes; i <= fr.Bytes+2*Attributes*valueBytes; i += valueBytes {
		changed := slices.Clone(encoded)
		changed[i] ^= 1 // the last byte of the root, then that of each bound
		refused(fmt.Sprint("policy byte ", i), must(ParsePolicy(changed)), poll(), c)
	}
	for i := fr.Bytes - 1; i < ProofBytes; i += fr.Bytes {
		changed := slices.Clone(c.Proof)
		changed[i] ^= 1
		refused(fmt.Sprint("proof byte ", i), policy, poll(), Credential{c.Nullifier, c.Address, changed})
	}
}

func plusModulus(b []byte) {
	n := new(big.Int).SetBytes(b)
	n.Add(n, fr.Modulus()).FillBytes(b)
}

func TestNullifierHasOneSpelling(t *testing.T) {
	t.Parallel()
	c, policy := testCredential(), testKeys().Policy(adults())
	plusModulus(c.Nullifier[:])
	if err := policy.Verify(poll(), c); !errors.Is(err, ErrNullifier) {
		t.Errorf("nullifier plus the modulus: %v", err)
	}
	c = testCredential()
	if _, err := ParseNullifier(append([]byte{0}, c.Nullifier[:]...)); !errors.Is(err, ErrNullifier) {
		t.Errorf("a leading zero: %v", err)
	}
	c.Proof = slices.Clone(c.Proof)
	plusModulus(c.Proof[ProofBytes-fr.Bytes:])
	if err := policy.Verify(poll(), c); !errors.Is(err, ErrProof) {
		t.Errorf("a proof's scalar plus the modulus: %v", err)
	}
}

func witnessOf(age int) *circuit {
	k, s := testKeys(), secretOf(age)
	index, _ := k.list.index(s.Key())
	c := Credential{Nullifier: s.Nullifier(poll()), Address: abi.Address{1}}
	return k.assign(s, index, k.Policy(adults()).PublicInputs(poll(), c))
}

func TestFalseWitnesses(t *testing.T) {
	t.Parallel()
	system := must(compile())
	solve := func(c *circuit) error {
		return system.IsSolved(must(frontend.NewWitness(c, ecc.BN254.ScalarField())))
	}
	last := testKeys().list.member(testKeys().list.Len() - 1) // its path has absent nodes
	for _, age := range []int{18, 299, int(last.Values[0])} {
		c := witnessOf(age)
		if c.Least[0] = min(18, age); solve(c) != nil {
			t.Errorf("the member of age %d is refused", age)
		}
	}
	outsider := secretOf(1000)
	for name, change := range map[string]func(*circuit){
		"below the range": func(c *circuit) { *c = *witnessOf(17) },
		"above the range": func(c *circuit) { *c = *witnessOf(300) },
		"a false age":     func(c *circuit) { *c = *witnessOf(17); c.Values[0] = 18 },
		"a borrowed carry": func(c *circuit) {
			*c = *witnessOf(17)
			c.Values[0], c.Values[1], c.Least[1] = 18, 392-int64(1)<<attributeBits, 0
		},
		"another list": func(c *circuit) { c.Root = 5 },
		"another member's leaf": func(c *circuit) {
			n := outsider.Nullifier(poll())
			c.Secret, c.Nullifier = outsider.scalar(), n[:]
		},
		"a second nullifier":     func(c *circuit) { c.Nullifier = 5 },
		"another study's":        func(c *circuit) { c.Study = 5 },
		"an index past the tree": func(c *circuit) { c.Index = c.Index.(int) + MembersMax },
	} {
		c := witnessOf(18)
		if change(c); solve(c) == nil {
			t.Errorf("%s: the circuit is satisfied", name)
		}
	}
}

func TestProveNamesTheCause(t *testing.T) {
	t.Parallel()
	for age, want := range map[int]error{17: ErrOutOfRange, 300: ErrOutOfRange, 301: ErrNotListed} {
		if _, err := testKeys().Prove(secretOf(age), poll(), adults()); !errors.Is(err, want) {
			t.Errorf("age %d: %v, want %v", age, err, want)
		}
	}
}

// cycle returns the powers of a tau of order two, which are consistent but hide nothing.
func cycle() *powers {
	_, _, g1, g2 := bn254.Generators()
	p := &powers{monomials: make([]bn254.G1Affine, powerCount), lagrange: make([]bn254.G1Affine, rows)}
	p.tau.Neg(&g2)
	p.lagrange[rows/2] = g1
	for i := range p.monomials {
		p.monomials[i] = g1
		g1.Neg(&g1)
	}
	return p
}

func TestUnsafePowers(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		change func(*powers)
		want   string
	}{
		"a root of unity": {func(p *powers) { *p = *cycle() }, "root of unity"},
		"zero": {func(p *powers) {
			clear(p.monomials[1:])
			p.tau = bn254.G2Affine{}
			p.lagrange[0].ScalarMultiplicationBase(new(big.Int).ModInverse(big.NewInt(rows), fr.Modulus()))
			p.lagrange = slices.Repeat(p.lagrange[:1], rows)
		}, "tau is zero"},
		"another generator": {func(p *powers) {
			for _, points := range [][]bn254.G1Affine{p.monomials, p.lagrange} {
				for i := range points {
					points[i].Neg(&points[i])
				}
			}
		}, "not the generator"},
		"a changed last power": {func(p *powers) { p.monomials[rows+2] = p.monomials[1] }, "one number"},
		"another tau in G2":    {func(p *powers) { p.tau.Double(&p.tau) }, "one number"},
		"a changed basis":      {func(p *powers) { p.lagrange[9] = p.monomials[0] }, "Lagrange"},
		"off the curve":        {func(p *powers) { p.lagrange[9].Y.SetOne() }, "not on the curve"},
	} {
		list := *testKeys().list
		p := must(parsePowers(list.powers))
		test.change(p)
		list.powers = p.appendTo(nil)
		dir := t.TempDir()
		_, err := list.Keys(dir)
		if !errors.Is(err, ErrPowers) || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, want %q", name, err, test.want)
		}
		if files := must(os.ReadDir(dir)); len(files) != 0 {
			t.Errorf("%s: the keys were cached", name)
		}
	}
}

// The setup must be the one that gnark derives from the same tau.
func TestPowersAgainstGnark(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	tau := new(big.Int).SetBytes([]byte(strings.Repeat("tau ", 16)))
	srs, p := must(kzg.NewSRS(powerCount, tau.Mod(tau, fr.Modulus()))), testKeys().powers
	if !slices.Equal(srs.Pk.G1, p.monomials) || srs.Vk != openingKey(&p.tau) ||
		!slices.Equal(must(kzg.ToLagrangeG1(srs.Pk.G1[:rows])), p.lagrange) {
		t.Error("the setups differ")
	}
	if err := newPowers(fft.NewDomain(rows).Generator).check(); !errors.Is(err, ErrPowers) {
		t.Errorf("a primitive root of unity: %v", err)
	}
}

// Blinded and unblinded commitments look alike to a test, so this one reads the source.
func TestQuotientIsBlinded(t *testing.T) {
	t.Parallel()
	source := must(os.ReadFile("keys.go"))
	if !bytes.Contains(source, []byte("witness, backend.WithStatisticalZeroKnowledge())")) {
		t.Error("proofs are made without statistical zero knowledge")
	}
}

func TestCache(t *testing.T) {
	t.Parallel()
	dir, k := t.TempDir(), testKeys()
	k.store(dir)
	loaded := &Keys{list: k.list}
	if !loaded.load(dir) || !slices.Equal(loaded.subtrees, k.subtrees) ||
		!bytes.Equal(loaded.Policy(adults()).Bytes(), k.Policy(adults()).Bytes()) {
		t.Fatal("the cache does not return the keys")
	}
	good := must(os.ReadFile(k.cachePath(dir)))
	damaged := slices.Clone(good)
	damaged[PolicyBytes+5] ^= 1
	other := *k.list
	other.digest[0] ^= 1
	for name, test := range map[string]struct {
		list *List
		file []byte
	}{
		"truncated": {k.list, good[:99]}, "damaged": {k.list, damaged}, "another list's": {&other, good},
	} {
		loaded := &Keys{list: test.list}
		if err := os.WriteFile(loaded.cachePath(dir), test.file, 0o600); err != nil {
			t.Fatal(err)
		}
		if loaded.load(dir) {
			t.Errorf("%s: the file is used", name)
		}
	}
}

// Published lists, nullifiers in logs and the addresses that hold pay depend on these values. A
// new release of gnark that compiles the circuit differently changes the policy.
func TestFormatsAreStable(t *testing.T) {
	t.Parallel()
	s := secretOf(18)
	got := fmt.Sprintf("%s\n%x\n%s\n%s\n%s\n%v", s.Key(), s.Nullifier(poll()),
		s.Account(poll()).Address(), testKeys().list.Digest(),
		abi.SumDigest(testKeys().Policy(adults()).Bytes()), s)
	const want = `member-1626575ca9b5acf83bac501b1383c83f1d50bec41636fb8623552fd695b3a6278ccf1f04
150f5332f43f7c698a30169774e6c8dbc5a6beabc4f901c6df886bbdb41ae57a
0x5b3c4f82288cdd70ff46be10ada651558a877ee0
sha256:817155b2c6f3ac94a73f2eb35b2440b1787984f2985a564e1960924f1ad8616c
sha256:9c1517eb6ad0048c942da32ea192ed3f029db9db82e83c605dc1c0e845ae4caf
[member secret]`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if s.Account(poll()).Address() == s.Account(abi.Digest{}).Address() {
		t.Error("two studies share an address")
	}
}
