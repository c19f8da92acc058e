package toolchain_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/compileonce"
)

// needCompiler skips a test where a language cannot be compiled to WebAssembly.
func needCompiler(t *testing.T, language toolchain.Language) {
	t.Helper()
	switch language {
	case toolchain.Rust:
		out, err := exec.CommandContext(t.Context(), "rustc", "--print", "target-libdir", "--target",
			"wasm32-unknown-unknown").Output()
		if _, missing := os.Stat(strings.TrimSpace(string(out))); err != nil || missing != nil {
			t.Skip("no cargo with the target wasm32-unknown-unknown")
		}
	case toolchain.C:
		out, err := exec.CommandContext(t.Context(), "clang", "--print-targets").Output()
		if _, missing := exec.LookPath("wasm-ld"); err != nil || missing != nil ||
			!bytes.Contains(out, []byte("wasm32")) {
			t.Skip("no clang with wasm-ld")
		}
	default:
	}
}

// create makes the folder of a Brain that is called greeting.
func create(t *testing.T, language toolchain.Language) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "greeting")
	if err := toolchain.Create(dir, language); err != nil {
		t.Fatal(err)
	}
	return dir
}

// answer asks a built Brain in the clear.
func answer(t *testing.T, module, request string) string {
	t.Helper()
	r := check(t, toolchain.CheckOptions{Module: module, Request: []byte(request)})
	for _, p := range r.Plans {
		if !p.Sample.MadeUp && p.Sample.Answer != nil {
			text, err := json.Marshal(p.Sample.Answer)
			if err != nil {
				t.Fatal(err)
			}
			return string(text)
		}
	}
	t.Fatalf("no answer:\n%s", r.Text())
	return ""
}

// testNatively runs an author's own tests in a folder.
func testNatively(t *testing.T, dir string) {
	t.Helper()
	const command = "cargo test --offline --quiet"
	cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%s: %v\n%s", command, err, out)
	}
}

// TestLanguages: what an author begins with builds in every language, to the same bytes from two
// folders, and is the same Brain: it records one Program and gives one answer. Its own rows pass.
func TestLanguages(t *testing.T) {
	const request = `{"features": {"age": 60, "pressure": 120}}`
	want := build(t, create(t, toolchain.Go))
	for _, language := range []toolchain.Language{toolchain.Rust, toolchain.C} {
		t.Run(string(language), func(t *testing.T) {
			needCompiler(t, language)
			dir := create(t, language)
			first, second := build(t, dir), build(t, create(t, language))
			if first.Module != second.Module {
				t.Errorf("modules %s and %s", first.Module, second.Module)
			}
			if first.Name != "greeting" || first.Programs[0].Program != want.Programs[0].Program {
				t.Errorf("built %+v, want %+v", first, want)
			}
			got, wanted := answer(t, first.ModulePath, request), answer(t, want.ModulePath, request)
			if got != wanted {
				t.Errorf("answer %s, want %s", got, wanted)
			}
			file, err := os.ReadFile(first.ModulePath)
			if err != nil || bytes.Contains(file, []byte(os.TempDir())) {
				t.Errorf("the module holds a path of this machine, or %v", err)
			}
			checkTemplate(t, first, dir)
			wantText(t, checkRows(t, first, "age,label\n60,HIGH\n").Text(), `is "low", expected "HIGH"`)
		})
	}
}

// every makes a Brain that calls all functions of a language's SDK.
func every(t *testing.T, language toolchain.Language) *toolchain.Built {
	t.Helper()
	dir := create(t, language)
	code := language.MainFile()
	for from, to := range map[string]string{
		"manifest.json": "manifest.json", string(language) + "/" + path.Base(code): code,
	} {
		text, err := os.ReadFile(filepath.Join("testdata", "every", filepath.FromSlash(from)))
		if err != nil {
			t.Fatal(err)
		}
		write(t, filepath.Join(dir, filepath.FromSlash(to)), string(text))
	}
	write(t, filepath.Join(dir, "model.bin"), "\x80\x00\x00\x01\xc0\xff\x00\x02")
	if err := os.Remove(filepath.Join(dir, "about.json")); err != nil {
		t.Fatal(err)
	}
	if language == toolchain.Rust {
		testNatively(t, dir)
	}
	return build(t, dir)
}

// TestEveryFunction: all functions of the SDKs mean the same, whether a text is short or long.
func TestEveryFunction(t *testing.T) {
	requests := []string{
		`{"mode": "plain"}`,
		`{"mode": "loud", "level": -0.75, "note": "` + strings.Repeat("é", 700) + `"}`,
		`{"mode": "plain", "pair": [0, 0.5], "on": true}`,
	}
	want := every(t, toolchain.Go)
	if answer(t, want.ModulePath, requests[2]) == answer(t, want.ModulePath, requests[0]) {
		t.Error("the array and the Boolean do not change the answer")
	}
	for _, language := range []toolchain.Language{toolchain.Rust, toolchain.C} {
		t.Run(string(language), func(t *testing.T) {
			needCompiler(t, language)
			got := every(t, language)
			for i := range want.Programs {
				if got.Programs[i] != want.Programs[i] {
					t.Errorf("recorded %+v, want %+v", got.Programs[i], want.Programs[i])
				}
			}
			for _, r := range requests {
				if got, want := answer(t, got.ModulePath, r), answer(t, want.ModulePath, r); got != want {
					t.Errorf("%s: %s, want %s", r, got, want)
				}
			}
		})
	}
}

// TestMissingCompilers: whoever has none learns what to install.
func TestMissingCompilers(t *testing.T) {
	for language, text := range map[toolchain.Language]string{
		toolchain.Rust: "rustup target add", toolchain.C: "install clang",
	} {
		dir := create(t, language)
		t.Setenv("PATH", t.TempDir())
		_, err := toolchain.Build(t.Context(), toolchain.BuildOptions{
			Dir: dir, Out: t.TempDir(), Compiler: compileonce.Command(),
		})
		if !errors.Is(err, toolchain.ErrToolchain) || !strings.Contains(err.Error(), text) {
			t.Errorf("error %v, want %q", err, text)
		}
	}
	if _, err := toolchain.ParseLanguage("cobol"); !errors.Is(err, toolchain.ErrLanguage) {
		t.Errorf("error %v", err)
	}
}
