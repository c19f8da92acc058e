package mask

import (
	"bytes"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"testing"
)

// tamperPrepare runs a Prepare whose answer is changed, and returns its error. If that is not nil,
// nothing may have been decrypted.
func (p *pair) tamperPrepare(tb testing.TB, change func(result, hint []byte)) error {
	tb.Helper()
	p.Clear()
	products := make([]uint32, Batch*p.shape.Rows)
	products[0], p.spare = t, products
	err := p.Prepare(func(request, result, hint []byte) error {
		defer change(result, hint)
		return p.answerPrepare(request, result, hint)
	})
	if err != nil && (p.Len() != 0 || products[0] != t) {
		tb.Error("a refused answer was decrypted")
	}
	return err
}

// tamperMultiply runs a Multiply whose response is changed, and returns its error. If that is not
// nil, the output must be untouched.
func (p *pair) tamperMultiply(tb testing.TB, vectors int, change func(response []byte)) error {
	tb.Helper()
	p.fill(tb, vectors)
	y := slices.Repeat([]int32{t}, vectors*p.shape.Rows)
	err := p.Multiply(y, make([]int32, vectors*p.shape.Cols), func(request, response []byte) error {
		defer change(response)
		return p.answerMultiply(request, response)
	})
	if err != nil && slices.Min(y) != t {
		tb.Error("a refused answer was used")
	}
	return err
}

func expectCheck(tb testing.TB, err error, what ...any) {
	tb.Helper()
	if !errors.Is(err, ErrCheck) {
		tb.Errorf("%v: %v, want ErrCheck", what, err)
	}
}

func plus(d, modulus uint64) func(uint64) uint64 {
	return func(x uint64) uint64 { return (x + d) % modulus }
}

func TestChangedWeightIsCaught(tb *testing.T) {
	for _, s := range shapes {
		p := newPair(s, longRows(s, seeded(6)))
		honest, hint := p.matrix, p.hint
		for _, at := range []int{0, len(p.weights) - 1} {
			weights := bytes.Clone(p.weights)
			weights[at] = byte(int8(weights[at]) / 2)
			changed := must(NewMatrix(s, weights))

			p.matrix, p.hint = honest, changed.Hint(nil, testPublic)
			expectCheck(tb, p.tamperPrepare(tb, func(_, _ []byte) {}), s, "hint")
			p.matrix = changed
			expectCheck(tb, p.tamperPrepare(tb, func(_, _ []byte) {}), s, "result and hint")
			p.hint = hint
			expectCheck(tb, p.tamperPrepare(tb, func(_, _ []byte) {}), s, "result")
			p.matrix = honest
			p.fill(tb, 2)
			p.matrix = changed
			expectCheck(tb, p.tamperMultiply(tb, 2, func([]byte) {}), s, "response")
		}
	}
}

// TestEveryChangedNumberIsCaught includes the numbers of padded rows, and those of the hint that no
// product depends on.
func TestEveryChangedNumberIsCaught(tb *testing.T) {
	s := Shape{7, 13}
	p := newPair(s, longRows(s, seeded(7)))
	for at := range 3 * roundUp(s.Rows, 4) {
		expectCheck(tb, p.tamperMultiply(tb, 3, func(response []byte) {
			changeField(response, at, tBits, plus(1, t))
		}), "response", at)
	}

	requestBytes, resultBytes, _ := s.PrepareBytes()
	request, encrypted := make([]byte, requestBytes), &preparation{key: p.key}
	must(encrypted.encryptFresh(request))
	result := must(p.matrix.Prepare(tb.Context(), nil, nil, request))
	if s.tiling().outs*s.tiling().high == s.Rows || len(result) != resultBytes {
		tb.Fatalf("%+v has no padded row, or a result of %d bytes", s.tiling(), len(result))
	}
	passes := func() bool {
		again := *encrypted
		return again.check(result, p.hint)
	}
	for name, message := range map[string][]byte{"result": result, "hint": p.hint} {
		for at := range len(message) / pairBytes * 2 {
			changeField(message, at, qBits, plus(1, q))
			if passes() {
				tb.Fatalf("number %d of the %s was changed, and passed", at, name)
			}
			changeField(message, at, qBits, plus(q-1, q))
		}
	}
	if !passes() {
		tb.Error("the right answer was refused")
	}
}

// Every number that a matrix of zeros answers is 0, and has a second form that fits the field.
func TestModulusForZeroIsCaught(tb *testing.T) {
	s := Shape{70, 40}
	eachPath(tb, func(tb testing.TB, e *engine) {
		p := newPairOn(e, s, make([]byte, s.Rows*s.Cols))
		for _, at := range []int{0, 1, 2, 3, 4, 69} {
			expectCheck(tb, p.tamperPrepare(tb, func(result, _ []byte) {
				changeField(result, at, qBits, plus(q, 1<<qBits))
			}), "result", at)
			expectCheck(tb, p.tamperPrepare(tb, func(_, hint []byte) {
				changeField(hint, at, qBits, plus(q, 1<<qBits))
			}), "hint", at)
			expectCheck(tb, p.tamperMultiply(tb, 1, func(response []byte) {
				changeField(response, at, tBits, plus(t, 1<<tBits))
			}), "response", at)
		}
	})
}

// orthogonal returns a vector of len(rows)+1 entries whose inner product with the beginning of each
// row is 0: the cofactors of the rows.
func orthogonal[T uint32 | uint64](rows [][]T, modulus uint64) []uint64 {
	var determinant func(rows [][]T, cols []int) *big.Int
	cofactor := func(rows [][]T, cols []int, i int) *big.Int {
		d := determinant(rows, slices.Delete(slices.Clone(cols), i, i+1))
		return d.Mul(d, big.NewInt(int64(1-i%2*2)))
	}
	determinant = func(rows [][]T, cols []int) *big.Int {
		if len(rows) == 0 {
			return big.NewInt(1)
		}
		sum := new(big.Int)
		for i, col := range cols {
			d := cofactor(rows[1:], cols, i)
			sum.Add(sum, d.Mul(d, big.NewInt(int64(rows[0][col]))))
		}
		return sum
	}
	cols := []int{0, 1, 2, 3}[:len(rows)+1]
	var v []uint64
	for i := range cols {
		d := cofactor(rows, cols, i)
		v = append(v, d.Mod(d, big.NewInt(int64(modulus))).Uint64())
	}
	return v
}

// TestEveryFactorCounts forges answers with knowledge of the factors. An error that is orthogonal
// to all of them passes, and one that is orthogonal to all but one does not.
func TestEveryFactorCounts(tb *testing.T) {
	s := Shape{70, 40}
	p := newPair(s, longRows(s, seeded(8)))
	expect := func(err error, unknown, checks int, what string) {
		if unknown < checks {
			expectCheck(tb, err, what, unknown)
		} else if err != nil {
			tb.Errorf("%s forged with all factors: %v", what, err)
		}
	}
	for unknown := range narrowChecks + 1 {
		known := slices.Delete(slices.Clone(p.key.rowFactors[:]), unknown, min(unknown+1, narrowChecks))
		expect(p.tamperMultiply(tb, 1, func(response []byte) {
			for i, d := range orthogonal(known, t) {
				changeField(response, i, tBits, plus(d, t))
			}
		}), unknown, narrowChecks, "response")
	}
	for unknown := range wideChecks + 1 {
		known := slices.Delete(slices.Clone(p.key.tileFactors[:]), unknown, min(unknown+1, wideChecks))
		for i, n := range []int{s.tiling().high * Batch, degree} {
			expect(p.tamperPrepare(tb, func(result, hint []byte) {
				for out, d := range orthogonal(known, q) {
					changeField([][]byte{result, hint}[i], out*n, qBits, plus(d, q))
				}
			}), unknown, wideChecks, fmt.Sprint("part ", i))
		}
	}
}

func TestFactorsDependOnTheSecret(tb *testing.T) {
	s := Shape{70, 40}
	a, b := must(newKey(testPublic, NewSecret(), s)), must(newKey(testPublic, NewSecret(), s))
	for c := range narrowChecks {
		if slices.Equal(a.rowFactors[c], b.rowFactors[c]) {
			tb.Errorf("two secrets have the same narrow factors %d", c)
		}
	}
	for c := range wideChecks {
		if slices.Equal(a.tileFactors[c], b.tileFactors[c]) {
			tb.Errorf("two secrets have the same wide factors %d", c)
		}
	}
}
