package main

import (
	"math/bits"

	"github.com/mmcloughlin/avo/attr"
	. "github.com/mmcloughlin/avo/build"
	"github.com/mmcloughlin/avo/gotypes"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// text begins a function, or its second body.
func text(name, signature, doc string) {
	if wide {
		Label("wide")
		return
	}
	TEXT(name, attr.NOSPLIT, signature)
	Pragma("noescape")
	if Doc(name + " " + doc); twice {
		CMPB(NewDataAddr(Symbol{Name: "·wideFloats"}, 0), U8(0))
		JNE(LabelRef("wide"))
	}
}

// argument loads a parameter.
func argument(c gotypes.Component) GPVirtual { return Load(c, GP64()).(GPVirtual) }

// along runs body over vectors of one length, which are parameters; at gives the addresses of the
// next count registers full of one, at offset.
func along(
	offset GPVirtual, vectors []string, count int, body func(at func(vector string) []Mem),
) {
	bases := map[string]GPVirtual{}
	for _, v := range vectors {
		bases[v] = argument(Param(v).Base())
	}
	end := argument(Param(vectors[0]).Len())
	SHLQ(U8(3), end)
	XORQ(offset, offset)

	Label(local("next"))
	body(func(vector string) []Mem {
		return part(bases[vector], offset, count)
	})
	ADDQ(U32(vectorBytes()*count), offset)
	CMPQ(offset, end)
	JNE(LabelRef(local("next")))
	VZEROUPPER()
	RET()
}

// alongParts does it for vectors that are cut into two or four equal parts; at gives the
// addresses of the next register full of each part.
func alongParts(vectors []string, parts int, body func(at func(vector string) []Mem)) {
	length, offset := argument(Param(vectors[0]).Len()), GP64()
	SHLQ(U8(4-bits.Len(uint(parts))), length)
	bases := map[string][]GPVirtual{}
	for _, v := range vectors {
		base := argument(Param(v).Base())
		bases[v] = []GPVirtual{base}
		for range parts - 1 {
			next := GP64()
			LEAQ(Mem{Base: base, Index: length, Scale: 1}, next)
			bases[v], base = append(bases[v], next), next
		}
	}
	XORQ(offset, offset)

	Label(local("next"))
	body(func(vector string) []Mem {
		var at []Mem
		for _, base := range bases[vector] {
			at = append(at, Mem{Base: base, Index: offset, Scale: 1})
		}
		return at
	})
	ADDQ(U8(vectorBytes()), offset)
	CMPQ(offset, length)
	JNE(LabelRef(local("next")))
	VZEROUPPER()
	RET()
}

// sliceBytes is the size of a slice's header.
const sliceBytes = 24

// terms is a loop over the vectors of lists, which are parameters, at one offset.
type terms struct {
	lists       []GPVirtual
	index, stop GPVirtual
	end, offset GPVirtual
	// first, if it is there, is the offset in the vectors of the first list.
	first GPVirtual
}

// newTerms takes the number of terms from the first list.
func newTerms(offset GPVirtual, lists ...string) terms {
	t := terms{index: GP64(), stop: GP64(), end: argument(Param(lists[0]).Len()), offset: offset}
	IMUL3Q(U8(sliceBytes), t.end, t.end)
	for _, list := range lists {
		t.lists = append(t.lists, argument(Param(list).Base()))
	}
	return t
}

// each runs body for every term; at gives the addresses of the next count registers full of the
// term's vector in each list.
func (t terms) each(count int, body func(at [][]Mem)) {
	XORQ(t.index, t.index)
	Label(local("term"))
	t.one(count, body)
	CMPQ(t.index, t.end)
	JNE(LabelRef(local("term")))
}

// groups does it for groups of terms, the first of one size and the others of another, with
// something to do around each. The sizes are in bytes of a list.
func (t terms) groups(
	first, others Op, count int, before func(), body func(at [][]Mem), after func(),
) {
	XORQ(t.index, t.index)
	MOVQ(first, t.stop)
	Label(local("group"))
	CMPQ(t.stop, t.end)
	CMOVQGT(t.end, t.stop)
	before()
	Label(local("term"))
	t.one(count, body)
	CMPQ(t.index, t.stop)
	JNE(LabelRef(local("term")))
	after()
	ADDQ(others, t.stop)
	CMPQ(t.index, t.end)
	JNE(LabelRef(local("group")))
}

// one runs body for the term at index and steps to the next.
func (t terms) one(count int, body func(at [][]Mem)) {
	var at [][]Mem
	for i, list := range t.lists {
		vector, offset := GP64(), t.offset
		MOVQ(Mem{Base: list, Index: t.index, Scale: 1}, vector)
		if i == 0 && t.first != nil {
			offset = t.first
		}
		at = append(at, part(vector, offset, count))
	}
	body(at)
	ADDQ(U8(sliceBytes), t.index)
}

// part returns the addresses of count registers full at an offset.
func part(vector, offset GPVirtual, count int) []Mem {
	at := make([]Mem, count)
	for i := range at {
		at[i] = Mem{Base: vector, Index: offset, Scale: 1, Disp: vectorBytes() * i}
	}
	return at
}
