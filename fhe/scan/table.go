package scan

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// Table is the node side of a scan: a public table of numbers, ready to be multiplied with
// questions. It is safe for concurrent use.
type Table struct {
	shape  Shape
	matrix *matrix
	hint   []byte
}

// NewTable reads the vectors of a table, in their order, and computes its hint. read fills in the
// numbers of one vector. The table needs [Shape.TableBytes] of memory.
//
// It returns [ErrShape], [ErrVector], or the error from read.
func NewTable(s Shape, seed Seed, read func(vector int, numbers []int8) error) (*Table, error) {
	path, err := kernel.Detect()
	if err != nil {
		return nil, fmt.Errorf("scan: %w", err)
	}
	return newTable(path, s, seed, read)
}

// newTable takes the way to compute, for tests.
func newTable(path kernel.Path, s Shape, seed Seed, read func(vector int, numbers []int8) error,
) (*Table, error) {
	if err := s.Check(); err != nil {
		return nil, err
	}
	r, err := newRing(path, s.Together)
	if err != nil {
		return nil, err
	}
	t := &Table{shape: s, matrix: newMatrix(r, s.rows(), s.Numbers)}
	if err := t.fill(read); err != nil {
		return nil, err
	}
	if t.hint, err = t.makeHint(seed); err != nil {
		return nil, err
	}
	return t, nil
}

// fill reads the vectors. Coefficient i of a polynomial is a number of vector i of its row.
func (t *Table) fill(read func(vector int, numbers []int8) error) error {
	s := t.shape
	numbers, poly := make([]int8, s.Together*s.Numbers), make([]uint64, s.Together)
	for row := range t.matrix.rows {
		clear(numbers)
		for i := range s.held(row) {
			at, vector := row*s.Together+i, numbers[i*s.Numbers:][:s.Numbers]
			err := read(at, vector)
			if err == nil {
				err = s.checkVector(vector)
			}
			if err != nil {
				return fmt.Errorf("vector %d of the table: %w", at, err)
			}
		}
		for term := range s.Numbers {
			for i := range poly {
				poly[i] = residue(int64(numbers[i*s.Numbers+term]))
			}
			if err := t.matrix.transform(row, term, poly); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkVector returns [ErrVector] for one whose score could leave the prime.
func (s Shape) checkVector(numbers []int8) error {
	squares := 0
	for _, x := range numbers {
		squares += int(x) * int(x)
	}
	if !s.Exact && squares > PassageLength*PassageLength {
		return ErrVector
	}
	return nil
}

// residue returns a small number modulo the prime, without a branch.
func residue(x int64) uint64 { return uint64(x + x>>63&prime) }

// makeHint multiplies the table with the public half of questions, some columns at a time.
func (t *Table) makeHint(seed Seed) ([]byte, error) {
	public, err := t.shape.publicHalf(t.matrix.ring, seed)
	if err != nil {
		return nil, err
	}
	const atOnce = 4
	hint, degree := make([]uint32, t.matrix.rows*secretSize), t.shape.Together
	for first := 0; first < public.terms; first += atOnce {
		var columns []*matrix
		for term := first; term < min(first+atOnce, public.terms); term++ {
			columns = append(columns, public.column(term))
		}
		use := func(row, column int, poly []uint64) error {
			to := hint[row*secretSize+(first+column)*degree:]
			for i, x := range poly {
				to[i] = uint32(x)
			}
			return nil
		}
		if err := t.matrix.times(context.Background(), columns, use); err != nil {
			return nil, err
		}
	}
	p := newPacker(len(hint), t.shape.precision().hint)
	for _, x := range hint {
		p.put(x)
	}
	return p.end(), nil
}

// Shape returns the table's shape.
func (t *Table) Shape() Shape { return t.shape }

// Hint returns the data that a client needs to open answers. Its bytes follow from the table, the
// shape and the seed, on every machine. The caller must not change them.
func (t *Table) Hint() []byte { return t.hint }

// Answer multiplies the table with questions. Four at once cost about twice as much as one, for the
// table is read once. The bytes follow from table and question, on every machine.
//
// It returns [ErrQuestion] if one has another length than [Shape.QuestionBytes], and the context's
// error soon after its end.
func (t *Table) Answer(ctx context.Context, questions ...[]byte) ([][]byte, error) {
	vectors, answers := make([]*matrix, len(questions)), make([]*packer, len(questions))
	for i, q := range questions {
		var err error
		if vectors[i], err = t.readQuestion(q); err != nil {
			return nil, err
		}
		answers[i] = newPacker(t.shape.Vectors, t.shape.precision().answer)
	}
	use := func(row, i int, poly []uint64) error {
		for _, x := range poly[:t.shape.held(row)] {
			answers[i].put(uint32(x))
		}
		return nil
	}
	if err := t.matrix.times(ctx, vectors, use); err != nil {
		return nil, err
	}
	out := make([][]byte, len(questions))
	for i, a := range answers {
		out[i] = a.end()
	}
	return out, nil
}

// readQuestion returns the polynomials of a question.
func (t *Table) readQuestion(q []byte) (*matrix, error) {
	s := t.shape
	if len(q) != s.QuestionBytes() {
		return nil, fmt.Errorf("%w: %d bytes instead of %d", ErrQuestion, len(q),
			s.QuestionBytes())
	}
	from := unpacker{from: q, keep: s.precision().question}
	return from.matrix(t.matrix.ring, 1, s.Numbers)
}
