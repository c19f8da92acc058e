package client

import (
	"context"
	"crypto/sha3"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
)

// repeatableLabel separates the seeds of repeatable encryptions from every other digest.
const repeatableLabel = "cerberus client repeatable encryption v1"

// blob is an encoded encrypted input.
type blob struct {
	name   string
	digest abi.Digest
	data   []byte
}

// joinDigests returns the digests of some blobs as one text.
func joinDigests(blobs []blob) (text string) {
	for _, b := range blobs {
		text += " " + b.digest.String()
	}
	return text
}

// encrypt encrypts every input of the Plan under the secret key.
func (b *Brain) encrypt(ctx context.Context, enc *encoded, k *keys) ([]blob, error) {
	b.client.event(ctx, Event{Phase: "encrypt"})
	out := make([]blob, 0, len(enc.plan.Inputs))
	for _, in := range enc.plan.Inputs {
		// Rows side by side are longer than the input, whose length the ciphertext must declare.
		filled := in
		filled.Length = max(in.Length, len(enc.inputs[in.Name]))
		values := enc.inputs[in.Name]
		random := b.randomFor(k, enc.nonce, fmt.Sprint(enc.plan.Params.Name(), describe(filled)), values)
		cts, err := lattigo.EncryptVector(k.secret, filled, values, random)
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

// describe returns the properties of an input that determine its encoding.
func describe(in fhe.PlanInput) string {
	return fmt.Sprintf("%q %v %d %d %v %d %v", in.Name, in.Packing, in.Length, in.Period, in.Spread,
		in.Level, in.Scale.Float())
}

// randomFor returns the randomness for one encryption. Without a nonce, that is the client's.
//
// With a nonce it is a pseudorandom function of the secret key, the nonce, the shape and the
// values. A resumed table thus encrypts a block to the same bytes, which nodes recognize and do not
// charge again, and it needs to store only the nonce. Two encryptions with the same randomness
// would reveal the difference of their plaintexts, so the values are part of the input, as in a
// synthetic IV.
func (b *Brain) randomFor(k *keys, nonce []byte, shape string, values []float64) io.Reader {
	if nonce == nil {
		return b.client.rand
	}
	secret := k.secret.Bytes()
	defer clear(secret)
	text := make([]byte, 0, 8*len(values))
	for _, v := range values {
		text = binary.LittleEndian.AppendUint64(text, math.Float64bits(v))
	}
	seed := abi.LabelledDigest(repeatableLabel, secret, nonce, []byte(shape), text)
	random := sha3.NewSHAKE256()
	_, _ = random.Write(seed[:]) // It never fails.
	return random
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
