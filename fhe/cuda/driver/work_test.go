//go:build linux

package driver

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda/driver/internal/kernels"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/internal/goldentest"
)

const (
	// goldenWork has the launches of each operation, and what they read and write.
	goldenWork = "testdata/work.txt"
	// documentedWork has the sums.
	documentedWork = "../../../docs/benchmarks/gpu.md"
)

// reads returns the vectors that a unit reads, those of keys with numbers of their own.
func reads(p *program, k kernels.Kernel, u unit) []uint32 {
	list := p.lists[min(int(u.list), len(p.lists)):]
	var out []uint32
	switch k {
	case kernels.ForwardFirst:
		if u.kind == kernels.FromPrepared {
			return list[:u.count]
		}
		return []uint32{u.a}
	case kernels.ForwardSecond:
		out = append(out, u.b)
		if u.kind == kernels.ToQuotient {
			out = append(out, u.a, u.c)
		}
	case kernels.Pointwise:
		out = append(out, u.a, u.b)
	case kernels.Tensor:
		return list[:4]
	case kernels.Gadget:
		out = append(out, list[:u.count]...)
		const keys = 1 << 30
		for i := range 2 * u.count {
			out = append(out, keys+i)
		}
		out = append(out, u.c)
	case kernels.Dots:
		return list[:3*u.count+2*u.kind]
	case kernels.InverseFirst:
		if u.kind == kernels.OfProduct {
			return list[:4]
		}
		return []uint32{u.a}
	default:
		return []uint32{u.out}
	}
	return slices.DeleteFunc(out, func(v uint32) bool { return v == kernels.None })
}

// moved returns how many vectors a launch reads and writes. What teams of a block both read counts
// once, and so does what a unit reads twice.
func moved(p *program, l launch) (read, written int) {
	teams := l.teams
	if l.kernel == kernels.Gadget {
		teams = 1 // they share a unit
	}
	for units := range slices.Chunk(p.units[l.first:l.first+l.number], teams) {
		var all []uint32
		for _, u := range units {
			all = append(all, reads(p, l.kernel, u)...)
			written++
			switch l.kernel {
			case kernels.Gadget, kernels.Dots:
				written++
			case kernels.InverseFirst:
				written += 3 * int(u.kind)
			case kernels.Tensor:
				written += 2
			default:
			}
		}
		slices.Sort(all)
		read += len(slices.Compact(all))
	}
	return read, written
}

// launchesOf lays a Plan out without a device.
func launchesOf(t *testing.T, b *known.PlanBuilder) *program {
	t.Helper()
	e, err := native.New(native.Options{})
	if err != nil {
		t.Fatal(err)
	}
	tape, err := e.NewTape(b.Plan)
	if err != nil {
		t.Fatal(err)
	}
	constants, err := newConstants(b.Plan.Params, kernels.Floats)
	if err != nil {
		t.Fatal(err)
	}
	p, err := newProgram(constants, tape)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// operations are those whose work is written down.
func operations() []known.Operation {
	return append(known.Operations(), known.Rescale())
}

// TestWork holds the launches of operations, and what they read and write, to what is written down,
// so that they do not grow unseen. Operands and results are transformed: the operation stands
// between two rotations.
func TestWork(t *testing.T) {
	document, err := os.ReadFile(documentedWork)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	for _, set := range []string{"ckks-14", "ckks-15", "ckks-16"} {
		p, err := fhe.ParamsByName(set)
		if err != nil {
			t.Fatal(err)
		}
		// between returns a Plan with an operation, or none, between rotations.
		between := func(o *known.Operation, after bool) *program {
			b := known.NewPlanBuilder(p, abi.PackSlots)
			x := b.Rotate(b.Input(p.MaxLevel(), known.WideBits(p)), fhe.NoReg, p.GaloisElement(1))
			if o != nil {
				x = o.Do(b, x, x)
			}
			if after {
				x = b.Rotate(x, fhe.NoReg, p.GaloisElement(1))
			}
			b.Output(x)
			return launchesOf(t, b)
		}
		ends := len(between(nil, false).launches)
		rest := len(between(nil, true).launches) - ends
		for _, o := range operations() {
			work := between(&o, true)
			// The first rotation is followed by the two launches that restore its result.
			ends, rest := ends-2, rest+2
			row := describe(&out, set, o.Name, work, work.launches[ends:len(work.launches)-rest])
			if !strings.Contains(string(document), row) {
				t.Errorf("%s should have: %s", documentedWork, row)
			}
		}
	}
	goldentest.Equal(t, goldenWork, out.String(), "")
}

// describe writes down launches and returns the row for people, with their sums.
func describe(out *strings.Builder, set, name string, p *program, launches []launch) string {
	megabytes := func(vectors int) float64 {
		return float64(vectors*p.tables.params.N()*wordBytes) / 1e6
	}
	fmt.Fprintf(out, "%s %s\n", set, name)
	sum := 0
	for _, l := range launches {
		read, written := moved(p, l)
		rows, threads, _ := l.shape()
		fmt.Fprintf(out, "  %-22s %5d blocks of %3d threads, reads %6.1f MB, writes %6.1f MB\n",
			kernels.AllNames(kernels.Floats)[l.kernel], rows*l.blocks, threads*l.teams, megabytes(read),
			megabytes(written))
		sum += read + written
	}
	return fmt.Sprintf("| %s | %s | %d | %.0f MB |", name, set, len(launches), megabytes(sum))
}
