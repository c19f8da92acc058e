package fhe

import (
	"context"
)

// Engine executes Plans. Every engine returns the same bytes for the same Plan, constants, keys and
// inputs; package fhe/fhetest holds the suite that each must pass. Methods are safe for concurrent
// use. Loaded Plans and keys belong to the engine that loaded them; another engine rejects them
// with [ErrForeign].
type Engine interface {
	// Name is the word that users choose the engine by.
	Name() string
	// Supports returns nil if the engine can run Plans of this parameter set, else an error
	// that wraps [ErrUnsupported].
	Supports(p *Params) error
	// LoadPlan transforms a Plan's constants into the engine's own form.
	LoadPlan(ctx context.Context, c *Compiled) (LoadedPlan, error)
	// LoadKeys transforms a key set into the engine's own form.
	LoadKeys(ctx context.Context, k *KeySet) (LoadedKeys, error)
}

// LoadedPlan is a Plan in an engine's own form. It may be run by many goroutines at once.
type LoadedPlan interface {
	// Plan returns the Plan that was loaded.
	Plan() *Plan
	// Bytes is the memory that the loaded form occupies.
	Bytes() int64
	// Run executes the Plan on the inputs, in the order of the Plan's inputs, and returns one
	// ciphertext per output. keys may be nil if the Plan needs none. It checks ctx between steps.
	// Inputs are checked against the Plan ([Plan.CheckInputs]) by [Execute], which callers should
	// use.
	Run(ctx context.Context, keys LoadedKeys, inputs []Ciphertext, opts RunOptions) (
		[]Ciphertext, error)
}

// LoadedKeys is a key set in an engine's own form, safe for concurrent use.
type LoadedKeys interface {
	// Missing returns the keys of need that are not there.
	Missing(need KeyNeed) KeyNeed
	// Bytes is the memory that the loaded form occupies.
	Bytes() int64
}

// RunOptions configures one run. The zero value is a plain run.
type RunOptions struct {
	// Recorder, if not nil, is told every integer that the run rounded or decomposed. An
	// engine calls it from one goroutine at a time, in step order and, within a step, digits
	// before remainders, indices ascending; only the remainder that an extended operand leaves
	// comes before its digits. An error of it ends the run.
	Recorder Recorder
	// Progress, if not nil, is called after each step with the number of steps done.
	Progress func(done int)
	// Inputs, if not nil, replaces the slice of inputs, which must then be empty.
	Inputs *InputReader
}

// WireKind identifies the role of a recorded integer polynomial.
type WireKind uint8

// The wire kinds.
const (
	// WireDigit is digit Index of the polynomial that a key switch decomposed, in centred
	// form: the integers whose residues multiply the evaluation key.
	WireDigit WireKind = 1
	// WireModDown is the centred remainder e of component Index in a division by P, of a key switch
	// or of an extended register: out = (acc - e) / P.
	WireModDown WireKind = 2
	// WireRescale is the centred remainder e of component Index in a rescale by q:
	// out = (in - e) / q.
	WireRescale WireKind = 3
)

// Wire is one recorded integer polynomial: N centred integers in coefficient domain, given by their
// residues.
//
// The estimate of an approximate base extension may have missed the centred representative by one
// multiple of the modulus that the integers came from. One prime beyond that modulus tells which
// representative it was, because the integer is below twice the modulus.
type Wire struct {
	// Step is the index of the Plan step that made it.
	Step int
	Kind WireKind
	// Index is the digit or component.
	Index int
	// Limbs hold the reduced residues modulo each of Primes. They are valid only during the call of
	// the recorder, which must not change them.
	Primes []uint64
	Limbs  [][]uint64
}

// Recorder receives the integers of a run, the witness of a proof.
type Recorder interface {
	Record(w Wire) error
}
