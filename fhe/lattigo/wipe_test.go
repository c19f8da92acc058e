package lattigo_test

import (
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/lattigo"
)

func TestCopiesOfTheKeyAreWiped(t *testing.T) {
	check := func(name string, key *lattigo.SecretKey, want error, call func() error) {
		t.Helper()

		var err error
		limbs := lattigo.CopiesDuring(key, func() { err = call() })
		if !errors.Is(err, want) || len(limbs) == 0 {
			t.Fatalf("%s: got %d limbs and the error %v, want %v", name, len(limbs), err, want)
		}

		if slices.ContainsFunc(limbs, func(limb []uint64) bool { return slices.Max(limb) != 0 }) {
			t.Errorf("%s: a copy of the key remains in memory", name)
		}
	}

	p := named(t, "insecure-10-4")
	key := sure(lattigo.GenerateSecret(p, stream(1)))
	in := slotInput(p, 2, 0)
	ciphertext := sure(lattigo.EncryptVector(key, in, ramp(2), stream(2)))[0]

	check("EncryptVector", key, nil, func() error {
		_, err := lattigo.EncryptVector(key, in, ramp(2), stream(2))
		return err
	})
	check("DecryptVector", key, nil, func() error {
		_, err := lattigo.DecryptVector(key, output(in), ciphertext)
		return err
	})
	check("MultiplyBySecret", key, nil, func() error {
		return lattigo.MultiplyBySecret(key, uniformPoly(t, p, 0).Limbs, func(int, []uint64) {})
	})

	// The keys for bootstrapping also use a sparse secret.
	lift := newLiftKeys(t)
	check("GenerateKeysFor", lift.secret, nil, func() error {
		need := lift.compiled.Plan.KeyNeed()
		_, err := lattigo.GenerateKeysFor(t.Context(), lift.secret, need, stream(2), nil)
		return err
	})

	invariant := sure(lattigo.GenerateSecret(named(t, "insecure-10r31"), stream(1)))
	writeInput := func(w io.Writer) error {
		full := fullInput(invariant.Params(), 2, 1)
		return lattigo.WriteInput(t.Context(), w, invariant, full, fillSlots, stream(2))
	}
	check("WriteInput", invariant, nil, func() error { return writeInput(io.Discard) })

	reader, writer := io.Pipe()
	noError(t, reader.Close())
	check("WriteInput that fails", invariant, io.ErrClosedPipe, func() error {
		return writeInput(writer)
	})
}
