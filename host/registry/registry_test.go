package registry_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/level"
)

// memory is a blob store in memory.
type memory map[abi.Digest][]byte

func (m memory) ReadAll(d abi.Digest, _ int64) ([]byte, error) {
	data, ok := m[d]
	if !ok {
		return nil, fmt.Errorf("%w: %s", blob.ErrUnknown, d)
	}
	return data, nil
}

func (m memory) put(data []byte) abi.Digest {
	d := abi.SumDigest(data)
	m[d] = data
	return d
}

func newRegistry(t *testing.T, m memory, change func(*registry.Config)) *registry.Registry {
	t.Helper()
	sandbox, err := runtime.New(t.Context(), runtime.Config{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := sandbox.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
	cfg := registry.Config{
		Sandbox: sandbox, Blobs: m, Encoder: hosttest.Encoder(), AllowInsecure: true,
		Supports: func(*fhe.Params) error { return nil }, CompiledBytesMax: 1 << 30,
	}
	if change != nil {
		change(&cfg)
	}
	return registry.New(cfg)
}

func TestCheckCompilesEveryCombination(t *testing.T) {
	m := memory{}
	manifest := hosttest.SquareManifest("square")
	manifest.Request = append(manifest.Request, abi.Field{
		Name: "mode", Type: abi.FieldEnum, Public: true, Values: []string{"a", "b", "c"},
	})
	d := m.put(hosttest.Attach(t, hosttest.SquareCode(), manifest))
	r := newRegistry(t, m, nil)
	checked, err := r.Check(t.Context(), d)
	if err != nil {
		t.Fatal(err)
	}
	if len(checked.Variants) != 3 || checked.Module != d ||
		checked.ModuleBytes != int64(len(m[d])) {
		t.Fatalf("%+v", checked)
	}
	for i, args := range checked.Manifest.Combinations() {
		v := checked.Variants[i]
		if !v.Args.Equal(args) || !v.NeedsKeys || v.PeakBytes <= 0 ||
			v.Compiled.Plan.Program != v.ProgramDigest {
			t.Errorf("%+v", v)
		}
		again, err := squeeze.Compile(v.Program, fhe.Model{}, hosttest.Encoder())
		if err != nil || again.Plan.Digest() != v.PlanDigest {
			t.Errorf("compiled alone the Plan is another: %v", err)
		}
	}
	// After a restart the same digests are made again, and only for what is asked.
	v, err := newRegistry(t, m, nil).Variant(t.Context(), d, checked.Variants[1].Args,
		checked.Variants[1].PlanDigest)
	if err != nil || v.PlanDigest != checked.Variants[1].PlanDigest ||
		v.Gas != checked.Variants[1].Gas || v.Gas == 0 {
		t.Fatalf("gas %d and %d, %v", v.Gas, checked.Variants[1].Gas, err)
	}
	_, err = r.Variant(t.Context(), d, abi.Args{{Name: "mode", Value: "z"}}, abi.Digest{})
	if !errors.Is(err, registry.ErrArgs) {
		t.Errorf("unknown arguments: %v", err)
	}
}

func TestBlobsOfProgramsAndPlansHaveTheirDigests(t *testing.T) {
	m := memory{}
	d := m.put(hosttest.Square(t, "square"))
	checked, err := newRegistry(t, m, nil).Check(t.Context(), d)
	if err != nil {
		t.Fatal(err)
	}
	v := checked.Variants[0]
	program, err := registry.ProgramBlob(v.Program)
	if err != nil || abi.SumDigest(program) != v.ProgramDigest {
		t.Errorf("program blob: %v", err)
	}
	plan, err := registry.PlanBlob(v.Compiled.Plan)
	if err != nil || abi.SumDigest(plan) != v.PlanDigest {
		t.Errorf("plan blob: %v", err)
	}
}

func TestCheckRefuses(t *testing.T) {
	m := memory{}
	model := m.put([]byte{1, 2, 3, 4})
	withModel := func(bytes int64) []byte {
		manifest := hosttest.SquareManifest("model")
		manifest.Model = &abi.Model{
			Digest: model, Bytes: bytes,
			Tensors: []abi.Tensor{{Name: "t", Type: abi.Int8, Shape: []int{4}}},
		}
		return hosttest.Attach(t, hosttest.SquareCode(), manifest)
	}
	// The examples of the model go up to 4, the input's bound.
	calibrated := func(bound int) []byte {
		manifest := hosttest.SquareManifest("calibrated")
		manifest.LossBits = 8
		manifest.Inputs[0].Bound, manifest.Inputs[0].Calibration = bound, "examples"
		manifest.Model = &abi.Model{Digest: model, Bytes: 4, Tensors: []abi.Tensor{
			{Name: "examples", Type: abi.Int8, Shape: []int{1, 4}},
		}}
		return hosttest.Attach(t, hosttest.SquareCode(), manifest)
	}
	square := hosttest.Square(t, "square")
	// At N = 2^10 and scale 2^40 an attested square of values up to 4 is good for 15 bits of
	// the bound 16.
	precise := func(bits int) []byte {
		manifest := hosttest.SquareManifest("precise")
		manifest.ToleranceBits = bits
		return hosttest.Attach(t, hosttest.SquareCode(), manifest)
	}
	unsupported := func(c *registry.Config) {
		c.Supports = func(*fhe.Params) error { return fhe.ErrUnsupported }
	}
	secureOnly := func(c *registry.Config) { c.AllowInsecure = false }
	for name, c := range map[string]struct {
		module []byte
		change func(*registry.Config)
		want   error
	}{
		"insecure":    {square, secureOnly, registry.ErrInsecure},
		"engine":      {square, unsupported, registry.ErrEngine},
		"model size":  {withModel(5), nil, registry.ErrModel},
		"not wasm":    {[]byte("not wasm"), nil, abi.ErrModule},
		"imprecise":   {precise(30), nil, registry.ErrNoise},
		"calibration": {calibrated(3), nil, registry.ErrPlan},
		"no manifest": {hosttest.SquareCode(), nil, abi.ErrModule},
	} {
		_, err := newRegistry(t, m, c.change).Check(t.Context(), m.put(c.module))
		if !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
	if _, err := newRegistry(t, m, nil).Check(t.Context(), m.put(withModel(4))); err != nil {
		t.Errorf("the right model: %v", err)
	}
	if _, err := newRegistry(t, m, nil).Check(t.Context(), m.put(calibrated(4))); err != nil {
		t.Errorf("good examples: %v", err)
	}
	if _, err := newRegistry(t, m, nil).Check(t.Context(), m.put(precise(15))); err != nil {
		t.Errorf("a tolerance that is kept: %v", err)
	}
	_, err := newRegistry(t, m, nil).Check(t.Context(), abi.Digest{1})
	if !errors.Is(err, blob.ErrUnknown) {
		t.Errorf("unknown module: %v", err)
	}
}

// A Plan whose proofs cost too much is left out, and refuses the module only if it is the last.
func TestUnprovablePlansAreLeftOut(t *testing.T) {
	m := memory{}
	d := m.put(hosttest.Square(t, "square"))
	errCost := errors.New("too dear")
	for affordable := range 2 {
		asked := 0
		checked, err := newRegistry(t, m, nil).CheckAt(t.Context(), d, registry.Admission{
			Level: 3,
			Provable: func(*fhe.Plan) error {
				if asked++; asked > affordable {
					return errCost
				}
				return nil
			},
		})

		if affordable == 0 && !errors.Is(err, errCost) {
			t.Errorf("no Plan is affordable: %v", err)
		}
		if affordable == 1 && (err != nil || asked < 2 || len(checked.Variants) != 1) {
			t.Errorf("one of %d Plans is affordable: %v", asked, err)
		}
	}
}

// A cluster of the newest level registers a second Plan, for many questions. Where a Brain has no
// room for them there is one Plan.
func TestCheckForManyQuestions(t *testing.T) {
	m := memory{}
	d := m.put(hosttest.Square(t, "square"))
	r := newRegistry(t, m, nil)
	before, err := r.CheckAt(t.Context(), d, registry.Admission{Level: 2})
	if err != nil || len(before.Variants) != len(squeeze.VersionsAt(2)) {
		t.Fatalf("level 2: %d Plans, %v", len(before.Variants), err)
	}
	after, err := r.CheckAt(t.Context(), d, registry.Admission{Level: 3})
	if err != nil {
		t.Fatal(err)
	}
	one, many := after.Variants[0], after.Variants[len(after.Variants)-1]
	if one.PlanDigest != before.Variants[0].PlanDigest || one.PlanDigest == many.PlanDigest ||
		one.ProgramDigest != many.ProgramDigest || squeeze.Places(many.Program, many.Compiled.Plan) < 2 {
		t.Errorf("%d Plans, the last one is %s", len(after.Variants), many.Compiled.Squeezer)
	}
	// Another node, which only knows the digest, finds the version that makes it.
	v, err := newRegistry(t, m, nil).Variant(t.Context(), d, many.Args, many.PlanDigest)
	if err != nil || v.Compiled.Squeezer != many.Compiled.Squeezer {
		t.Errorf("the Plan is not found: %v", err)
	}
}

// Members of an earlier level would refuse a tolerance that only the backward walk proves, or name
// another compiler in their proofs. A cached Plan must not get past that.
func TestBackwardBoundsNeedTheirLevel(t *testing.T) {
	m, manifest := memory{}, hosttest.SquareManifest("precise")
	manifest.ToleranceBits = 27
	d := m.put(hosttest.Attach(t, hosttest.SquareCode(), manifest))
	r := newRegistry(t, m, nil)

	for range 2 {
		_, err := r.CheckAt(t.Context(), d, registry.Admission{Level: level.BackwardBounds - 1})
		if !errors.Is(err, registry.ErrNoise) || !strings.Contains(err.Error(), "cluster level 9") {
			t.Fatalf("the level before: %v", err)
		}

		checked, err := r.CheckAt(t.Context(), d, registry.Admission{Level: level.BackwardBounds})
		if err != nil {
			t.Fatal(err)
		}
		if have := checked.Variants[0].Compiled.Squeezer; have != string(squeeze.VersionBackward) {
			t.Errorf("the Plan is of %s", have)
		}
	}
}

func TestBootstrappingNeedsMemory(t *testing.T) {
	m, manifest := memory{}, hosttest.SquareManifest("deep")
	manifest.Params, manifest.CheckedBy, manifest.Outputs[0].Bound = "insecure-10b", abi.CheckRerun, 16
	d := m.put(hosttest.Attach(t, hosttest.SquareCode(), manifest))
	for limit, want := range map[int64]error{1 << 10: registry.ErrMemory, 1 << 30: nil} {
		r := newRegistry(t, m, func(c *registry.Config) { c.MemoryBytes = limit })
		if _, err := r.CheckAt(t.Context(), d, registry.Admission{Level: 6}); !errors.Is(err, want) {
			t.Errorf("registration with %d bytes: %v", limit, err)
		}
		if _, err := r.Variant(t.Context(), d, nil, abi.Digest{}); !errors.Is(err, want) {
			t.Errorf("task with %d bytes: %v", limit, err)
		}
	}
}

// Package abi cannot import the parameter sets, and knows these by name.
func TestManifestKnowsBootstrappingSets(t *testing.T) {
	for _, name := range append(fhe.ParamsNames(), "insecure-10b") {
		p, err := fhe.ParamsByName(name)
		if m := (abi.Manifest{Params: name}); err != nil || m.Bootstraps() != p.Bootstraps() {
			t.Errorf("%s: Manifest.Bootstraps is %t; %v", name, m.Bootstraps(), err)
		}
	}
}
