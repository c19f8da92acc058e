package fhe

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"sync"

	"github.com/cerberus-host/cerberus/fhe/internal/keystream"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/internal/cores"
)

// An InputReader lets a run read each input from its blob when a step first needs it, see
// [RunOptions.Inputs]. It is safe for concurrent use.
type InputReader struct {
	params *Params
	inputs []PlanInput
	stored map[Reg]storedCiphertext
	// buffers has byte slices with room for a packed limb.
	buffers sync.Pool
}

// A storedCiphertext is ciphertext index of a seeded blob. Its C[0] starts at offset.
type storedCiphertext struct {
	blob         *io.SectionReader
	offset       int64
	seed         [SeedBytes]byte
	index, level int
}

// NewInputReader checks one seeded blob for each input of a valid Plan with [Params.Invariant], on
// all cores. It checks every ciphertext, so that a refusal does not reveal which of them the steps
// read. The blobs must not change while the reader is in use.
//
// An error wraps a [*FormatError] if and only if the data are at fault.
func NewInputReader(ctx context.Context, plan *Plan, blobs []*io.SectionReader,
) (*InputReader, error) {
	p := plan.Params
	if !p.Invariant() {
		return nil, fmt.Errorf("%w: the inputs of %s must be parsed before the run", ErrParams, p)
	}
	if len(blobs) != len(plan.Inputs) {
		return nil, formatError("inputs", "%d blobs instead of %d", len(blobs), len(plan.Inputs))
	}
	r := &InputReader{params: p, inputs: plan.Inputs, stored: map[Reg]storedCiphertext{}}
	pool := cores.New(0)
	defer pool.Close()
	limbs := NewPoly(p.N(), pool.Cores()).Limbs
	for i, in := range plan.Inputs {
		if err := r.locate(in, blobs[i]); err != nil {
			return nil, fmt.Errorf("input %q: %w", in.Name, err)
		}
		errs := make([]error, in.Count)
		pool.EachSeat(in.Count, func(seat, k int) {
			errs[k] = ctx.Err()
			for limb := 0; limb <= in.Level && errs[k] == nil; limb++ {
				errs[k] = r.ReadLimb(limbs[seat], in.Reg+Reg(k), 0, limb)
			}
		})
		if err := cmp.Or(errs...); err != nil {
			return nil, fmt.Errorf("input %q: %w", in.Name, err)
		}
	}
	return r, nil
}

// locate checks the header and the size of a blob, and records the places of its ciphertexts.
func (r *InputReader) locate(in PlanInput, blob *io.SectionReader) error {
	const headerBytesMax = 256
	p, head := r.params, make([]byte, min(blob.Size(), headerBytesMax))
	if err := readAt(blob, head, 0); err != nil {
		return err
	}
	h, rest, err := parseCiphertextHeader(p, head)
	if err = cmp.Or(err, h.compare(in.header(), "input "+in.Name)); err != nil {
		return err
	}
	if !h.seeded {
		return formatError("flags", "the ciphertexts must be seeded")
	}
	if size := CiphertextBytes(p, h.packing, h.length, h.level, true); blob.Size() != size {
		return formatError("payload", "blob of %d bytes instead of %d", blob.Size(), size)
	}
	for k := range in.Count {
		offset := len(head) - len(rest) + k*PolyBytes(p.N(), p.set.Q[:h.level+1])
		r.stored[in.Reg+Reg(k)] = storedCiphertext{blob, int64(offset), h.seed, k, h.level}
	}
	return nil
}

// ReadLimb sets dst to the N residues of one limb of component 0 or 1 of an input register. They
// are coefficients, unless the set has [Params.TransformedInputs]. Engines call it.
func (r *InputReader) ReadLimb(dst []uint64, reg Reg, component, limb int) error {
	p := r.params
	ct, ok := r.stored[reg]
	if !ok || component < 0 || component > 1 || limb < 0 || limb > ct.level || len(dst) != p.N() {
		return fmt.Errorf("%w: register %d has no such limb of an input", ErrRange, reg)
	}
	if component == 1 {
		keystream.Uniform(dst, p.Q(limb), ct.seed, ct.index)
		return nil
	}
	buffer, ok := r.buffers.Get().(*[]byte)
	if !ok {
		buffer = new(make([]byte, wordBytes*p.N()))
	}
	defer r.buffers.Put(buffer)
	data := (*buffer)[:rns.PackedBytes(p.N(), p.Q(limb))]
	if err := readAt(ct.blob, data, ct.offset+int64(PolyBytes(p.N(), p.set.Q[:limb]))); err != nil {
		return err
	}
	if err := rns.Unpack(data, dst, p.Q(limb)); err != nil {
		return payloadError(ct.index, 0, limbError(limb, err))
	}
	return nil
}

func readAt(blob *io.SectionReader, data []byte, offset int64) error {
	if n, err := blob.ReadAt(data, offset); n < len(data) {
		return fmt.Errorf("read stored ciphertexts: %w", err)
	}
	return nil
}
