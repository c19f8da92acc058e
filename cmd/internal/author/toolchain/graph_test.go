package toolchain_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/compileonce"
	"github.com/cerberus-host/cerberus/internal/language/executor"
	"github.com/cerberus-host/cerberus/internal/language/languagetest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// gemma returns the directory of an author who followed docs/offer/write-by-hand.md.
func gemma(t *testing.T, language toolchain.Language) string {
	t.Helper()
	dir := create(t, language)
	if err := os.Remove(filepath.Join(dir, toolchain.AboutFile)); err != nil {
		t.Fatal(err)
	}
	code := map[toolchain.Language][2]string{
		toolchain.Go: {"main.go", "main.go"}, toolchain.Rust: {"rust/lib.rs", "src/lib.rs"},
		toolchain.C: {"c/main.c", "main.c"},
	}[language]
	write(t, filepath.Join(dir, code[1]), string(readFile(t, "testdata/gemma/"+code[0])))
	for _, name := range []string{"manifest.json", "model.safetensors", "texts.bin"} {
		write(t, filepath.Join(dir, name), string(readFile(t, "testdata/gemma/"+name)))
	}
	return dir
}

func loadBuilt(t *testing.T, b *toolchain.Built) *runtime.Module {
	t.Helper()
	sandbox, err := runtime.New(t.Context(), runtime.Config{Compiler: compileonce.Command()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { sandbox.Close(context.Background()) })
	module, err := sandbox.Load(t.Context(), readFile(t, b.ModulePath))
	if err != nil {
		t.Fatal(err)
	}
	return module
}

// encodeMessage returns the tokens that a module puts for a message, also beyond its slots.
func encodeMessage(t *testing.T, module *runtime.Module, m hostcall.Message) (tokens []int32) {
	t.Helper()
	inputs, err := module.RunEncode(t.Context(), nil, m.Request())
	if err != nil {
		t.Fatal(err)
	}
	slots := inputs[abi.InputTokens]
	for _, slot := range slots[:slices.Index(slots, 0)] {
		tokens = append(tokens, int32(slot)-1)
	}
	return tokens
}

// TestNewArchitecture builds an architecture that cerberus does not know, with each SDK, and
// compares its logits with those of the transformers library.
func TestNewArchitecture(t *testing.T) {
	for _, language := range toolchain.Languages() {
		t.Run(string(language), func(t *testing.T) {
			needCompiler(t, language)
			built := build(t, gemma(t, language))
			if built.Warnings != nil {
				t.Errorf("warnings %q", built.Warnings)
			}
			module := loadBuilt(t, built)
			compareLogits(t, module, readFile(t, built.ModelPath))
			compareMessages(t, module)
		})
	}
}

// TestUnusedSafetensors adds a tensor that the manifest does not name.
func TestUnusedSafetensors(t *testing.T) {
	dir := gemma(t, toolchain.Go)
	path := filepath.Join(dir, "model.safetensors")
	file := readFile(t, path)
	const spare = `{"spare":{"dtype":"F32","shape":[0],"data_offsets":[0,0]},`
	size := binary.LittleEndian.Uint64(file) + uint64(len(spare)) - 1
	write(t, path, string(binary.LittleEndian.AppendUint64(nil, size))+spare+string(file[9:])+"end")

	got := strings.Join(build(t, dir).Warnings, "\n")
	if !strings.Contains(got, `omits the safetensors "spare"`) || !strings.Contains(got, "3 bytes") {
		t.Errorf("warnings %q", got)
	}
}

func compareLogits(t *testing.T, module *runtime.Module, weights []byte) {
	t.Helper()
	var cases []struct {
		Text   string    `json:"text"`
		Tokens []int32   `json:"tokens"`
		Logits []float64 `json:"logits"`
		// Quantised has the logits with matrices that PyTorch rounded to bytes.
		Quantised []float64 `json:"quantised"`
	}
	err := json.Unmarshal(readFile(t, "testdata/gemma/want.json"), &cases)
	if err != nil || len(cases) == 0 {
		t.Fatalf("no cases: %v", err)
	}
	g, err := module.RunGraph(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	model, local, err := executor.NewLocal(nil, g, module.Manifest(), weights)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range cases {
		user := hostcall.Message{Role: "user", Text: want.Text, First: true, Slots: 200}
		tokens := slices.Concat(encodeMessage(t, module, user),
			encodeMessage(t, module, hostcall.Message{Role: "open", Slots: 20}))
		if !slices.Equal(tokens, want.Tokens) {
			t.Fatalf("%q: tokens %v, want %v", want.Text, tokens, want.Tokens)
		}
		for i := range tokens {
			tokens[i]++
		}
		state := model.NewState(nil, local)
		if err := state.Feed(t.Context(), tokens); err != nil {
			t.Fatal(err)
		}
		logits, err := state.Output(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		original, quantised := relativeError(logits, want.Logits), relativeError(logits, want.Quantised)
		t.Logf("%.20q: relative errors %.5f and %.5f", want.Text, original, quantised)
		if !(original < 0.03 && quantised < 0.001) {
			t.Errorf("%.20q: the logits differ from those of transformers", want.Text)
		}
	}
}

func relativeError(got []float32, want []float64) float64 {
	var distance, length float64
	for i, x := range want {
		distance, length = math.Hypot(distance, float64(got[i])-x), math.Hypot(length, x)
	}
	return distance / length
}

// compareMessages checks roles and truncation. In want, ^ < and > stand for the special tokens,
// and ! for the token that reports a truncation.
func compareMessages(t *testing.T, module *runtime.Module) {
	t.Helper()
	special := strings.NewReplacer("\u0100", "^", "\u0101", "<", "\u0102", ">", "\x00", "!")
	for want, m := range map[string]hostcall.Message{
		"^<user\nabc>\n": {Role: "system", Text: "abc", First: true, Slots: 20},
		"<model\nabc>\n": {Role: "assistant", Text: "abc", Slots: 20},
		">\n":            {Role: "close", Slots: 20},
		"<user\nabc>\n":  {Role: "user", Text: "abc", Slots: 11},
		"<user\nab>\n!":  {Role: "user", Text: "abc", Slots: 10},
		"<user\n>\n!":    {Role: "user", Text: "abc", Slots: 8},
		"<use":           {Role: "user", Text: "abc", Slots: 3},
	} {
		if got := special.Replace(string(encodeMessage(t, module, m))); got != want {
			t.Errorf("%+v: %q, want %q", m, got, want)
		}
	}
}

// TestBuildGraphErrors changes one file of a working Brain. The build must fail and write no file.
func TestBuildGraphErrors(t *testing.T) {
	dir := gemma(t, toolchain.Go)
	built := build(t, dir)
	for _, test := range []struct{ file, old, changed, says string }{
		{"texts.bin", "\x01a", "", "text of token 258"},
		{"texts.bin", "\x01a", "\x00\x00", "follow the last"},
		{"manifest.json", `"texts", "type": "i8"`, `"texts", "type": "i8", "offset": 1, "shape": [1]}, ` +
			`{"name": "more", "type": "i8"`, "more.bin is missing"},
		{"manifest.json", "model.norm.", "model.final.", `no tensor "model.final.weight"`},
		{"manifest.json", `"1.down"`, `"1.last"`, `no tensor "1.down"`},
		{"manifest.json", `"model.safetensors"`, `"../model.safetensors"`, "inside the directory"},
	} {
		path, out := filepath.Join(dir, test.file), t.TempDir()
		original := string(readFile(t, path))
		write(t, path, strings.Replace(original, test.old, test.changed, 1))
		_, err := toolchain.Build(t.Context(), toolchain.BuildOptions{
			Module: built.ModulePath, Manifest: filepath.Join(dir, toolchain.ManifestFile), Out: out,
			Compiler: compileonce.Command(),
		})
		if err == nil || !strings.Contains(err.Error(), test.says) {
			t.Errorf("%q: error %v, want %q", test.changed, err, test.says)
		}
		if files, _ := os.ReadDir(out); len(files) > 0 {
			t.Errorf("%q: the build wrote %v", test.changed, files)
		}
		write(t, path, original)
	}
}

// writeTiny writes a tiny language Brain, and returns the path of its module.
func writeTiny(t *testing.T, o languagetest.Options, change func(model []byte) []byte) string {
	t.Helper()
	slowtest.Heavy(t)
	module, model := languagetest.Build(t, o)
	if change != nil {
		model = change(bytes.Clone(model))
	}
	name := filepath.Join(t.TempDir(), "tiny")
	write(t, name+".wasm", string(module))
	write(t, name+".model", string(model))
	return name + ".wasm"
}

// TestBuildPinnedGraph builds a module from its own manifest, which pins a model of several parts.
func TestBuildPinnedGraph(t *testing.T) {
	path := writeTiny(t, languagetest.Options{PartBytes: 10_000}, nil)
	facts, err := toolchain.Inspect(path)
	if err != nil {
		t.Fatal(err)
	}
	if last := facts.Manifest.Model.Parts[2].Digest.String(); !strings.Contains(facts.Text(), last) {
		t.Errorf("inspect does not list the part %s:\n%s", last, facts.Text())
	}
	text, _ := facts.Manifest.Canonical()
	manifest := filepath.Join(filepath.Dir(path), toolchain.ManifestFile)
	write(t, manifest, string(text))
	built, err := toolchain.Build(t.Context(), toolchain.BuildOptions{
		Module: path, Manifest: manifest, Out: t.TempDir(), Compiler: compileonce.Command(),
	})
	if err != nil || built.Module != facts.Module ||
		built.ModelBytes != int64(len(readFile(t, built.ModelPath))) {
		t.Errorf("built %+v (%v), want the module %s", built, err, facts.Module)
	}
	_, err = toolchain.Squeeze(t.Context(), toolchain.SqueezeOptions{
		Module: path, Compiler: compileonce.Command(),
	})
	if !errors.Is(err, toolchain.ErrNoPlan) {
		t.Errorf("squeeze: error %v, want %v", err, toolchain.ErrNoPlan)
	}
}

func TestCheckGraph(t *testing.T) {
	for _, test := range []struct {
		options    languagetest.Options
		text, says string
	}{
		{languagetest.Options{Reply: "ok", PartBytes: 10_000}, "Hi", fmt.Sprintf("token %d is the most", 'o')},
		{languagetest.Options{}, "refuse", "none: "},
		{languagetest.Options{Task: abi.TaskClassify}, "Hi", "confidence"},
		{languagetest.Options{Task: abi.TaskEmbed}, "Hi", "a vector of 32 numbers"},
	} {
		r := check(t, toolchain.CheckOptions{
			Module: writeTiny(t, test.options, nil), Request: []byte(`{"text": "` + test.text + `"}`),
		})
		text := r.Text()
		if r.Refused || !strings.Contains(text, test.says) || !strings.Contains(text, "per token") {
			t.Errorf("want %q and the traffic in:\n%s", test.says, text)
		}
	}
}

func TestCheckGraphRefusesModels(t *testing.T) {
	flip := func(m []byte) []byte {
		m[25_000] ^= 1
		return m
	}
	for says, path := range map[string]string{
		`"wide.down"`:         writeTiny(t, languagetest.Options{LongRow: true}, nil),
		"part 3 of the model": writeTiny(t, languagetest.Options{PartBytes: 10_000}, flip),
		"bytes, but the manifest pins": writeTiny(t, languagetest.Options{}, func(m []byte) []byte {
			return append(m, 0)
		}),
	} {
		r := check(t, toolchain.CheckOptions{Module: path})
		want := api.ModelMismatch
		if says == `"wide.down"` {
			want = api.ModuleRefused
		}
		if !r.Refused || r.Reasons[0].Reason != want || !strings.Contains(r.Reasons[0].Problem, says) {
			t.Errorf("want a refusal with %q:\n%s", says, r.Text())
		}
	}
}
