package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
)

// encoded is a request on its way: the numbers to encrypt and the Plan to encrypt for.
type encoded struct {
	*derived
	args   abi.Args
	inputs map[string][]float64
	// refused is why the module made no inputs. Then they are zero, and the question takes its
	// whole way all the same: that there was none would tell a node of the request.
	refused error
	// local is set for [Brain.Plain], which sends nothing.
	local bool
}

// encode checks the request against the schema, copies the public arguments out of it and
// runs the module's encode in the sandbox.
func (b *Brain) encode(ctx context.Context, request []byte, local bool) (*encoded, error) {
	list, err := b.encodeAll(ctx, [][]byte{request}, local)
	if err != nil {
		return nil, err
	}
	return list[0], nil
}

// encodeAll does so for requests with the same public arguments. Their runs share a budget.
func (b *Brain) encodeAll(ctx context.Context, requests [][]byte, local bool) ([]*encoded, error) {
	b.client.event(ctx, Event{Phase: "encode"})
	var args abi.Args
	parsed := make([]*hostcall.Request, len(requests))
	for i, request := range requests {
		var err error
		if parsed[i], args, err = b.parse(request); err != nil {
			return nil, err
		}
	}
	d, err := b.derive(ctx, args)
	if err != nil {
		return nil, err
	}
	list := make([]*encoded, len(requests))
	b.paced(ctx, d.pace, series{abi.PhaseEncode, len(requests), local}, func(s *share) {
		for i, req := range parsed {
			list[i] = &encoded{derived: d, args: args, local: local}
			if err = b.encodeOne(ctx, s, req, list[i]); err != nil {
				return
			}
		}
	})
	return list, err
}

// encodeOne fills in the inputs, or why there are none. An error is the caller's doing.
func (b *Brain) encodeOne(
	ctx context.Context, s *share, req *hostcall.Request, enc *encoded,
) error {
	err := s.run(func(m *runtime.Module) (err error) {
		enc.inputs, err = m.RunEncode(ctx, enc.args, req)
		return err
	})
	if err == nil {
		return nil
	}
	err = b.encodeError(err)
	if ctx.Err() != nil || errors.Is(err, runtime.ErrClosed) {
		return err
	}
	enc.refused, enc.inputs = err, make(map[string][]float64)
	for _, in := range b.manifest.InputsFor(enc.args) {
		enc.inputs[in.Name] = make([]float64, in.Length)
	}
	return nil
}

// twin computes the results in clear. It refuses inputs for which that is not what a node's answer
// is: what a result is, and what is said of its precision, holds for some only. That takes as long
// for inputs that are refused.
func (b *Brain) twin(ctx context.Context, enc *encoded) (map[string][]float64, error) {
	outputs := b.manifest.OutputsFor(enc.args)
	results, refused := fhe.EvalWithin(enc.program, b.model, enc.inputs, outputs, enc.factorMax)
	if bits := b.manifest.LossBits; bits > 0 && results != nil {
		compiled, err := b.constants(ctx, enc.args, enc.derived)
		if err != nil {
			return nil, err
		}
		refused = cmp.Or(refused, compiled.CheckLoss(b.model, enc.inputs, results, outputs, bits))
	}
	if enc.refused != nil {
		return nil, enc.refused
	}
	if refused != nil {
		return nil, fmt.Errorf("%w: plaintext evaluation: %w", ErrRefused, refused)
	}
	return results, nil
}

// decode runs the module's decode in the sandbox, unless it is known already why there is no
// answer. It takes the same time then.
func (b *Brain) decode(
	ctx context.Context, enc *encoded, values map[string][]float64, refused error,
) (answer hostcall.Answer, err error) {
	b.client.event(ctx, Event{Phase: "decode"})
	b.paced(ctx, enc.pace, series{abi.PhaseDecode, 1, enc.local}, func(s *share) {
		answer, err = s.decode(ctx, enc, values, refused)
	})
	return answer, err
}

// decode does so within a shared budget.
func (s *share) decode(
	ctx context.Context, enc *encoded, values map[string][]float64, refused error,
) (answer hostcall.Answer, err error) {
	if refused != nil {
		return answer, refused
	}
	err = s.run(func(m *runtime.Module) (err error) {
		if answer, err = m.RunDecode(ctx, enc.args, values); err != nil {
			return fmt.Errorf("%w: decode: %w", ErrRefused, err)
		}
		return nil
	})
	return answer, err
}
