package squeeze_test

import (
	"encoding/binary"
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

// This file is frozen: what it records is what old versions of the compiler are held to. New cases
// go into a family of their own; one that is here never changes. It takes its numbers from a
// generator of its own, so that no library can change them either.

// dice are numbers that look random and are the same for ever (SplitMix64).
type dice uint64

// roll returns a number from 0 to sides-1.
func (d *dice) roll(sides int) int {
	*d += 0x9e3779b97f4a7c15
	z := uint64(*d)
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return int((z ^ z>>31) >> 11 % uint64(sides))
}

// numbers returns n numbers between -most and most, an eighth of them 0.
func (d *dice) numbers(n, most int) []int64 {
	out := make([]int64, n)
	for i := range out {
		if d.roll(8) > 0 {
			out[i] = int64(d.roll(2*most+1) - most)
		}
	}
	return out
}

// frozenCase is a Program with all that decides its Plan.
type frozenCase struct {
	program *fhe.Program
	model   fhe.Model
	options squeeze.Options
}

// frozenFamily makes as many cases as it has.
type frozenFamily struct {
	name  string
	cases int
	make  func(t testing.TB, d *dice) frozenCase
}

func frozenFamilies() []frozenFamily {
	return []frozenFamily{
		{"slots", 300, frozenSlots},
		{"keys", 30, frozenKeys},
		{"matrices", 40, frozenMatrices},
		{"coefficients", 80, frozenCoefficients},
		{"lossy", 120, frozenLossy},
	}
}

// frozenGraph records a Program node by node.
type frozenGraph struct {
	recorder
	*dice

	nodes []fhe.NodeID
}

func frozenRecorder(t testing.TB, d *dice, params string) *frozenGraph {
	t.Helper()
	return &frozenGraph{recorder: record(t, params), dice: d}
}

func (g *frozenGraph) pick() fhe.NodeID { return g.nodes[g.roll(len(g.nodes))] }

// small returns a constant whose numbers are below 1.
func (g *frozenGraph) small(n int) fhe.NodeID { return g.constant(20, g.numbers(n, 1<<20-1)...) }

// step adds a random node on slots; one that the Program has no level for is left out.
func (g *frozenGraph) step() {
	a, b := g.pick(), g.pick()
	t, _ := g.b.Type(a)
	u, _ := g.b.Type(b)
	var id fhe.NodeID
	var err error
	switch kind := g.roll(12); {
	case kind < 4 && t.Length != u.Length:
		return
	case kind == 0:
		id, err = g.b.Add(a, b)
	case kind == 1:
		id, err = g.b.Sub(a, b)
	case kind < 4:
		id, err = g.b.Mul(a, b)
	case kind == 4:
		id, err = g.b.MulPlain(a, g.small(t.Length))
	case kind == 5:
		id, err = g.b.Sub(g.small(t.Length), a)
	case kind == 6:
		id, err = g.b.Neg(a)
	case kind == 7:
		id, err = g.b.Rotate(a, g.roll(2*t.Period()+1)-t.Period())
	case kind == 8 && g.roll(2) == 0:
		id, err = g.b.Sum(a)
	case kind == 8:
		id, err = g.b.Dot(a, g.small(t.Length))
	case kind == 9:
		rows := 1 + g.roll(40)
		id, err = g.b.MatVec(g.small(rows*t.Length), a, rows, t.Length)
	case kind == 10:
		id, err = g.b.Poly(a, g.small(2+g.roll(9)))
	default:
		id, err = g.b.Chebyshev(a, g.small(2+g.roll(9)), -5, 6, 0)
	}
	if errors.Is(err, fhe.ErrDepth) {
		return
	}
	g.nodes = append(g.nodes, g.id(id, err))
}

// random records two inputs, some steps, and two outputs.
func (g *frozenGraph) random(steps int) *fhe.Program {
	length := 1 + g.roll(20)
	for _, name := range []string{"x", "y"} {
		g.nodes = append(g.nodes, g.input(abi.Input{
			Name: name, Packing: abi.PackSlots, Length: length, Bound: 1,
		}))
	}
	for range steps {
		g.step()
	}
	g.output("last", g.nodes[len(g.nodes)-1])
	g.output("other", g.pick())
	return g.finish()
}

func frozenSlots(t testing.TB, d *dice) frozenCase {
	t.Helper()
	return frozenCase{program: frozenRecorder(t, d, "insecure-10-8").random(4 + d.roll(12))}
}

// frozenKeys allows fewer rotation keys than matrices have distances.
func frozenKeys(t testing.TB, d *dice) frozenCase {
	t.Helper()
	g := frozenRecorder(t, d, "insecure-10-8")
	length, rows := 8+d.roll(33), 8+d.roll(33)
	y := g.id(g.b.MatVec(g.constant(16, d.numbers(rows*length, 1<<12)...), g.slots("x", length),
		rows, length))
	g.output("y", g.id(g.b.Rotate(y, 1+d.roll(8))))
	return frozenCase{program: g.finish(), options: squeeze.Options{RotationKeysMax: 3 + d.roll(5)}}
}

// frozenMatrices records layers, each of some matrices with one vector, dense or in bands.
func frozenMatrices(t testing.TB, d *dice) frozenCase {
	t.Helper()
	g := frozenRecorder(t, d, "insecure-10-8")
	length, batch := 1+d.roll(40), 1<<d.roll(3)
	x := g.slots("x", length*batch)
	for range 1 + d.roll(3) {
		rows, next := 1+d.roll(40), fhe.NodeID(-1)
		for range 1 + d.roll(3) {
			weights := d.numbers(rows*length, 1<<12)
			if band := 1 + d.roll(length); d.roll(2) == 0 {
				for i := range weights {
					if (i%length+i/length)%length >= band {
						weights[i] = 0
					}
				}
			}
			y := g.id(g.b.MatMul(g.constant(16, weights...), x, rows, length, batch))
			if next >= 0 {
				y = g.id(g.b.Add(next, y))
			}
			next = y
		}
		x, length = next, rows
		if d.roll(2) == 0 {
			x = g.id(g.b.Mul(x, x))
		}
	}
	g.output("y", x)
	return frozenCase{program: g.finish()}
}

func frozenCoefficients(t testing.TB, d *dice) frozenCase {
	t.Helper()
	g := frozenRecorder(t, d, "insecure-10-4")
	n := 1 + d.roll(2500)
	g.nodes = []fhe.NodeID{g.coeffs("x", n, 20), g.coeffs("y", n, 18+d.roll(4))}
	for range d.roll(5) {
		var next fhe.NodeID
		switch a := g.pick(); d.roll(3) {
		case 0:
			next = g.id(g.b.Add(a, g.pick()))
		case 1:
			next = g.id(g.b.Neg(a))
		default:
			next = g.id(g.b.Sub(a, g.constant(8, d.numbers(n, 255)...)))
		}
		g.nodes = append(g.nodes, next)
	}
	total := fhe.NodeID(-1)
	for range 1 + d.roll(3) {
		extra := []int{0, 3, 44}[d.roll(3)] // with many fractional bits a product is rescaled
		weights := d.numbers(n, 7)
		for i := range weights {
			weights[i] <<= extra
		}
		score := g.id(g.b.Dot(g.pick(), g.constant(8+extra, weights...)))
		if total >= 0 {
			score = g.id(g.b.Sub(total, score))
		}
		total = score
	}
	g.output("total", total)
	return frozenCase{program: g.finish()}
}

// frozenLossy records a network that the lossy passes find something in, and examples.
func frozenLossy(t testing.TB, d *dice) frozenCase {
	t.Helper()
	g := frozenRecorder(t, d, "insecure-10-8")
	length, rows := 4+d.roll(13), 4+d.roll(29)
	x := g.input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: length, Bound: 1})
	weights := d.numbers(rows*length, 1<<10)
	for i := range weights {
		if (i%length+i/length)%4 > 0 { // some diagonals hardly matter
			weights[i] >>= d.roll(9)
		}
	}
	h := g.id(g.b.MatVec(g.constant(12, weights...), x, rows, length))
	series := d.numbers(4+d.roll(12), 1<<20)
	for i := range series {
		series[i] >>= i
	}
	if d.roll(2) == 0 {
		h = g.id(g.b.Chebyshev(h, g.constant(20, series...), -8, 8, 0))
	} else {
		h = g.id(g.b.Poly(h, g.constant(22, series...)))
	}
	g.output("y", g.id(g.b.Dot(h, g.constant(14, d.numbers(rows, 1<<10)...))))
	c := frozenCase{program: g.finish()}
	const examples = 3
	var blob []byte
	for _, v := range d.numbers(examples*length, 1<<15) {
		blob = binary.LittleEndian.AppendUint32(blob, uint32(v))
	}
	c.model = fhe.ReadModel(blob)
	c.options.Loss = &squeeze.Allowance{
		Bits: 7 + d.roll(10), Sets: []*fhe.Params{smallParams(t, 9, 9)},
		Examples: map[string]fhe.ModelRange{"x": {
			Digest: c.model.Digest(), Type: abi.Int32, Count: examples * length, Frac: 15,
		}},
	}
	return c
}

// frozenCurves is a network with two layers of curves, with or without a budget of keys.
func frozenCurves(t testing.TB, d *dice) frozenCase {
	t.Helper()
	g := frozenRecorder(t, d, "insecure-10-8")
	cols := 1 + d.roll(120)
	x := g.input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: cols, Bound: 1})
	for _, degree := range []int{2 << d.roll(3), 2 << d.roll(2)} {
		rows := 1 + d.roll(32)
		x = g.id(g.b.Add(g.id(g.b.MatVec(g.small(rows*cols), x, rows, cols)), g.small(rows)))
		x, cols = g.id(g.b.Curves(x, g.small((degree-1)*rows), degree)), rows
	}
	g.output("y", x)
	return frozenCase{program: g.finish(), options: squeeze.Options{RotationKeysMax: 3 * d.roll(4)}}
}
