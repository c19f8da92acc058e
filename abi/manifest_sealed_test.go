package abi_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

func TestSealedManifest(t *testing.T) {
	for want, change := range map[string]func(m *abi.Manifest){
		"":                func(*abi.Manifest) {},
		"is 7, outside":   func(m *abi.Manifest) { m.Model.Sealed.AnswerBits = 7 },
		"is 17, outside":  func(m *abi.Manifest) { m.Model.Sealed.AnswerBits = 17 },
		"32 random bytes": func(m *abi.Manifest) { m.Model.Bytes-- },
		"error_ppm":       func(m *abi.Manifest) { m.Outputs[0].ErrorPPM = -1 },
		"0 to 1000000":    func(m *abi.Manifest) { m.Outputs[0].ErrorPPM = 1000001 },
		"is not an input": func(m *abi.Manifest) { m.Model.Sealed.DecodedInput = "w" },
		"also an output": func(m *abi.Manifest) {
			m.Model.Sealed.DecodedInput, m.Outputs[0].Name = "v", "v"
		},
		"for exact trees": func(m *abi.Manifest) {
			m.Model.Sealed.DecodedInput, m.Params = "v", abi.ParamsForest
		},
		"public fields": func(m *abi.Manifest) { m.Request[0].Public = true },
		"loss_bits":     func(m *abi.Manifest) { m.LossBits, m.Inputs[0].Calibration = 8, "w" },
		"language Brain": func(m *abi.Manifest) {
			*m = *chatManifest()
			m.Model.Sealed = &abi.Sealed{AnswerBits: 12}
		},
	} {
		m := sealedManifest(t)
		change(m)
		parsed, err := abi.ParseManifest(canonical(t, m))
		if want == "" && (err != nil || !parsed.IsSealed() || parsed.Level() != 7 ||
			!strings.Contains(string(canonical(t, parsed)), `"error_ppm":160`)) ||
			want != "" && (!errors.Is(err, abi.ErrManifest) || !strings.Contains(err.Error(), want)) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestDecodedInput(t *testing.T) {
	m := sealedManifest(t)
	if text := string(canonical(t, m)); strings.Contains(text, "decoded_input") {
		t.Errorf("an unused field changes the bytes of a manifest: %s", text)
	}

	m.Model.Sealed.DecodedInput = "v"
	text := canonical(t, m)
	parsed, err := abi.ParseManifest(text)
	if err != nil || !strings.Contains(string(text), `{"answer_bits":12,"decoded_input":"v"}`) {
		t.Fatalf("%v: %s", err, text)
	}
	if in, ok := parsed.DecodedInput(); !ok || in.Length != 3 || parsed.Level() != 8 {
		t.Errorf("the input is %+v, and the level %d", in, parsed.Level())
	}
}

func sealedManifest(t *testing.T) *abi.Manifest {
	t.Helper()
	m := sampleManifest(t)
	m.Request = m.Request[3:]
	m.Inputs = []abi.Input{{Name: "v", Packing: abi.PackSlots, Length: 3, Bound: 1}}
	m.Answer = abi.Answer{Labels: []string{"ill", "well"}}
	m.Model.Bytes += abi.SealedRandomBytes
	m.Model.Sealed = &abi.Sealed{AnswerBits: 12}
	m.Outputs[0].ErrorPPM = 160
	return m
}
