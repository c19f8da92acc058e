package registry

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/internal/language"
	"github.com/cerberus-host/cerberus/host/runtime"
)

// Blobs is where modules and models come from.
type Blobs interface {
	// ReadAll returns a blob of at most limit bytes, its digest checked.
	ReadAll(d abi.Digest, limit int64) ([]byte, error)
}

// Config configures a [Registry]. All fields but AllowInsecure are required.
type Config struct {
	Sandbox *runtime.Runtime
	Blobs   Blobs
	// ReadRange returns at most limit bytes of a verified blob from an offset, and the blob's size.
	// Without it, language Brains are refused.
	ReadRange func(ctx context.Context, d abi.Digest, offset int64, limit int) ([]byte, int64, error)
	Encoder   fhe.ConstantEncoder
	// Supports is the engine's: nil if it can run the parameter set.
	Supports func(*fhe.Params) error
	// RunBytes is an engine's estimate of the memory that a run takes. Where it is nil or fails, the
	// ciphertexts that are alive at once count.
	RunBytes func(*fhe.Plan) (int64, error)
	// AllowInsecure lets parameter sets pass that do not reach 128-bit security; for tests.
	AllowInsecure bool
	// CompiledBytesMax bounds the compiled Plans that are kept, ConstantBytesMax the constants of
	// one; 0 is as much as a Plan may have.
	CompiledBytesMax, ConstantBytesMax int64
	// MemoryBytes, if not 0, is the node's memory limit. A Plan of a set for bootstrapping that needs
	// more is refused with [ErrMemory].
	MemoryBytes int64
	// Versions are those of the compiler that this node has, newest first; nil for all of this
	// program. Tests give nodes different ones. Those for many questions go with them.
	Versions []squeeze.Version
}

// Registry checks modules and compiles their Programs. It is safe for concurrent use.
type Registry struct {
	cfg   Config
	cache *Cache[variantKey, *Variant]
	// made remembers which Plan a version of the compiler makes, also when the Plan itself is not
	// kept.
	made      *Cache[madeKey, abi.Digest]
	languages *Cache[abi.Digest, *language.Model]
	// oversized remembers the Plans that exceed MemoryBytes, so that they are compiled only once.
	oversized *Cache[madeKey, int64]
	// checks has one seat: a check occupies a core and much memory.
	checks chan struct{}
}

type variantKey struct {
	module abi.Digest
	args   string
	plan   abi.Digest
}

// New returns a Registry with nothing in its cache.
func New(cfg Config) *Registry {
	if cfg.Versions == nil {
		cfg.Versions = squeeze.Versions()
	}
	cfg.Versions = squeeze.WithMany(cfg.Versions)
	return &Registry{
		cfg:       cfg,
		cache:     NewCache[variantKey, *Variant](cfg.CompiledBytesMax).KeepNewest(bootstraps),
		oversized: NewCache[madeKey, int64](madeBytesMax),
		made:      NewCache[madeKey, abi.Digest](madeBytesMax),
		languages: NewCache[abi.Digest, *language.Model](languageBytesMax),
		checks:    make(chan struct{}, 1),
	}
}

// Shrink evicts some compiled Plans, and reports whether there were any.
func (r *Registry) Shrink() bool { return r.cache.Shrink() }

// Expire evicts the compiled Plans that have not been used since its previous call. Plans that
// bootstrap stay, because they take too long to compile.
func (r *Registry) Expire() { r.cache.Expire(bootstraps) }

// Forget frees a module's Plans, graph and code. Tasks that are running keep what they use.
func (r *Registry) Forget(module abi.Digest) {
	r.cache.RemoveFunc(func(key variantKey, _ *Variant) bool { return key.module == module })
	r.languages.Remove(module)
	r.cfg.Sandbox.Forget(module)
}

// Bytes returns the memory of the cached Plans.
func (r *Registry) Bytes() int64 { return r.cache.Bytes() }

func bootstraps(_ variantKey, v *Variant) bool { return v.Compiled.Plan.Params.Bootstraps() }

// Variant is one combination of public arguments and the Program and Plan compiled for it.
type Variant struct {
	Args     abi.Args
	Program  *fhe.Program
	Compiled *fhe.Compiled
	// ProgramDigest and PlanDigest are those of Program and Compiled.Plan.
	ProgramDigest, PlanDigest abi.Digest
	// NeedsKeys tells whether a task needs a key set.
	NeedsKeys bool
	// NeedsRerun reports that the Brain's results are checked by running the Plan again, and must not
	// be proven.
	NeedsRerun bool
	// Noise is how far results can be from those of the Program. It has no outputs if NeedsRerun is
	// set.
	Noise fhe.Noise
	// PeakBytes is an estimate of the memory that a run takes.
	PeakBytes int64
	// Gas is a task's cost, in units of gas: the charge for the run of infer, plus the cost of the
	// steps that it recorded. It is the same number on every machine.
	Gas uint64
}

// Checked is a module that passed every check.
type Checked struct {
	Module      abi.Digest
	ModuleBytes int64
	Manifest    *abi.Manifest
	// Variants are those of each combination of the manifest, in its order: one for each version of
	// the compiler that makes another Plan, the oldest first, and one for many questions behind them.
	// They are without their encoded constants: together these could take more memory than there is.
	// A language Brain has none.
	Variants []*Variant
}

// Check checks the module with that digest, whose blob and whose model's blob are stored, and
// compiles it with the newest version of the compiler.
// Errors wrap one of this package's, abi.ErrModule, abi.ErrManifest, an error of Blobs, or
// the context's.
func (r *Registry) Check(ctx context.Context, module abi.Digest) (*Checked, error) {
	return r.check(ctx, module, r.cfg.Versions[:1], Admission{Level: math.MaxInt})
}

// Admission has the terms on which a cluster registers Plans.
type Admission struct {
	// Level is the cluster's.
	Level int
	// Provable, if not nil, refuses a Plan whose proofs would cost too much. It is not asked about a
	// Brain that is checked by a rerun.
	Provable func(*fhe.Plan) error
}

// CheckAt is [Registry.Check] for a cluster: it compiles with all versions that may be
// registered there, so that clients of older releases can ask, too. One that cannot make a Plan is
// left out if another one can: also the one for many questions, for which not every Brain has room.
func (r *Registry) CheckAt(ctx context.Context, module abi.Digest, at Admission) (*Checked, error) {
	level := at.Level
	lacks := func(v squeeze.Version) bool { return !slices.Contains(r.cfg.Versions, v) }
	versions := slices.DeleteFunc(squeeze.VersionsAt(level), lacks)
	if len(versions) == 0 {
		return nil, fmt.Errorf("%w: this node has %v, but a cluster of level %d registers with %v",
			ErrVersion, r.cfg.Versions, level, squeeze.VersionsAt(level))
	}
	many := slices.DeleteFunc(squeeze.ManyAt(level), lacks)
	return r.check(ctx, module, append(many, versions...), at)
}

func (r *Registry) check(
	ctx context.Context, module abi.Digest, versions []squeeze.Version, at Admission,
) (*Checked, error) {
	select {
	case r.checks <- struct{}{}:
		defer func() { <-r.checks }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	m, err := r.load(ctx, module)
	if err != nil {
		return nil, err
	}
	c := &Checked{Module: module, ModuleBytes: m.bytes, Manifest: m.guest.Manifest()}
	if c.Manifest.IsLanguage() {
		if err := r.checkLanguage(ctx, m.guest); err != nil {
			return nil, err
		}
		return c, nil
	}
	for _, args := range c.Manifest.Combinations() {
		list, err := r.variants(ctx, m, args, versions, at)
		if err == nil {
			err = r.again(ctx, m, list[0])
		}
		if err != nil {
			return nil, fmt.Errorf("public arguments %q: %w", args.String(), err)
		}
		c.Variants = append(c.Variants, list...)
	}
	return c, nil
}

// variants returns the Plans that some versions make of a combination, those of the last one first,
// or an error if none makes one for a single question.
func (r *Registry) variants(
	ctx context.Context, m *loaded, args abi.Args, versions []squeeze.Version, at Admission,
) ([]*Variant, error) {
	rec, err := r.record(ctx, m, args)
	if err != nil {
		return nil, err
	}
	if err := checkProgramLevel(rec.prog, at.Level); err != nil {
		return nil, err
	}
	var list []*Variant
	tried := make(map[squeeze.Version]bool)
	for _, version := range slices.Backward(versions) {
		if len(list) == 0 && version.IsMany() {
			break
		}
		if tried[version.For(rec.prog)] {
			continue
		}
		tried[version.For(rec.prog)] = true
		var v *Variant
		if v, err = r.checked(ctx, rec, version, at.Level); ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err != nil || slices.ContainsFunc(list, func(have *Variant) bool {
			return have.PlanDigest == v.PlanDigest
		}) {
			continue
		}
		if at.Provable != nil && !v.NeedsRerun {
			err = at.Provable(v.Compiled.Plan)
		}
		if err != nil {
			continue
		}

		light := *v
		light.Compiled = &fhe.Compiled{
			Plan: v.Compiled.Plan, Squeezer: v.Compiled.Squeezer, Unit: v.Compiled.Unit,
			Factors: v.Compiled.Factors, FactorMax: v.Compiled.FactorMax,
			Backward: v.Compiled.Backward,
		}
		list = append(list, &light)
	}
	if len(list) == 0 {
		return nil, err
	}
	return list, nil
}

// checked returns what a version makes of a combination if it is precise enough to be registered,
// and keeps it for the tasks to come.
func (r *Registry) checked(
	ctx context.Context, rec *recorded, version squeeze.Version, level int,
) (*Variant, error) {
	var v *Variant
	var size int64
	var err error
	plan, known := r.made.Peek(rec.madeBy(version))
	if !known {
		if v, size, err = r.compile(rec, version); err != nil {
			return nil, err
		}
		plan = v.PlanDigest
	}
	v, err = r.cache.Get(ctx, rec.key(plan), func(context.Context) (*Variant, int64, error) {
		if v != nil {
			return v, size, nil
		}
		return r.compile(rec, version)
	})
	if err != nil {
		return nil, err
	}
	// Only registration asks for it: what was registered goes on running.
	m := rec.guest.Manifest()
	if err := v.Noise.Check(m.OutputsFor(v.Args), m.ToleranceBits); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoise, err)
	}
	if need := squeeze.PlanLevel(v.Compiled); need > level {
		return nil, fmt.Errorf("%w: its tolerance_bits require cluster level %d, but this cluster has "+
			"level %d: an admin can raise it with `cerberus cluster upgrade`", ErrNoise, need, level)
	}
	return v, nil
}

// again runs infer once more, in a fresh instance, and compares.
func (r *Registry) again(ctx context.Context, m *loaded, v *Variant) error {
	prog, _, err := m.infer(ctx, v.Args)
	if err != nil {
		return err
	}
	if d := prog.Digest(); d != v.ProgramDigest {
		return fmt.Errorf("%w: Programs %s and %s", ErrUnstable, v.ProgramDigest.Short(), d.Short())
	}
	return nil
}

// loaded is an admitted module with its model and parameter set, unless it is a language Brain.
type loaded struct {
	guest  *runtime.Module
	bytes  int64
	params *fhe.Params
	model  fhe.Model
}

// admit returns a stored module and the size of its file.
func (r *Registry) admit(ctx context.Context, module abi.Digest) (*runtime.Module, int64, error) {
	file, err := r.cfg.Blobs.ReadAll(module, abi.ModuleBytesMax)
	if err != nil {
		return nil, 0, fmt.Errorf("read module: %w", err)
	}
	guest, err := r.cfg.Sandbox.Load(ctx, file)
	if errors.Is(err, runtime.ErrCompile) {
		err = fmt.Errorf("%w: %w", abi.ErrModule, err)
	}
	return guest, int64(len(file)), err
}

func (r *Registry) load(ctx context.Context, module abi.Digest) (*loaded, error) {
	guest, bytes, err := r.admit(ctx, module)
	if err != nil {
		return nil, err
	}
	m := &loaded{guest: guest, bytes: bytes}
	if guest.Manifest().IsLanguage() {
		return m, nil
	}
	if m.params, err = r.params(guest.Manifest().Params); err != nil {
		return nil, err
	}
	m.model, err = r.model(guest.Manifest().Model)
	return m, err
}

// CheckParams returns [ErrParams] or [ErrInsecure] unless a Brain may have the parameter set of
// that name.
func CheckParams(name string) error {
	_, err := paramsOf(name, false)
	return err
}

func paramsOf(name string, allowInsecure bool) (*fhe.Params, error) {
	p, err := fhe.ParamsByName(name)
	if err != nil {
		return nil, fmt.Errorf("%w: %.40q is not one of %s", ErrParams, name, secureNames())
	}
	if !p.Secure() && !allowInsecure {
		return nil, fmt.Errorf("%w: %s; secure ones are %s", ErrInsecure, name, secureNames())
	}
	return p, nil
}

func (r *Registry) params(name string) (*fhe.Params, error) {
	p, err := paramsOf(name, r.cfg.AllowInsecure)
	if err != nil {
		return nil, err
	}
	if err := r.cfg.Supports(p); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrEngine, err)
	}
	return p, nil
}

func secureNames() string {
	var names []string
	for _, name := range fhe.ParamsNames() {
		if p, err := fhe.ParamsByName(name); err == nil && p.Secure() {
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}

func (r *Registry) model(m *abi.Model) (fhe.Model, error) {
	if m == nil {
		return fhe.Model{}, nil
	}
	data, err := r.cfg.Blobs.ReadAll(m.Digest, abi.ModelBytesMax)
	if err != nil {
		return fhe.Model{}, fmt.Errorf("%w: %w", ErrModel, err)
	}
	if int64(len(data)) != m.Bytes {
		return fhe.Model{}, fmt.Errorf("%w: it has %d bytes, the manifest declares %d", ErrModel,
			len(data), m.Bytes)
	}
	return fhe.ReadModel(data), nil
}

func allowed(m *abi.Manifest, args abi.Args) bool {
	for _, c := range m.Combinations() {
		if c.Equal(args) {
			return true
		}
	}
	return false
}

// checkProgram holds parameter set and inputs to the manifest; the outputs are held to it
// when the Program is compiled. A declared input that infer does not use is refused: the
// client would send it for nothing.
func checkProgram(prog *fhe.Program, m *loaded, args abi.Args) error {
	if !prog.Params.Equal(m.params) {
		return fmt.Errorf("%w: parameter set %s, but %s is declared", ErrProgram, prog.Params, m.params)
	}
	used := make(map[string]fhe.Node)
	for _, n := range prog.Nodes {
		if n.Op == fhe.NodeInput {
			used[n.Name] = n
		}
	}
	declared := m.guest.Manifest().InputsFor(args)
	for _, in := range declared {
		n, ok := used[in.Name]
		if !ok {
			return fmt.Errorf("%w: input %q is declared but not used", ErrProgram, in.Name)
		}
		if n.Type.Packing != in.Packing || n.Type.Length != in.Length || n.Bound != in.Bound ||
			n.ScaleBits != in.ScaleBits {
			return fmt.Errorf("%w: input %q does not have the declared shape", ErrProgram, in.Name)
		}
	}
	if len(used) != len(declared) {
		return fmt.Errorf("%w: %d inputs are used, %d declared", ErrProgram, len(used),
			len(declared))
	}
	return nil
}
