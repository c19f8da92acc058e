package toolchain

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
)

// checkClientLimits refuses a Brain of package calc whose function exceeds the limits of a client's
// sandbox, which are narrower than a planner's.
func checkClientLimits(
	ctx context.Context, sandbox *runtime.Runtime, file []byte, texts *about.Section,
) error {
	module, err := sandbox.Load(ctx, file)
	if err != nil {
		return err
	}

	for _, args := range module.Manifest().Combinations() {
		// Other errors are no fault, since the function may refuse the sample.
		run, failed := errors.AsType[*runtime.RunError](answerSample(ctx, module, args, texts))
		if failed && errors.Is(run, runtime.ErrDeadline) {
			return run
		}
		if failed && (errors.Is(run, runtime.ErrGas) || strings.Contains(run.Log, "out of memory")) {
			return fmt.Errorf("the function is too large for a client, which runs it for every request; "+
				"use whole vectors in place of loops over their elements, or fewer rows of a table: %w", run.Err)
		}
	}
	return ctx.Err()
}

// answerSample makes a client's two longest runs: encode, and the error run of decode.
func answerSample(
	ctx context.Context, module *runtime.Module, args abi.Args, texts *about.Section,
) error {
	m := module.Manifest()
	request := sampleForm{number: 1, keys: 1}.request(m, args, texts.Words("", m).Inputs)
	document, err := json.Marshal(request)
	if err != nil {
		return err
	}
	parsed, err := hostcall.ParseRequest(m, document)
	if err != nil {
		return err
	}

	results, radii := make(map[string][]float64), make(map[string]float64)
	for _, output := range m.OutputsFor(args) {
		results[output.Name], radii[output.Name] = make([]float64, output.Length), 0
	}
	if _, err := module.WithRequest(parsed).RunErrors(ctx, args, results, radii); err != nil {
		return err
	}

	_, err = module.RunEncode(ctx, args, parsed)
	return err
}
