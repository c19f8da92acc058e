package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
)

// blob is an encoded encrypted input.
type blob struct {
	name   string
	digest abi.Digest
	data   []byte
}

// encrypt encrypts every input of the Plan under the secret key.
func (b *Brain) encrypt(ctx context.Context, enc *encoded, k *keys) ([]blob, error) {
	b.client.event(ctx, Event{Phase: "encrypt"})
	out := make([]blob, 0, len(enc.plan.Inputs))
	for _, in := range enc.plan.Inputs {
		// Rows side by side are longer than the input, whose length the ciphertext must declare.
		filled := in
		filled.Length = max(in.Length, len(enc.inputs[in.Name]))
		cts, err := lattigo.EncryptVector(k.secret, filled, enc.inputs[in.Name], b.client.rand)
		if err != nil {
			return nil, b.keyError(fmt.Errorf("encrypt input %s: %w", in.Name, err))
		}
		cts[0].Length = in.Length
		data, err := fhe.EncodeCiphertexts(enc.plan.Params, cts)
		if err != nil {
			return nil, fmt.Errorf("encrypt input %s: %w", in.Name, err)
		}
		out = append(out, blob{in.Name, abi.SumDigest(data), data})
	}
	return out, nil
}

// decrypt decrypts every output of the Plan.
func (b *Brain) decrypt(
	ctx context.Context, plan *fhe.Plan, k *keys, outputs map[string]fhe.Ciphertext,
) (map[string][]float64, error) {
	b.client.event(ctx, Event{Phase: "decrypt"})
	values := make(map[string][]float64, len(plan.Outputs))
	for _, o := range plan.Outputs {
		v, err := lattigo.DecryptVector(k.secret, o, outputs[o.Name])
		if errors.Is(err, lattigo.ErrSecret) {
			return nil, b.keyError(fmt.Errorf("decrypt output %s: %w", o.Name, err))
		}
		if err != nil {
			return nil, fmt.Errorf("%w: decrypt output %s: %w", ErrVerification, o.Name, err)
		}
		values[o.Name] = v
	}
	return values, nil
}

// keyError explains the error for a key that was removed while a request was using it. It returns
// other errors unchanged.
func (b *Brain) keyError(err error) error {
	if !errors.Is(err, lattigo.ErrSecret) {
		return err
	}
	return fmt.Errorf("%w: key %s was removed during the request: %w", ErrRefused, b.keyName, err)
}
