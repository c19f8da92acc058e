package estimate

import (
	"context"
	"crypto/rand"
	"io"
	"time"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
)

// Encryption returns how long a client should take to encrypt the inputs of a Plan. It measures a
// sample of the ciphertexts of each input.
func Encryption(p *fhe.Plan) (total time.Duration, err error) {
	secret, err := lattigo.GenerateSecret(p.Params, rand.Reader)
	if err != nil {
		return 0, err
	}

	each := make(map[int]time.Duration) // The inputs of a long block differ only in their levels.
	for _, in := range p.Inputs {
		if _, known := each[in.Level]; !known || !p.Params.Invariant() {
			each[in.Level], err = encryptOne(secret, in)
			if err != nil {
				return 0, err
			}
		}
		total += each[in.Level] * time.Duration(in.Count)
	}
	return total, nil
}

// encryptOne returns the time for one ciphertext of an input.
func encryptOne(secret *lattigo.SecretKey, in fhe.PlanInput) (took time.Duration, err error) {
	in.Length, in.Count = 1, 1
	encrypt := func() error {
		_, err := lattigo.EncryptVector(secret, in, []float64{0}, rand.Reader)
		return err
	}

	// The ciphertexts of a long block's input share the transform of the key.
	if p := secret.Params(); p.Invariant() {
		const sample = 16
		in.Length, in.Count = sample*p.N(), sample
		encrypt = func() error {
			zeros := func(int, []float64) {}
			return lattigo.WriteInput(context.Background(), io.Discard, secret, in, zeros, rand.Reader)
		}
	}

	for range 2 { // The first call prepares the key.
		took, err = Clock(CPUTime).Time(encrypt)
		if err != nil {
			return 0, err
		}
	}
	return took / time.Duration(in.Count), nil
}
