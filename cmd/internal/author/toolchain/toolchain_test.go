package toolchain_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/compileonce"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

func TestMain(m *testing.M) { os.Exit(compileonce.Main(m)) }

const (
	root   = "../../../.."
	scorer = root + "/sdk-wasm/go/example/scorer"
)

// author copies the example into a folder of its own, as an author has it: its own go.mod,
// which does not say where the SDK is.
func author(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "brain")
	if err := os.CopyFS(dir, os.DirFS(scorer)); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, "go.mod"), "module example.com/scorer\n\ngo 1.26.0\n\n"+
		"require github.com/cerberus-host/cerberus/sdk-wasm/go v0.0.0\n")
	return dir
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func build(t *testing.T, dir string) *toolchain.Built {
	t.Helper()
	slowtest.Heavy(t)
	b, err := toolchain.Build(context.Background(), toolchain.BuildOptions{
		Dir: dir, Out: t.TempDir(), Compiler: compileonce.Command(),
	})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestBuildIsReproducible: three folders, one digest, and no trace of a path, nor of that of a
// folder that go.mod names, where the SDK once was a module of its own.
func TestBuildIsReproducible(t *testing.T) {
	first, second, third := author(t), author(t), author(t)
	sdk, err := filepath.Abs(root + "/sdk-wasm/go")
	if err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(third, "go.mod"), "module example.com/scorer\n\ngo 1.26.0\n\n"+
		"require github.com/cerberus-host/cerberus/sdk-wasm/go v0.0.0\n\n"+
		"replace github.com/cerberus-host/cerberus/sdk-wasm/go => "+sdk+"\n")
	a, b, c := build(t, first), build(t, second), build(t, third)
	if a.Module != b.Module || a.Module != c.Module || a.Model != b.Model {
		t.Errorf("modules %s, %s and %s", a.Module, b.Module, c.Module)
	}
	file, err := os.ReadFile(a.ModulePath)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{first, os.TempDir()} {
		if bytes.Contains(file, []byte(path)) {
			t.Errorf("the module holds the path %s", path)
		}
	}
}

// TestExample builds the example of the SDK once for all that is asked of it.
func TestExample(t *testing.T) {
	b := build(t, scorer)
	t.Run("runs", func(t *testing.T) { builtModuleRuns(t, b) })
	t.Run("is checked", func(t *testing.T) { checkPasses(t, b) })
	t.Run("passes its rows", func(t *testing.T) { checkTemplate(t, b, scorer) })
	t.Run("is inspected", func(t *testing.T) { inspected(t, b) })
}

// builtModuleRuns: from a folder to an answer, model and all.
func builtModuleRuns(t *testing.T, b *toolchain.Built) {
	t.Helper()
	ctx := context.Background()
	file, err := os.ReadFile(b.ModulePath)
	if err != nil {
		t.Fatal(err)
	}
	model, err := os.ReadFile(b.ModelPath)
	if err != nil {
		t.Fatal(err)
	}
	if abi.SumDigest(file) != b.Module || abi.SumDigest(model) != b.Model || len(b.Programs) != 1 {
		t.Errorf("built %+v", b)
	}
	sandbox, err := runtime.New(ctx, runtime.Config{Compiler: compileonce.Command()})
	if err != nil {
		t.Fatal(err)
	}
	defer sandbox.Close(ctx)
	m, err := sandbox.Load(ctx, file)
	if err != nil {
		t.Fatal(err)
	}
	req, err := hostcall.ParseRequest(m.Manifest(), []byte(`{"features":{"age":60,"pressure":120}}`))
	if err != nil {
		t.Fatal(err)
	}
	inputs, err := m.RunEncode(ctx, nil, req)
	if err != nil {
		t.Fatal(err)
	}
	prog, err := m.RunInfer(ctx, nil)
	if err != nil {
		t.Fatal(err)
	}
	if prog.Digest() != b.Programs[0].Program {
		t.Errorf("program %s, built %s", prog.Digest(), b.Programs[0].Program)
	}
	out, err := fhe.EvalClear(prog, fhe.ReadModel(model), inputs)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := m.RunDecode(ctx, nil, out)
	// 0.6*0.5 + 1.2*0.75 - 0.375
	if score, _ := answer.Get("score"); err != nil || answer.Label != "high" ||
		score < 0.824 || score > 0.826 {
		t.Errorf("answer %+v, error %v", answer, err)
	}
}

// embeds is code that makes a module larger than the file large.bin.
const embeds = `package main

import _ "embed"

//go:embed large.bin
var large string

func init() { println(large) }
`

// editManifest replaces text that a Brain's manifest has.
func editManifest(t *testing.T, dir, old, changed string) {
	t.Helper()
	path := filepath.Join(dir, "manifest.json")
	b, err := os.ReadFile(path)
	if err != nil || !bytes.Contains(b, []byte(old)) {
		t.Fatalf("%q, %v", old, err)
	}
	write(t, path, strings.Replace(string(b), old, changed, 1))
}

// beyondModulus edits a manifest so that no scale of the input is small enough.
func beyondModulus(t *testing.T, dir string) {
	t.Helper()
	editManifest(t, dir, `"bound": 64`, `"bound": 1073741824`)
	editManifest(t, dir, `"frac": 8`, `"frac": 20`)
}

func TestBuildErrors(t *testing.T) {
	slowtest.Heavy(t)
	remove := func(name string) func(string) {
		return func(dir string) {
			if err := os.Remove(filepath.Join(dir, name)); err != nil {
				t.Fatal(err)
			}
		}
	}
	put := func(name, text string) func(string) {
		return func(dir string) { write(t, filepath.Join(dir, name), text) }
	}
	manifest := func(old, changed string) func(string) {
		return func(dir string) { editManifest(t, dir, old, changed) }
	}
	large := func(dir string) {
		put("large.bin", strings.Repeat("x", abi.ModuleBytesMax))(dir)
		put("large.go", embeds)(dir)
	}
	const panics = "package main\n\nfunc init() { println([]int{}[len(\"beyond\")]) }\n"
	const neverServed = "package main\n\n" +
		"import _ \"github.com/cerberus-host/cerberus/sdk-wasm/go\"\n\nfunc main() {}\n"
	for _, c := range []struct {
		name   string
		change func(dir string)
		want   error
		text   string
	}{
		{"no manifest", remove("manifest.json"), toolchain.ErrSource, "missing"},
		{"bad manifest", put("manifest.json", "{}"), abi.ErrManifest, ""},
		{"bad texts", put("about.json", "{\n}"), about.ErrSource, "line 2"},
		{"long texts", put("about.json", strings.Repeat(" ", about.BytesMax+1)), about.ErrSource, "65536"},
		{"no model", remove("model.bin"), os.ErrNotExist, "model"},
		{"short model", put("model.bin", "1234"), abi.ErrManifest, "tensors"},
		{"no go.mod", remove("go.mod"), toolchain.ErrSource, "go mod init"},
		{"older encoding", manifest(`"name": "`, "\"name\": \"\xe4"), toolchain.ErrSource, "save it as UTF-8"},
		{"syntax", put("x.go", "package main\nfunc"), toolchain.ErrToolchain, "x.go"},
		{"never served", put("main.go", neverServed), hostcall.ErrGuest, "brain.Serve"},
		{
			"output beyond the modulus", func(dir string) { beyondModulus(t, dir) }, fhe.ErrRange, "score",
		},
		{
			"more bits than are proven", manifest(`"tolerance_bits": 8`, `"tolerance_bits": 40`),
			fhe.ErrNoise, "tolerance_bits is 40; lower it to ",
		},
		{"no such parameters", manifest("ckks-13", "ckks13"), registry.ErrParams, "ckks-13, ckks-14"},
		{"insecure parameters", manifest("ckks-13", "insecure-10-4"), registry.ErrInsecure, "ckks-13"},
		{"panic", put("panic.go", panics), runtime.ErrTrap, "index out of range [6]"},
		{"too large", large, abi.ErrModule, "packages"},
		{"no SDK", put("main.go", "package main\n\nfunc main() {}\n"), abi.ErrModule, "SDK"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir, out := author(t), t.TempDir()
			c.change(dir)
			_, err := toolchain.Build(context.Background(), toolchain.BuildOptions{
				Dir: dir, Out: out, Compiler: compileonce.Command(),
			})
			if !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.text) {
				t.Errorf("error %v, want %v and %q", err, c.want, c.text)
			}
			if left, err := os.ReadDir(out); err != nil || len(left) != 0 {
				t.Errorf("files were written: %v, %v", left, err)
			}
		})
	}
}

// TestBuildReadsEveryForm: manifest and texts are read as UTF-16, too; only then is go.mod missed.
func TestBuildReadsEveryForm(t *testing.T) {
	dir := author(t)
	write(t, filepath.Join(dir, "about.json"), `{"about":1,"languages":{"en":{"title":"A Brain"}}}`)
	for _, name := range []string{"manifest.json", "about.json"} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		wide := "\xff\xfe"
		for _, unit := range utf16.Encode([]rune(string(text))) {
			wide += string([]byte{byte(unit), byte(unit >> 8)})
		}
		write(t, filepath.Join(dir, name), wide)
	}
	if err := os.Remove(filepath.Join(dir, "go.mod")); err != nil {
		t.Fatal(err)
	}
	_, err := toolchain.Build(t.Context(), toolchain.BuildOptions{
		Dir: dir, Out: t.TempDir(), Compiler: compileonce.Command(),
	})
	if !errors.Is(err, toolchain.ErrSource) || !strings.Contains(err.Error(), "go mod init") {
		t.Errorf("error %v", err)
	}
}

// TestBuildChoosesScales: weights as they were trained need no arithmetic of the author: the build
// shares the modulus between them, the input and the result.
func TestBuildChoosesScales(t *testing.T) {
	dir := author(t)
	editManifest(t, dir, `, "scale_bits": 20`, "")
	editManifest(t, dir, `"bound": 64`, `"bound": 299.5`)
	editManifest(t, dir, `"i16", "offset": 0, "shape": [3], "frac": 8`,
		`"f64", "offset": 0, "shape": [3]`)
	editManifest(t, dir, `"i16", "offset": 6, "shape": [1], "frac": 8`,
		`"f32", "offset": 24, "shape": [1]`)
	weights, err := binary.Append(nil, binary.LittleEndian, []float64{0.1, -2.2, 1.7})
	if err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, "model.bin"), string(weights)+"\x00\x00\x00\x3f")
	b := build(t, dir)
	facts, err := toolchain.Inspect(b.ModulePath)
	if err != nil {
		t.Fatal(err)
	}
	in, w := facts.Manifest.Inputs[0], facts.Manifest.Model.Tensors[0]
	if in.ScaleBits+w.Frac != 35 || w.Frac < 12 || in.ScaleBits < 16 || len(b.Notes) != 4 {
		t.Errorf("%+v, %+v, notes %q", in, w, b.Notes)
	}
}

func TestBuildWithoutGo(t *testing.T) {
	_, err := toolchain.Build(context.Background(), toolchain.BuildOptions{
		Dir: author(t), Out: t.TempDir(), Go: "no-such-go",
	})
	if !errors.Is(err, toolchain.ErrToolchain) {
		t.Errorf("error %v", err)
	}
}

// TestCreatedBrainBuilds: what an author begins with is a Brain, under the folder's name.
// No command needs a network, nor a build more than the toolchain and this program.
func TestCreatedBrainBuilds(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "greeting")
	if err := toolchain.Create(dir, toolchain.Go); err != nil {
		t.Fatal(err)
	}
	t.Setenv("GOMODCACHE", filepath.Join(t.TempDir(), "empty"))
	t.Setenv("GOPROXY", "off")
	for _, args := range [][]string{{"vet", "./..."}, {"mod", "tidy", "-diff"}} {
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("go %s: %v\n%s", args[0], err, out)
		}
	}
	if err := os.RemoveAll(filepath.Join(dir, "sdk")); err != nil { // who got the folder without it
		t.Fatal(err)
	}
	t.Setenv("GOFLAGS", "-mod=vendor") // a user's setting that must not matter
	if b := build(t, dir); b.Name != "greeting" || b.ModelBytes == 0 {
		t.Errorf("built %+v", b)
	}
	for _, name := range []string{dir, filepath.Join(t.TempDir(), "two words")} {
		if err := toolchain.Create(name, toolchain.Go); !errors.Is(err, toolchain.ErrSource) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func inspected(t *testing.T, b *toolchain.Built) {
	t.Helper()
	facts, err := toolchain.Inspect(b.ModulePath)
	if err != nil {
		t.Fatal(err)
	}
	if facts.Module != b.Module || facts.Counts.Functions == 0 {
		t.Errorf("facts %+v", facts)
	}
	for _, want := range []string{
		"scorer 1.0.0", "features: numbers", "x: 3 coeffs", b.Module.String(),
	} {
		if !strings.Contains(facts.Text(), want) {
			t.Errorf("%q is missing in\n%s", want, facts.Text())
		}
	}
	if _, err := toolchain.Inspect(b.ModelPath); !errors.Is(err, abi.ErrModule) {
		t.Errorf("a model passes for a module: %v", err)
	}
}
