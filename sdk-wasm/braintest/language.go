package braintest

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/language/executor"
	"github.com/cerberus-host/cerberus/internal/nativerun"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// Language is the test harness of a language Brain. It computes the same outputs as a client and a
// node. Its methods fail the test on error.
type Language struct {
	tb       testing.TB
	brain    brain.Brain
	manifest *abi.Manifest
	module   abi.Digest
	model    *executor.Model
	local    executor.Multiplier
}

// NewLanguage runs b with the manifest and the quantised weights of a built Brain: NAME.wasm at
// modulePath, and NAME.model beside it. The module's code is not used, so the Brain needs to be
// built again only when its manifest or weights change.
func NewLanguage(tb testing.TB, b brain.Brain, modulePath string) *Language {
	tb.Helper()
	module, err := os.ReadFile(modulePath)
	if err != nil {
		tb.Fatalf("%v: run `cerberus brain build` first", err)
	}
	l := &Language{tb: tb, brain: b, module: abi.SumDigest(module)}
	if l.manifest, err = abi.ModuleManifest(module); err != nil {
		tb.Fatal(err)
	}
	if !l.manifest.IsLanguage() {
		tb.Fatalf("%s is not a language Brain: use braintest.New", modulePath)
	}
	g, err := nativerun.Graph(b, l.module, l.manifest)
	if err != nil {
		tb.Fatal(err)
	}
	data, err := os.ReadFile(strings.TrimSuffix(modulePath, ".wasm") + ".model")
	if err != nil {
		tb.Fatal(err)
	}
	if l.model, l.local, err = executor.NewLocal(nil, g, l.manifest, data); err != nil {
		tb.Fatal(err)
	}
	return l
}

// Tokens returns the tokens that Encode puts for a message, and whether it reported a truncation.
// If m.Slots is 0, the message may fill all but one slot of the context.
func (l *Language) Tokens(m brain.Message) (tokens []int32, truncated bool) {
	l.tb.Helper()
	limit := l.manifest.Inputs[0].Length - 1
	if m.Slots < 0 || m.Slots > limit {
		l.tb.Fatalf("a message has at most %d slots, not %d", limit, m.Slots)
	}
	if m.Slots == 0 {
		m.Slots = limit
	}
	run, err := hostcall.NewEncode(l.module, l.manifest, nil, hostcall.Message(m).Request())
	l.check(err)
	l.check(nativerun.Run(run, l.brain, brain.RunEncode))
	inputs, err := run.Inputs()
	l.check(err)
	slots := inputs[abi.InputTokens]
	for _, slot := range slots[:m.Slots] {
		if slot >= 1 {
			tokens = append(tokens, int32(slot)-1)
		}
	}
	return tokens, slots[m.Slots] != 0
}

// Prompt returns the tokens of a conversation that consists of a user's message. For a chat Brain
// they end with the tokens that open the answer.
func (l *Language) Prompt(text string) []int32 {
	l.tb.Helper()
	tokens, _ := l.Tokens(brain.Message{Role: brain.RoleUser, Text: text, First: true})
	if l.manifest.Task == abi.TaskChat {
		open, _ := l.Tokens(brain.Message{Role: brain.RoleOpen})
		tokens = append(tokens, open...)
	}
	return tokens
}

// Output returns the output of the graph for tokens. For a chat Brain these are the logits of the
// next token.
func (l *Language) Output(tokens []int32) []float64 {
	l.tb.Helper()
	slots := slices.Clone(tokens)
	for i := range slots {
		slots[i]++
	}
	state := l.model.NewState(nil, l.local)
	l.check(state.Feed(l.tb.Context(), slots))
	output, err := state.Output(l.tb.Context())
	l.check(err)
	values := make([]float64, len(output))
	for i, v := range output {
		values[i] = float64(v)
	}
	return values
}

// Ask returns the answer of Decode for a text. Brains with the tasks chat and embed have no Decode;
// use [Language.Output] for them.
func (l *Language) Ask(text string) hostcall.Answer {
	l.tb.Helper()
	outputs := map[string][]float64{l.manifest.Outputs[0].Name: l.Output(l.Prompt(text))}
	run, err := hostcall.NewDecode(l.module, l.manifest, nil, outputs)
	l.check(err)
	l.check(nativerun.Run(run, l.brain, brain.RunDecode))
	answer, err := run.Answer()
	l.check(err)
	return answer
}

func (l *Language) check(err error) {
	l.tb.Helper()
	if err != nil {
		l.tb.Fatal(err)
	}
}
