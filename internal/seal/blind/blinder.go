package blind

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha3"
	"encoding/binary"
	"fmt"
	"math/bits"
	"runtime"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/internal/cores"
)

const (
	keyLabel  = "cerberus blinding key v1"
	seedLabel = "cerberus blinding seed v1"
	// errorCoins is the parameter of the centred binomial distribution of e, which then has a standard
	// deviation of 3.24.
	errorCoins = 21
)

// A Blinder blinds the outputs of one sealed Brain. It is safe for concurrent use.
type Blinder struct {
	*Scheme

	modulus rns.Modulus
	// forward and inverse transform a polynomial in place.
	forward, inverse func([]uint64)
	key              []byte
}

// NewBlinder returns the Blinder for a model that ends with the given random bytes.
func NewBlinder(s *Scheme, secret [KeyBytes]byte) (*Blinder, error) {
	b := &Blinder{Scheme: s, key: mac(secret[:], []byte(keyLabel))}
	if err := b.setRing(); err != nil {
		return nil, fmt.Errorf("prepare blinding: %w", err)
	}
	return b, nil
}

func (b *Blinder) setRing() (err error) {
	if b.modulus, err = rns.NewModulus(b.params.Q(0)); err != nil {
		return err
	}
	if b.params.Invariant() {
		path, err := kernel.Detect()
		if err != nil {
			return err
		}
		p, err := kernel.NewInvariantPrime(path, b.params.Q(0), b.params.LogN())
		b.forward, b.inverse = func(a []uint64) { p.Forward(a, a) }, func(a []uint64) { p.Inverse(a, a) }
		return err
	}
	// The transforms fail only for a slice of another length than N, which the parsers exclude.
	t, err := rns.NewTable(b.modulus, b.params.LogN())
	b.forward, b.inverse = func(a []uint64) { _ = t.Forward(a) }, func(a []uint64) { _ = t.Inverse(a) }
	return err
}

func mac(key, message []byte) []byte {
	h := hmac.New(sha256.New, key)
	h.Write(message)
	return h.Sum(nil)
}

// CheckZero returns [ErrZero] if [Blinder.Blind] would refuse the question's encryption of zero. It
// cannot tell whether the plaintext is zero, and a client gains nothing from another one.
func (b *Blinder) CheckZero(q *Question) error {
	_, err := b.parseZero(q.Zero)
	return err
}

func (b *Blinder) parseZero(data []byte) (fhe.Ciphertext, error) {
	cts, err := fhe.ParseInput(b.params, zeroInput(), data)
	if err != nil {
		return fhe.Ciphertext{}, fmt.Errorf("%w: %w", ErrZero, err)
	}
	// With an a of its own choice, such as 0, a client would remove the mask from c1.
	if !cts[0].Seeded {
		return fhe.Ciphertext{}, fmt.Errorf("%w: it is not expanded from a seed", ErrZero)
	}
	return cts[0], nil
}

// Blind returns the answer to a question. The outputs are the encoded ciphertexts that the Plan
// made of it, in the Plan's order. No error quotes them.
func (b *Blinder) Blind(q *Question, outputs [][]byte) ([]byte, error) {
	zero, err := b.parseZero(q.Zero)
	if err != nil {
		return nil, err
	}
	s, err := b.First(q.Rows)
	if err != nil {
		return nil, err
	}
	if len(outputs) != len(b.outputs) {
		return nil, fmt.Errorf("%w: %d instead of %d", ErrShape, len(outputs), len(b.outputs))
	}
	if !b.params.TransformedInputs() {
		for _, part := range zero.C {
			b.forward(part.Limbs[0])
		}
	}
	question, sums := q.Digest(), make([]abi.Digest, len(outputs))
	for i, o := range outputs {
		sums[i] = abi.SumDigest(o)
	}
	answer, errs := make([]byte, s.AnswerBytes()), make([]error, len(s.pieces))
	pool := cores.New(min(len(s.pieces), runtime.GOMAXPROCS(0)))
	defer pool.Close()
	pool.Each(len(s.pieces), func(i int) {
		p := s.pieces[i]
		name := b.outputs[p.output].Name
		if q.Rows > 0 {
			name += "/" + strconv.Itoa(i)
		}
		var data []byte
		data, errs[i] = b.piece(p, outputs[p.output], zero, b.seed(question, name, sums[p.output]))
		copy(answer[p.offset:], data)
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	return answer, nil
}

// piece returns the encoding of one piece of an output.
func (b *Blinder) piece(p piece, output []byte, zero fhe.Ciphertext, seed []byte) ([]byte, error) {
	o := b.outputs[p.output]
	c, err := fhe.ParseOutput(b.params, o.PlanOutput, output)
	if err != nil {
		return nil, fmt.Errorf("%w: %q is not the Plan's", ErrShape, o.Name)
	}
	if b.projector != nil {
		o.gain = 1
	}
	u, e := b.sample(seed)
	c1, kept := b.blind(o.gain, p.kept, c, zero, u, e)
	data, err := rns.AppendPacked(nil, c1, b.params.Q(0))
	if err == nil {
		data, err = rns.AppendPacked(data, kept, 1<<b.bits)
	}
	if err != nil {
		return nil, fmt.Errorf("encode the answer: %w", err)
	}
	return data, nil
}

// seed returns the seed of u and e for the piece with that name. It covers the output itself, so
// that a faulty run gets other ones than a correct run of the same question.
func (b *Blinder) seed(question abi.Digest, name string, output abi.Digest) []byte {
	d := abi.LabelledDigest(seedLabel, question[:], []byte(name), output[:])
	return mac(b.key, d[:])
}

// sample expands a seed into the residues of u and e. Each coefficient takes 16 bytes of SHAKE128,
// as two little-endian words: u is floor(3w/2^64) - 1 for the first, and e is the number of ones
// in the lowest 21 bits of the second minus that in the highest 21. No branch depends on them.
func (b *Blinder) sample(seed []byte) (u, e []uint64) {
	m, n := b.modulus, b.params.N()
	random := sha3.SumSHAKE128(seed, 16*n)
	defer clear(random)
	u, e = make([]uint64, n), make([]uint64, n)
	for i := range n {
		trit, _ := bits.Mul64(binary.LittleEndian.Uint64(random[16*i:]), 3)
		u[i] = m.Sub(trit, 1)
		coins := binary.LittleEndian.Uint64(random[16*i+8:])
		e[i] = m.Sub(uint64(bits.OnesCount64(coins&(1<<errorCoins-1))),
			uint64(bits.OnesCount64(coins>>(64-errorCoins))))
	}
	return u, e
}

// blind rerandomises one piece of an output. It returns the new c1, and the coefficients or
// slots of the new c0 at the given indices, rounded to b.bits bits.
//
// The output (c0, c1) decrypts to m = c0 + c1*s under the client's key s, and zero = (z0, z1) to
// a small error d. With the gain g, the new ciphertext is (g*c0 + z0*u, g*c1 + z1*u + e), which
// decrypts to
//
//	g*m + d*u + e*s
//
// The last two terms are small, so the scores survive. The original c1 is a function of the
// weights and of inputs that the client knows. The mask z1*u + e is an RLWE sample that hides
// it, provided that z1 was expanded from a seed, as [Blinder.parseZero] ensures. A client can
// choose z0 freely, so nothing relies on the mask of c0: only the few rounded numbers limit its
// leak. docs/security/protocol.md has the argument.
//
// u and e must not be used for any other output or piece. Two answers with the same masks would
// reveal the difference of their unmasked c1, and two pieces with the same masks could together
// exceed [AnswerBitsMax].
//
// All polynomials have level 0. Those of zero must be in the NTT domain, and c, u and e in
// coefficients. blind overwrites c and returns part of it as c1, so each piece needs a freshly
// parsed output. It clears c0, u and e.
func (b *Blinder) blind(
	gain uint64, at []int, c, zero fhe.Ciphertext, u, e []uint64,
) (c1, kept []uint64) {
	m := b.modulus
	b.forward(u)
	mask := make([]uint64, len(u))
	for part := range c.C {
		for i, z := range zero.C[part].Limbs[0] {
			mask[i] = m.Mul(z, u[i])
		}
		b.inverse(mask)
		limb := c.C[part].Limbs[0]
		for i := range limb {
			limb[i] = m.Add(m.Mul(gain, limb[i]), mask[i])
		}
	}
	c0, c1 := c.C[0].Limbs[0], c.C[1].Limbs[0]
	for i := range c1 {
		c1[i] = m.Add(c1[i], e[i])
	}
	if b.projector != nil {
		kept = b.projector().project(c0, at)
		for j, v := range kept {
			kept[j] = leadingBits(v, b.bits)
		}
	} else {
		for _, i := range at {
			kept = append(kept, rescale(c0[i], m.Value(), 1<<b.bits))
		}
	}
	for _, secret := range [][]uint64{c0, mask, u, e} {
		clear(secret)
	}
	return c1, kept
}

// rescale maps a residue modulo from to the nearest residue modulo to.
func rescale(v, from, to uint64) uint64 {
	hi, lo := bits.Mul64(v, to)
	lo, carry := bits.Add64(lo, from/2, 0)
	quotient, _ := bits.Div64(hi+carry, lo, from)
	return quotient % to
}
