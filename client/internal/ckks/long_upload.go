package ckks

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/internal/phases"
)

// partBuffers is the number of parts in memory: one is encrypted while the other is uploaded.
const partBuffers = 2

// A longQuery encrypts while it uploads, so its memory does not depend on the size of the upload.
type longQuery struct{ *query }

func (q longQuery) Upload(ctx context.Context, upload exchange.UploadFunc) error {
	var done int64
	total := q.plan.face.UploadBytes()
	q.emit(ctx, q.block.Progress(phases.UploadBlock, 0, total))

	err := q.encryptParts(ctx, func(part Input) error {
		err := q.send(ctx, upload, []Input{part})
		done += int64(len(part.Data))
		q.emit(ctx, q.block.Progress(phases.UploadBlock, done, total))
		return err
	})
	return keyring.ExplainRemoved(q.table.cfg.KeyName, err)
}

// encryptParts completes the question. It passes each part of each input to send, which must not
// keep its data, and meanwhile encrypts the next. With a nonce, every call produces the same parts.
func (q longQuery) encryptParts(ctx context.Context, send func(Input) error) error {
	q.emit(ctx, base.Event{Phase: "encrypt"})
	fill, random, err := q.plaintext()
	if err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	pipe := newPartPipe(ctx.Done(), q.plan.face.PartBytesMax())
	var encryptErr error
	go func() {
		defer close(pipe.full)
		encryptErr = q.encryptInputs(ctx, pipe, fill, random)
	}()

	q.inputs = nil
	q.question.Inputs = nil
	var sent []Input

	for part := range pipe.full {
		if err != nil {
			continue // The goroutine must end before the key is released.
		}

		q.addInput(part)
		sent = append(sent, Input{Digest: part.Digest})
		q.block.Stats.Watch.Lap(&q.block.Stats.Encrypt)

		err = send(part)
		if err != nil {
			cancel()
		}
		pipe.free <- part.Data
	}

	switch {
	case err != nil:
		return err
	case encryptErr != nil:
		return encryptErr
	}
	return q.encryptZero(sent)
}

// A fillFunc sets the slots of a ciphertext, which is counted through all inputs.
type fillFunc func(ciphertext int, slots []float64)

// plaintext returns the slots of the block's ciphertexts, and the randomness for encrypting them.
func (q longQuery) plaintext() (fillFunc, io.Reader, error) {
	f := q.plan.face
	rows, err := q.arrange()
	if err != nil {
		return nil, nil, err
	}
	layout, err := f.LongLayout()
	if err != nil {
		return nil, nil, err
	}

	vectors := q.forestVectors(rows)
	keys := make([][]uint64, len(rows))
	for i, vector := range vectors {
		keys[i] = f.Forest.Keys(vector)
	}

	random := q.keys.Random(q.block.Entry.Nonce, string(f.Encode()), slices.Concat(vectors...))
	return layout.Spread(keys), random, nil
}

// encryptInputs writes all inputs to a pipe.
func (q longQuery) encryptInputs(
	ctx context.Context, pipe *partPipe, fill fillFunc, random io.Reader,
) error {
	f := q.plan.face
	first := 0
	for _, in := range f.Inputs {
		pipe.name, pipe.sizes = in.Name, f.Parts(in)
		fillInput := func(i int, slots []float64) { fill(first+i, slots) }

		if err := lattigo.WriteInput(ctx, pipe, q.keys.Secret, in, fillInput, random); err != nil {
			return fmt.Errorf("encrypt input %s: %w", in.Name, err)
		}
		first += in.Count
	}
	return nil
}

// A partPipe cuts the bytes that one goroutine writes into parts, which another goroutine receives
// from full. The receiver returns each buffer through free.
type partPipe struct {
	full chan Input
	free chan []byte
	// Closing canceled ends a Write that waits for a buffer.
	canceled <-chan struct{}

	// The writer sets name and sizes before each input. sizes has those of its remaining parts.
	name  string
	sizes []int64
	// buffer has the beginning of the next part, or is nil.
	buffer   []byte
	capacity int64
}

func newPartPipe(canceled <-chan struct{}, capacity int64) *partPipe {
	p := &partPipe{
		full: make(chan Input, partBuffers), free: make(chan []byte, partBuffers),
		canceled: canceled, capacity: capacity,
	}
	for range partBuffers {
		p.free <- nil // A buffer is allocated at its first use.
	}
	return p
}

func (p *partPipe) Write(data []byte) (int, error) {
	for rest := data; len(rest) > 0; {
		if p.buffer == nil {
			select {
			case free := <-p.free:
				p.buffer = slices.Grow(free[:0], int(p.capacity))
			case <-p.canceled:
				return len(data) - len(rest), context.Canceled
			}
		}

		size := int(p.sizes[0])
		n := min(len(rest), size-len(p.buffer))
		p.buffer = append(p.buffer, rest[:n]...)
		rest = rest[n:]

		if len(p.buffer) == size {
			p.full <- Input{p.name, abi.SumDigest(p.buffer), p.buffer}
			p.buffer = nil
			p.sizes = p.sizes[1:]
		}
	}
	return len(data), nil
}
