// Command mask generates the AVX2 kernels of internal/language/mask, or with -avx512 the kernels
// for AVX-512.
//
// Residues modulo the one prime q are integers held in 64-bit floats, as in the kernels of command
// avx2; residue.go has the arithmetic and its bounds. bytes.go packs residues, and dot.go and
// panel.go multiply int8 weights by int16 vectors. No kernel has a branch or an address that
// depends on its operands' values. width.go has the instructions that differ between the two.
package main

import (
	"flag"
	"fmt"
	"math"

	"github.com/mmcloughlin/avo/attr"
	. "github.com/mmcloughlin/avo/build"
	"github.com/mmcloughlin/avo/gotypes"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

func main() {
	flag.Parse()
	c := constants{}
	if *avx512 {
		registerBytes, prefix = 64, "avx512"
	} else {
		c.pack()
		c.unpack()
		c.addNoise()
		narrow()
		square()
	}
	c.load()
	c.store()
	loadWeights()
	c.split()
	c.join()
	c.mulAdd()
	c.accumulate()
	dotPair()
	packPanel()
	multiplyPanel(6)
	multiplyPanel(2)
	Generate()
}

// constants defines each constant once, as read-only data that fills a register.
type constants map[[4]uint64]Mem

// words returns the address of four words, repeated to fill a register.
func (c constants) words(w [4]uint64) Mem {
	if _, ok := c[w]; !ok {
		c[w] = GLOBL(fmt.Sprint("constant", len(c)), attr.RODATA|attr.NOPTR)
		for i := range lanes() {
			DATA(8*i, U64(w[i%len(w)]))
		}
	}
	return c[w]
}

func (c constants) integer(x uint64) Mem { return c.words([4]uint64{x, x, x, x}) }

func (c constants) float(x float64) Mem { return c.integer(math.Float64bits(x)) }

// text begins a function.
func text(name, signature, doc string) {
	TEXT(prefix+name, attr.NOSPLIT, signature)
	Pragma("noescape")
	Doc(prefix + name + " " + doc)
}

// argument loads a parameter.
func argument(c gotypes.Component) Register { return Load(c, GP64()) }

// base loads the address of a slice parameter.
func base(name string) Mem { return Mem{Base: argument(Param(name).Base())} }

// fetch loads a register.
func fetch(from Mem) VecVirtual {
	v := vector()
	move(from, v)
	return v
}

// cursor is an address that a loop advances by some bytes in each turn.
type cursor struct {
	at    Mem
	bytes int
}

// repeat runs body once for every step that count, which it uses up, holds.
func repeat(label string, count Register, step int, body func(), cursors ...cursor) {
	Label(label)
	body()
	for _, c := range cursors {
		ADDQ(U32(c.bytes), c.at.Base)
	}
	SUBQ(U32(step), count)
	JG(LabelRef(label))
}

func leave() {
	VZEROUPPER()
	RET()
}
