package runtime_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/admit/wasm"
	"github.com/cerberus-host/cerberus/host/internal/wasmgen"
	"github.com/cerberus-host/cerberus/host/runtime"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

var (
	firstSeed   = flag.Int("first-seed", 0, "the seed of TestGeneratedModules' first module")
	moduleCount = flag.Int("modules", slowtest.Or(500, 100_000), "the number of its modules")
)

// batchSize is the number of modules for one process of Node.js.
const batchSize = 250

// A specimen is a generated module.
type specimen struct {
	*wasmgen.Module
	seed uint64
	// name tells how to repeat it.
	name string
}

func newSpecimen(seed int) specimen {
	module := wasmgen.New(rand.NewPCG(uint64(seed), 1), wasmgen.Options{})
	return specimen{module, uint64(seed), fmt.Sprintf("-first-seed %d -modules 1", seed)}
}

// unusual returns the source of the specimen's unusual encodings. Half of them have none.
func (s specimen) unusual() wasmgen.Source {
	if s.seed%2 == 0 {
		return nil
	}
	return rand.NewPCG(s.seed, 2)
}

// ending describes how a run has ended: whether it trapped, and its memory.
func ending(trapped bool, memory []byte) string {
	return fmt.Sprintf("%t %x", trapped, sha256.Sum256(memory))
}

// TestGeneratedModules compares the whole sandbox, in both of its engines, with the unmetered
// module in wazero's interpreter and in Node.js.
func TestGeneratedModules(t *testing.T) {
	t.Parallel()

	end := *firstSeed + *moduleCount
	for first := *firstSeed; first < end; first += batchSize {
		t.Run(fmt.Sprint(first), func(t *testing.T) {
			t.Parallel()

			var batch []specimen
			for seed := first; seed < min(first+batchSize, end); seed++ {
				batch = append(batch, newSpecimen(seed))
			}

			traps := compareEngines(t, batch)
			if len(batch) == batchSize && (traps == 0 || traps > batchSize/2) {
				t.Errorf("%d of %d modules trap; both endings should be common", traps, batchSize)
			}
		})
	}
}

// TestSpilledOperands makes the same comparison for each operator, with operands that the compiler
// must reload.
func TestSpilledOperands(t *testing.T) {
	t.Parallel()

	var batch []specimen
	for _, op := range wasmgen.Operators() {
		if module := wasmgen.Spills(rand.NewPCG(uint64(op), 3), op); module != nil {
			batch = append(batch, specimen{Module: module, name: op.String()})
		}
	}

	if traps := compareEngines(t, batch); traps > len(batch)/50 {
		t.Errorf("%d of %d modules trap, and skip the rest of their trials", traps, len(batch))
	}
}

// compareEngines returns the number of specimens that trap.
func compareEngines(t *testing.T, batch []specimen) (traps int) {
	// A cache this small drops each module's code soon.
	compiler := newRuntime(t, runtime.Config{CompiledBytesMax: 1 << 20})
	interpreter := newRuntime(t, runtime.Config{CompiledBytesMax: 1 << 20, Interpreter: true})
	reference := newReference(t)

	for i, want := range inNode(t, batch) {
		s := batch[i]
		file := w.Attach(t, s.Bytes(wasmgen.Spelling{Unusual: s.unusual()}))
		compiled, compiledGas := inSandbox(t, compiler, file)
		interpreted, interpretedGas := inSandbox(t, interpreter, file)

		for _, engine := range []struct{ name, ending string }{
			{"the compiled sandbox", compiled},
			{"the interpreted sandbox", interpreted},
			{"the unmetered interpreter", inReference(reference, s)},
		} {
			if engine.ending != want {
				t.Errorf("%s: %s ends with %.200s, and Node.js with %s", s.name, engine.name, engine.ending, want)
			}
		}
		if compiledGas != interpretedGas {
			t.Errorf("%s: %d units of gas compiled, and %d interpreted", s.name, compiledGas, interpretedGas)
		}

		if strings.HasPrefix(want, "true") {
			traps++
		}
	}
	return traps
}

// inSandbox admits, meters and runs a module file. It grants gas in small slices, so that the guest
// often calls the host while its registers are in use.
func inSandbox(t *testing.T, r *runtime.Runtime, file []byte) (_ string, gas uint64) {
	module, err := r.Load(t.Context(), file)
	if err != nil {
		return err.Error(), 0
	}
	module = module.Observed(func(report runtime.Report) { gas = report.Gas })

	memory := module.MemoryAfter(t.Context(), 200, func(m *runtime.Module) {
		_, err = m.RunEncode(t.Context(), mode(t, "plain"), request(t, m, "plain"))
	})
	if memory == nil || err != nil && !errors.Is(err, runtime.ErrTrap) {
		return fmt.Sprint(err), gas
	}
	return ending(err != nil, memory), gas
}

// newReference returns wazero's interpreter with the import of generated modules.
func newReference(t *testing.T) wazero.Runtime {
	r := wazero.NewRuntimeWithConfig(t.Context(), wazero.NewRuntimeConfigInterpreter())
	t.Cleanup(func() { r.Close(context.Background()) })

	host := r.NewHostModuleBuilder(wasmgen.ImportModule)
	host.NewFunctionBuilder().WithFunc(func() uint32 { return 0 }).Export(wasmgen.ImportName)
	if _, err := host.Instantiate(t.Context()); err != nil {
		t.Fatal(err)
	}
	return r
}

// inReference runs a specimen without the meter, and in its usual encoding.
func inReference(r wazero.Runtime, s specimen) string {
	ctx := context.Background()
	module, err := r.Instantiate(ctx, s.Bytes(wasmgen.Spelling{Canonical: true, Drops: true}))
	if err != nil {
		return err.Error()
	}
	defer module.Close(ctx)

	_, err = module.ExportedFunction(abi.ExportEncode).Call(ctx)
	memory, _ := module.Memory().Read(0, module.Memory().Size())
	return ending(err != nil, memory)
}

// nodeScript runs the modules on its standard input, and prints the ending of each.
const nodeScript = `
const imports = { wasi_snapshot_preview1: { sched_yield: () => 0 } }
for (const line of require('node:fs').readFileSync(0, 'utf8').trim().split('\n')) {
  const module = new WebAssembly.Module(Buffer.from(line, 'base64'))
  const { encode, memory } = new WebAssembly.Instance(module, imports).exports
  let trapped = false
  try {
    encode()
  } catch (error) {
    if (!(error instanceof WebAssembly.RuntimeError)) throw error
    trapped = true
  }
  const hash = require('node:crypto').createHash('sha256').update(new Uint8Array(memory.buffer))
  console.log(String(trapped), hash.digest('hex'))
}`

// inNode runs the specimens in V8, without the meter.
func inNode(t *testing.T, batch []specimen) []string {
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip("Node.js is not installed")
	}

	var modules, complaints bytes.Buffer
	for _, s := range batch {
		code := s.Bytes(wasmgen.Spelling{Unusual: s.unusual(), Canonical: true})
		fmt.Fprintln(&modules, base64.StdEncoding.EncodeToString(code))
	}

	node := exec.Command("node", "-e", nodeScript)
	node.Stdin, node.Stderr = &modules, &complaints
	out, err := node.Output()

	endings := strings.Split(strings.TrimSpace(string(out)), "\n")
	if err != nil || len(endings) != len(batch) {
		t.Fatalf("Node.js stopped after %d lines: %v\n%s", len(endings), err, &complaints)
	}
	return endings
}

// The comparison says nothing about an operator that is never generated.
func TestEveryOperatorIsGenerated(t *testing.T) {
	seen := make(map[wasm.Op]bool)
	for seed := range 500 {
		for _, op := range newSpecimen(seed).Operators() {
			seen[op] = true
		}
	}

	for _, op := range wasmgen.Operators() {
		if !seen[op] {
			t.Errorf("no module has %v", op)
		}
	}
}
