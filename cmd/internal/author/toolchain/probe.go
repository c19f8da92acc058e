package toolchain

// A Program has only rounded integers, so it does not show what its author meant. A probe is a
// second compilation of the same sources that does. It is run once and thrown away, so the SDKs and
// the bytes of every module stay as they are. Its Program differs in two ways:
//
//   - A constant that Fixed would round has as many fractional bits as fit.
//   - The upper end of a series' interval is raised by the error of its fit.

import (
	"bytes"
	"context"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/fhe"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// fitErrorMax is the largest error of a fit that a probe reports. It also stands for an error that
// is not finite.
const fitErrorMax = 1 << 20

// A patch replaces a text in a file of an SDK.
type patch struct{ file, old, with string }

func goPatches() []patch {
	return []patch{
		{"graph.go", "mantissas := make([]int64, len(values))", `largest, rounds := 0.0, false
			for _, v := range values {
				scaled := math.Ldexp(v, frac)
				largest, rounds = max(largest, math.Abs(scaled)), rounds || scaled != math.Trunc(scaled)
			}
			for ; rounds && frac < 60 && largest < 1<<60; largest *= 2 {
				frac++
			}
			mantissas := make([]int64, len(values))`},
		{"brainutil/series.go", "return g.Chebyshev(a, c, int64(s.Low*unit), int64(s.High*unit),", `
			if !(s.Error < 1<<20) {
				s.Error = 1 << 20
			}
			return g.Chebyshev(a, c, int64(s.Low*unit), int64(s.High*unit)+int64(s.Error*unit),`},
	}
}

func rustPatches() []patch {
	return []patch{
		{"src/graph.rs", "let scale = (1u64 << frac) as f64;", `let mut frac = frac;
			let scaled = || values.iter().map(move |v| v * (1u64 << frac) as f64);
			let rounds = scaled().any(|v| v != v.trunc());
			let mut largest = scaled().fold(0.0, |most, v| v.abs().max(most));
			while rounds && frac < 60 && largest < (1u64 << 60) as f64 {
				frac += 1;
				largest *= 2.0;
			}
			let scale = (1u64 << frac) as f64;`},
		{
			"src/series.rs", "(s.high * UNIT) as i64",
			"(s.high * UNIT) as i64 + (s.error.min(1048576.0) * UNIT) as i64",
		},
	}
}

// apply writes the patched file of the SDK in a directory to target.
func (p patch) apply(sdk, target string) error {
	text, err := os.ReadFile(filepath.Join(sdk, p.file))
	if err != nil {
		return err
	}
	if bytes.Count(text, []byte(p.old)) != 1 {
		return fmt.Errorf("the SDK's %s is not that of this release", p.file)
	}
	return os.WriteFile(target, bytes.Replace(text, []byte(p.old), []byte(p.with), 1), fileMode)
}

// needsProbe reports whether a Brain may have rounded a constant or fitted a series with its SDK.
func needsProbe(o BuildOptions, c code, found []recorded) bool {
	if o.Module != "" || c.known != nil || !c.guest.IsZero() {
		return false
	}

	// A Go module names every function that it has, even an inlined one.
	if languageOf(o.Dir) == Go && !bytes.Contains(c.module, []byte("(*Graph).Fixed")) {
		return false
	}

	return slices.ContainsFunc(found, func(r recorded) bool {
		return slices.ContainsFunc(r.program.Nodes, func(n fhe.Node) bool {
			return n.Op == fhe.NodeConstant
		})
	})
}

// probeFlags returns the flags with which the go command compiles a probe.
func (t *toolchain) probeFlags(ctx context.Context, temporary string) ([]string, error) {
	sdk, err := t.run(ctx, "list", "-f", "{{.Dir}}", brain.ModulePath)
	if err != nil {
		return nil, err
	}
	sdk = strings.TrimSpace(sdk)

	replaced := make(map[string]string)
	for _, p := range goPatches() {
		original := filepath.Join(sdk, p.file)
		if !isFile(original) { // The SDKs of early releases have no series.
			continue
		}

		replaced[original] = filepath.Join(temporary, filepath.Base(p.file))
		if err := p.apply(sdk, replaced[original]); err != nil {
			return nil, err
		}
	}

	overlay, err := json.Marshal(map[string]any{"Replace": replaced})
	if err != nil {
		return nil, err
	}
	path := filepath.Join(temporary, "overlay.json")
	return []string{"-overlay", path}, os.WriteFile(path, overlay, fileMode)
}

// rustProbeFlags returns the flags with which cargo compiles a probe. They override the SDK,
// wherever it is, and keep the probe out of the author's target directory.
func rustProbeFlags(temporary string) ([]string, error) {
	sdk := filepath.Join(temporary, sdkFolder)
	if err := writeForeignSDK(sdk, Rust); err != nil {
		return nil, err
	}

	for _, p := range rustPatches() {
		if err := p.apply(sdk, filepath.Join(sdk, p.file)); err != nil {
			return nil, err
		}
	}
	return []string{
		"--config", fmt.Sprintf("paths=[%q]", sdk), "--target-dir", filepath.Join(temporary, "target"),
	}, nil
}

//go:embed probe
var cProbe embed.FS

// cProbeFiles returns the arguments that replace the SDK's brain.c when clang compiles a probe.
func cProbeFiles(temporary string) ([]string, error) {
	files, err := fs.Sub(cProbe, "probe")
	if err != nil {
		return nil, err
	}

	dir := filepath.Join(temporary, "probe")
	args := []string{"-include", filepath.Join(dir, "probe.h"), filepath.Join(dir, "probe.c")}
	return args, os.CopyFS(dir, files)
}

// errProbeDiffers means that nothing can be learnt from a probe.
var errProbeDiffers = errors.New("infer computes with the rounded numbers themselves")
