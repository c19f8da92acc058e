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
	// cargoFile is what makes a folder a Rust package.
	cargoFile = "Cargo.toml"
	// rustTarget is the platform of a module that asks nothing of a system.
	rustTarget = "wasm32-unknown-unknown"
)

// cargoMessage is a line that cargo prints for programs, as far as it matters here.
type cargoMessage struct {
	Reason    string   `json:"reason"`
	Filenames []string `json:"filenames"`
}

// compileRust returns the name of the module that cargo made, below its own folder for what it
// builds. The profile is that of Cargo.toml.
func compileRust(ctx context.Context, dir string) (string, error) {
	home := os.Getenv("CARGO_HOME")
	if user, err := os.UserHomeDir(); home == "" && err == nil {
		home = filepath.Join(user, ".cargo")
	}
	// Texts of panics name source files: no path of this machine belongs into a module.
	flags := []string{"--remap-path-prefix=" + dir + "=.", "--remap-path-prefix=" + home + "=cargo"}
	c := compiler{
		name: "cargo", dir: dir,
		install: "install Rust with rustup, and then its target with `rustup target add " + rustTarget +
			"`",
		env: append(environment("CARGO_PROFILE_", "CARGO_ENCODED_RUSTFLAGS="),
			"CARGO_ENCODED_RUSTFLAGS="+strings.Join(flags, "\x1f")),
	}
	out, err := c.run(ctx, "build", "--lib", "--release", "--offline", "--target", rustTarget,
		"--message-format=json-render-diagnostics")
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
