package toolchain_test

import (
	"errors"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/compileonce"
)

// faultyCompiler returns a compiler that turns the constant 34.5098… into 36.5098…, whose bytes are
// printable. It gives the wrong native code the name of the right one.
func faultyCompiler(t *testing.T) []string {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux compiles in a child process")
	}

	const script = `set -e; cat >code; mkdir wrong
		(cd wrong; LC_ALL=C sed s/AAAAAAA@/AAAAAAB@/g ../code | "$@")
		"$@" <code
		mv wrong/wazero-*/* wazero-*/*; rm -r code wrong`
	return slices.Concat([]string{"/bin/sh", "-c", script, "sh"}, compileonce.Command())
}

func TestCheckNoticesAFaultyCompiler(t *testing.T) {
	const constant = "0x1.1414141414141p+5"
	rows := filepath.Join(t.TempDir(), "rows.csv")
	write(t, rows, "a,b\n1,1\n7,1\n")

	for phase, brain := range map[string]small{
		"line 3: the sandbox runs the module wrongly: encode": {encode: "if (v[0] == 7) v[1] *= " + constant},
		"line 3: the sandbox runs the module wrongly: decode": {value: "v[0] == 7 ? y * " + constant + " : y"},
	} {
		brain.weights, brain.in, brain.out, brain.plain = []float64{1, 1}, 100, 200, true
		module := brain.build(t).ModulePath

		table := toolchain.CheckOptions{Module: module, Data: rows, Label: "none"}
		if r := check(t, table); r.Table.Failed != 0 {
			t.Fatal(r.Text())
		}

		table.Compiler = faultyCompiler(t)
		_, err := toolchain.Check(t.Context(), table)
		if !errors.Is(err, toolchain.ErrMiscompiled) {
			t.Fatalf("a table: %v", err)
		}
		wantText(t, err.Error(), phase)

		request := toolchain.CheckOptions{
			Module: module, Request: []byte(`{"a": 7, "b": 1}`), Compiler: table.Compiler,
		}
		if _, err := toolchain.Check(t.Context(), request); !errors.Is(err, toolchain.ErrMiscompiled) {
			t.Errorf("a request: %v", err)
		}
	}
}
