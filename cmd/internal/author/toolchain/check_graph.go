package toolchain

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/language/cost"
	"github.com/cerberus-host/cerberus/internal/language/executor"
	"github.com/cerberus-host/cerberus/internal/language/graph"
)

// sampleModelBytesMax bounds the models that [Check] loads into memory to answer a sample request.
const sampleModelBytesMax = 1 << 30

// CheckedLanguage is the result of [Check] for a language Brain.
type CheckedLanguage struct {
	cost.Summary

	// Sample is the answer of the model, run locally. For the tasks chat and embed, which have no
	// decode, its text describes the output.
	Sample Sample `json:"sample"`
}

// CostText renders the summary of a language Brain for a terminal.
func CostText(s cost.Summary) string {
	var b strings.Builder
	line := func(label, format string, args ...any) {
		fmt.Fprintf(&b, "%-10s %s\n", label, fmt.Sprintf(format, args...))
	}
	line("graph", "%s, %d operations; a context of %d slots, a vocabulary of %d", s.Graph.Short(),
		s.Nodes, s.Context, s.Vocabulary)
	line("model", "%s; %d weights in %d matrices", quantity(s.ModelBytes), s.Weights, s.Matrices)
	line("memory", "%s on a node; about %s on a client, plus %s per slot", quantity(s.NodeBytes),
		quantity(s.ClientBytes), quantity(s.SlotBytes))
	line("traffic", "%s per token, in %d products", quantity(s.TokenBytes), s.Products)
	return b.String()
}

// runLanguage checks a language Brain.
func (c *checker) runLanguage(ctx context.Context) (err error) {
	module, err := c.sandbox.Load(ctx, c.file)
	if err != nil {
		return errors.Join(c.reject(ctx, err), c.survey())
	}
	c.report.Functions = module.Facts().Functions
	c.report.HostCalls = module.Facts().HostFunctions
	model, err := openModel(modelPath(c.options.Module, c.options.Model))
	if err != nil {
		return c.reject(ctx, fmt.Errorf("%w: %w", registry.ErrModel, err))
	}
	defer func() { err = errors.Join(err, model.Close()) }()
	m := module.Manifest()
	g, err := registerLanguage(ctx, c.sandbox, c.file, m, model)
	if err != nil {
		return c.reject(ctx, err)
	}
	requests, madeUp, err := c.sampleRequests(nil)
	sample := Sample{MadeUp: madeUp}
	if err == nil {
		text, _ := requests[0].Text(abi.MessageText)
		sample.Answer, err = answerLocally(ctx, module, g, model, text)
	}
	if err != nil {
		sample.Problem = withLog(err).Error()
	}
	c.report.Language = &CheckedLanguage{Summary: cost.Of(m, g), Sample: sample}
	return ctx.Err()
}

// reject marks the module as refused for the reason err. It returns errors that are not the
// module's fault.
func (c *checker) reject(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	c.report.Refused = true
	return c.refuse("", err)
}

// answerLocally runs a model on a user's message.
func answerLocally(
	ctx context.Context, module *runtime.Module, g *graph.Graph, file io.ReaderAt, text string,
) (*hostcall.Answer, error) {
	m := module.Manifest()
	if err := checkTexts(file, m); err != nil {
		return nil, fmt.Errorf("a client would reject it: %w", err)
	}
	slots, err := encodePrompt(ctx, module, text)
	if err != nil {
		return nil, err
	}
	if m.Model.Size() > sampleModelBytesMax {
		return nil, fmt.Errorf("check runs only models of up to %s", quantity(sampleModelBytesMax))
	}
	data := make([]byte, m.Model.Size())
	if _, err := file.ReadAt(data, 0); err != nil {
		return nil, err
	}
	pool := cores.New(0)
	defer pool.Close()
	model, local, err := executor.NewLocal(pool, g, m, data)
	if err != nil {
		return nil, err
	}
	state := model.NewState(pool, local)
	if err := state.Feed(ctx, slots); err != nil {
		return nil, err
	}
	output, err := state.Output(ctx)
	if err != nil {
		return nil, err
	}
	switch m.Task {
	case abi.TaskChat:
		return &hostcall.Answer{Text: fmt.Sprintf("token %d is the most likely after %d tokens",
			slices.Index(output, slices.Max(output)), len(slots))}, nil
	case abi.TaskEmbed:
		return &hostcall.Answer{Text: fmt.Sprintf("a vector of %d numbers that starts with %.3f",
			len(output), output[:min(len(output), 4)])}, nil
	}
	values := make([]float64, len(output))
	for i, v := range output {
		values[i] = float64(v)
	}
	answer, err := module.RunDecode(ctx, nil, map[string][]float64{m.Outputs[0].Name: values})
	if err != nil {
		return nil, err
	}
	return &answer, nil
}

// encodePrompt returns the live slots of a conversation that consists of a user's message.
func encodePrompt(ctx context.Context, module *runtime.Module, text string) ([]int32, error) {
	m := module.Manifest()
	messages := []hostcall.Message{{Role: abi.RoleUser, Text: text, First: true}}
	if m.Task == abi.TaskChat {
		messages = append(messages, hostcall.Message{Role: abi.RoleOpen})
	}
	var slots []int32
	for _, message := range messages {
		message.Slots = m.Inputs[0].Length - 1 - len(slots)
		inputs, err := module.RunEncode(ctx, nil, message.Request())
		if err != nil {
			return nil, err
		}
		for _, slot := range inputs[abi.InputTokens][:message.Slots] {
			if slot >= 1 {
				slots = append(slots, int32(slot))
			}
		}
	}
	return slots, nil
}
