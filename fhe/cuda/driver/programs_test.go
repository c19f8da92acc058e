//go:build linux

package driver_test

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest/foresttest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// recorder is a [fhe.Builder] that fails the test on an error.
type recorder struct {
	*fhe.Builder

	t *testing.T
}

func (r recorder) id(id fhe.NodeID, err error) fhe.NodeID {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
	return id
}

func (r recorder) input(name string, packing abi.Packing, length int) fhe.NodeID {
	return r.id(r.Input(abi.Input{Name: name, Packing: packing, Length: length, Bound: 1}))
}

// constant records n arbitrary numbers below 2^(7-frac) in absolute value.
func (r recorder) constant(n, frac int) fhe.NodeID {
	values := make([]int64, n)
	for i := range values {
		values[i] = int64((i*i+37*i+n)%255 - 127)
	}
	return r.id(r.Constant(values, frac))
}

func (r recorder) finish(outputs ...fhe.NodeID) *fhe.Program {
	r.t.Helper()
	for i, id := range outputs {
		r.id(id, r.Output("y"+strconv.Itoa(i), id))
	}
	prog, err := r.Finish()
	if err != nil {
		r.t.Fatal(err)
	}
	return prog
}

// weights returns the model of the Programs.
func weights() fhe.Model { return fhe.ReadModel([]byte{1, 2, 3, 4, 5, 6, 7, 8}) }

// arithmetic returns a Program with the nodes that every version of the compiler accepts.
func arithmetic(t *testing.T) *fhe.Program {
	t.Helper()
	r := recorder{fhe.NewBuilder(namedParams(t, "insecure-10-4")), t}
	x := r.input("x", abi.PackSlots, 8)
	w := r.id(r.Model(fhe.ModelRange{Digest: weights().Digest(), Type: abi.Int8, Count: 8, Frac: 4}))
	turned := r.id(r.Sub(r.id(r.Rotate(x, 3)), r.id(r.Neg(r.id(r.MulPlain(x, w))))))
	return r.finish(
		r.id(r.Sum(r.id(r.Mul(turned, r.id(r.Add(x, w)))))),
		r.id(r.Dot(r.id(r.MatVec(r.constant(4*8, 10), x, 4, 8)), r.constant(4, 8))),
		r.id(r.Poly(r.id(r.MatMul(r.constant(2*4, 10), x, 2, 4, 2)), r.constant(3, 8))),
		r.id(r.Chebyshev(x, r.constant(4, 8), -1, 1, 0)),
	)
}

// coefficients returns a dot product over several ciphertexts with coefficient packing.
func coefficients(t *testing.T) *fhe.Program {
	t.Helper()
	p := namedParams(t, "insecure-10-4")
	r := recorder{fhe.NewBuilder(p), t}
	x := r.id(r.Input(abi.Input{
		Name: "x", Packing: abi.PackCoeffs, Length: 2 * p.N(), Bound: 1, ScaleBits: 20,
	}))
	return r.finish(r.id(r.Dot(x, r.constant(2*p.N(), 12))))
}

// network returns three dense layers of the given widths with curves of degrees 8 and 4 between
// them, which is the shape that the set with mixed primes is made for.
func network(t *testing.T, p *fhe.Params, widths [4]int) *fhe.Program {
	t.Helper()
	r := recorder{fhe.NewBuilder(p), t}
	x := r.input("x", abi.PackSlots, widths[0])
	for i, degree := range []int{8, 4, 0} {
		rows, cols := widths[i+1], widths[i]
		x = r.id(r.Add(r.id(r.MatVec(r.constant(rows*cols, 14), x, rows, cols)), r.constant(rows, 9)))
		if degree > 0 {
			x = r.id(r.Curves(x, r.constant((degree-1)*rows, 7), degree))
		}
	}
	return r.finish(x)
}

func smallNetwork(t *testing.T) *fhe.Program {
	t.Helper()
	return network(t, onSmallRing(t, "ckks-14m32"), [4]int{100, 30, 4, 2})
}

// deep returns a Program with the nodes of the sets for bootstrapping. The conformance suite has a
// whole bootstrap.
func deep(t *testing.T) *fhe.Program {
	t.Helper()
	r := recorder{fhe.NewBuilder(namedParams(t, "insecure-10b")), t}
	x := r.id(r.Bound(r.input("x", abi.PackSlots, 8), 1))
	shape := fhe.Diagonals{Offsets: []int{0, 1}, Blocks: 2, Repeat: 2, Length: 8}
	return r.finish(r.id(r.Diagonals(x, r.constant(8, 8), shape)))
}

// programs returns Programs that together have every kind of node.
func programs(t *testing.T) map[string]*fhe.Program {
	t.Helper()
	return map[string]*fhe.Program{
		"arithmetic": arithmetic(t), "coefficients": coefficients(t), "network": smallNetwork(t),
		"deep": deep(t),
	}
}

// compiledCase returns a Plan with uniform operands.
func compiledCase(t *testing.T, compiled *fhe.Compiled) known.Case {
	t.Helper()
	c, plan := known.Case{Name: t.Name(), Compiled: compiled}, compiled.Plan
	var err error
	if c.Inputs, err = known.UniformInputs(plan, 0); err != nil {
		t.Fatal(err)
	}
	if need := plan.KeyNeed(); !need.IsEmpty() {
		if c.Keys, err = known.UniformKeys(plan.Params, need); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// TestEveryCompiler runs the Plans that every version of the compiler makes of the Programs.
func TestEveryCompiler(t *testing.T) {
	for name, prog := range programs(t) {
		ran := make(map[abi.Digest]bool)
		for _, v := range squeeze.WithMany(squeeze.Versions()) {
			t.Run(name+"/"+path.Base(string(v)), func(t *testing.T) {
				c, err := squeeze.CompileWith(prog, weights(), encode.New(), squeeze.Options{Version: v})
				switch {
				case errors.Is(err, squeeze.ErrTooOld),
					v.IsMany() && (name == "coefficients" || name == "deep"):
					return
				case err != nil:
					t.Fatal(err)
				}
				if digest := c.Plan.Digest(); !ran[digest] {
					ran[digest] = true
					compare(t, compiledCase(t, c))
				}
			})
		}
		if len(ran) == 0 {
			t.Errorf("no version compiles the Program %s", name)
		}
	}
}

// TestEveryPass runs a network that is compiled with a budget of keys, which spreads its input and
// composes rotations. The slow tests also leave out each pass, and run a network of MNIST's size.
func TestEveryPass(t *testing.T) {
	run := func(t *testing.T, prog *fhe.Program, without ...squeeze.Pass) *fhe.Plan {
		t.Helper()
		opts := squeeze.Options{RotationKeysMax: 8, Without: without}
		if len(without) > 0 {
			opts.RotationKeysMax = 0
		}
		c, err := squeeze.CompileWith(prog, fhe.Model{}, encode.New(), opts)
		if err != nil {
			t.Fatal(err)
		}
		compare(t, compiledCase(t, c))
		return c.Plan
	}
	if plan := run(t, smallNetwork(t)); plan.Inputs[0].Spread == (fhe.Spread{}) {
		t.Error("the network's input is not spread")
	}
	if !fullSize() {
		return
	}
	for _, pass := range squeeze.Passes() {
		t.Run("without "+string(pass), func(t *testing.T) { run(t, smallNetwork(t), pass) })
	}
	t.Run("MNIST", func(t *testing.T) {
		run(t, network(t, namedParams(t, "ckks-14m32"), [4]int{784, 128, 64, 10}))
	})
}

func smallForest(t *testing.T) (*fhe.Program, fhe.Model) {
	t.Helper()
	prog, model, err := foresttest.New(foresttest.Options{
		Trees: 1, Leaves: 2, Scores: 1, Height: 1, Columns: 1, Bits: []int{4}, Lanes: 16, Rows: 16,
	}, 1).Program(onSmallRing(t, abi.ParamsForest))
	if err != nil {
		t.Fatal(err)
	}
	return prog, model
}

// TestForest runs both Plans of a forest, which have compilers of their own.
func TestForest(t *testing.T) {
	slowtest.Heavy(t)
	prog, model := smallForest(t)
	for _, v := range []squeeze.Version{squeeze.VersionForest, squeeze.VersionBlock} {
		c, err := squeeze.CompileWith(prog, model, encode.New(), squeeze.Options{Version: v})
		if err != nil {
			t.Fatal(err)
		}
		compare(t, compiledCase(t, c))
	}
}

// TestProgramsHaveEveryNode fails if package fhe declares a kind of node that no Program here has.
func TestProgramsHaveEveryNode(t *testing.T) {
	var used []string
	all := programs(t)
	all["forest"], _ = smallForest(t)
	for _, prog := range all {
		for _, n := range prog.Nodes {
			used = append(used, strconv.Quote(string(n.Op)))
		}
	}
	slices.Sort(used)
	if used, want := slices.Compact(used), declaredNodes(t); !slices.Equal(used, want) {
		t.Errorf("the Programs have the nodes\n%v, but package fhe declares\n%v", used, want)
	}
}

// declaredNodes returns the sorted literals of the constants of type [fhe.NodeOp].
func declaredNodes(t *testing.T) []string {
	t.Helper()
	names, err := filepath.Glob("../../*.go")
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, name := range names {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(file) {
			spec, ok := n.(*ast.ValueSpec)
			if !ok {
				continue
			}
			if kind, ok := spec.Type.(*ast.Ident); !ok || kind.Name != "NodeOp" {
				continue
			}
			for _, value := range spec.Values {
				if literal, ok := value.(*ast.BasicLit); ok {
					out = append(out, literal.Value)
				}
			}
		}
	}
	slices.Sort(out)
	return out
}
