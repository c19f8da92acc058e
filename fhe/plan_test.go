package fhe_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/fhe/known"
)

// planText is a small valid Plan of the compiler's own making, which uses most step kinds.
func planText(t testing.TB, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("squeeze", "testdata", name+".plan"))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func parsedPlan(t testing.TB, name string) *fhe.Plan {
	t.Helper()
	p, err := fhe.ParsePlan([]byte(planText(t, name)))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestPlanTextRefusals(t *testing.T) {
	good := planText(t, "hidden-layer")
	for name, c := range map[string]struct {
		old, new string
		want     error
	}{
		"header":          {"cerberus plan 1", "cerberus plan 2", fhe.ErrFormat},
		"parameter set":   {"ckks-13", "ckks-12", fhe.ErrParams},
		"program":         {"program sha256:", "program sha512:", fhe.ErrFormat},
		"unknown line":    {"registers", "regs", fhe.ErrFormat},
		"order":           {"relin\n", "", fhe.ErrPlan},
		"registers":       {"registers ", "registers 1", fhe.ErrPlan},
		"too many":        {"registers ", "registers 99999", fhe.ErrLimit},
		"unknown step":    {" mul_const ", " mul_konst ", fhe.ErrFormat},
		"register":        {"r1 ", "q1 ", fhe.ErrFormat},
		"register number": {"r1 ", "r01 ", fhe.ErrFormat},
		"scale":           {"scale 0x8000", "scale 0x7000", fhe.ErrFormat},
		"scale digits":    {"scale 0x8000", "scale 0x8p", fhe.ErrFormat},
		"constant number": {"constant 1 slots", "constant 2 slots", fhe.ErrFormat},
		"empty spread":    {" bound ", " run 0 block 0 bound ", fhe.ErrFormat},
		"no run":          {" bound ", " run 0 block 4 bound ", fhe.ErrRange},
		"uneven run":      {" bound ", " run 3 block 4 bound ", fhe.ErrRange},
		"short block":     {" bound ", " run 4 block 0 bound ", fhe.ErrRange},
		"lost elements":   {" bound ", " run 2 block 4 bound ", fhe.ErrRange},
		"galois":          {"galois 5", "galois -5", fhe.ErrPlan},
		"last line":       {"name score\n", "name score", fhe.ErrFormat},
		"name":            {"name score\n", "name score \n", fhe.ErrName},
	} {
		text := strings.Replace(good, c.old, c.new, 1)
		if text == good {
			t.Errorf("%s: the change found nothing", name)
		}
		if _, err := fhe.ParsePlan([]byte(text)); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
	moved := strings.Replace(good, "relin\n", "", 1)
	if _, err := fhe.ParsePlan([]byte(moved + "relin\n")); !errors.Is(err, fhe.ErrFormat) {
		t.Errorf("a line in another place: %v", err)
	}
}

func TestPlanCheck(t *testing.T) {
	for name, change := range map[string]func(p *fhe.Plan){
		"no parameters":      func(p *fhe.Plan) { p.Params = nil },
		"no program":         func(p *fhe.Plan) { p.Program = abi.Digest{} },
		"no output":          func(p *fhe.Plan) { p.Outputs = nil },
		"input name":         func(p *fhe.Plan) { p.Inputs[0].Name = "" },
		"input period":       func(p *fhe.Plan) { p.Inputs[0].Period = 31 },
		"input bound":        func(p *fhe.Plan) { p.Inputs[0].Bound = 0 },
		"input level":        func(p *fhe.Plan) { p.Inputs[0].Level = 4 },
		"input register":     func(p *fhe.Plan) { p.Inputs[0].Reg = -1 },
		"input far register": func(p *fhe.Plan) { p.Inputs[0].Reg = 1<<31 - 1 },
		"constant kind":      func(p *fhe.Plan) { p.Constants[0].Arrangement = "heap" },
		"constant packing":   func(p *fhe.Plan) { p.Constants[0].Arrangement = fhe.ArrangeDot },
		"constant period":    func(p *fhe.Plan) { p.Constants[0].Period = 3 },
		"constant bits":      func(p *fhe.Plan) { p.Constants[0].Frac = 61 },
		"constant level":     func(p *fhe.Plan) { p.Constants[0].Level-- },
		"constant scale":     func(p *fhe.Plan) { p.Constants[0].Scale = fhe.ScaleOfBits(41) },
		"constant digest":    func(p *fhe.Plan) { p.Constants[0].Encoded = abi.Digest{} },
		"constant unused":    func(p *fhe.Plan) { p.Constants = append(p.Constants, p.Constants[0]) },
		"keys twice":         func(p *fhe.Plan) { p.Galois[1] = p.Galois[0] },
		"output twice":       func(p *fhe.Plan) { p.Outputs = append(p.Outputs, p.Outputs[0]) },
		"registers":          func(p *fhe.Plan) { p.Registers = -1 },
		"many registers":     func(p *fhe.Plan) { p.Registers = fhe.PlanRegistersMax + 1 },
	} {
		p := parsedPlan(t, "hidden-layer")
		change(p)
		if err := p.Check(); !errors.Is(err, fhe.ErrPlan) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestPlanTextOfForms: the text tells registers and constants that are extended from others.
func TestPlanTextOfForms(t *testing.T) {
	c, err := fhetest.ExtendedCase(params(t, "insecure-10-4"), 1)
	if err != nil {
		t.Fatal(err)
	}
	good := c.Compiled.Plan
	text := string(good.Text())
	back, err := fhe.ParsePlan([]byte(text))
	if err != nil || back.Digest() != good.Digest() {
		t.Fatalf("parsed Plan: %v", err)
	}
	for _, change := range [][2]string{
		{" extended\n", " extendet\n"},
		{" extended\n", " extended \n"},
		{" extended\n", " \n"},
		{" mod_down ", " moddown "},
	} {
		changed := strings.Replace(text, change[0], change[1], 1)
		if _, err := fhe.ParsePlan([]byte(changed)); !errors.Is(err, fhe.ErrFormat) {
			t.Errorf("%q for %q: %v", change[1], change[0], err)
		}
	}
	// Extended registers have a limb more here, and the constant, too.
	if c := good.Cost(); c.ModDowns != 5 || c.EncodedBytes != 3*8192 {
		t.Errorf("%+v", c)
	}
}

func TestPlanTextOfIntegers(t *testing.T) {
	// A product of the value keeps the scale and takes any integer.
	p := parsedPlan(t, "coeffs")
	last := &p.Outputs[0]
	p.Steps = append(p.Steps, fhe.Step{
		Op: fhe.StepMulInt, Out: fhe.Reg(p.Registers), A: last.Reg, B: fhe.NoReg, Int: -3,
		Level: last.Level, Scale: last.Scale,
	})
	last.Reg = fhe.Reg(p.Registers)
	p.Registers++
	if err := p.Check(); err != nil {
		t.Error(err)
	}
	if back, err := fhe.ParsePlan(p.Text()); err != nil || back.Digest() != p.Digest() {
		t.Error(err)
	}
}

func TestPlanLastUsesAndCost(t *testing.T) {
	p := parsedPlan(t, "linear")
	last := p.LastUses()
	for r, at := range last {
		for i, s := range p.Steps {
			if i > at && (int(s.A) == r || int(s.B) == r) {
				t.Errorf("register %d is used by step %d after %d", r, i, at)
			}
		}
	}
	for _, o := range p.Outputs {
		if last[o.Reg] != len(p.Steps) {
			t.Errorf("output %q is freed", o.Name)
		}
	}
	c := p.Cost()
	in, out := int64(0), int64(0)
	for _, i := range p.Inputs {
		in += fhe.CiphertextBytes(p.Params, i.Packing, i.Length, i.Level, true)
	}
	for _, o := range p.Outputs {
		out += fhe.CiphertextBytes(p.Params, o.Packing, o.Length, o.Level, false)
	}
	if c.InputBytes != in || c.OutputBytes != out || c.Depth != 1 ||
		c.KeyBytes != p.KeyNeed().Bytes(p.Params) {
		t.Errorf("%+v", c)
	}
	// One limb of 2^10 residues is 8 KiB; two inputs, of two limbs and one, are there at the
	// start.
	if c.Peak < 6*8192 || c.Peak > int64(p.Registers)*4*8192 || c.EncodedBytes%8192 != 0 {
		t.Errorf("%+v", c)
	}
}

func FuzzParsePlan(f *testing.F) {
	for _, name := range []string{"linear", "levels-meet", "coeffs-rescaled"} {
		f.Add([]byte(planText(f, name)))
	}
	f.Add([]byte(strings.Replace(planText(f, "linear"), "8 bound", "16 run 2 block 4 bound", 1)))
	for c, err := range known.Cases(params(f, "insecure-10b")) {
		if err != nil {
			f.Fatal(err)
		}
		f.Add(c.Compiled.Plan.Text())
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		p, err := fhe.ParsePlan(text)
		if err != nil {
			if !errors.Is(err, fhe.ErrFormat) && !errors.Is(err, fhe.ErrPlan) {
				t.Errorf("untyped error %v", err)
			}
			return
		}
		if string(p.Text()) != string(text) {
			t.Error("parsed text prints differently")
		}
		if c := p.Cost(); c.Peak < 0 || c.InputBytes <= 0 {
			t.Errorf("%+v", c)
		}
	})
}
