package toolchain

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// Sample is the result of running the three entry points on a sample request, without encryption.
type Sample struct {
	// Answer is the output of decode, or nil if the run ended earlier.
	Answer *hostcall.Answer `json:"answer,omitempty"`
	// Errors has the stated error of each number, for a Brain that declares an error of its own.
	Errors map[string]float64 `json:"errors,omitempty"`
	// LabelOpen reports that the stated error could change the label.
	LabelOpen bool `json:"label_open,omitempty"`
	// Problem says why the run ended early. A Brain may refuse a synthetic request.
	Problem string `json:"problem,omitempty"`
	// MadeUp reports that the request was synthetic, because none was given for these public
	// arguments. It then has no log and no vectors.
	MadeUp bool `json:"made_up,omitempty"`
	// Log is that of encode and decode. Inputs and Outputs are the Program's vectors.
	Log     string               `json:"log,omitempty"`
	Inputs  map[string][]float64 `json:"inputs,omitempty"`
	Outputs map[string][]float64 `json:"outputs,omitempty"`

	encode, decode runtime.Report
	// faulty distinguishes a trap or an overflow from the refusal of a request.
	faulty bool
}

// A plainProgram evaluates the Program for some public arguments. Its Compiled has no Plan.
type plainProgram struct {
	fhe.Compiled

	module *runtime.Module
	twin   *fhe.Twin
	// bounds has the stated error of each output, without the own error of a public Brain. honest has
	// its error on honest nodes.
	bounds, honest map[string]float64
	// recipe is nil unless the Brain is an imported model.
	recipe *recipe.Recipe
}

// sample asks with the first request that gets an answer, and returns the largest memory of the
// guest on the client's side. Without an answer, the problem is that of the first request.
func (c *checker) sample(ctx context.Context, args abi.Args, p *CheckedPlan) (memory int64) {
	requests, madeUp, err := c.sampleRequests(args)
	if err != nil {
		p.Sample.Problem = "request: " + err.Error()
		return 0
	}
	for _, request := range requests {
		var s Sample
		if err = c.answer(ctx, args, request, &s); err != nil {
			s.Problem = cmp.Or(p.Sample.Problem, withLog(err).Error())
		}
		memory = max(memory, s.encode.MemoryBytes, s.decode.MemoryBytes)
		if p.Sample, p.Gas.Encode, p.Gas.Decode = s, s.encode.Gas, s.decode.Gas; madeUp {
			p.Sample = Sample{Answer: s.Answer, Errors: s.Errors, Problem: s.Problem, MadeUp: true}
		}
		if err == nil {
			break
		}
	}
	return memory
}

// answer runs encode, the Program on plaintext, and decode. It refuses the same requests as a
// client, and those that would overflow.
func (c *checker) answer(
	ctx context.Context, args abi.Args, request *hostcall.Request, s *Sample,
) (err error) {
	p, m := c.programs[args.String()], c.report.manifest
	s.Inputs, err = replayed(ctx, c, p.module, func(m *runtime.Module) (map[string][]float64, error) {
		return m.RunEncode(ctx, args, request)
	})
	s.encode, s.Log, s.faulty = c.last, c.last.Log, !errors.As(err, new(*hostcall.DeclinedError))
	if err == nil && m.Params == abi.ParamsForest {
		var fractional bool
		fractional, err = forest.CheckKeys(s.Inputs[m.Inputs[0].Name])
		if s.faulty = err == nil; fractional {
			c.report.Warnings = slices.Compact(append(c.report.Warnings,
				"a key has a fraction, which the trees ignore; round it in encode"))
		}
	}
	if err != nil {
		return fmt.Errorf("encode: %w", err)
	}
	declared := m.OutputsFor(args)
	results, err := p.twin.EvalWithin(s.Inputs, declared, p.FactorMax)
	if err == nil {
		err = p.CheckLoss(c.model, s.Inputs, results, declared, m.LossBits)
	}
	if err != nil && m.IsSealed() && !m.Bootstraps() {
		return fmt.Errorf("overflow, so a client could get a wrong answer: %w", err)
	} else if err != nil {
		s.faulty = false
		return fmt.Errorf("a client would reject it: %w", err)
	}
	m.AddDecodedInput(results, s.Inputs)
	a, err := replayed(ctx, c, p.module, func(m *runtime.Module) (hostcall.Answer, error) {
		return m.WithRequest(request).RunDecode(ctx, args, results)
	})
	if s.decode, s.Log, s.Outputs = c.last, s.Log+c.last.Log, results; err != nil {
		return fmt.Errorf("decode: %w", err)
	}
	s.Answer = &a
	c.stateError(ctx, args, request, s)
	return nil
}

// answerDocument answers a row of a table, and checks that encryption cannot make its decode fail.
func (c *checker) answerDocument(ctx context.Context, document []byte, s *Sample) error {
	request, args, err := c.parse(document)
	if err != nil {
		return err
	}
	if err := c.answer(ctx, args, request, s); err != nil {
		return err
	}
	return c.checkDecode(ctx, args, request, s)
}

// parse checks a request as a client does.
func (c *checker) parse(document []byte) (*hostcall.Request, abi.Args, error) {
	m := c.report.manifest
	document, err := rows.Pictures(document, m, c.texts)
	if err != nil {
		return nil, nil, err
	}
	request, err := hostcall.ParseRequest(m, document)
	if err != nil {
		return nil, nil, err
	}
	args, err := hostcall.PublicArgs(m, request)
	return request, args, cmp.Or(c.texts.CheckNumbers(m, request.Number), err)
}

// sampleRequests returns the given request if it has these arguments. Otherwise it returns several
// that fit the manifest, since a Brain may refuse some numbers.
func (c *checker) sampleRequests(args abi.Args) (out []*hostcall.Request, madeUp bool, _ error) {
	if c.options.Request != nil {
		if request, given, err := c.parse(c.options.Request); err != nil || given.Equal(args) {
			return []*hostcall.Request{request}, false, err
		}
	}
	m := c.report.manifest
	inputs := c.texts.Words("", m).Inputs
	for _, form := range []sampleForm{{1, abi.FieldKeysMax}, {0, abi.FieldKeysMax}, {1, 1}, {}} {
		document, err := json.Marshal(form.request(m, args, inputs))
		if err != nil {
			return nil, true, err
		}
		request, _, err := c.parse(document)
		if request == nil { // A number may be outside its range.
			return nil, true, err
		}
		out = append(out, request)
	}
	return out, true, nil
}
