package face_test

import (
	"bytes"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/fit"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// compile returns a sealed Brain that multiplies three numbers with a matrix and, with square,
// squares the results.
func compile(
	t testing.TB, square bool, v squeeze.Version,
) (*abi.Manifest, *fhe.Program, *fhe.Compiled) {
	t.Helper()
	model := append([]byte{1, 2, 3, 4, 5, 6}, make([]byte, abi.SealedRandomBytes)...)
	m := &abi.Manifest{
		Manifest: abi.ManifestVersion, ABI: abi.Version, Name: "risk", Version: "1", Params: "ckks-13",
		Task: abi.TaskRegress, IntendedUse: "Tests.", Answer: abi.Answer{Numbers: []string{"a", "b"}},
		Request: []abi.Field{{Name: "age", Type: abi.FieldNumber}},
		Inputs:  []abi.Input{{Name: "x", Packing: abi.PackSlots, Length: 3, Bound: 1}},
		Outputs: []abi.Output{{Name: "score", Length: 2, Bound: 1}},
		Model: &abi.Model{
			Digest: abi.SumDigest(model), Bytes: int64(len(model)), Sealed: &abi.Sealed{AnswerBits: 12},
			Tensors: []abi.Tensor{{Name: "w", Type: abi.Int8, Shape: []int{2, 3}, Frac: 4}},
		},
	}
	last := "score output h"
	if square {
		last = "s times h h\nscore output s" //nolint:dupword // The square of h.
	}
	r, err := recipe.Parse("cerberus recipe 1\nencode\nvector x 3\nnumber x 0 7 age \"\"\ninfer\n" +
		"x input x\nh matrix w 2 3 x\n" + last + "\ndecode\nscores score 1\nnumbers a b\n")
	if err != nil {
		t.Fatal(err)
	}
	program, err := fit.Program(r, m)
	if err != nil {
		t.Fatal(err)
	}
	c, err := squeeze.CompileWith(program, fhe.ReadModel(model), encode.New(),
		v.OptionsFor(m, m.Combinations()[0]))
	if err != nil {
		t.Fatal(err)
	}
	return m, program, c
}

func encoded(t testing.TB, square bool) (*abi.Manifest, *fhe.Compiled, []byte) {
	t.Helper()
	m, program, c := compile(t, square, "")
	f, err := face.New(m, program, c)
	if err != nil {
		t.Fatal(err)
	}
	return m, c, f.Encode()
}

// module returns a module without code.
func module(t *testing.T, m *abi.Manifest, section []byte) []byte {
	t.Helper()
	file, err := abi.AttachManifest([]byte("\x00asm\x01\x00\x00\x00"), m)
	if err == nil && section != nil {
		file, err = abi.AppendSection(file, face.Section, section)
	}
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func TestRead(t *testing.T) {
	for _, square := range []bool{false, true} {
		m, c, section := encoded(t, square)
		f, err := face.Read(module(t, m, section))
		if err != nil {
			t.Fatal(err)
		}
		want := c.Plan.Outputs[0]
		want.Reg = 0
		if !reflect.DeepEqual(f.Row.Inputs, c.Plan.Inputs) || f.Row.Outputs[0] != want ||
			!reflect.DeepEqual(f.Row.Keys, c.Plan.KeyNeed()) || f.Row.Compiler != c.Squeezer {
			t.Errorf("%s does not describe the Plan", section)
		}
		if inputs, linear := f.CopiedBy(); inputs != 3 || linear == square {
			t.Errorf("with square %t: %d inputs, linear %t", square, inputs, linear)
		}
		if err := f.Row.Match(nil, c.Plan); err != nil {
			t.Error(err)
		}
		if _, err := face.Read(module(t, m, nil)); !errors.Is(err, face.ErrFace) {
			t.Errorf("without a face: %v", err)
		}
		m.Model.Sealed = nil
		if _, err := face.Read(module(t, m, section)); !errors.Is(err, face.ErrFace) {
			t.Errorf("a public module: %v", err)
		}
	}
}

// TestChangedFace changes one field at a time. A client must refuse the faces that have a reason,
// and a member all others.
func TestChangedFace(t *testing.T) {
	m, c, section := encoded(t, false)
	for _, change := range []struct{ old, changed, reason string }{
		{`"face":1`, `"face":5`, "version 5"},
		{`{"face"`, `{ "face"`, "canonical"},
		{`"cerberus-squeeze/4"`, `"\u001b[2J"`, "not a version"},
		{`"ckks-13"`, `"ckks-99"`, "ckks-99"},
		{`"ckks-13"`, `"ckks-14"`, "in the parameter set"},
		{`"name":"x"`, `"name":"y"`, "in the inputs"},
		{`"bound":1`, `"bound":2`, "in the inputs"},
		{`"bound":1`, `"bound":1,"run":3,"block":4`, "runs of 3"},
		{`"length":2`, `"length":1`, "in the outputs"},
		{`"period":4`, `"period":3`, "period 3"},
		{`"period":4`, `"period":1048576`, "period 1048576"},
		{`"level":1`, `"level":40`, "level 40"},
		{`"level":0`, `"level":-1`, "level -1"},
		{`p-87"`, `p87"`, "the scale"},
		{`"galois":[`, `"galois":[2,`, "alois"},
		{`"galois":[`, `"galois":[5,`, "ascending"},
		{`"key_levels":`, `"key_levels":4`, "levels"},
		{`"answer_bits":12`, `"answer_bits":16`, "in the bits"},
		{`"answer_bits":12`, `"answer_bits":17`, "17 bits"},
		{`"period":4`, `"period":8`, ""},
		{`"key_levels":1`, `"key_levels":2`, ""},
		{`"relin":false`, `"relin":true`, ""},
		{`"linear":true`, `"linear":false`, ""},
	} {
		changed := bytes.Replace(section, []byte(change.old), []byte(change.changed), 1)
		f, err := face.Read(module(t, m, changed))
		if change.reason == "" && err == nil {
			err, change.reason = f.Row.Match(nil, c.Plan), "the module's Plan"
		}
		if !errors.Is(err, face.ErrFace) || !strings.Contains(err.Error(), change.reason) {
			t.Errorf("%s: got %v, want %q\n%s", change.changed, err, change.reason, changed)
		}
	}
}

// TestChangedBlockFace changes the fields that a client uses as indices.
func TestChangedBlockFace(t *testing.T) {
	m, program, c := compile(t, true, squeeze.VersionBlock)
	block, err := face.New(m, program, c)
	if err != nil {
		t.Fatal(err)
	}
	section := block.Encode()
	read := func(section []byte) (*face.Module, error) {
		file, err := abi.AppendSection(module(t, m, nil), face.BlockSection, section)
		if err != nil {
			t.Fatal(err)
		}
		return face.Read(file)
	}
	f, err := read(section)
	if err != nil || f.Row != nil || f.RowsMin(128) != 1 || f.Block.Match(program, c.Plan) != nil {
		t.Fatalf("%+v, %v", f, err)
	}
	if _, err := face.Read(module(t, m, section)); !errors.Is(err, face.ErrFace) {
		t.Errorf("in the section of the other Plan: %v", err)
	}
	for _, change := range [][2]string{
		{`"rows":128`, `"rows":256`},
		{`"rows":128`, `"rows":64`},
		{`"rows":128`, `"rows":-128`},
		{`,"rows":128`, ``},
		{`"rows":128`, `"rows":128,"stride":3`},
		{`"rows":128`, `"rows":128,"stride":-1`},
		{`5-block`, `5`},
		{`"length":384,"period":512`, `"length":16384,"period":8192`},
		{`"length":256,"period":256`, `"length":256,"period":512`},
		{`"bound":1`, `"bound":1,"run":4,"block":4`},
	} {
		changed := bytes.Replace(section, []byte(change[0]), []byte(change[1]), 1)
		if _, err := read(changed); !errors.Is(err, face.ErrFace) {
			t.Errorf("%s: got %v\n%s", change[1], err, changed)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, square := range []bool{false, true} {
		_, _, section := encoded(f, square)
		f.Add(section)
	}
	if block, err := face.New(compile(f, true, squeeze.VersionBlock)); err == nil {
		f.Add(block.Encode())
	}
	f.Add([]byte(flagged))
	f.Add(blindtest.New(f, blindtest.WithForest(f)).LongFace.Encode())
	for _, v := range []squeeze.Version{squeeze.VersionForest, squeeze.VersionBlock} {
		made, _, _, _ := forestFace(f, v)
		f.Add(made.Encode())
	}
	f.Fuzz(func(t *testing.T, section []byte) {
		parsed, err := face.Parse(section)
		if err != nil {
			return
		}
		if !bytes.Equal(parsed.Encode(), section) || parsed.Keys.Bytes(parsed.Params) < 0 {
			t.Errorf("%s is accepted", section)
		}
	})
}

func TestBootstrappingNeedsAFlag(t *testing.T) {
	m, prog, c := compile(t, true, "")
	p, err := fhe.ParamsByName("insecure-10b")
	if err != nil {
		t.Fatal(err)
	}
	m.Params, c.Plan.Params = p.Name(), p
	if _, err := face.New(m, prog, c); !errors.Is(err, face.ErrFace) {
		t.Errorf("got %v, want ErrFace", err)
	}
}

// flagged is a sample of version 2.
const flagged = `{"face":2,"compiler":"cerberus-squeeze/6","params":"insecure-10b","inputs":[` +
	`{"name":"x","packing":"slots","length":3,"period":4,"level":18,` +
	`"scale":"0x80000000000000000000000000000000p-87","bound":1}],` +
	`"outputs":[{"name":"range_flag","packing":"slots","length":4,"period":4,"level":0,` +
	`"scale":"0x80000000000000000000000000000000p-87"}],` +
	`"relin":true,"galois":[2,4,5],"key_levels":30,"answer_bits":12,` +
	`"linear":false,"cost":{"megabytes":100,"steps":100000}}`

func TestFaceWithAFlag(t *testing.T) {
	m, _, _ := compile(t, true, "")
	m.Params, m.Outputs = "insecure-10b", []abi.Output{face.FlagOutput()}
	f, err := face.Parse([]byte(flagged))
	if err != nil || f.Check(m) != nil {
		t.Fatalf("the sample is refused: %v", err)
	}
	if f.AnswerBits, m.Model.Sealed.AnswerBits = 8, 8; f.Check(m) == nil {
		t.Error("a flag of 8 bits is accepted")
	}
	// A reader of version 1 would ignore the flag.
	for from, to := range map[string]string{
		`"face":2`: `"face":1`, `:100,`: `:-1,`, `:100000`: `:100000000000`, `[2,4,5]`: `[2,4,6]`,
	} {
		if _, err := face.Parse([]byte(strings.Replace(flagged, from, to, 1))); err == nil {
			t.Errorf("%s is accepted", to)
		}
	}
}
