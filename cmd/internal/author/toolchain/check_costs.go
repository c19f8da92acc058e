package toolchain

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/planmem"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// Sample is the result of running the three entry points on a sample request, without encryption.
type Sample struct {
	// Answer is the output of decode, or nil if the run ended earlier.
	Answer *hostcall.Answer `json:"answer,omitempty"`
	// Problem says why the run ended early. A Brain may refuse a synthetic request.
	Problem string `json:"problem,omitempty"`
	// MadeUp reports that the request was synthetic, because none was given for these public
	// arguments.
	MadeUp bool `json:"made_up,omitempty"`
}

// wordBytes is the memory of a residue.
const wordBytes = 8

// costs runs the entry points and adds up memory.
func (c *checker) costs(ctx context.Context, module *runtime.Module, p *CheckedPlan) error {
	v := p.variant
	plan := v.Compiled.Plan
	prog, err := module.RunInfer(ctx, v.Args)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil && !prog.Digest().Equal(v.ProgramDigest) && c.report.Refused:
		c.add(unstable(v, prog))
	}
	host := c.last
	p.Gas.Infer, p.Gas.Steps = host.Gas, host.Recorded
	client := c.sample(ctx, module, v, p)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if c.face != nil {
		return c.sealedCosts(module.Manifest(), p, client)
	}
	if plan.Params.Bootstraps() {
		p.NodeMemoryBytes = host.MemoryBytes + planmem.Run(plan)
		p.ClientMemoryBytes = client + planmem.Rerun(plan)
		return nil
	}
	loaded, err := c.engine.LoadPlan(ctx, v.Compiled)
	if err != nil {
		return fmt.Errorf("load Plan: %w", err)
	}
	keys := planmem.Keys(plan)
	// A loaded key has both polynomials; while it is made, one of them is a seed.
	p.NodeMemoryBytes = host.MemoryBytes + loaded.Bytes() + 2*keys + v.PeakBytes
	p.ClientMemoryBytes = client + plan.Cost().EncodedBytes + keys + inputMemory(plan)
	if c.options.Advise == nil || v.NeedsRerun {
		return nil
	}
	a, err := c.options.Advise(plan)
	if err != nil {
		return fmt.Errorf("advise: %w", err)
	}
	p.Attested = &a
	return nil
}

// unstable is the reason for a module whose infer records different Programs in different runs.
func unstable(v *registry.Variant, prog *fhe.Program) Reason {
	r, _ := newReason(v.Args.String(), fmt.Errorf("%w: Programs %s and %s", registry.ErrUnstable,
		v.ProgramDigest.Short(), prog.Digest().Short()))
	return r
}

// inputMemory returns the memory of a task's ciphertexts.
func inputMemory(p *fhe.Plan) int64 {
	total := int64(0)
	for _, in := range p.Inputs {
		total += 2 * int64(in.Count) * int64(in.Level+1) * int64(p.Params.N()) * wordBytes
	}
	return total
}

// sample asks with the first request that gets an answer, and returns the largest memory of the
// guest on the client's side. Without an answer, the problem is that of the first request.
func (c *checker) sample(
	ctx context.Context, module *runtime.Module, v *registry.Variant, p *CheckedPlan,
) (memory int64) {
	requests, madeUp, err := c.sampleRequests(module.Manifest(), v.Args)
	if err != nil {
		p.Sample.Problem = "request: " + err.Error()
		return 0
	}
	p.Sample.MadeUp = madeUp
	for _, request := range requests {
		answer, err := c.answer(ctx, module, v, p, request, &memory)
		if err == nil {
			p.Sample.Answer, p.Sample.Problem = &answer, ""
			break
		}
		if p.Sample.Problem == "" {
			p.Sample.Problem = err.Error()
		}
	}
	return memory
}

// answer runs encode, the Program on plaintext, and decode. It refuses the same requests as a
// client.
func (c *checker) answer(
	ctx context.Context, module *runtime.Module, v *registry.Variant, p *CheckedPlan,
	request *hostcall.Request, memory *int64,
) (a hostcall.Answer, err error) {
	inputs, err := module.RunEncode(ctx, v.Args, request)
	*memory, p.Gas.Encode = max(*memory, c.last.MemoryBytes), c.last.Gas
	if err != nil {
		return a, fmt.Errorf("encode: %w", withLog(err))
	}
	declared := module.Manifest().OutputsFor(v.Args)
	results, err := fhe.EvalWithin(v.Program, c.model, inputs, declared, v.Compiled.FactorMax)
	if err != nil {
		return a, fmt.Errorf("a client would reject it: %w", err)
	}
	bits := module.Manifest().LossBits
	if err := v.Compiled.CheckLoss(c.model, inputs, results, declared, bits); err != nil {
		return a, fmt.Errorf("a client would reject it: %w", err)
	}
	a, err = module.RunDecode(ctx, v.Args, results)
	*memory, p.Gas.Decode = max(*memory, c.last.MemoryBytes), c.last.Gas
	if err != nil {
		return a, fmt.Errorf("decode: %w", withLog(err))
	}
	return a, nil
}

// sampleRequests returns the given request if it has these arguments. Otherwise it returns several
// that fit the manifest, since a Brain may refuse some numbers.
func (c *checker) sampleRequests(m *abi.Manifest, args abi.Args) (
	out []*hostcall.Request, madeUp bool, err error,
) {
	texts, err := about.Read(c.file)
	if err != nil {
		texts = nil // damaged texts are ignored, also by clients
	}
	if c.options.Request != nil {
		document, err := rows.Pictures(c.options.Request, m, texts)
		if err != nil {
			return nil, false, err
		}
		request, err := hostcall.ParseRequest(m, document)
		if err != nil {
			return nil, false, err
		}
		if err := texts.CheckNumbers(m, request.Number); err != nil {
			return nil, false, err
		}
		given, err := hostcall.PublicArgs(m, request)
		if err != nil {
			return nil, false, err
		}
		if given.Equal(args) {
			return []*hostcall.Request{request}, false, nil
		}
	}
	inputs := texts.Words("", m).Inputs
	for _, form := range []sampleForm{{1, abi.FieldKeysMax}, {0, abi.FieldKeysMax}, {1, 1}, {}} {
		document, err := json.Marshal(form.request(m, args, inputs))
		if err != nil {
			return nil, true, err
		}
		if document, err = rows.Pictures(document, m, texts); err != nil {
			return nil, true, err
		}
		request, err := hostcall.ParseRequest(m, document)
		if err != nil {
			return nil, true, err
		}
		out = append(out, request)
	}
	return out, true, nil
}
