package mask

import (
	"context"
	"runtime"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/internal/cores"
)

const (
	// panelRows is the number of rows of tiles that share one pass over the polynomials.
	panelRows = 4 * accumulateRows
	// yieldWeights and yieldPolys are about half a millisecond of multiplying and of unpacking.
	yieldWeights = 1 << 16
	yieldPolys   = 64
)

// ringProduct multiplies every row of tiles by a list of polynomials. Both sides are evaluated at
// some points, so that the work is one product of matrices modulo q for each point: rows of tiles
// by terms, times terms by Batch coefficients. Prepare has a point for each row of a tile and a
// term for each column of the matrix. The hint has tileSize points and a term for each column of
// tiles.
type ringProduct struct {
	*Matrix
	// terms is a multiple of blockCols.
	points, terms int
	// right has the polynomials in the order in which they are read: by chunk of termsMax terms,
	// point, strip of accumulateLanes coefficients, and term.
	right []uint64
	// left loads the coefficients of a row of tiles for some terms, one run for each point.
	left func(s *panelScratch, dst []uint64, out, first int)
	// finish takes the values of a row of tiles, Batch for each point, in the working form.
	finish func(values []uint64, out int)
}

// panelScratch is the memory for the product of one panel.
type panelScratch struct {
	left, sums []uint64
	poly       [degree]uint64
	gathered   [tileSize * termsMax]byte
}

//nolint:gochecknoglobals // All matrices share their scratch memory, which carries no state.
var (
	rightBuffers freeList[[]uint64]
	panelCache   cache[panelScratch]
)

// Prepare multiplies the matrix by a request's encrypted masks, and appends the result to dst. It
// returns [ErrMessage] for a malformed request. About every millisecond it yields the processor and
// returns if the context has ended. The runtime seldom polls the network while every processor has
// work, so a server should not let calls of Prepare occupy all of them.
func (m *Matrix) Prepare(
	ctx context.Context, pool *cores.Pool, dst, request []byte,
) ([]byte, error) {
	requestBytes, resultBytes, _ := m.shape.PrepareBytes()
	if err := checkLength(request, requestBytes); err != nil {
		return dst, err
	}
	e, g := m.engine, m.tiling
	p := &ringProduct{Matrix: m, points: g.high, terms: m.stride, left: m.loadRows}
	buffer := rightBuffers.get()
	defer rightBuffers.put(buffer)
	var invalid atomic.Uint64
	p.setRight(ctx, pool, buffer, func(poly []uint64, in int) {
		invalid.Or(e.unpack(poly, request[in*polyBytes:]))
	})
	if invalid.Load() != 0 {
		return dst, errResidue
	}
	whole, result := extend(dst, resultBytes)
	p.finish = func(values []uint64, out int) {
		e.inverse(values, g.high)
		e.store(values)
		e.pack(result[out*g.resultBytes():], values)
	}
	p.run(ctx, pool)
	if err := ctx.Err(); err != nil {
		return dst, err
	}
	return whole, nil
}

// Hint returns the product of the matrix and the public polynomials, which a client needs with
// every result of Prepare. It takes about as long as one Prepare, and is not cached.
func (m *Matrix) Hint(pool *cores.Pool, public *Public) []byte {
	e, g := m.engine, m.tiling
	polys, hint := public.first(g.ins), make([]byte, g.outs*polyBytes)
	p := &ringProduct{Matrix: m, points: tileSize, terms: roundUp(g.ins, blockCols), left: m.loadTiles}
	p.finish = func(values []uint64, out int) {
		e.store(values)
		e.pack(hint[out*polyBytes:], values)
	}
	buffer := rightBuffers.get()
	defer rightBuffers.put(buffer)
	ctx := context.Background()
	p.setRight(ctx, pool, buffer, func(poly []uint64, in int) { copy(poly, polys[in]) })
	p.run(ctx, pool)
	return hint
}

// loadRows loads each row of a row of tiles as one run.
func (m *Matrix) loadRows(_ *panelScratch, dst []uint64, out, first int) {
	high := m.tiling.high
	rows, width := m.rows(out*high, high), len(dst)/high
	for i := range high {
		m.engine.loadWeights(dst[i*width:][:width], rows[i*m.stride+first:])
	}
}

// loadTiles loads the weights at each power of Z as one run.
func (m *Matrix) loadTiles(s *panelScratch, dst []uint64, out, first int) {
	g, width := m.tiling, len(dst)/tileSize
	rows, gathered := m.rows(out*g.high, g.high), s.gathered[:len(dst)]
	clear(gathered)
	for i := range g.high {
		for j := range g.wide {
			from := rows[i*m.stride+first*g.wide+j:]
			to := gathered[g.power(i, j)*width:][:min(width, g.ins-first)]
			for in := range to {
				to[in] = from[in*g.wide]
			}
		}
	}
	m.engine.loadWeights(dst, gathered)
}

// setRight lays out the polynomials, whose canonical residues read supplies.
func (p *ringProduct) setRight(
	ctx context.Context, pool *cores.Pool, buffer *[]uint64, read func(poly []uint64, in int),
) {
	p.right = resize(buffer, p.points*p.terms*Batch)
	padded := p.terms * p.points / tileSize
	pool.Each(ceilDiv(padded, yieldPolys), func(piece int) {
		if !yield(ctx) {
			return
		}
		s := panelCache.get()
		defer panelCache.put(s)
		for in := piece * yieldPolys; in < min((piece+1)*yieldPolys, padded); in++ {
			if in < p.tiling.ins {
				read(s.poly[:], in)
				p.engine.load(s.poly[:])
			} else {
				clear(s.poly[:])
			}
			p.place(&s.poly, in)
		}
	})
}

// place copies one polynomial to its places in p.right.
func (p *ringProduct) place(poly *[degree]uint64, in int) {
	type strip = [accumulateLanes]uint64
	terms := tileSize / p.points
	first := in * terms / termsMax * termsMax
	width := min(termsMax, p.terms-first)
	to := p.right[first*p.points*Batch+(in*terms-first)*accumulateLanes:]
	for point := range p.points {
		for lane := 0; lane < Batch; lane += accumulateLanes {
			at, from := (point*Batch+lane)*width, point*terms*Batch+lane
			for j := range terms {
				// Through a variable, the copy needs no call of memmove.
				lanes := strip(poly[from+j*Batch:])
				*(*strip)(to[at+j*accumulateLanes:]) = lanes
			}
		}
	}
}

// run computes the product, or a part of it if the context ends.
func (p *ringProduct) run(ctx context.Context, pool *cores.Pool) {
	pool.Each(ceilDiv(p.tiling.outs, panelRows), func(panel int) {
		s := panelCache.get()
		defer panelCache.put(s)
		out, values := panel*panelRows, p.points*Batch
		rows := min(panelRows, p.tiling.outs-out)
		clear(resize(&s.sums, roundUp(rows, accumulateRows)*values))
		for first, work := 0, yieldWeights; first < p.terms; first += termsMax {
			if work >= yieldWeights {
				if work = 0; !yield(ctx) {
					return
				}
			}
			p.addChunk(s, out, rows, first)
			work += rows * p.points * termsMax
		}
		for i := range rows {
			p.finish(s.sums[i*values:][:values], out+i)
		}
	})
}

// addChunk adds one chunk of terms to the sums of a panel.
func (p *ringProduct) addChunk(s *panelScratch, out, rows, first int) {
	e, width, values := p.engine, min(termsMax, p.terms-first), p.points*Batch
	// The spare run keeps the rows of a panel out of each other's cache sets.
	stride := (p.points + 1) * width
	left := resize(&s.left, roundUp(rows, accumulateRows)*stride)
	clear(left[rows*stride:])
	for i := range rows {
		row := left[i*stride:][:p.points*width]
		p.left(s, row, out+i, first)
		e.forward(row, p.points)
	}
	right := p.right[first*values:]
	for at := 0; at < values; at += accumulateLanes {
		strip := right[at*width:][:accumulateLanes*width]
		for i := 0; i < rows; i += accumulateRows {
			e.accumulate(s.sums[i*values+at:], values, left[i*stride+at/Batch*width:], stride, strip)
		}
	}
}

// yield lets other goroutines run, and reports whether the work is to go on.
func yield(ctx context.Context) bool {
	if ctx.Err() != nil {
		return false
	}
	runtime.Gosched()
	return true
}
