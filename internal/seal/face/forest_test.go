package face_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest/foresttest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// forestFace returns the face of a small forest, with its manifest, Program and Plan.
func forestFace(
	t testing.TB, v squeeze.Version,
) (*face.Face, *abi.Manifest, *fhe.Program, *fhe.Plan) {
	t.Helper()
	f := foresttest.New(foresttest.Options{
		Trees: 2, Leaves: 4, Scores: 1, Height: 3, Columns: 2, Bits: []int{8}, Lanes: 16, Rows: 64,
	}, 1)
	params, err := fhe.ParamsByName(abi.ParamsForest)
	if err != nil {
		t.Fatal(err)
	}
	prog, model, err := f.Program(params)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := squeeze.Preview(prog, model, squeeze.Options{Version: v})
	if err != nil {
		t.Fatal(err)
	}
	m := &abi.Manifest{
		Params: abi.ParamsForest, Inputs: []abi.Input{{Length: 2}},
		Outputs: []abi.Output{{Name: "0", Length: 1}},
		Model:   &abi.Model{Sealed: &abi.Sealed{AnswerBits: 12}},
	}
	made, err := face.New(m, prog, &fhe.Compiled{Plan: plan, Squeezer: string(v)})
	if err != nil {
		t.Fatal(err)
	}
	return made, m, prog, plan
}

// TestChangedForestFace changes the fields that a client uses as indices, and the stated noise,
// which only a member can check.
func TestChangedForestFace(t *testing.T) {
	for _, v := range []squeeze.Version{squeeze.VersionForest, squeeze.VersionBlock} {
		made, m, prog, plan := forestFace(t, v)
		read := func(old, changed string) (*face.Face, error) {
			if !bytes.Contains(made.Encode(), []byte(old)) {
				t.Fatalf("%s lacks %s", made.Encode(), old)
			}
			f, err := face.Parse(bytes.Replace(made.Encode(), []byte(old), []byte(changed), 1))
			if err != nil {
				return nil, err
			}
			return f, f.Check(m)
		}
		if f, err := read("", ""); err != nil || f.Match(prog, plan) != nil {
			t.Fatalf("%s: %v", made.Encode(), err)
		}
		for _, change := range [][2]string{
			{`"face":3`, `"face":1`},
			{`"digits1"`, `"x"`},
			{`"length":`, `"length":163`},
			{`"period":8192`, `"period":4096`},
			{`,8,8,1]`, `,33,8,1]`},
			{`,8,8,1]`, `]`},
			{`"steps":`, `"steps":-`},
			{`"compiler":"`, `"compiler":"x`},
			{abi.ParamsForest, "ckks-15"},
		} {
			if _, err := read(change[0], change[1]); !errors.Is(err, face.ErrFace) {
				t.Errorf("%s with %s: got %v", v, change[1], err)
			}
		}
		if f, err := read(`[1,16,64,0,`, `[1,16,64,1,`); err != nil || f.Match(prog, plan) == nil {
			t.Errorf("%s: a member accepts another noise; %v", v, err)
		}
	}
}

func TestRowsMinOfForest(t *testing.T) {
	row, _, _, _ := forestFace(t, squeeze.VersionForest)  //nolint:dogsled // Only the face matters.
	block, _, _, _ := forestFace(t, squeeze.VersionBlock) //nolint:dogsled // Only the face matters.
	row.Cost.Steps, block.Cost.Steps = 1e9, 40.5e9
	both := &face.Module{Row: row, Block: block}
	a, b, c := both.RowsMin(64), both.RowsMin(30), (&face.Module{Block: block}).RowsMin(64)
	if a != 41 || b != 30 || c != 16 {
		t.Errorf("got %d, %d and %d rows, want 41, 30 and 16", a, b, c)
	}
	row.Cost.Steps, block.Cost.Steps = 1, 1
	block.Inputs = slices.Repeat(row.Inputs, 20)
	if got := both.RowsMin(64); got < 18 || got > 20 {
		t.Errorf("a block that uploads as much as 20 rows needs %d rows", got)
	}
}
