package client

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/effort"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/admit"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/stated"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// derived holds the Plan and related data that this client derived itself from the module, the
// model and the public arguments.
type derived struct {
	program *fhe.Program
	plan    *fhe.Plan
	digest  abi.Digest
	// factorMax is that of [fhe.Compiled].
	factorMax int
	// compiled holds the encoded constants too; nil if the Plan came from the cache.
	compiled *fhe.Compiled
	pace     *pace
	// key identifies the Plan.
	key planKey
	// fits is set once [Brain.checkMemory] has passed.
	fits bool
	// grids caches [Brain.grids].
	grids atomic.Pointer[stated.Grids]
	// twin caches the converted matrices of a Plan for many questions.
	twin atomic.Pointer[fhe.Twin]
}

// planKey identifies one of a Brain's Plans.
type planKey struct {
	args string
	// many reports that the Plan is for many questions at once.
	many bool
}

// derive builds the Program and the Plan for the given public arguments. It runs infer and the
// compiler locally, so neither requires trust in the node, and compares the digests with the
// registered ones.
func (b *Brain) derive(ctx context.Context, args abi.Args) (*derived, error) {
	return b.deriveFor(ctx, args, false)
}

// deriveFor is derive for one question or for many at once.
func (b *Brain) deriveFor(ctx context.Context, args abi.Args, many bool) (*derived, error) {
	if b.language != nil {
		return nil, fmt.Errorf("%w: Brain %s is a language model, which answers without tasks: it cannot "+
			"answer later or several requests together", ErrUsage, b.name)
	}
	if err := b.mu.LockContext(ctx); err != nil {
		return nil, err
	}
	defer b.mu.Unlock()
	key := planKey{args.String(), many}
	if d, ok := b.plans[key]; ok {
		return d, nil
	}
	d, err := b.way().plan(ctx, args, key)
	if err != nil {
		return nil, err
	}
	d.key = key
	if d.pace, err = b.paceOf(ctx, args); err != nil {
		return nil, err
	}
	b.plans[key] = d
	return d, nil
}

// compile builds and stores a Plan that passes a check. It tries the newest compiler version first,
// and older ones if that yields a different Plan.
func (b *Brain) compile(
	ctx context.Context, args abi.Args, many bool, check func(abi.Args, *derived) error,
) (*derived, error) {
	program, err := infer(ctx, b.sandbox, args)
	if err != nil {
		return nil, err
	}
	var d *derived
	var failed error
	tried := make(map[squeeze.Version]bool)
	for _, version := range b.client.compilers {
		if many {
			version = version.Many()
		}
		if tried[version.For(program)] {
			continue
		}
		tried[version.For(program)] = true
		made, err := b.interruptible(ctx, func() (*derived, error) {
			return compile(program, b.manifest, b.model, args, version)
		})
		if err == nil {
			err = check(args, made)
		}
		if err == nil {
			d = made
			break
		}
		failed = cmp.Or(failed, err) // that of the newest says most
	}
	if d == nil {
		return nil, failed
	}
	name := b.planName(planKey{args.String(), many})
	if err := b.client.conn.Store.Write(name+".program", d.program.Text()); err != nil {
		return nil, err
	}
	if d.factorMax == 0 {
		return d, b.client.conn.Store.Write(name+".plan", d.plan.Text())
	}
	// Use a different name, since older clients would not enforce the bound.
	return d, b.client.conn.Store.Write(name+".bounded",
		fmt.Appendf(nil, "%d\n%s", d.factorMax, d.plan.Text()))
}

// infer runs a module's infer and returns the recorded Program.
func infer(
	ctx context.Context, sandbox *runtime.Module, args abi.Args,
) (*fhe.Program, error) {
	program, err := sandbox.RunInfer(ctx, args)
	if err != nil {
		return nil, effort.SandboxError("infer", err)
	}
	return program, nil
}

// compile builds the Plan with one compiler version.
func compile(
	program *fhe.Program, m *abi.Manifest, model fhe.Model, args abi.Args, version squeeze.Version,
) (*derived, error) {
	compiled, err := squeeze.CompileWith(program, model, encode.New(), version.OptionsFor(m, args))
	if err != nil {
		return nil, fmt.Errorf("%w: compile: %w", ErrRefused, err)
	}
	if err := checkPrecision(compiled, m, args); err != nil {
		return nil, fmt.Errorf("%w: Brain %s: %w", ErrRefused, m.Name, err)
	}
	return &derived{
		program: program, plan: compiled.Plan, digest: compiled.Plan.Digest(), compiled: compiled,
		factorMax: compiled.FactorMax,
	}, nil
}

// checkPrecision checks a Plan against the manifest's tolerance. A proof lets a node deviate by up
// to the Plan's noise bound, and the client does not rely on the node's check at registration. A
// Brain that is checked by a rerun has no proofs.
func checkPrecision(compiled *fhe.Compiled, m *abi.Manifest, args abi.Args) error {
	if m.NeedsRerun() {
		return nil
	}
	noise, err := compiled.Noise()
	if err != nil {
		return err
	}
	return noise.Check(m.OutputsFor(args), m.ToleranceBits)
}

// constants returns the Plan with its encoded constants. A cached Plan lacks them, so they are
// recomputed and must match it.
func (b *Brain) constants(ctx context.Context, args abi.Args, d *derived) (*fhe.Compiled, error) {
	if err := b.mu.LockContext(ctx); err != nil {
		return nil, err
	}
	defer b.mu.Unlock()
	if d.compiled != nil {
		return d.compiled, nil
	}
	again, err := b.compile(ctx, args, d.key.many, func(_ abi.Args, again *derived) error {
		if !again.digest.Equal(d.digest) {
			return fmt.Errorf("%w: the cached Plan is %s, but the module compiles to %s: clear the cache",
				ErrStore, d.digest, again.digest)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	d.compiled = again.compiled
	return d.compiled, nil
}

// cachedPlan reads the Plan that compile stored. The name binds module and public arguments, and
// the store is the client's own.
func (b *Brain) cachedPlan(key planKey) (*derived, error) {
	name := b.planName(key)
	text, err := b.client.conn.Store.Read(name + ".program")
	if err != nil {
		return nil, err
	}
	program, err := fhe.ParseProgram(text)
	if err != nil {
		return nil, err
	}
	factorMax := 0
	text, err = b.client.conn.Store.Read(name + ".plan")
	if errors.Is(err, fs.ErrNotExist) {
		text, factorMax, err = b.boundedPlan(name)
	}
	if err != nil {
		return nil, err
	}
	plan, err := fhe.ParsePlan(text)
	if err != nil {
		return nil, err
	}
	// The Plan's parameter set may differ from the manifest's, and have smaller scales.
	if _, err := b.client.params(plan.Params.Name()); err != nil {
		return nil, fmt.Errorf("%w: the cached Plan: %w", ErrStore, err)
	}
	return &derived{
		program: program, plan: plan, digest: plan.Digest(), factorMax: factorMax,
	}, nil
}

// boundedPlan reads a Plan with a bound of its factors.
func (b *Brain) boundedPlan(name string) (text []byte, factorMax int, err error) {
	stored, err := b.client.conn.Store.Read(name + ".bounded")
	if err != nil {
		return nil, 0, err
	}
	most, text, _ := bytes.Cut(stored, []byte("\n"))
	if factorMax, err = strconv.Atoi(string(most)); err != nil || factorMax < 1 {
		return nil, 0, fmt.Errorf("%w: the cached Plan has no bound", ErrStore)
	}
	return text, factorMax, nil
}

// planName includes the version of the sandbox's rewriting, so that a Program is derived again once
// the sandbox avoids a further fault of its compiler.
func (b *Brain) planName(key planKey) string {
	parts := [][]byte{b.module[:], []byte(key.args), []byte(admit.Rewriting)}
	if key.many {
		parts = append(parts, []byte("many"))
	}
	d := abi.LabelledDigest("cerberus client plan cache v1", parts...)
	return fmt.Sprintf("cache/plans/%x", d[:])
}

// checkRegistered checks that the locally derived Plan is registered for its public arguments. Each
// compiler version may have a registered Plan.
func (b *Brain) checkRegistered(args abi.Args, d *derived) error {
	program := d.program.Digest()
	var registered []string
	sameProgram := false
	for _, ref := range b.info.GetPlans() {
		if !sameArgs(ref, args) {
			continue
		}
		if bytes.Equal(ref.GetProgramDigest(), program[:]) {
			if bytes.Equal(ref.GetPlanDigest(), d.digest[:]) {
				return nil
			}
			sameProgram = true
		}
		registered = append(registered, fmt.Sprintf("sha256:%.32x", ref.GetPlanDigest()))
	}
	if len(registered) == 0 {
		return fmt.Errorf("%w: the node registered no Plan for public arguments %q",
			ErrVerification, args.String())
	}

	cause := "client and node may be of different versions: install the node's release here, or have " +
		"the author register the module again"
	if !sameProgram {
		cause = "their Programs differ too, so the node is dishonest, or the faulty sandbox of release 0.8.0 " +
			"or earlier ran the module: upgrade the nodes, and have the author register a new version"
	}
	return fmt.Errorf("%w: the Plan derived here for %q is %s, the node registered %s; %s",
		ErrVerification, args.String(), d.digest, strings.Join(registered, " and "), cause)
}

func sameArgs(ref *cerberusv1.PlanRef, args abi.Args) bool {
	if len(ref.GetArguments()) != len(args) {
		return false
	}
	for i, a := range ref.GetArguments() {
		if a.GetName() != args[i].Name || a.GetValue() != args[i].Value {
			return false
		}
	}
	return true
}
