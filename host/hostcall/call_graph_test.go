package hostcall_test

import (
	"encoding/binary"
	"errors"
	"math"
	"reflect"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/language/graph"
)

func languageManifest() *abi.Manifest {
	return &abi.Manifest{
		Manifest: abi.ManifestVersion, ABI: abi.Version, Name: "encoder", Version: "1",
		Task: abi.TaskEmbed, Params: abi.ParamsMasked, IntendedUse: "A sample.",
		Request: []abi.Field{{Name: abi.MessageText, Type: abi.FieldText, MaxBytes: 100}},
		Inputs:  []abi.Input{{Name: abi.InputTokens, Packing: abi.PackTokens, Length: 6, Bound: 8}},
		Outputs: []abi.Output{{Name: "y", Length: 8, Bound: 1}},
		Model: &abi.Model{Digest: abi.Digest{1}, Bytes: 100, Tensors: []abi.Tensor{
			{Name: "w", Type: abi.Rows8, Shape: []int{8, 4}},
			{Name: "b", Type: abi.Int8, Offset: 64, Shape: []int{9}},
		}},
	}
}

func newGraphInfer(t *testing.T) *guest {
	t.Helper()
	run, err := hostcall.NewInfer(abi.Digest{1}, languageManifest(), abi.Args{})
	if err != nil {
		t.Fatal(err)
	}
	return newGuest(t, run)
}

// named writes a name to the memory and returns its address and length before the other parameters.
func (g *guest) named(name string, params ...uint64) []uint64 {
	g.put(0, name)
	return append([]uint64{0, uint64(len(name))}, params...)
}

// node calls a function that must succeed.
func (g *guest) node(name string, params ...uint64) uint64 {
	g.t.Helper()
	handle := g.call(name, params...)
	if handle < 0 {
		g.t.Fatalf("%s%v = %s", name, params, abi.Errno(-handle))
	}
	return uint64(handle)
}

func TestInferRecordsAGraph(t *testing.T) {
	g := newGraphInfer(t)
	tokens := g.node("input", g.named("tokens")...)
	positions := g.node("input", g.named("positions")...)
	w, bias := g.node("model", g.named("w", 0, 32)...), g.node("model", g.named("b", 1, 8)...)
	binary.LittleEndian.PutUint64(g.memory[100:], 3)
	c := g.node("constant", 100, 1, 2)
	x := g.node("norm", g.node("embed", w, tokens), 2, 1, math.Float64bits(0.5))
	q := g.node("rotary", g.node("add", bias, g.node("matvec", w, x, 8, 4)), positions, c)
	y := g.node("attention", q, x, g.node("slice", q, 3, 4), 2, 1)
	y = g.node("mul_plain", g.node("mul", g.node("activation", y, 2), q), c)
	g.node("output", g.named("y", g.node("pool", y, 1))...)
	got, err := g.run.Graph()
	if err != nil {
		t.Fatal(err)
	}

	b, ok := graph.NewBuilder(languageManifest()), func(id graph.ID, _ error) graph.ID { return id }
	tokensID, positionsID := ok(b.Input("tokens")), ok(b.Input("positions"))
	wID, biasID, cID := ok(b.Model("w", 0, 32)), ok(b.Model("b", 1, 8)), ok(b.Constant([]int64{3}, 2))
	xID := ok(b.Norm(ok(b.Embed(wID, tokensID)), 2, true, 0.5))
	qID := ok(b.Rotary(ok(b.Add(biasID, ok(b.MatVec(wID, xID, 8, 4)))), positionsID, cID))
	yID := ok(b.Attention(qID, xID, ok(b.Slice(qID, 3, 4)), 2, true))
	yID = ok(b.Mul(ok(b.Mul(ok(b.Activation(yID, abi.ActivationGELUTanh)), qID)), cID))
	b.Output("y", ok(b.Pool(yID, abi.PoolLast)))
	if want, _ := b.Finish(); !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	if _, err := g.run.Program(); !errors.Is(err, hostcall.ErrGuest) {
		t.Errorf("Program: %v", err)
	}
}

func TestGraphFunctionsRefuse(t *testing.T) {
	g := newGraphInfer(t)
	w, tokens := g.node("model", g.named("w", 0, 32)...), g.node("input", g.named("tokens")...)
	x := g.node("embed", w, tokens)
	g.want(abi.ErrnoHandle, "add", x, x^1<<32)
	g.want(abi.ErrnoHandle, "add", x, x+1)
	g.want(abi.ErrnoHandle, "pool", math.MaxUint64, 0)
	g.want(abi.ErrnoType, "add", x, w)
	g.want(abi.ErrnoType, "rotate", x, 1)
	g.want(abi.ErrnoRange, "norm", x, 4, 2, 0)
	g.want(abi.ErrnoRange, "attention", x, x, x, 4, 2)
	g.want(abi.ErrnoRange, "slice", x, math.MaxUint32, 1)
	g.want(abi.ErrnoName, "input", g.named("x")...)
	g.want(abi.ErrnoType, "output", g.named("y", x)...)
	for _, call := range []struct {
		name   string
		params []uint64
	}{{"input", nil}, {"model", []uint64{0, 1}}, {"output", []uint64{x}}, {"constant", []uint64{0}}} {
		g.want(abi.ErrnoFault, call.name, append([]uint64{1 << 16, 1}, call.params...)...)
	}
	for range graph.EmbedsMax - 1 {
		g.node("embed", w, tokens)
	}
	g.want(abi.ErrnoLimit, "embed", w, tokens)
	if _, err := g.run.Graph(); !errors.Is(err, hostcall.ErrGuest) {
		t.Errorf("a graph without an output: %v", err)
	}
	y := g.node("pool", g.node("matvec", w, x, 8, 4), 0)
	g.node("output", g.named("y", y)...)
	g.want(abi.ErrnoState, "output", g.named("y", y)...)
}

func TestOnlyLanguageBrainsRecordGraphs(t *testing.T) {
	g := newInfer(t)
	g.want(abi.ErrnoType, "pool", 0, 0)
	if _, err := g.run.Graph(); !errors.Is(err, hostcall.ErrGuest) {
		t.Errorf("Graph: %v", err)
	}
}

func TestEncodeReadsAMessage(t *testing.T) {
	for first, m := range []hostcall.Message{
		{Role: abi.RoleOpen, Slots: 5}, {Role: abi.RoleUser, Text: " a\x00\xff", First: true, Slots: 3},
	} {
		run, err := hostcall.NewEncode(abi.Digest{1}, languageManifest(), abi.Args{}, m.Request())
		if err != nil {
			t.Fatal(err)
		}
		g := newGuest(t, run)
		for field, want := range map[string]string{abi.MessageText: m.Text, abi.MessageRole: m.Role} {
			n := g.node("request_text", g.named(field, 100, 20)...)
			if got, ok := m.Request().Text(field); string(g.memory[100:][:n]) != want || got != want || !ok {
				t.Errorf("%s is %q in the guest and %q in the host", field, g.memory[100:][:n], got)
			}
		}
		for field, want := range map[string]int{abi.MessageFirst: first, abi.MessageSlots: m.Slots} {
			g.node("request_number", g.named(field, 0, 0, 100)...)
			got := math.Float64frombits(binary.LittleEndian.Uint64(g.memory[100:]))
			if got != float64(want) {
				t.Errorf("%s is %v, want %d", field, got, want)
			}
		}
		g.want(abi.ErrnoType, "request_text", g.named(abi.MessageSlots, 100, 20)...)
		g.want(abi.ErrnoName, "request_text", g.named("other", 100, 20)...)
	}
	g := newEncode(t)
	g.want(abi.ErrnoName, "request_text", g.named(abi.MessageRole, 100, 20)...)
}
