package lattigo_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/internal/bootstrap/chain"
	"github.com/cerberus-host/cerberus/internal/goldentest"
)

// liftKeys has the keys of one bootstrap, and both secrets.
type liftKeys struct {
	compiled *fhe.Compiled
	secret   *lattigo.SecretKey
	sparse   []int8
	set      *fhe.KeySet
}

func newLiftKeys(t *testing.T) (k liftKeys) {
	t.Helper()
	p := named(t, "insecure-10b")
	var err error
	k.compiled, err = chain.Compile(p, 1, 1)
	noError(t, err)
	k.secret, err = lattigo.GenerateSecret(p, stream(1))
	noError(t, err)
	need := k.compiled.Plan.KeyNeed()
	k.set, err = lattigo.GenerateKeysFor(t.Context(), k.secret, need, stream(2), nil)
	noError(t, err)
	sparse, err := lattigo.SparseSecret(k.secret, k.set.Seed)
	noError(t, err)
	k.sparse = lattigo.Coeffs(sparse)
	return k
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// timesSecret returns b + a*s modulo q and X^N + 1, centred.
func timesSecret(b, a []uint64, s []int8, q uint64) []int64 {
	n, m := len(a), int64(q)
	out := make([]int64, n)
	for i := range out {
		sum := int64(b[i])
		for j, c := range s {
			if j > i {
				c = -c
			}
			sum += int64(c) * int64(a[(i-j)&(n-1)])
		}
		out[i] = (sum%m+m+m/2)%m - m/2
	}
	return out
}

func TestSparseSecretIsFrozenAndHasFullWeight(t *testing.T) {
	secret, err := lattigo.GenerateSecret(named(t, "insecure-10b"), stream(1))
	noError(t, err)
	var all []byte
	for seed := range byte(40) { // a third of them draw a place twice
		sparse, err := lattigo.SparseSecret(secret, [32]byte{seed})
		noError(t, err)
		weight := 0
		for _, c := range lattigo.Coeffs(sparse) {
			weight += int(c * c)
		}
		if weight != rns.SparseWeight || bytes.Contains(all, sparse.Bytes()) {
			t.Errorf("seed %d: weight %d, or the secret of an earlier seed", seed, weight)
		}
		all = append(all, sparse.Bytes()...)
	}
	if got := abi.SumDigest(all); hex.EncodeToString(got[:8]) != "30630c2e6d650b45" {
		t.Errorf("digest %x: a changed derivation leaks the secrets of stored key sets", got[:8])
	}
}

func TestLiftKeysHaveTheirOwnRandomness(t *testing.T) {
	k := newLiftKeys(t)
	moduli, dense := k.set.Params.ModuliQP(), lattigo.Coeffs(k.secret)
	seen := map[string]bool{}
	for _, element := range []uint64{fhe.RelinElement, fhe.LiftDownElement, fhe.LiftUpElement} {
		key, _ := k.set.Key(element)
		a, err := k.set.ExpandA(element, 0)
		noError(t, err)
		under, last := dense, len(a.Limbs)-1 // the message vanishes in the last limb
		if element == fhe.LiftDownElement {
			if under = k.sparse; len(key.B) != 1 || last != 2 {
				t.Fatalf("the key under the sparse secret has %d digits and %d limbs", len(key.B), last+1)
			}
		}
		e := timesSecret(key.B[0].Limbs[last], a.Limbs[last], under, moduli[last])
		if top := max(slices.Max(e), -slices.Min(e)); top < 7 || top > 20 {
			t.Errorf("key %d: the largest error is %d", element, top)
		}
		seen[fmt.Sprint(e)], seen[fmt.Sprint(a.Limbs[0])] = true, true
	}
	if len(seen) != 6 {
		t.Error("two keys share their errors or their uniform polynomial")
	}
}

func TestLiftKeysHaveOneEncoding(t *testing.T) {
	k := newLiftKeys(t)
	p := k.set.Params
	var blob bytes.Buffer
	noError(t, fhe.WriteKeySet(&blob, k.set))
	data := blob.Bytes()
	if want := k.compiled.Plan.KeyNeed().Bytes(p); int64(len(data)) != want || data[4] != 3 {
		t.Errorf("%d bytes of version %d, want %d of version 3", len(data), data[4], want)
	}
	read, err := fhe.ReadKeySet(bytes.NewReader(data), p)
	noError(t, err)
	if digest, err := read.Digest(); err != nil || digest != abi.SumDigest(data) {
		t.Errorf("the set does not round-trip: %v", err)
	}
	data[4] = 1
	if _, err := fhe.ReadKeySet(bytes.NewReader(data), p); !errors.Is(err, fhe.ErrFormat) {
		t.Errorf("lift keys in version 1: %v", err)
	}
	noError(t, read.UpTo(5).Check())
	read.Keys[1].B = read.Keys[2].B
	if err := read.Check(); !errors.Is(err, fhe.ErrFormat) {
		t.Errorf("a wide key under the sparse secret: %v", err)
	}
}

// TestBootstrapCoversTheLargestOverflow gives the second lift an encryption of zero in which all
// terms of one coefficient add up, to 16 times the modulus.
func TestBootstrapCoversTheLargestOverflow(t *testing.T) {
	k := newLiftKeys(t)
	plan := k.compiled.Plan
	n, q := plan.Params.N(), plan.Params.Q(0)
	up := slices.IndexFunc(plan.Steps, func(s fhe.Step) bool { return s.Galois == fhe.LiftUpElement })
	in := plan.Inputs[0]
	in.Name, in.Level, in.Reg = "crafted", 0, fhe.Reg(plan.Registers)
	plan.Inputs, plan.Steps[up].A = append(plan.Inputs, in), in.Reg
	plan.Registers++
	var inputs []fhe.Ciphertext
	for _, in := range plan.Inputs {
		cts, err := lattigo.EncryptVector(k.secret, in, make([]float64, n/2), stream(3))
		noError(t, err)
		inputs = append(inputs, cts...)
	}
	engine := lattigo.New()
	loaded, err := engine.LoadPlan(t.Context(), k.compiled)
	noError(t, err)
	keys, err := engine.LoadKeys(t.Context(), k.set)
	noError(t, err)
	for _, sign := range []int8{1, -1} {
		c0, c1 := inputs[1].C[0].Limbs[0], inputs[1].C[1].Limbs[0]
		for j, c := range k.sparse { // aims at coefficient 0
			if j > 0 {
				c = -c
			}
			c1[-j&(n-1)] = uint64(int64(q)+int64(sign*c)*int64(q/2)) % q
		}
		for i, v := range timesSecret(make([]uint64, n), c1, k.sparse, q) {
			c0[i] = uint64(int64(q)-v) % q
		}
		out, err := fhe.Execute(t.Context(), loaded, keys, inputs, fhe.RunOptions{})
		noError(t, err)
		got, err := lattigo.DecryptVector(k.secret, plan.Outputs[0], out[0])
		noError(t, err)
		if worst := math.Max(slices.Max(got), -slices.Min(got)); !(worst < 0x1p-16) {
			t.Errorf("I = %d: zero returns as %g", 16*sign, worst)
		}
	}
}

// TestStoredLiftKeyIsMadeAgain reads the sample of version 3, whose key must equal a new one.
func TestStoredLiftKeyIsMadeAgain(t *testing.T) {
	const sample = "../testdata/formats/v3/keyset.bin"
	secret, err := lattigo.GenerateSecret(named(t, "insecure-10b"), stream(1))
	noError(t, err)
	down := []uint64{fhe.LiftDownElement}
	set, err := lattigo.GenerateKeys(t.Context(), secret, false, down, stream(2), nil)
	noError(t, err)
	if goldentest.Missing(sample) {
		var blob bytes.Buffer
		noError(t, fhe.WriteKeySet(&blob, set))
		noError(t, os.WriteFile(sample, blob.Bytes(), 0o644))
	}
	data, err := os.ReadFile(sample)
	noError(t, err)
	stored, err := fhe.ReadKeySet(bytes.NewReader(data), set.Params)
	noError(t, err)
	if stored.Seed != set.Seed || !stored.Keys[0].B[0].Equal(set.Keys[0].B[0]) {
		t.Error("the stored key differs")
	}
}
