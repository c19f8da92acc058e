package list

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"math"
	"slices"

	"github.com/cloudflare/circl/group"
	"github.com/cloudflare/circl/oprf"
	"github.com/cloudflare/circl/zk/dleq"
)

// Sizes in the OPRF, which is RFC 9497 in the mode VOPRF with the suite ristretto255-SHA512.
const (
	// ElementBytes is the length of a blinded or evaluated key.
	ElementBytes = 32
	// ProofBytes is the length of the proof for a batch.
	ProofBytes = 2 * scalarBytes
	// BatchMax bounds the keys that are evaluated under one proof.
	BatchMax = 1024

	scalarBytes = 32
)

// Output is the value of the OPRF for one key. It opens that key's entries in every edition that
// has the same secret key.
type Output [64]byte

// PublicKey is the encoded public key against which evaluations are verified.
type PublicKey [ElementBytes]byte

func (p PublicKey) parse() (*oprf.PublicKey, error) {
	key := new(oprf.PublicKey)
	if _, err := parseElements(p[:]); err != nil {
		return nil, fmt.Errorf("%w: its public key is not valid", ErrFormat)
	}
	if err := key.UnmarshalBinary(oprf.SuiteRistretto255, p[:]); err != nil {
		return nil, fmt.Errorf("%w: public key: %w", ErrFormat, err)
	}
	return key, nil
}

// SecretKey is the only secret of a list. It is safe for concurrent use.
type SecretKey struct {
	key    *oprf.PrivateKey
	server oprf.VerifiableServer
	public PublicKey
}

// NewSecretKey returns a random key.
func NewSecretKey() *SecretKey {
	// GenerateKey fails only for a nil reader or an unknown suite.
	key, _ := oprf.GenerateKey(oprf.SuiteRistretto255, rand.Reader)
	return newSecretKey(key)
}

// ParseSecretKey parses the result of [SecretKey.Bytes].
func ParseSecretKey(data []byte) (*SecretKey, error) {
	key := new(oprf.PrivateKey)
	if err := key.UnmarshalBinary(oprf.SuiteRistretto255, data); err != nil {
		return nil, fmt.Errorf("%w: secret key: %w", ErrFormat, err)
	}
	return newSecretKey(key), nil
}

func newSecretKey(key *oprf.PrivateKey) *SecretKey {
	// Public caches its result without a lock, so it must run before the key is shared.
	public, _ := key.Public().MarshalBinary() // encoding an element cannot fail
	return &SecretKey{key, oprf.NewVerifiableServer(oprf.SuiteRistretto255, key), PublicKey(public)}
}

// Bytes returns the encoded key.
func (k *SecretKey) Bytes() []byte {
	data, _ := k.key.MarshalBinary() // encoding a scalar cannot fail
	return data
}

// Public returns the public key.
func (k *SecretKey) Public() PublicKey { return k.public }

// Evaluate applies the key to the result of [Request.Blinded], and proves that it did. It returns
// [ErrElement] in the cases of [CountElements].
func (k *SecretKey) Evaluate(blinded []byte) (evaluated, proof []byte, err error) {
	elements, err := parseElements(blinded)
	if err != nil {
		return nil, nil, err
	}
	e, err := k.server.Evaluate(&oprf.EvaluationRequest{Elements: elements})
	if err == nil {
		proof, err = e.Proof.MarshalBinary()
	}
	if err != nil {
		return nil, nil, fmt.Errorf("evaluate the OPRF: %w", err)
	}
	return encodeElements(e.Elements), proof, nil
}

// output evaluates the OPRF without blinding, as the author does.
func (k *SecretKey) output(key []byte) (Output, error) {
	y, err := k.server.FullEvaluate(key)
	if err != nil {
		return Output{}, fmt.Errorf("evaluate the OPRF: %w", err)
	}
	return Output(y), nil
}

// CountElements returns the number of keys in a blinded batch. It returns [ErrElement] unless the
// batch has 1 to [BatchMax] valid elements, none of them neutral.
func CountElements(blinded []byte) (int, error) {
	elements, err := parseElements(blinded)
	return len(elements), err
}

func parseElements(data []byte) ([]group.Element, error) {
	if len(data) == 0 || len(data)%ElementBytes != 0 || len(data) > BatchMax*ElementBytes {
		return nil, fmt.Errorf("%w: %d bytes are not 1 to %d elements of %d bytes", ErrElement,
			len(data), BatchMax, ElementBytes)
	}
	elements := make([]group.Element, len(data)/ElementBytes)
	for i := range elements {
		e, encoded := group.Ristretto255.NewElement(), data[i*ElementBytes:][:ElementBytes]
		if e.UnmarshalBinary(encoded) != nil {
			return nil, fmt.Errorf("%w: element %d is not in the group", ErrElement, i)
		}
		if e.IsIdentity() { // RFC 9497 requires this check, which circl's server leaves out
			return nil, fmt.Errorf("%w: element %d is the neutral element", ErrElement, i)
		}
		elements[i] = e
	}
	return elements, nil
}

func encodeElements(elements []group.Element) []byte {
	data := make([]byte, 0, len(elements)*ElementBytes)
	for _, e := range elements {
		encoded, _ := e.MarshalBinaryCompress() // encoding an element cannot fail
		data = append(data, encoded...)
	}
	return data
}

// Request is a batch of blinded keys, with the secrets that unblind a member's reply.
type Request struct {
	client          oprf.VerifiableClient
	state           *oprf.FinalizeData
	keys            [][]byte
	blinds, blinded []byte
}

// Blind hides 1 to [BatchMax] keys under fresh random blinds. The request keeps the keys, which the
// caller must not change.
func Blind(public PublicKey, keys [][]byte) (*Request, error) {
	var blinds []byte
	for range min(len(keys), BatchMax) {
		blind, _ := group.Ristretto255.RandomNonZeroScalar(rand.Reader).MarshalBinary()
		blinds = append(blinds, blind...)
	}
	return blindWith(public, keys, blinds)
}

func blindWith(public PublicKey, keys [][]byte, blinds []byte) (*Request, error) {
	if len(keys) == 0 || len(keys) > BatchMax || len(blinds) != len(keys)*scalarBytes {
		return nil, fmt.Errorf("%w: a batch has 1 to %d keys and a blind for each", ErrElement, BatchMax)
	}
	key, err := public.parse()
	if err != nil {
		return nil, err
	}
	scalars := make([]oprf.Blind, len(keys))
	for i := range scalars {
		if len(keys[i]) > math.MaxUint16 {
			return nil, fmt.Errorf("%w: it is longer than %d bytes", ErrKey, math.MaxUint16)
		}
		scalars[i] = group.Ristretto255.NewScalar()
		if err := scalars[i].UnmarshalBinary(blinds[i*scalarBytes:][:scalarBytes]); err != nil {
			return nil, fmt.Errorf("%w: blind %d: %w", ErrElement, i, err)
		}
	}
	client := oprf.NewVerifiableClient(oprf.SuiteRistretto255, key)
	state, request, err := client.DeterministicBlind(keys, scalars)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrElement, err)
	}
	return &Request{client, state, slices.Clone(keys), blinds, encodeElements(request.Elements)}, nil
}

// Blinded returns the bytes to send to a member. The caller must not change them.
func (r *Request) Blinded() []byte { return r.blinded }

// Finalize verifies a member's reply and returns the output for each key. After [ErrElement] or
// [ErrProof], it can be called again with another member's reply.
func (r *Request) Finalize(evaluated, proof []byte) ([]Output, *Transcript, error) {
	if len(evaluated) != len(r.blinded) {
		return nil, nil, fmt.Errorf("%w: the reply has %d bytes instead of %d", ErrElement,
			len(evaluated), len(r.blinded))
	}
	elements, err := parseElements(evaluated)
	if err != nil {
		return nil, nil, err
	}
	reply := &oprf.Evaluation{Elements: elements, Proof: new(dleq.Proof)}
	if err := reply.Proof.UnmarshalBinary(group.Ristretto255, proof); err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrProof, err)
	}
	results, err := r.client.Finalize(r.state, reply)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: the reply was not computed with the list's key", ErrProof)
	}
	outputs := make([]Output, len(results))
	for i, y := range results {
		outputs[i] = Output(y)
	}
	return outputs, &Transcript{r.keys, r.blinds, bytes.Clone(evaluated), bytes.Clone(proof)}, nil
}

// Transcript records the evaluation of a batch, so that it can be verified again without a member.
// It contains the keys in the clear.
type Transcript struct {
	Keys      [][]byte `json:"keys"`
	Blinds    []byte   `json:"blinds"`
	Evaluated []byte   `json:"evaluated"`
	Proof     []byte   `json:"proof"`
}

// Verify blinds the keys again, verifies the proof and returns the output for each key.
func (t *Transcript) Verify(public PublicKey) ([]Output, error) {
	r, err := blindWith(public, t.Keys, t.Blinds)
	if err != nil {
		return nil, err
	}
	outputs, _, err := r.Finalize(t.Evaluated, t.Proof)
	return outputs, err
}
