package braintest_test

import (
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/sdk-wasm/braintest"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// majority is a language Brain that answers which of the letters a and b is more frequent. Its
// tokens are 0 for a and 1 for b, and its one matrix is the identity.
type majority struct {
	// layer transforms the one-hot row of each slot.
	layer func(*brain.Transformer, brain.Vector) brain.Vector
}

func (majority) Encode(req *brain.Request, enc *brain.Encoder) error {
	m := brain.ReadMessage(req)
	var tokens []int32
	for _, letter := range m.Text {
		tokens = append(tokens, letter-'a')
	}
	m.Put(enc, nil, tokens, nil)
	return nil
}

func (b majority) Infer(g *brain.Graph) error {
	t := brain.NewTransformer(g)
	identity := t.Model("identity", 0, 4)
	x := t.Embed(identity, t.Input(brain.InputTokens))
	if b.layer != nil {
		x = b.layer(t, x)
	}
	t.Output("shares", t.MatVec(identity, t.Pool(x, brain.PoolMean), 2, 2))
	return nil
}

func (majority) Decode(res *brain.Result, ans *brain.Answer) error {
	shares := res.Values("shares")
	ans.Label([]string{"a", "b"}[slices.Index(shares, slices.Max(shares))])
	return nil
}

// writeMajority writes the model of majority and a module without code, and returns its path.
func writeMajority(t *testing.T) string {
	t.Helper()
	model := []byte("\x01\x00\x00\x01" + "\x00\x00\x80\x3f\x00\x00\x80\x3f")
	module, err := abi.AttachManifest([]byte("\x00asm\x01\x00\x00\x00"), &abi.Manifest{
		Manifest: abi.ManifestVersion, ABI: abi.Version, Name: "majority", Version: "1",
		Task: abi.TaskClassify, Params: abi.ParamsMasked, IntendedUse: "Tests.",
		Request: []abi.Field{{Name: abi.MessageText, Type: abi.FieldText, MaxBytes: 64}},
		Inputs:  []abi.Input{{Name: abi.InputTokens, Packing: abi.PackTokens, Length: 64, Bound: 2}},
		Outputs: []abi.Output{{Name: "shares", Length: 2, Bound: 1}},
		Answer:  abi.Answer{Labels: []string{"a", "b"}},
		Model: &abi.Model{Digest: abi.SumDigest(model), Bytes: int64(len(model)), Tensors: []abi.Tensor{
			{Name: "identity", Type: abi.Rows8, Shape: []int{2, 2}},
		}},
	})
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "majority")
	for path, data := range map[string][]byte{name + ".wasm": module, name + ".model": model} {
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return name + ".wasm"
}

func TestLanguage(t *testing.T) {
	l := braintest.NewLanguage(t, majority{}, writeMajority(t))
	for text, want := range map[string]string{"aba": "a", "abbb": "b"} {
		if got := l.Ask(text).Label; got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
	for slots, want := range map[int][]int32{0: {1, 0, 1}, 3: {1, 0, 1}, 2: {1, 0}} {
		got, truncated := l.Tokens(brain.Message{Role: brain.RoleUser, Text: "bab", Slots: slots})
		if !slices.Equal(got, want) || truncated != (len(want) < 3) {
			t.Errorf("%d slots: %v, truncated %t; want %v", slots, got, truncated, want)
		}
	}
}

// TestLanguageOperations applies each operation to the rows (1, 0) and (0, 1) of the text "ab".
func TestLanguageOperations(t *testing.T) {
	type (
		T = *brain.Transformer
		V = brain.Vector
	)
	own := 1 / (1 + math.Exp(-1/math.Sqrt2)) // the attention of a slot to itself, out of two
	for name, test := range map[string]struct {
		layer func(T, V) V
		want  [2]float64
	}{
		"norm": {func(t T, x V) V { return t.Norm(x, 2, false, 0.5) }, [2]float64{0.5, 0.5}},
		"centred": {
			func(t T, x V) V { return t.Activation(t.Norm(x, 2, true, 0.75), brain.ReLU) },
			[2]float64{0.25, 0.25},
		},
		"rotary": {
			func(t T, x V) V { return t.Rotary(x, t.Input(brain.InputPositions), t.Fixed(0, 1)) },
			[2]float64{(1 - math.Sin(1)) / 2, math.Cos(1) / 2},
		},
		"attention": {func(t T, x V) V { return t.Attention(x, x, x, 2, false) }, [2]float64{0.5, 0.5}},
		"causal":    {func(t T, x V) V { return t.Attention(x, x, x, 2, true) }, [2]float64{1 - own/2, own / 2}},
		"slice": {
			func(t T, x V) V { return t.Slice(t.MulPlain(x, t.Fixed(0, 4, 6)), 0, 2) }, [2]float64{2, 3},
		},
	} {
		l := braintest.NewLanguage(t, majority{test.layer}, writeMajority(t))
		got := l.Output(l.Prompt("ab"))
		if math.Hypot(got[0]-test.want[0], got[1]-test.want[1]) > 1e-3 {
			t.Errorf("%s: %v, want %v", name, got, test.want)
		}
	}
}

// TestLanguageConstants compares the constants of the SDK, which cannot import package abi.
func TestLanguageConstants(t *testing.T) {
	for i, pair := range [][2]any{
		{abi.Activation(brain.SiLU), abi.ActivationSiLU},
		{abi.Activation(brain.GELU), abi.ActivationGELU},
		{abi.Activation(brain.GELUTanh), abi.ActivationGELUTanh},
		{abi.Activation(brain.ReLU), abi.ActivationReLU},
		{abi.Activation(brain.Tanh), abi.ActivationTanh},
		{abi.Pooling(brain.PoolFirst), abi.PoolFirst},
		{abi.Pooling(brain.PoolLast), abi.PoolLast},
		{abi.Pooling(brain.PoolMean), abi.PoolMean},
		{brain.RoleSystem, abi.RoleSystem},
		{brain.RoleUser, abi.RoleUser},
		{brain.RoleAssistant, abi.RoleAssistant},
		{brain.RoleOpen, abi.RoleOpen},
		{brain.RoleClose, abi.RoleClose},
	} {
		if pair[0] != pair[1] {
			t.Errorf("constant %d is %v, want %v", i, pair[0], pair[1])
		}
	}
}
