package toolchain

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// ErrAnswers is returned when a new guest and the previous one answer a test request differently.
var ErrAnswers = errors.New("the new guest could not be shown to give the same answers as the " +
	"previous one, so nothing was written")

const (
	// guestRows bounds the requests that two guests are compared on.
	guestRows = 100
	// guestNear is the relative tolerance for rounding in the numbers of an answer.
	guestNear = 1e-6
)

// compareGuest asks a Brain with the guest that its directory names and with the new one, before
// anything is written. It returns a note with the outcome.
func compareGuest(
	ctx context.Context, o BuildOptions, b *brainsrc.Brain, texts *about.Section, file []byte,
) (note string, err error) {
	named, err := namedGuest(o.Dir)
	if err != nil || named.IsZero() || named == pack.Take(file).Guest {
		return "", err
	}
	o.NewGuest = false
	code, err := packRecipe(o, b.Manifest)
	if errors.Is(err, pack.ErrGuest) {
		return fmt.Sprintf("no answers were compared: this program does not have the guest %s, which the "+
			"folder was built with", named), nil
	}
	if errors.Is(err, pack.ErrOldGuest) {
		return fmt.Sprintf("no answers were compared: the guest %s cannot follow the recipe", named), nil
	}
	if err != nil {
		return "", err
	}
	old, err := attach(code.module, b.Manifest, texts)
	if err != nil {
		return "", err
	}
	return compareModules(ctx, o, b, texts, old, file)
}

// compareModules runs two modules of a Brain on the same requests, without encryption.
func compareModules(
	ctx context.Context, o BuildOptions, b *brainsrc.Brain, texts *about.Section, files ...[]byte,
) (note string, err error) {
	if b.Manifest.Model != nil && b.Model == nil {
		return "no answers were compared: there is no model", nil
	}
	sandbox, err := runtime.New(ctx, runtime.Config{Compiler: o.Compiler})
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, sandbox.Close(context.WithoutCancel(ctx))) }()
	c := comparison{model: fhe.ReadModel(b.Model), programs: map[string]*fhe.Program{}}
	for _, file := range files {
		module, err := sandbox.Load(ctx, file)
		if err != nil {
			return "", err
		}
		c.modules = append(c.modules, module)
	}
	what := "made-up requests"
	var requests [][]byte
	if o.Data != "" {
		what = "rows of " + o.Data
		requests, err = requestsOf(o.Data, o.Decimal, b.Manifest, texts)
	} else {
		requests, err = madeUp(files[0], b.Manifest, texts, guestRows)
	}
	if err != nil {
		return "", err
	}
	return c.all(ctx, requests, what)
}

// requestsOf returns the rows of a table as requests, skipping invalid rows.
func requestsOf(
	path string, decimal ingest.Decimal, m *abi.Manifest, texts *about.Section,
) (out [][]byte, err error) {
	raw, err := readBounded(path, abi.ModelBytesMax)
	if err != nil {
		return nil, fmt.Errorf("read rows: %w", err)
	}
	list, err := rows.Read(raw, m, texts, rows.Options{Limit: guestRows, Decimal: decimal})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	for _, r := range list.Rows {
		if r.Err == nil {
			out = append(out, r.Request)
		}
	}
	return out, nil
}

// comparison asks modules with the same manifest.
type comparison struct {
	modules []*runtime.Module
	model   fhe.Model
	// programs caches the recorded Programs by module index and public arguments.
	programs map[string]*fhe.Program
}

// all compares the answers to all requests.
func (c comparison) all(ctx context.Context, requests [][]byte, what string) (string, error) {
	answered, differ, first := 0, 0, ""
	for i, document := range requests {
		old, refusal, err := c.ask(ctx, 0, document)
		if err != nil {
			return "", err
		}
		fresh, refused, err := c.ask(ctx, 1, document)
		if err != nil {
			return "", err
		}
		if refusal == nil && refused == nil {
			answered++
		}
		if (refusal == nil) == (refused == nil) && (refusal != nil || sameAnswer(old, fresh)) {
			continue
		}
		if differ++; differ == 1 {
			first = fmt.Sprintf("The answer to request %d was %s and would become %s",
				i+1, shown(old, refusal),
				shown(fresh, refused))
		}
	}
	if differ > 0 {
		return "", fmt.Errorf("%w: %d of %d %s get a different answer. %s. Build without --new-guest "+
			"to keep the answers, or remove \"guest\" from %s to accept the new ones",
			ErrAnswers, differ, len(requests), what,
			first, ReportFile)
	}
	if answered == 0 {
		return "", fmt.Errorf("%w: none of %d %s could be answered; provide rows with --data", ErrAnswers,
			len(requests), what)
	}
	note := fmt.Sprintf("the new guest answers %d %s as the one before did", answered, what)
	if refused := len(requests) - answered; refused > 0 {
		note += fmt.Sprintf(", and refuses %d as that did", refused)
	}
	return note, nil
}

// ask runs a module as a client does, but on plaintext. A refusal counts as an answer; an error
// means a local failure.
func (c comparison) ask(
	ctx context.Context, which int, document []byte,
) (a hostcall.Answer, refusal, err error) {
	module := c.modules[which]
	request, err := hostcall.ParseRequest(module.Manifest(), document)
	if err != nil {
		return a, err, nil
	}
	args, err := hostcall.PublicArgs(module.Manifest(), request)
	if err != nil {
		return a, err, nil
	}
	name := fmt.Sprint(which, " ", args)
	if c.programs[name] == nil {
		if c.programs[name], err = module.RunInfer(ctx, args); err != nil {
			return a, nil, err
		}
	}
	inputs, refusal := module.RunEncode(ctx, args, request)
	var results map[string][]float64
	if refusal == nil {
		results, refusal = fhe.EvalClear(c.programs[name], c.model, inputs)
	}
	if refusal == nil {
		module.Manifest().AddDecodedInput(results, inputs)
		a, refusal = module.RunDecode(ctx, args, results)
	}
	return a, refusal, ctx.Err()
}

// sameAnswer reports whether two answers are equal up to rounding.
func sameAnswer(a, b hostcall.Answer) bool {
	return a.Label == b.Label && a.Text == b.Text &&
		slices.EqualFunc(a.Flat(), b.Flat(), func(a, b hostcall.Number) bool {
			return a.Name == b.Name && math.Abs(a.Value-b.Value) <= guestNear*max(1, math.Abs(a.Value))
		})
}

// shown describes an answer.
func shown(a hostcall.Answer, refusal error) string {
	if refusal != nil {
		return "refused"
	}
	text, err := a.MarshalJSON()
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%.200s", text)
}
