package certificate

import (
	"errors"
	"math/big"
	"slices"

	"github.com/consensys/gnark/constraint/solver"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/std/lookup/logderivlookup"
	"github.com/consensys/gnark/std/rangecheck"
)

const (
	// limbBits is the width of the range checker's table. All other widths are multiples of it.
	limbBits = 11
	// sumBits holds any partial score of pagesMax pages, with its sign.
	sumBits  = 55
	pagesMax = 1 << (sumBits - valueBits) / pageSteps
)

// A size has the rows of a circuit's batch, and the most columns of a row.
type size struct{ rows, columns int }

// sizeFor returns the size of the circuit for a request.
func sizeFor(rows, columns int) size {
	const singleRowsMax, batchRows, columnsMin = 4, 16, 64
	s := size{1, columnsMin}
	if rows > singleRowsMax {
		s.rows = batchRows
	}
	for s.columns < columns {
		s.columns *= 4
	}
	return s
}

// inputs returns the length of [relation.Inputs].
func (s size) inputs() int { return 2 * s.columns * s.rows }

// public returns the number of the public variables of a relation.
func (s size) public() int { return s.inputs() + s.rows + 4 }

type variable = frontend.Variable

func zeros(n int) []variable { return slices.Repeat([]variable{0}, n) }

// A relation states that a page moves the rows of a batch from the positions with the digest Before
// to those with the digest After, and that the sum of row r is then in [Low[r], Low[r]+Width).
//
// It does not state that the page holds trees. Any page moves a row to at most one position,
// because a word has one unpacking, a comparison one result, and the number of steps is fixed.
type relation struct {
	// Input i of row r has the index i*rows + r, so a node cannot read another row. The verifier
	// ensures that inputs have at most 64 bits.
	Inputs, Low                []variable `gnark:",public"`
	Width, Page, Before, After variable   `gnark:",public"`

	// Positions has the slot and the sum of each row before the page.
	Words, Positions                []variable
	PageSalt, BeforeSalt, AfterSalt variable
}

func newRelation(s size) *relation {
	return &relation{
		Inputs: zeros(s.inputs()), Low: zeros(s.rows), Words: zeros(pageNodes),
		Positions: zeros(2 * s.rows),
	}
}

// Define implements [frontend.Circuit].
func (c *relation) Define(api frontend.API) error {
	g := &gadgets{api: api, ranges: rangecheck.New(api, rangecheck.WithBaseLength(limbBits))}
	inputs, words := g.table(c.Inputs), g.table(c.Words)
	var after []variable
	for r, low := range c.Low {
		slot, sum := c.Positions[2*r], c.Positions[2*r+1]
		for range pageSteps {
			f := g.unpack(words.Lookup(slot)[0])
			above := g.isAbove(inputs.Lookup(api.Add(api.Mul(f[0], len(c.Low)), r))[0], f[1])
			slot = g.choose(above, f[2], f[4])
			sum = api.Add(sum, g.choose(above, f[3], f[5]), -valueOffset)
		}
		g.ranges.Check(api.Sub(sum, low), sumBits)
		g.ranges.Check(api.Sub(api.Add(low, c.Width), sum, 1), sumBits)
		after = append(after, slot, sum)
	}
	return errors.Join(g.err,
		assertHash(api, c.Page, c.PageSalt, c.Words),
		assertHash(api, c.Before, c.BeforeSalt, c.Positions),
		assertHash(api, c.After, c.AfterSalt, after))
}

// gadgets builds the parts of a step.
type gadgets struct {
	api    frontend.API
	ranges frontend.Rangechecker
	err    error
}

func (g *gadgets) table(entries []variable) logderivlookup.Table {
	t := logderivlookup.New(g.api)
	for _, v := range entries {
		t.Insert(v)
	}
	return t
}

// hint returns n unconstrained variables.
func (g *gadgets) hint(f solver.Hint, n int, in ...variable) []variable {
	out, err := g.api.NewHint(f, n, in...)
	if err != nil {
		g.err, out = err, zeros(n)
	}
	return out
}

// unpack returns the fields of [node.word].
func (g *gadgets) unpack(word variable) []variable {
	widths := fieldBits()
	fields, packed := g.hint(unpackHint, len(widths), word), variable(0)
	for i, width := range widths {
		g.ranges.Check(fields[i], width)
		packed = g.api.Add(g.api.Mul(packed, pow2(width)), fields[i])
	}
	g.api.AssertIsEqual(packed, word)
	return fields
}

func unpackHint(_ *big.Int, in, out []*big.Int) error {
	word := new(big.Int).Set(in[0])
	for i, field := range slices.Backward(out) {
		word.QuoRem(word, pow2(fieldBits()[i]), field)
	}
	return nil
}

// isAbove returns the borrow of threshold - key. Both must have at most keyBits bits.
func (g *gadgets) isAbove(key, threshold variable) variable {
	borrow := g.hint(borrowHint, 1, key, threshold)[0]
	g.api.AssertIsBoolean(borrow)
	g.ranges.Check(g.api.Add(g.api.Sub(threshold, key), g.api.Mul(borrow, pow2(keyBits))), keyBits)
	return borrow
}

func borrowHint(_ *big.Int, in, out []*big.Int) error {
	if out[0].SetInt64(0); in[0].Cmp(in[1]) > 0 {
		out[0].SetInt64(1)
	}
	return nil
}

func (g *gadgets) choose(bit, ifZero, ifOne variable) variable {
	return g.api.Add(ifZero, g.api.Mul(bit, g.api.Sub(ifOne, ifZero)))
}

func pow2(n int) *big.Int { return new(big.Int).SetBit(new(big.Int), n, 1) }
