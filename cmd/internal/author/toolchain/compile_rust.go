package toolchain

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

const (
	// cargoFile marks a directory as a Rust package.
	cargoFile = "Cargo.toml"
	// rustTarget is the target for modules that need no operating system.
	rustTarget = "wasm32-unknown-unknown"
)

// cargoMessage holds the relevant fields of a line of cargo's JSON output.
type cargoMessage struct {
	Reason    string   `json:"reason"`
	Filenames []string `json:"filenames"`
}

// compileRust runs cargo with the profile in Cargo.toml, and returns the module's path in cargo's
// target directory.
func compileRust(ctx context.Context, dir, temporary, target string, probe bool) (string, error) {
	home := os.Getenv("CARGO_HOME")
	if user, err := os.UserHomeDir(); home == "" && err == nil {
		home = filepath.Join(user, ".cargo")
	}
	// Panic messages name source files, and a module must not contain local paths.
	flags := []string{"--remap-path-prefix=" + dir + "=.", "--remap-path-prefix=" + home + "=cargo"}
	c := compiler{
		name: "cargo", dir: dir,
		install: "install Rust with rustup, and then its target with `rustup target add " + rustTarget +
			"`",
		env: append(environment("CARGO_PROFILE_", "CARGO_ENCODED_RUSTFLAGS="),
			"CARGO_ENCODED_RUSTFLAGS="+strings.Join(flags, "\x1f")),
	}
	if target != "" {
		c.env = append(c.env, "CARGO_TARGET_DIR="+target)
	}

	args := []string{
		"build", "--lib", "--release", "--offline", "--target", rustTarget,
		"--message-format=json-render-diagnostics",
	}
	if probe {
		more, err := rustProbeFlags(temporary)
		if err != nil {
			return "", err
		}
		args = append(args, more...)
	}

	out, err := c.run(ctx, args...)
	if err != nil && strings.Contains(err.Error(), "--offline") {
		return "", fmt.Errorf("%w\nthe build runs offline: run `cargo fetch` in %s first", err, dir)
	}
	if err != nil {
		return "", err
	}
	module := ""
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		var m cargoMessage
		err := decoder.Decode(&m)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return "", fmt.Errorf("%w: parse cargo output: %w", ErrToolchain, err)
		}
		for _, name := range m.Filenames {
			if m.Reason == "compiler-artifact" && filepath.Ext(name) == ".wasm" {
				module = name // the Brain's own is the last
			}
		}
	}
	if module == "" {
		return "", fmt.Errorf("%w: cargo produced no module: Cargo.toml needs `crate-type = "+
			"[\"cdylib\"]` under [lib]", ErrSource)
	}
	return module, nil
}
