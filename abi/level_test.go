package abi_test

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

// TestLevelOfManifests: what members of level 0 refuse needs level 1, and is read back as it was.
func TestLevelOfManifests(t *testing.T) {
	for name, change := range map[string]func(*abi.Manifest){
		"regress": func(m *abi.Manifest) {
			m.Task, m.Answer = abi.TaskRegress, abi.Answer{Numbers: []string{"price in $"}}
		},
		"text":        func(m *abi.Manifest) { m.Task, m.Answer = abi.TaskText, abi.Answer{MaxBytes: 9} },
		"also number": func(m *abi.Manifest) { m.Answer.Numbers = []string{"confidence"} },
		"label":       func(m *abi.Manifest) { m.Answer.Labels = append(m.Answer.Labels, ">50K") },
		"key":         func(m *abi.Manifest) { m.Request[2].Keys["b"] = []string{"pressure (mmHg)"} },
		"field":       func(m *abi.Manifest) { m.Request[1].Name = "größe" },
		"value":       func(m *abi.Manifest) { m.Request[3].Values[0] = "жен." },
		"long key":    func(m *abi.Manifest) { m.Request[2].Keys["b"] = []string{strings.Repeat("x", 65)} },
	} {
		m := sampleManifest(t)
		change(m)
		read, err := abi.ParseManifest(canonical(t, m))
		if err != nil || read.Level() != 1 {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestLabels(t *testing.T) {
	for _, s := range []string{">50K", "pressure (mmHg)", "größe", "a  b", "=1+1", "жен."} {
		if !abi.ValidLabel(s) || abi.ValidName(s) && s != "a  b" {
			t.Errorf("%q is refused, or a plain name", s)
		}
	}
	for _, s := range []string{
		"", " a", "a ", "a\nb", "a\tb", "\x1b[2J", "a\u202eb", "a\u00a0b", "a\xffb", "\u200b",
		strings.Repeat("x", abi.LabelBytesMax+1),
	} {
		if abi.ValidLabel(s) {
			t.Errorf("%q is accepted", s)
		}
	}
}

func TestRerunNeedsLevel5(t *testing.T) {
	m := sampleManifest(t)
	m.CheckedBy, m.ToleranceBits = abi.CheckRerun, 0
	read, err := abi.ParseManifest(canonical(t, m))
	if err != nil || !read.NeedsRerun() || read.Level() != 5 {
		t.Fatalf("read %+v: %v", read, err)
	}
	refuses(t, map[string]func(*abi.Manifest){
		"check":          func(m *abi.Manifest) { m.CheckedBy, m.ToleranceBits = "proof", 0 },
		"tolerance_bits": func(m *abi.Manifest) { m.CheckedBy, m.ToleranceBits = abi.CheckRerun, 1 },
	})
}

func TestStatedErrorsNeedLevel8(t *testing.T) {
	for name, change := range map[string]func(*abi.Manifest){
		"error_ppm": func(m *abi.Manifest) { m.Outputs[0].ErrorPPM = 1 },
		"bounded":   func(m *abi.Manifest) { m.Answer.Errors = abi.ErrorsBounded },
		"sampled":   func(m *abi.Manifest) { m.Answer.Errors = abi.ErrorsSampled },
	} {
		m := sampleManifest(t)
		change(m)
		read, err := abi.ParseManifest(canonical(t, m))
		if err != nil || read.Level() != 8 {
			t.Errorf("%s: level %d, error %v", name, m.Level(), err)
		}
	}

	sealed := sampleManifest(t)
	sealed.Model.Sealed = &abi.Sealed{AnswerBits: 12}
	sealed.Answer.Errors = abi.ErrorsBounded
	if got := sealed.Level(); got != 8 {
		t.Errorf("a sealed Brain with answer.errors has level %d", got)
	}
}

func TestInvalidAnswerErrors(t *testing.T) {
	for want, change := range map[string]func(*abi.Manifest){
		"not one of bounded, sampled": func(m *abi.Manifest) { m.Answer.Errors = "exact" },
		"answers a text": func(m *abi.Manifest) {
			m.Task, m.Answer = abi.TaskText, abi.Answer{MaxBytes: 9, Errors: abi.ErrorsBounded}
		},
		"language Brain": func(m *abi.Manifest) {
			*m = *chatManifest()
			m.Answer.Errors = abi.ErrorsBounded
		},
	} {
		m := sampleManifest(t)
		change(m)
		err := m.Check()
		if err == nil || !strings.Contains(err.Error(), "answer.errors") ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestFunctionLevel(t *testing.T) {
	for name, want := range map[string]int{
		"chebyshev": 0, "fd_write": 0, "pool": 5, "curves": 5, "bound": 6, "diagonals": 6, "forest": 7,
		"request_numbers": 8,
	} {
		if got := abi.FunctionLevel(name); got != want {
			t.Errorf("FunctionLevel(%q) = %d, want %d", name, got, want)
		}
	}
}

func TestBootstrappingNeedsRerun(t *testing.T) {
	m := sampleManifest(t)
	m.Params, m.ToleranceBits = "ckks-16b", 10
	if m.Check() == nil {
		t.Error("a manifest without a rerun was accepted")
	}
	m.CheckedBy = abi.CheckRerun
	if err := m.Check(); err != nil || m.Level() != 6 {
		t.Errorf("level %d, error %v", m.Level(), err)
	}
}

func TestForestNeedsSeal(t *testing.T) {
	m := sampleManifest(t)
	if m.Params = abi.ParamsForest; m.Check() == nil || m.Level() != 7 {
		t.Errorf("a public manifest has level %d, and the error %v", m.Level(), m.Check())
	}
}

func TestArraysAndBooleansNeedLevel8(t *testing.T) {
	with := func(f abi.Field) func(*abi.Manifest) {
		f.Name = "added"
		return func(m *abi.Manifest) { m.Request[1] = f }
	}

	for _, f := range []abi.Field{
		{Type: abi.FieldBoolean}, {Type: abi.FieldArray, Length: abi.FieldKeysMax, Optional: true},
	} {
		m := sampleManifest(t)
		with(f)(m)
		read, err := abi.ParseManifest(canonical(t, m))
		if err != nil || read.Level() != 8 {
			t.Errorf("%s: read %+v: %v", f.Type, read, err)
		}
	}

	refuses(t, map[string]func(*abi.Manifest){
		"length is 0":            with(abi.Field{Type: abi.FieldArray}),
		"length is 16385":        with(abi.Field{Type: abi.FieldArray, Length: abi.ArrayLengthMax + 1}),
		"length is allowed only": with(abi.Field{Type: abi.FieldBoolean, Length: 1}),
		"array, boolean":         with(abi.Field{Type: "bool"}),
	})
}
