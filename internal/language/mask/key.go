package mask

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
)

// Secret is the seed of the factors with which a client checks answers. A node that learns it can
// forge answers, so it must be stored like a private key.
type Secret [32]byte

// NewSecret returns a random secret.
func NewSecret() Secret {
	var s Secret
	rand.Read(s[:])
	return s
}

// Key checks the answers for one matrix. It holds secret random combinations of the matrix's rows,
// and of its rows of tiles. It is immutable and safe for concurrent use.
type Key struct {
	public    *Public
	shape     Shape
	tiling    tiling
	engine    *engine
	rowSquare int64
	// tagKey authenticates the stored form.
	tagKey []byte

	// rowFactors has a narrow factor for each row, and rows is the sum of the rows times their
	// factors.
	rowFactors, rows [narrowChecks][]uint32
	// tileFactors has a wide factor for each row of tiles, and tiles is the sum of those rows times
	// their factors: tileSize values for each column of tiles, one for each run of Batch residues in
	// a polynomial of a request. hints is the same sum over the polynomials of the hint.
	tileFactors, tiles, hints [wideChecks][]uint64
}

// NewKey reads the weights of a matrix once, row after row, and returns its key. It reads exactly
// Rows*Cols bytes, and returns [ErrLongRow] for a row beyond [Shape.RowSquareMax]. The caller must
// verify that the bytes are the model's before it uses the key.
func NewKey(public *Public, secret Secret, s Shape, rows io.Reader) (*Key, error) {
	k, err := newKey(public, secret, s)
	if err != nil {
		return nil, err
	}
	if err := k.combine(rows); err != nil {
		return nil, err
	}
	return k, nil
}

// newKey returns a key that has only its factors.
func newKey(public *Public, secret Secret, s Shape) (*Key, error) {
	if err := s.Check(); err != nil {
		return nil, err
	}
	e, err := detectedEngine()
	if err != nil {
		return nil, err
	}
	k := &Key{public: public, shape: s, tiling: s.tiling(), engine: e}
	k.tagKey = derive(secret, "tag", public.model, s)
	seed := derive(secret, "factors", public.model, s)
	defer clear(seed)
	for c := range narrowChecks {
		factors := expand(s.Rows, t, [32]byte(seed), "rows", c)
		k.rowFactors[c] = make([]uint32, s.Rows)
		for i, factor := range factors {
			k.rowFactors[c][i] = uint32(factor)
		}
		clear(factors)
	}
	for c := range wideChecks {
		k.tileFactors[c] = expand(k.tiling.outs, q, [32]byte(seed), "tiles", c)
	}
	return k, nil
}

// RowSquare returns the sum of the squares of the matrix's longest row.
func (k *Key) RowSquare() int64 { return k.rowSquare }

// tileRowsMax is the number of products of a weight and a wide factor that an int64 can add to a
// residue.
const tileRowsMax = 1 << 11

// combine computes the combinations of the rows that r supplies.
func (k *Key) combine(r io.Reader) error {
	g, cols, bound := k.tiling, k.shape.Cols, k.shape.RowSquareMax()
	rowSums, tileSums := make([][narrowChecks]int64, cols), make([][wideChecks]int64, g.high*cols)
	defer clear(rowSums)
	defer clear(tileSums)
	buffer := make([]byte, g.high*cols)
	for out := range g.outs {
		first := out * g.high
		count := min(g.high, k.shape.Rows-first)
		if _, err := io.ReadFull(r, buffer[:count*cols]); err != nil {
			if errors.Is(err, io.EOF) {
				err = io.ErrUnexpectedEOF
			}
			return fmt.Errorf("read row %d of %d: %w", first, k.shape.Rows, err)
		}
		for i := range count {
			row := buffer[i*cols:][:cols]
			square := k.addToRows(rowSums, row, first+i)
			if err := checkRow(first+i, square, bound); err != nil {
				return err
			}
			k.rowSquare = max(k.rowSquare, square)
			k.addToTiles(tileSums[i*cols:], row, out)
		}
		if (out+1)%tileRowsMax == 0 {
			for i, sum := range tileSums {
				tileSums[i] = [wideChecks]int64{sum[0] % q, sum[1] % q}
			}
		}
	}
	for c := range narrowChecks {
		k.rows[c] = make([]uint32, cols)
		for j := range rowSums {
			k.rows[c][j] = signedT(rowSums[j][c])
		}
	}
	for c := range wideChecks {
		k.setTiles(c, tileSums)
	}
	return nil
}

// addToRows adds the multiples of row i to sums, and returns the row's square.
func (k *Key) addToRows(sums [][narrowChecks]int64, row []byte, i int) (square int64) {
	f0, f1, f2 := int64(k.rowFactors[0][i]), int64(k.rowFactors[1][i]), int64(k.rowFactors[2][i])
	sums = sums[:len(row)]
	for j, b := range row {
		w, sum := int64(int8(b)), &sums[j]
		sum[0] += w * f0
		sum[1] += w * f1
		sum[2] += w * f2
		square += w * w
	}
	return square
}

// addToTiles adds the multiples of a row that lies in the given row of tiles to sums.
func (k *Key) addToTiles(sums [][wideChecks]int64, row []byte, out int) {
	f0, f1 := int64(k.tileFactors[0][out]), int64(k.tileFactors[1][out])
	sums = sums[:len(row)]
	for j, b := range row {
		w, sum := int64(int8(b)), &sums[j]
		sum[0] += w * f0
		sum[1] += w * f1
	}
}

// setTiles transforms combination c of the rows of tiles, once as Prepare transforms weights and
// once as Hint does.
func (k *Key) setTiles(c int, sums [][wideChecks]int64) {
	e, g, cols := k.engine, k.tiling, k.shape.Cols
	width := roundUp(g.ins, blockCols)
	byRow, byPower := make([]uint64, tileSize*width), make([]uint64, tileSize*width)
	defer clear(byRow)
	defer clear(byPower)
	for i := range g.high {
		for col := range cols {
			w, in, j := signedQ(sums[i*cols+col][c]), col/g.wide, col%g.wide
			byRow[(i*g.wide+j)*width+in], byPower[g.power(i, j)*width+in] = w, w
		}
	}
	e.evaluate(byRow, g.high)
	e.evaluate(byPower, tileSize)

	k.tiles[c], k.hints[c] = make([]uint64, g.ins*tileSize), make([]uint64, degree)
	poly, factors := make([]uint64, degree), make([]uint64, tileSize)
	defer clear(factors)
	for in, a := range k.public.first(g.ins) {
		for run := range tileSize {
			k.tiles[c][in*tileSize+run], factors[run] = byRow[run*width+in], byPower[run*width+in]
		}
		copy(poly, a)
		e.load(poly)
		e.mulAdd(k.hints[c], poly, factors)
	}
	e.store(k.hints[c])
}
