package face_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// A client reads the faces before it makes any key.
func TestInvalidLongFace(t *testing.T) {
	var valid blindtest.Brain
	blindtest.New(t, blindtest.WithForest(t), func(b *blindtest.Brain) { valid = *b })
	for name, change := range map[string]func(*blindtest.Brain){
		"":               func(*blindtest.Brain) {},
		"a Galois key":   func(b *blindtest.Brain) { b.LongFace.Keys.Galois = []uint64{5} },
		"no noise":       func(b *blindtest.Brain) { b.LongFace.Noise = 0 },
		"fewer rows":     func(b *blindtest.Brain) { b.LongFace.Block.Rows /= 2 },
		"another input":  func(b *blindtest.Brain) { b.LongFace.Inputs[0].Length *= 2 },
		"another forest": func(b *blindtest.Brain) { b.LongFace.Forest.Approximate = true },
		"no short block": func(b *blindtest.Brain) { b.BlockFace = nil },
		"a short face":   func(b *blindtest.Brain) { b.LongFace = b.BlockFace },
		"in the section": func(b *blindtest.Brain) { b.BlockFace = b.LongFace },
	} {
		m, err := face.Read(blindtest.New(t, func(b *blindtest.Brain) {
			*b = valid
			b.LongFace, _ = face.Parse(valid.LongFace.Encode())
		}, change).Module)
		if errors.Is(err, face.ErrFace) != (name != "") || err == nil && m.Long == nil {
			t.Errorf("%s: got %v", name, err)
		}
	}
	m := &face.Module{Row: valid.Face, Block: valid.BlockFace, Long: valid.LongFace}
	if m.Block.Cost.Steps, m.Long.Cost.Steps = 1e7, 2.5e7; m.LongRowsMin() != 2049 {
		t.Errorf("a long block that costs 2.5 blocks of 1,024 needs %d rows", m.LongRowsMin())
	}
}

// Release 0.6 refuses a module whose field long_face has a set that it does not know.
func TestLongFaceField(t *testing.T) {
	for version, legacy := range map[squeeze.Version]bool{
		squeeze.VersionLong: true, squeeze.VersionLong2: false, squeeze.VersionLong4: false,
	} {
		module := blindtest.New(t, blindtest.WithTrees(t, blindtest.Forest(), version)).Module
		if bytes.Contains(module, []byte(`"long_face":`)) != legacy {
			t.Errorf("the face of %s is in the wrong field", version)
		}

		m, err := face.Read(module)
		if err != nil || m.Long.Compiler != string(version) {
			t.Errorf("%s: got %v", version, err)
		}
	}
}

func TestLongFaceOfOtherCompiler(t *testing.T) {
	for compiler, want := range map[squeeze.Version]error{
		"cerberus-squeeze/99-long": nil,
		squeeze.VersionLong:        face.ErrFace,
		squeeze.VersionLong4:       face.ErrFace,
		squeeze.VersionBlock:       face.ErrFace,
	} {
		rename := func(b *blindtest.Brain) { b.LongFace.Compiler = string(compiler) }
		m, err := face.Read(blindtest.New(t, blindtest.WithForest(t), rename).Module)
		if !errors.Is(err, want) || err == nil && (m.Long != nil || m.Block == nil) {
			t.Errorf("%s: got %v", compiler, err)
		}
	}
}
