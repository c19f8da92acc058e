package exchange

import (
	"context"

	"golang.org/x/sync/semaphore"

	"github.com/cerberus-host/cerberus/client/internal/transport"
)

// The author chooses the size of some protocols' answers, and the members how long those wait for a
// signature. A limit on the number of calls would thus leave the client's memory to them. So a
// block reserves the bytes of its answer before it is prepared and paid for, and holds them until
// the answer is opened.
//
// The wait costs nothing, and precedes every watch, so no member is blamed for it. It cannot
// deadlock, because nothing waits while it holds a reservation: a block keeps the same one for all
// its members, and a job opens its earlier answers before it waits. Opening takes the same time for
// all scores, so the wait reveals none.

const (
	// answerCopies allows for an answer both as it was received and as it was joined or decoded.
	answerCopies = 2
	// responseFieldsBytes bounds a member's response apart from the answer.
	responseFieldsBytes = 64 << 10
)

// An AnswerMemory bounds the answers of the streams that share it, for protocols that set
// [Limits.RowAnswerBytes]. A larger answer runs alone. It is safe for concurrent use.
type AnswerMemory struct {
	size int64
	free *semaphore.Weighted
}

// NewAnswerMemory returns an AnswerMemory of some bytes.
func NewAnswerMemory(size int64) *AnswerMemory {
	return &AnswerMemory{size: size, free: semaphore.NewWeighted(size)}
}

// A reservation is a block's part of an [AnswerMemory]. One of no bytes never waits.
type reservation struct {
	memory *AnswerMemory
	bytes  int64
	held   bool
}

// newReservation returns the reservation for some questions, which is not held yet.
func (s *Stream) newReservation(p *protocol, questions int) reservation {
	memory := s.cfg.AnswerMemory
	if memory == nil {
		return reservation{}
	}

	bytes := answerCopies * int64(questions) * p.RowAnswerBytes
	return reservation{memory: memory, bytes: min(bytes, memory.size)}
}

// tryAcquire reports whether the reservation can be held without waiting, and then holds it.
func (r *reservation) tryAcquire() bool {
	if r.bytes > 0 && !r.held {
		r.held = r.memory.free.TryAcquire(r.bytes)
		return r.held
	}
	return true
}

// acquire waits until the reservation is held. Blocks get their turns in order.
func (r *reservation) acquire(ctx context.Context) error {
	if r.tryAcquire() {
		return nil
	}

	err := r.memory.free.Acquire(ctx, r.bytes)
	r.held = err == nil
	return err
}

// release may be called repeatedly.
func (r *reservation) release() {
	if r.held {
		r.memory.free.Release(r.bytes)
		r.held = false
	}
}

// limitResponses returns a context in which a member cannot send more than the block has reserved.
func (f *flight) limitResponses(ctx context.Context) context.Context {
	if f.protocol.RowAnswerBytes == 0 {
		return ctx
	}

	part := f.query.AnswerBytes()
	if f.protocol.PartBytes > 0 {
		part = min(part, f.protocol.PartBytes)
	}
	return transport.WithResponseLimit(ctx, int64(part)+responseFieldsBytes)
}
