package squeeze_test

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/goldentest"
)

// TestFrozenPlans holds every version of the compiler to the Plans that it made when it was
// released: clients and nodes know a registered Brain by them.
func TestFrozenPlans(t *testing.T) {
	t.Run("4", func(t *testing.T) { holdFrozen(t, squeeze.Version4) })
	for _, v := range squeeze.WithMany([]squeeze.Version{squeeze.Version5}) {
		t.Run(path.Base(string(v)), func(t *testing.T) {
			holdFamily(t, v, frozenFamily{"curves", 16, frozenCurves})
		})
	}
}

// TestFrozenBounds holds version 4 to the noise bounds of its release, on which registration and
// the clients' checks depend. It asks for version 5, which must not differ on these Programs.
func TestFrozenBounds(t *testing.T) {
	var cases []frozenCase
	for _, family := range frozenFamilies() {
		for i := range 8 {
			d := dice(i)
			cases = append(cases, family.make(t, &d))
		}
	}
	for _, name := range []string{"medical", "sentiment"} {
		cases = append(cases, shippedBrain(t, squeeze.Version5, name)[0].frozenCase)
	}
	var text strings.Builder
	for i, c := range cases {
		c.options.Version = squeeze.Version5
		compiled, err := squeeze.CompileWith(c.program, c.model, encode.New(), c.options)
		if err != nil {
			continue // TestFrozenPlans has the refusals
		}
		noise, err := compiled.Noise()
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&text, "%d: Plan %x of %s, factors %d", i, short(compiled.Plan.Digest()),
			compiled.Squeezer, noise.FactorMax)
		for _, o := range noise.Outputs {
			fmt.Fprintf(&text, ", honest %d proven %x", o.HonestBits, o.Proven)
		}
		text.WriteByte('\n')
	}
	frozen(t, squeeze.Version4, "bounds", text.String())
}

func holdFrozen(t *testing.T, v squeeze.Version) {
	t.Helper()
	for _, family := range frozenFamilies() {
		t.Run(family.name, func(t *testing.T) { holdFamily(t, v, family) })
	}
	t.Run("brains", func(t *testing.T) {
		var text strings.Builder
		for _, name := range []string{"digits", "medical", "sentiment", "sentiment-large"} {
			for _, c := range shippedBrain(t, v, name) {
				fmt.Fprintf(&text, "%s %q: Program %x, %s\n", name, c.args.String(),
					short(c.program.Digest()), frozenPlan(t, v, c.frozenCase))
			}
		}
		frozen(t, v, "brains", text.String())
	})
}

func holdFamily(t *testing.T, v squeeze.Version, family frozenFamily) {
	t.Helper()
	var text strings.Builder
	for i := range family.cases {
		d := dice(i)
		c := family.make(t, &d)
		fmt.Fprintf(&text, "%d: Program %x, %s\n", i, short(c.program.Digest()), frozenPlan(t, v, c))
	}
	frozen(t, v, family.name, text.String())
}

// frozen compares text with what a version of the compiler made when it was released. It writes
// the file if there is none, and never changes one.
func frozen(t *testing.T, v squeeze.Version, name, text string) {
	t.Helper()
	file := filepath.Join("testdata", "frozen", path.Base(string(v)), name)
	want, err := os.ReadFile(file)
	if goldentest.Missing(file) {
		if err = os.MkdirAll(filepath.Dir(file), 0o755); err == nil {
			err = os.WriteFile(file, []byte(text), 0o644)
		}
		want = []byte(text)
	}
	if err != nil {
		t.Fatal(err)
	}
	have, lines := strings.Split(text, "\n"), strings.Split(string(want), "\n")
	changed := 0
	for i, line := range lines {
		if i < len(have) && have[i] == line {
			continue
		}
		if changed == 0 {
			t.Errorf("%s begins to differ in line %d, which was\n%s", file, i+1, line)
		}
		changed++
	}
	if changed > 0 || len(have) != len(lines) {
		t.Errorf("%d of %d lines differ: what is registered could not be computed any more; make the "+
			"change a decision of a new version of the compiler", changed, len(lines))
	}
}

// short returns as much of a digest as tells two Plans apart.
func short(d abi.Digest) []byte { return d[:8] }

// frozenPlan compiles a case and returns the Plan's digest or the reason why there is none.
func frozenPlan(t *testing.T, v squeeze.Version, c frozenCase) string {
	t.Helper()
	c.options.Version = v
	compiled, err := squeeze.CompileWith(c.program, c.model, encode.New(), c.options)
	for _, kind := range []error{fhe.ErrDepth, fhe.ErrRange, fhe.ErrLimit} {
		if errors.Is(err, kind) {
			return kind.Error()
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("Plan %x", short(compiled.Plan.Digest()))
}

type shippedCase struct {
	frozenCase

	args abi.Args
}

// shippedBrain reads the Programs of a Brain of this repository, one for each combination of its
// public arguments.
func shippedBrain(t *testing.T, v squeeze.Version, name string) []shippedCase {
	t.Helper()
	dir := filepath.Join("..", "..", "plugins", name)
	read := func(name string) []byte {
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	m, err := abi.ParseManifestSource(read("manifest.json"))
	if err != nil {
		t.Fatal(err)
	}
	model := fhe.ReadModel(read(m.Model.File))
	m.Model.Digest = model.Digest()
	texts := strings.Split(string(read("testdata/program.golden")), "# public arguments ")[1:]
	var out []shippedCase
	for i, args := range m.Combinations() {
		_, text, _ := strings.Cut(texts[i], "\n")
		program, err := fhe.ParseProgram([]byte(strings.TrimSuffix(text, "\n")))
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, shippedCase{
			frozenCase{program, model, v.OptionsFor(m, args)}, args,
		})
	}
	return out
}
