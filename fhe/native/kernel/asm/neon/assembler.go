package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/types"
	"log"
	"slices"
	"strings"
)

// A register is a virtual vector register.
type register struct {
	// first and last are the indexes of the instructions between which it is live.
	first, last int
	number      int
}

// A vector is a group of registers. An operation on vectors emits one instruction for each
// register, which interleaves independent work. A shorter operand is repeated.
type vector []*register

func newVector(width int) vector {
	v := make(vector, width)
	for i := range v {
		v[i] = &register{first: -1}
	}
	return v
}

// A scalar is the name of a general register.
type scalar string

// scratch holds a value only until the next emitting function is called.
const scratch scalar = "R26"

// An instruction has a format with a verb for each operand. If bits is 0, the format is in Go's
// syntax. Otherwise it is in Arm's, and bits is the encoding without the operands.
type instruction struct {
	format   string
	bits     uint32
	operands []*register
}

func (in instruction) String() string {
	var numbers []any
	word := in.bits
	for i, r := range in.operands {
		numbers = append(numbers, r.number)
		word |= uint32(r.number) << [...]int{0, 5, 16}[i]
	}
	text := fmt.Sprintf(in.format, numbers...)
	switch {
	case in.bits != 0:
		return fmt.Sprintf("\tWORD $0x%08x // %s", word, text)
	case strings.HasSuffix(text, ":"):
		return text
	default:
		return "\t" + text
	}
}

// A function is a kernel that is being generated.
type function struct {
	name string
	// offsets has the position of each parameter in the frame.
	offsets map[string]int
	// The prologue loads the constants.
	prologue, body []instruction
	constants      map[string]vector
	// loops has the range of each loop in the body, inner loops first.
	loops   [][2]int
	scalars int
}

var (
	current         *function
	assembly, stubs strings.Builder
)

// kernel generates a function without results. body emits its instructions.
func kernel(name, parameters, doc string, body func()) {
	current = &function{name: name, offsets: map[string]int{}, constants: map[string]vector{}}
	size := current.layOut(parameters)
	body()
	emit("RET")
	fmt.Fprintf(&stubs, "\n// %s %s\n//\n//go:noescape\nfunc %[1]s(%[3]s)\n", name, doc, parameters)
	fmt.Fprintf(&assembly, "\n// func %s(%s)\nTEXT ·%[1]s(SB), NOSPLIT, $0-%[3]d\n",
		name, parameters, size)
	for _, in := range current.allocate() {
		fmt.Fprintln(&assembly, in)
	}
}

// layOut sets the offsets of the parameters and returns their total size. go vet checks both.
func (f *function) layOut(parameters string) (offset int) {
	signature, err := parser.ParseExpr("func(" + parameters + ")")
	if err != nil {
		log.Fatalf("%s: %v", f.name, err)
	}
	for _, group := range signature.(*ast.FuncType).Params.List {
		size := 8
		switch kind := types.ExprString(group.Type); {
		case strings.HasPrefix(kind, "[]"):
			size = 24
		case kind == "float32", kind == "int32":
			size = 4
		}
		for _, name := range group.Names {
			offset += offset % min(size, 8)
			f.offsets[name.Name] = offset
			offset += size
		}
	}
	return offset
}

// allocate assigns registers by a linear scan, and returns all instructions. It never spills.
func (f *function) allocate() []instruction {
	code := slices.Concat(f.prologue, f.body)
	var all []*register
	for at, in := range code {
		for _, r := range in.operands {
			if r.first < 0 {
				r.first, all = at, append(all, r)
			}
			r.last = at
		}
	}
	var owners [32]*register
	for _, r := range all {
		for _, loop := range f.loops {
			if start := len(f.prologue) + loop[0]; r.first < start && r.last >= start {
				r.last = max(r.last, len(f.prologue)+loop[1])
			}
		}
		r.number = slices.IndexFunc(owners[:], func(o *register) bool {
			return o == nil || o.last <= r.first && o.first < r.first
		})
		if r.number < 0 {
			log.Fatalf("%s needs too many vector registers", f.name)
		}
		owners[r.number] = r
	}
	return code
}

// emit emits an instruction in Go's syntax. The verb for a virtual register is %s.
func emit(format string, args ...any) {
	var in instruction
	for i, arg := range args {
		if r, ok := arg.(*register); ok {
			in.operands, args[i] = append(in.operands, r), "%d"
		}
	}
	in.format = fmt.Sprintf(format, args...)
	current.body = append(current.body, in)
}

// compute emits an instruction whose last operand is a new general register, and returns that.
func compute(format string, args ...any) scalar {
	if current.scalars == 18 { // R18 belongs to the operating system
		log.Fatalf("%s needs too many general registers", current.name)
	}
	r := scalar(fmt.Sprint("R", current.scalars))
	current.scalars++
	emit(format+", %s", append(args, r)...)
	return r
}

// repeat emits a loop that subtracts step from count until it is no longer positive. The body runs
// at least once. step is an int or a scalar.
func repeat(count scalar, step any, body func()) {
	if n, ok := step.(int); ok {
		step = fmt.Sprint("$", n)
	}
	start := len(current.body)
	emit("loop%d:", start)
	body()
	emit("SUBS %s, %s", step, count)
	emit("BGT loop%d", start)
	current.loops = append(current.loops, [2]int{start, len(current.body)})
}

// inGroups calls group for runs of at most size of count items, with the length of the run.
func inGroups(count, size scalar, group func(n scalar)) {
	repeat(count, size, func() {
		emit("CMP %s, %s", size, count)
		group(compute("CSEL LT, %s, %s", count, size))
	})
}
