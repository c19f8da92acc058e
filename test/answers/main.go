// Command answers runs a built Brain on each row of a table, without a node or encryption, and
// prints the answers as "cerberus ask --json" does. The tests of the Python package use it to
// compare hundreds of imported Brains with their trained models. A Brain with reasons also has the
// adverse effect of each group printed.
//
// Compiling a module takes seconds, so the recipe in the module is followed natively. The module
// itself answers the first row in the sandbox's interpreter, and must agree.
//
// Usage:
//
//	answers NAME.wasm ROWS.csv
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/nativerun"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
	"github.com/cerberus-host/cerberus/internal/rows"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: answers NAME.wasm ROWS.csv")
		os.Exit(2)
	}
	if err := run(context.Background(), os.Args[1], os.Args[2], os.Stdout); err != nil {
		fmt.Fprintf(os.Stderr, "answers: %v\n", err)
		os.Exit(1)
	}
}

// result is one line of the output.
type result struct {
	Answer  hostcall.Answer    `json:"answer,omitzero"`
	Refused string             `json:"refused,omitempty"`
	Effects map[string]float64 `json:"effects,omitempty"`
}

func resultOf(answer result, refusal error) result {
	if refusal != nil {
		return result{Refused: refusal.Error()}
	}
	return answer
}

// same reports whether both results are refusals, or are the same answer apart from rounding.
func (r result) same(o result) bool {
	return (r.Refused == "") == (o.Refused == "") && r.Answer.Label == o.Answer.Label &&
		slices.EqualFunc(r.Answer.Numbers, o.Answer.Numbers, func(a, b hostcall.Number) bool {
			return a.Name == b.Name && math.Abs(a.Value-b.Value) <= 1e-9*max(1, math.Abs(a.Value))
		})
}

func run(ctx context.Context, modulePath, tablePath string, out io.Writer) (err error) {
	sandbox, err := runtime.New(ctx, runtime.Config{Interpreter: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, sandbox.Close(ctx)) }()
	b, err := load(ctx, sandbox, modulePath)
	if err != nil {
		return err
	}
	raw, err := os.ReadFile(tablePath) //nolint:gosec // the caller names the file
	if err != nil {
		return err
	}
	table, err := rows.Read(raw, b.module.Manifest(), b.texts, rows.Options{})
	if err != nil {
		return err
	}
	lines := json.NewEncoder(out)
	for i, row := range table.Rows {
		line := resultOf(b.ask(ctx, b.native, row))
		if i == 0 {
			if own := resultOf(b.ask(ctx, b.module, row)); !own.same(line) {
				return fmt.Errorf("line %d: the module gives %v, but its recipe %v", row.Line, own, line)
			}
		}
		if err := lines.Encode(line); err != nil {
			return err
		}
	}
	return nil
}

// brain is a loaded Brain without public arguments, as every imported Brain is.
type brain struct {
	module   *runtime.Module
	native   native
	texts    *about.Section
	model    fhe.Model
	program  *fhe.Program
	compiled *fhe.Compiled
}

func load(ctx context.Context, sandbox *runtime.Runtime, path string) (*brain, error) {
	file, err := os.ReadFile(path) //nolint:gosec // the caller names the file
	if err != nil {
		return nil, err
	}
	//nolint:gosec // the caller names the file
	weights, err := os.ReadFile(strings.TrimSuffix(path, ".wasm") + ".model")
	if err != nil {
		return nil, err
	}
	b := &brain{model: fhe.ReadModel(weights)}
	if b.texts, err = about.Read(file); err != nil {
		return nil, err
	}
	if b.module, err = sandbox.Load(ctx, file); err != nil {
		return nil, err
	}
	taken, m := pack.Take(file), b.module.Manifest()
	if taken == nil {
		return nil, fmt.Errorf("%s is not an imported Brain: it has no recipe", path)
	}
	b.native = newNative(m, taken.Recipe)
	if b.program, err = nativerun.Infer(b.native.infer, abi.Digest{}, m, nil); err != nil {
		return nil, err
	}
	if m.Params == abi.ParamsForest { // Its Plan takes seconds to compile, and refuses no row.
		b.compiled = new(fhe.Compiled)
		return b, nil
	}
	b.compiled, err = squeeze.CompileWith(b.program, b.model, encode.New(), squeeze.OptionsFor(m, nil))
	return b, err
}

// ask answers a row, or refuses it for the same reasons as a client.
func (b *brain) ask(ctx context.Context, g guest, row rows.Row) (none result, err error) {
	if row.Err != nil {
		return none, row.Err
	}
	var args abi.Args
	m := b.module.Manifest()
	request, err := hostcall.ParseRequest(m, row.Request)
	if err != nil {
		return none, err
	}
	if err := b.texts.CheckNumbers(m, request.Number); err != nil {
		return none, err
	}
	inputs, err := g.RunEncode(ctx, args, request)
	if err != nil {
		return none, err
	}
	outputs := m.OutputsFor(args)
	results, err := fhe.EvalWithin(b.program, b.model, inputs, outputs, b.compiled.FactorMax)
	if err != nil {
		return none, err
	}
	if err := b.compiled.CheckLoss(b.model, inputs, results, outputs, m.LossBits); err != nil {
		return none, err
	}

	out := result{Effects: make(map[string]float64)}
	if r := b.texts.Reasons; r.Valid(m) {
		for i, name := range r.Groups {
			out.Effects[name] = r.Gain * results[about.ReasonOutput(i)][0]
		}
	}
	m.AddDecodedInput(results, inputs)
	out.Answer, err = g.RunDecode(ctx, args, results)
	return out, err
}
