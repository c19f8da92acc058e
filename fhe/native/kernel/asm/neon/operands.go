package main

import (
	"fmt"
	"log"
	"math"
)

// registerBytes is the size of a vector register.
const registerBytes = 16

func frame(name, part string, offset int) string {
	at, ok := current.offsets[name]
	if !ok {
		log.Fatalf("%s has no parameter %s", current.name, name)
	}
	return fmt.Sprintf("%s%s+%d(FP)", name, part, at+offset)
}

// argument loads an integer or a pointer, and base and length load the parts of a slice.
func argument(name string) scalar { return compute("MOVD %s", frame(name, "", 0)) }
func base(name string) scalar     { return compute("MOVD %s", frame(name, "_base", 0)) }
func length(name string) scalar   { return compute("MOVD %s", frame(name, "_len", 8)) }

// hoist returns a register that the prologue fills with the result of some moves to [scratch].
func hoist(arrangement string, moves ...string) vector {
	f, key := current, fmt.Sprint(arrangement, moves)
	if f.constants[key] == nil {
		v, body := newVector(1), f.body
		f.body = f.prologue
		for _, move := range moves {
			emit("%s, %s", move, scratch)
		}
		emit("VDUP %s, V%s.%s", scratch, v[0], arrangement)
		f.prologue, f.body, f.constants[key] = f.body, body, v
	}
	return f.constants[key]
}

// These functions return a constant or a parameter in every lane.
func bits64(x uint64) vector         { return hoist("D2", fmt.Sprintf("MOVD $%#x", x)) }
func bits32(x uint32) vector         { return hoist("S4", fmt.Sprintf("MOVD $%#x", x)) }
func double(x float64) vector        { return bits64(math.Float64bits(x)) }
func single(x float32) vector        { return bits32(math.Float32bits(x)) }
func parameter64(name string) vector { return hoist("D2", "MOVD "+frame(name, "", 0)) }
func parameter32(name string) vector { return hoist("S4", "MOVWU "+frame(name, "", 0)) }

// load returns width registers from consecutive addresses.
func load(from scalar, offset, width int) vector {
	v := newVector(width)
	for i := 0; i < width; i += 2 {
		if at := offset + i*registerBytes; i+1 < width {
			emit("FLDPQ %d(%s), (F%s, F%s)", at, from, v[i], v[i+1])
		} else {
			emit("FMOVQ %d(%s), F%s", at, from, v[i])
		}
	}
	return v
}

func store(v vector, to scalar, offset int) {
	for i := 0; i < len(v); i += 2 {
		if at := offset + i*registerBytes; i+1 < len(v) {
			emit("FSTPQ (F%s, F%s), %d(%s)", v[i], v[i+1], at, to)
		} else {
			emit("FMOVQ F%s, %d(%s)", v[i], at, to)
		}
	}
}

func advance(bytes int, pointers ...scalar) {
	for _, p := range pointers {
		emit("ADD $%d, %s", bytes, p)
	}
}

// take loads registers and advances the pointer; put stores them and does the same.
func take(from scalar, width int) vector {
	defer advance(width*registerBytes, from)
	return load(from, 0, width)
}

func put(v vector, to scalar) {
	store(v, to, 0)
	advance(len(v)*registerBytes, to)
}

// broadcast loads one element, of the arrangement D2 or S4, into every lane.
func broadcast(from scalar, arrangement string) vector {
	v := newVector(1)
	emit("VLD1R (%s), [V%s.%s]", from, v[0], arrangement)
	return v
}

// clone returns width copies of the registers of x.
func clone(x vector, width int) vector {
	v := newVector(width)
	for i, r := range v {
		emit("VMOV V%s.B16, V%s.B16", x[i%len(x)], r)
	}
	return v
}

func zeros(width int) vector { return zero.into(newVector(width)) }

// everyOther returns the registers of x with even and with odd indexes.
func everyOther(x vector) (even, odd vector) {
	for i := 0; i < len(x); i += 2 {
		even, odd = append(even, x[i]), append(odd, x[i+1])
	}
	return even, odd
}

// A shape is the number of registers, and of elements, in one iteration of a loop over slices.
type shape struct{ width, elements int }

// each emits a loop over the named slices. The first sets the length, which may be 0.
func (s shape) each(body func(x ...vector), names ...string) {
	var pointers []scalar
	for _, name := range names {
		pointers = append(pointers, base(name))
	}
	count := length(names[0])
	emit("CBZ %s, done", count)
	repeat(count, s.elements, func() {
		var x []vector
		for _, p := range pointers {
			x = append(x, take(p, s.width))
		}
		body(x...)
	})
	emit("done:")
}

// apply is like each, and stores the body's results in the slice dst.
func (s shape) apply(dst string, body func(x ...vector) vector, names ...string) {
	to := base(dst)
	s.each(func(x ...vector) { put(body(x...), to) }, names...)
}
