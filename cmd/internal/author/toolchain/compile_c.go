package toolchain

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// clangFlags build a module without libc or anything else that the host does not use. The 1 MiB
// stack is placed lowest in memory, so an overflow traps.
func clangFlags() []string {
	return []string{
		"--target=wasm32", "-std=c17", "-O2", "-ffreestanding", "-nostdlib", "-nostdlibinc",
		"-mbulk-memory", "-Werror=implicit-function-declaration",
		"-Wl,--no-entry,--stack-first,--strip-all,-z,stack-size=1048576",
	}
}

// compileC compiles the C files of a directory, except tests, and returns the module's file name.
// It uses the SDK in the subdirectory sdk, or else the embedded one.
func compileC(ctx context.Context, dir, temporary string, probe bool) (string, error) {
	files, err := os.ReadDir(dir)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrSource, err)
	}
	sdk := sdkFolder
	if !isFile(filepath.Join(dir, sdk, "brain.c")) {
		sdk = filepath.Join(temporary, sdkFolder)
		if err := writeForeignSDK(sdk, C); err != nil {
			return "", fmt.Errorf("write the SDK: %w", err)
		}
	}

	library := []string{filepath.Join(sdk, "brain.c")}
	if probe {
		if library, err = cProbeFiles(temporary); err != nil {
			return "", err
		}
	}

	out := filepath.Join(temporary, "brain.wasm")
	args := slices.Concat(clangFlags(), []string{"-I" + sdk, "-o", out}, library)
	for _, f := range files {
		if strings.HasSuffix(f.Name(), ".c") && !strings.HasSuffix(f.Name(), "_test.c") {
			args = append(args, "./"+f.Name()) // a name can begin like a flag
		}
	}
	c := compiler{
		name: "clang", dir: dir, env: environment("CPATH=", "C_INCLUDE_PATH=", "CCC_OVERRIDE_OPTIONS="),
		install: "install clang and lld, 14 or later",
	}
	_, err = c.run(ctx, args...)
	return out, explainClang(err, c.install)
}

// explainClang adds a suggested fix to an error from clang.
func explainClang(err error, install string) error {
	if err == nil {
		return nil
	}
	const library = "a Brain has no C standard library: only the SDK's brain.h and math.h are " +
		"available. If the directory sdk is from an older release, delete it to use the current one"
	for _, m := range []struct{ text, says string }{
		{"unable to execute", install},       // there is no wasm-ld
		{"unable to create target", install}, // this clang is for other machines
		{"file not found", library},
		{"implicit", library},
		{"undeclared library function", library},
		{"undefined symbol", library},
	} {
		if strings.Contains(err.Error(), m.text) {
			return fmt.Errorf("%w\n%s", err, m.says)
		}
	}
	return err
}
