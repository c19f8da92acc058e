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
	"github.com/cerberus-host/cerberus/internal/kernels"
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

	// prime computes modulo the only prime of level 0.
	prime *kernel.Prime
	key   []byte
}

// NewBlinder returns the Blinder for a model that ends with the given random bytes.
func NewBlinder(s *Scheme, secret [KeyBytes]byte) (*Blinder, error) {
	prime, err := kernels.NewPrime(s.params, s.params.Q(0))
	if err != nil {
		return nil, fmt.Errorf("prepare blinding: %w", err)
	}
	return &Blinder{Scheme: s, prime: prime, key: mac(secret[:], []byte(keyLabel))}, nil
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

// A workspace holds the secrets of one answer.
type workspace struct {
	// outputs are the unblinded outputs times their gains. All pieces share them, and only read them.
	outputs []fhe.Ciphertext
	// seats has the memory of each core.
	seats []scratch
}

// scratch is the memory for blinding one piece. Each piece overwrites all of it.
type scratch struct{ u, e, c0, c1 []uint64 }

func newScratch(n int) scratch {
	return scratch{make([]uint64, n), make([]uint64, n), make([]uint64, n), make([]uint64, n)}
}

func (w *workspace) wipe() {
	for _, c := range w.outputs {
		clear(c.C[0].Limbs[0])
		clear(c.C[1].Limbs[0])
	}
	for _, s := range w.seats {
		for _, poly := range [][]uint64{s.u, s.e, s.c0, s.c1} {
			clear(poly)
		}
	}
}

// Blind returns the answer to a question. The outputs are the encoded ciphertexts that the Plan
// made of it, in the Plan's order. No error quotes them.
func (b *Blinder) Blind(q *Question, outputs [][]byte) ([]byte, error) {
	return b.blindIn(new(workspace), q, outputs)
}

// blindIn is [Blinder.Blind] in an empty workspace, which it wipes.
func (b *Blinder) blindIn(w *workspace, q *Question, outputs [][]byte) ([]byte, error) {
	defer w.wipe()

	zero, err := b.parseZero(q.Zero)
	if err != nil {
		return nil, err
	}
	if !b.params.TransformedInputs() {
		for _, part := range zero.C {
			b.prime.Forward(part.Limbs[0], part.Limbs[0])
		}
	}

	s, err := b.First(q.Rows)
	if err != nil {
		return nil, err
	}
	if err := b.parseOutputs(w, outputs); err != nil {
		return nil, err
	}

	pool := cores.New(min(len(s.pieces), runtime.GOMAXPROCS(0)))
	defer pool.Close()
	for range pool.Cores() {
		w.seats = append(w.seats, newScratch(b.params.N()))
	}

	seeds := b.seeds(q, s.pieces, outputs)
	answer, errs := make([]byte, s.AnswerBytes()), make([]error, len(s.pieces))
	pool.EachSeat(len(s.pieces), func(seat, i int) {
		p, memory := s.pieces[i], w.seats[seat]
		b.sample(memory.u, memory.e, seeds[i])
		b.mask(memory, w.outputs[p.output], zero)
		errs[i] = b.release(answer[p.offset:], memory, p.kept)
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, fmt.Errorf("encode the answer: %w", err)
	}
	return answer, nil
}

// parseOutputs sets the outputs of a workspace.
func (b *Blinder) parseOutputs(w *workspace, outputs [][]byte) error {
	if len(outputs) != len(b.outputs) {
		return fmt.Errorf("%w: %d instead of %d", ErrShape, len(outputs), len(b.outputs))
	}

	for i, o := range b.outputs {
		c, err := fhe.ParseOutput(b.params, o.PlanOutput, outputs[i])
		if err != nil {
			return fmt.Errorf("%w: %q is not the Plan's", ErrShape, o.Name)
		}
		w.outputs = append(w.outputs, c)

		if b.projector == nil { // A projector applies the gain itself.
			for _, part := range c.C {
				b.prime.Scale(part.Limbs[0], part.Limbs[0], o.gain)
			}
		}
	}
	return nil
}

// seeds returns the seed of u and e for each piece. A seed covers the output itself, so that a
// faulty run gets other masks than a correct run of the same question.
func (b *Blinder) seeds(q *Question, pieces []piece, outputs [][]byte) [][]byte {
	question, sums := q.Digest(), make([]abi.Digest, len(outputs))
	for i, o := range outputs {
		sums[i] = abi.SumDigest(o)
	}

	seeds := make([][]byte, len(pieces))
	for i, p := range pieces {
		name := b.outputs[p.output].Name
		if q.Rows > 0 {
			name += "/" + strconv.Itoa(i)
		}
		d := abi.LabelledDigest(seedLabel, question[:], []byte(name), sums[p.output][:])
		seeds[i] = mac(b.key, d[:])
	}
	return seeds
}

// sample expands a seed into the residues of u and e. Each coefficient takes 16 bytes of SHAKE128,
// as two little-endian words: u is floor(3w/2^64) - 1 for the first, and e is the number of ones
// in the lowest 21 bits of the second minus that in the highest 21. No branch depends on them.
func (b *Blinder) sample(u, e []uint64, seed []byte) {
	shake := sha3.NewSHAKE128()
	defer shake.Reset()
	_, _ = shake.Write(seed) // It never fails.

	var random [16 * kernel.Lanes]byte
	defer clear(random[:])

	m := b.prime.Modulus()
	for first := 0; first < len(u); first += kernel.Lanes {
		_, _ = shake.Read(random[:]) // It never fails.
		for i := range kernel.Lanes {
			trit, _ := bits.Mul64(binary.LittleEndian.Uint64(random[16*i:]), 3)
			u[first+i] = m.Sub(trit, 1)

			coins := binary.LittleEndian.Uint64(random[16*i+8:])
			e[first+i] = m.Sub(uint64(bits.OnesCount64(coins&(1<<errorCoins-1))),
				uint64(bits.OnesCount64(coins>>(64-errorCoins))))
		}
	}
}

// mask rerandomises an output for one piece, with the u and e of s. It sets s.c0 and s.c1.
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
// All polynomials have level 0. Those of zero must be in the NTT domain, and the others in
// coefficients. c already has the gain.
func (b *Blinder) mask(s scratch, c, zero fhe.Ciphertext) {
	p := b.prime
	p.Forward(s.u, s.u)

	for part, masked := range [][]uint64{s.c0, s.c1} {
		p.Mul(masked, zero.C[part].Limbs[0], s.u)
		p.Inverse(masked, masked)
		p.Add(masked, masked, c.C[part].Limbs[0])
	}
	p.Add(s.c1, s.c1, s.e)
}

// release writes a masked piece to the start of dst: all of c1, and then the coefficients or slots
// of c0 at some indices, rounded to b.bits bits.
func (b *Blinder) release(dst []byte, s scratch, indices []int) error {
	q := b.params.Q(0)

	var kept []uint64
	if b.projector != nil {
		kept = b.projector().project(s.c0, indices)
		for j, v := range kept {
			kept[j] = leadingBits(v, b.bits)
		}
	} else {
		for _, i := range indices {
			kept = append(kept, rescale(s.c0[i], q, 1<<b.bits))
		}
	}

	packed, err := rns.AppendPacked(dst[:0], s.c1, q)
	if err != nil {
		return err
	}
	_, err = rns.AppendPacked(packed, kept, 1<<b.bits)
	return err
}

// rescale maps a residue modulo from to the nearest residue modulo to.
func rescale(v, from, to uint64) uint64 {
	hi, lo := bits.Mul64(v, to)
	lo, carry := bits.Add64(lo, from/2, 0)
	quotient, _ := bits.Div64(hi+carry, lo, from)
	return quotient % to
}
