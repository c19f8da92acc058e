package kernel

// In a large ring, a few vectors fill a core's cache. The functions in this file let a caller take
// one tile, an aligned range of positions, through several operations before it turns to the next.

// Tile is the number of residues in a tile.
type Tile int

// The sizes of tiles. A tile must be shorter than a polynomial.
const (
	SmallTile Tile = 1 << 9
	LargeTile Tile = 1 << 11
)

const (
	// TileTermsMax bounds the terms of [Prime.DotTwoAdd].
	TileTermsMax = 8
	// TargetsMax bounds the conversions of [Basis.ApplyAll].
	TargetsMax = 16
	// SignedBits bounds the coefficients of [Prime.StartSigned].
	SignedBits = 48
)

// tiler is implemented by a path that has its own kernels for tiles.
type tiler interface {
	// start takes signed coefficients, as [Prime.StartSigned] does.
	start(dst, src []uint64, tile int)
	finish(x []uint64, node int, next [2][]uint64)
	dotTwoAdd(dst, plus [2][]uint64, a, b0, b1, next [][]uint64)
	// applyAll reports whether it supports the basis.
	applyAll(dst [][]uint64, to []*Conversion, y [][]uint64, v []uint64) bool
}

// StartForward begins a transform in place. [Prime.FinishForward] completes each tile.
func (p *Prime) StartForward(x []uint64, tile Tile) {
	p.checkDegree(x)
	if !p.StartSigned(x, x, tile) {
		p.do.forwardLazy(x, x)
	}
}

// StartSigned is [Prime.StartForward] for integers in two's complement whose absolute values are
// below 2^[SignedBits]. It reports whether the prime supports that; if not, it does nothing, and
// neither does FinishForward.
//
// If src has only N/2 entries, coefficient N/2 is zero and coefficient N-k is -src[k]. The
// transform is then a palindrome, and only its first half is written; src may be the second half.
func (p *Prime) StartSigned(dst, src []uint64, tile Tile) bool {
	p.checkDegree(dst)
	checkTile(int(tile), 0, len(dst))
	if len(src) != len(dst)/2 {
		check(dst, src)
	}
	if p.tiles != nil {
		p.tiles.start(dst, src, int(tile))
	}
	return p.tiles != nil
}

// FinishForward turns x, the tile at a position of a started transform, into lazy residues.
// Meanwhile it may prefetch two other tiles, which may be nil.
func (p *Prime) FinishForward(x []uint64, at int, next [2][]uint64) {
	checkTile(len(x), at, 1<<p.logN)
	if p.tiles != nil {
		p.tiles.finish(x, (1<<p.logN+at)/len(x), next)
	}
}

// DotTwoAdd is [Prime.DotTwo] for a tile and at most [TileTermsMax] terms. It adds the vectors of
// plus that are not nil. The vectors of a may all be repeated, as in [Prime.DotTwoRepeated].
// No destination may be an operand. Meanwhile it may prefetch the first tile of each of next.
func (p *Prime) DotTwoAdd(dst, plus [2][]uint64, a, b0, b1, next [][]uint64) {
	checkTerms(a, b0)
	checkTerms(a, b1)
	n := len(dst[0])
	checkTile(n, 0, 1<<p.logN)
	check(dst[0], b0...)
	check(dst[1], b1...)
	bad := len(a) > TileTermsMax || len(dst[1]) != n || len(a[0]) != n && len(a[0]) != n/Repeats
	for _, v := range a {
		bad = bad || len(v) != len(a[0])
	}
	for _, v := range plus {
		bad = bad || v != nil && len(v) != n
	}
	switch {
	case bad:
		broken("an inner product has too many terms, or vectors of unequal length")
	case p.tiles != nil:
		p.tiles.dotTwoAdd(dst, plus, a, b0, b1, next)
		return
	case len(a[0]) == n:
		p.do.dotTwo(dst[0], dst[1], a, b0, b1)
	default:
		p.do.dotTwoRepeated(dst[0], dst[1], a, b0, b1)
	}
	for c, v := range plus {
		if v != nil {
			p.do.add(dst[c], dst[c], v)
		}
	}
}

// ApplyAll is [Conversion.Apply] for 1 to [TargetsMax] conversions from b. It reads y and v from
// memory only once. It overwrites the list y, but not its vectors, which may not be destinations.
func (b *Basis) ApplyAll(dst [][]uint64, to []*Conversion, y [][]uint64, v []uint64) {
	if len(dst) != len(to) || len(to) == 0 || len(to) > TargetsMax {
		broken("too few or too many conversions")
	}
	tiled := true
	for i, c := range to {
		c.check(dst[i], y, v)
		tiled = tiled && c.to.tiles != nil
	}
	for _, p := range b.primes {
		tiled = tiled && p.tiles != nil
	}
	if tiled && to[0].to.tiles.applyAll(dst, to, y, v) {
		return
	}
	for at := 0; at < len(v); at += int(LargeTile) {
		n := min(int(LargeTile), len(v)-at)
		for i := range y {
			y[i] = y[i][min(at, int(LargeTile)):][:n]
		}
		for i, c := range to {
			c.Apply(dst[i][at:][:n], y, v[at:][:n])
		}
	}
}

func checkTile(size, at, degree int) {
	if Tile(size) != SmallTile && Tile(size) != LargeTile || size >= degree ||
		at < 0 || at >= degree || at&(size-1) != 0 {
		broken("a tile has an invalid size or position")
	}
}
