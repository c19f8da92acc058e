package convert

import (
	"context"
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/language/executor"
	"github.com/cerberus-host/cerberus/internal/language/spec"
)

// A reference holds results of the transformers library; see testdata/generate.py.
type reference struct {
	Messages []message `json:"messages"`
	Tokens   []int32   `json:"tokens"`
	Output   []float64 `json:"output"`
	// Error is set if the chat template refuses the messages.
	Error string `json:"error"`
}

func readReferences[T any](t *testing.T, name string) (v T) {
	t.Helper()
	if !filepath.IsAbs(name) {
		name = filepath.Join("testdata", name)
	}
	text, err := os.ReadFile(name)
	if err == nil {
		err = json.Unmarshal(text, &v)
	}
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// A loaded Brain runs in the sandbox, and multiplies locally.
type loaded struct {
	*Brain

	module     *runtime.Module
	model      *executor.Model
	multiplier executor.Multiplier
}

func load(t *testing.T, dir string, config runtime.Config) *loaded {
	t.Helper()
	b, err := Import(t.Context(), dir, Options{Out: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	sandbox, err := runtime.New(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { sandbox.Close(context.Background()) })
	l := &loaded{Brain: b}
	if l.module, err = sandbox.Load(t.Context(), b.Module); err != nil {
		t.Fatal(err)
	}
	g, err := l.module.RunGraph(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	weights, err := os.ReadFile(b.ModelPath)
	if err != nil {
		t.Fatal(err)
	}
	if l.model, l.multiplier, err = executor.NewLocal(nil, g, b.Manifest, weights); err != nil {
		t.Fatal(err)
	}
	return l
}

// encode returns the tokens of a message, and whether the guest signalled a truncation.
func (l *loaded) encode(t *testing.T, m hostcall.Message) (ids []int32, truncated bool) {
	t.Helper()
	inputs, err := l.module.RunEncode(t.Context(), nil, m.Request())
	if err != nil {
		t.Fatal(err)
	}
	slots := inputs[abi.InputTokens]
	for _, slot := range slots[:m.Slots] {
		if slot != 0 {
			ids = append(ids, int32(slot)-1)
		}
	}
	return ids, slots[m.Slots] != 0
}

// checkTokens encodes the messages of a reference as a client does, and compares the tokens.
func (l *loaded) checkTokens(t *testing.T, want reference) {
	t.Helper()
	systemIn := ""
	for _, role := range []string{spec.SystemInFirst, spec.SystemInLast} {
		if want.Messages[0].Role != abi.RoleSystem {
			break
		}
		request := hostcall.Message{Role: role, Slots: 1}.Request()
		if _, err := l.module.RunEncode(t.Context(), nil, request); err == nil {
			systemIn = role
		}
	}
	messages := conversation{want.Messages, l.Manifest.Chat != nil}.guestMessages(systemIn)
	var got []int32
	for i, m := range messages {
		ids, _ := l.encode(t, hostcall.Message{
			Role: m.Role, Text: m.Content, First: i == 0, Slots: l.Manifest.Inputs[0].Length - 1,
		})
		got = append(got, ids...)
	}
	if !slices.Equal(got, want.Tokens) {
		t.Errorf("%q has the tokens\n%v, want\n%v", want.Messages, got, want.Tokens)
	}
}

// feed appends tokens to a state and returns its output.
func feed(t *testing.T, s *executor.State, ids ...int32) []float64 {
	t.Helper()
	slots := slices.Clone(ids)
	for i := range slots {
		slots[i]++
	}
	if err := s.Feed(t.Context(), slots); err != nil {
		t.Fatal(err)
	}
	output, err := s.Output(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	wide := make([]float64, len(output))
	for i, v := range output {
		wide[i] = float64(v)
	}
	return wide
}

func (l *loaded) output(t *testing.T, ids []int32) []float64 {
	t.Helper()
	return feed(t, l.model.NewState(nil, l.multiplier), ids...)
}

func (l *loaded) decode(t *testing.T, output []float64) hostcall.Answer {
	t.Helper()
	results := map[string][]float64{l.Manifest.Outputs[0].Name: output}
	answer, err := l.module.RunDecode(t.Context(), nil, results)
	if err != nil {
		t.Fatal(err)
	}
	return answer
}

func dot(a, b []float64) (sum float64) {
	for i := range a {
		sum += a[i] * b[i]
	}
	return sum
}

func argmax(v []float64) int { return slices.Index(v, slices.Max(v)) }

// logSoftmax returns the logarithm of the probability of entry i.
func logSoftmax(logits []float64, i int) float64 {
	highest, sum := slices.Max(logits), 0.0
	for _, v := range logits {
		sum += math.Exp(v - highest)
	}
	return logits[i] - highest - math.Log(sum)
}
