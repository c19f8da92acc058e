package estimate

import (
	"crypto/rand"
	"time"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
)

// Encryption returns how long a client should take to encrypt the inputs of a Plan. It measures one
// ciphertext of each input.
func Encryption(p *fhe.Plan) (total time.Duration, err error) {
	secret, err := lattigo.GenerateSecret(p.Params, rand.Reader)
	if err != nil {
		return 0, err
	}
	for _, in := range p.Inputs {
		one := in
		one.Length, one.Count = 1, 1
		var took time.Duration
		for range 2 { // the first call prepares the key
			if took, err = Clock(CPUTime).Time(func() error {
				_, err := lattigo.EncryptVector(secret, one, []float64{0}, rand.Reader)
				return err
			}); err != nil {
				return 0, err
			}
		}
		total += took * time.Duration(in.Count)
	}
	return total, nil
}
