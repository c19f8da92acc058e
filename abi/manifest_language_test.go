package abi_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

// chatManifest returns the manifest of a chat Brain whose matrix spans two parts.
func chatManifest() *abi.Manifest {
	return &abi.Manifest{
		Manifest: abi.ManifestVersion, ABI: abi.Version, Name: "chat", Version: "1",
		Task: abi.TaskChat, Params: abi.ParamsMasked, IntendedUse: "A sample.",
		Request: []abi.Field{{Name: abi.MessageText, Type: abi.FieldText, MaxBytes: 100}},
		Inputs:  []abi.Input{{Name: abi.InputTokens, Packing: abi.PackTokens, Length: 64, Bound: 10}},
		Outputs: []abi.Output{{Name: "logits", Length: 10, Bound: 100}},
		Chat:    &abi.Chat{End: []int{0, 9}, Texts: "texts"},
		Model: &abi.Model{
			Digest: abi.Digest{1}, Bytes: 40, Parts: []abi.Part{{Digest: abi.Digest{2}, Bytes: 60}},
			Tensors: []abi.Tensor{
				{Name: "texts", Type: abi.Int8, Shape: []int{20}},
				{Name: "head", Type: abi.Rows8, Offset: 20, Shape: []int{10, 4}},
			},
		},
	}
}

func TestLanguageManifestReadsBack(t *testing.T) {
	raw := canonical(t, chatManifest())
	m, err := abi.ParseManifest(raw)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(canonical(t, m), raw) || !m.IsLanguage() || sampleManifest(t).IsLanguage() {
		t.Errorf("read back as %+v", m)
	}
	want := []abi.Part{{Digest: abi.Digest{1}, Bytes: 40}, {Digest: abi.Digest{2}, Bytes: 60}}
	if !slices.Equal(m.Model.Blobs(), want) || m.Model.Size() != 100 {
		t.Errorf("the blobs %v have %d bytes", m.Model.Blobs(), m.Model.Size())
	}
}

// refusesChat is refuses for the manifest of a chat Brain.
func refusesChat(t *testing.T, tests map[string]func(m *abi.Manifest)) {
	t.Helper()
	for name, change := range tests {
		tests[name] = func(m *abi.Manifest) {
			*m = *chatManifest()
			change(m)
		}
	}
	refuses(t, tests)
}

func TestLanguageManifestRefusals(t *testing.T) {
	refusesChat(t, map[string]func(m *abi.Manifest){
		"chat missing":     func(m *abi.Manifest) { m.Chat = nil },
		"chat to embed":    func(m *abi.Manifest) { m.Task = abi.TaskEmbed },
		"params":           func(m *abi.Manifest) { m.Params = "ckks-13" },
		"request name":     func(m *abi.Manifest) { m.Request[0].Name = "prompt" },
		"request optional": func(m *abi.Manifest) { m.Request[0].Optional = true },
		"request number": func(m *abi.Manifest) {
			m.Request[0] = abi.Field{Name: abi.MessageText, Type: abi.FieldNumber}
		},
		"request role": func(m *abi.Manifest) {
			m.Request = append(m.Request, abi.Field{Name: abi.MessageRole, Type: abi.FieldNumber})
		},
		"inputs name": func(m *abi.Manifest) { m.Inputs[0].Name = abi.InputPositions },
		"inputs two": func(m *abi.Manifest) {
			m.Inputs = append(m.Inputs, abi.Input{Name: "v", Packing: abi.PackSlots, Length: 1, Bound: 1})
		},
		"inputs[0].length": func(m *abi.Manifest) { m.Inputs[0].Length = abi.ContextMax + 1 },
		"inputs[0].bound":  func(m *abi.Manifest) { m.Inputs[0].Bound = abi.VectorLengthMax + 1 },
		"outputs": func(m *abi.Manifest) {
			m.Outputs = append(m.Outputs, abi.Output{Name: "more", Length: 1, Bound: 1})
		},
		"outputs[0].length": func(m *abi.Manifest) { m.Outputs[0].Length = 9 },
		"model":             func(m *abi.Manifest) { m.Model = nil },
		"tolerance_bits":    func(m *abi.Manifest) { m.ToleranceBits = 10 },
		"answer":            func(m *abi.Manifest) { m.Answer.Numbers = []string{"n"} },
		"chat.end empty":    func(m *abi.Manifest) { m.Chat.End = nil },
		"chat.end long":     func(m *abi.Manifest) { m.Chat.End = make([]int, 17) },
		"chat.end negative": func(m *abi.Manifest) { m.Chat.End[0] = -1 },
		"chat.end large":    func(m *abi.Manifest) { m.Chat.End[1] = 10 },
		"chat.texts absent": func(m *abi.Manifest) { m.Chat.Texts = "none" },
		"chat.texts rows8":  func(m *abi.Manifest) { m.Chat.Texts = "head" },
	})
}

func TestLanguageManifestRefusesModels(t *testing.T) {
	refusesChat(t, map[string]func(m *abi.Manifest){
		"model.parts": func(m *abi.Manifest) {
			m.Model.Parts = slices.Repeat(m.Model.Parts, abi.ModelPartsMax)
		},
		"model.parts[0] digest": func(m *abi.Manifest) { m.Model.Parts[0].Digest = abi.Digest{} },
		"model.parts[0] empty":  func(m *abi.Manifest) { m.Model.Parts[0].Bytes = 0 },
		"model.parts[0] large":  func(m *abi.Manifest) { m.Model.Parts[0].Bytes = abi.ModelBytesMax + 1 },
		"model.tensors source":  func(m *abi.Manifest) { m.Model.Tensors[1].From = []string{"w"} },

		"model.tensors[1].offset scales": func(m *abi.Manifest) { m.Model.Parts[0].Bytes-- },
		"model.tensors[1].shape flat":    func(m *abi.Manifest) { m.Model.Tensors[1].Shape = []int{4} },
		"model.tensors[1].shape frac":    func(m *abi.Manifest) { m.Model.Tensors[1].Frac = 1 },
	})
}

func TestOtherBrainsHaveNoLanguageFields(t *testing.T) {
	refuses(t, map[string]func(m *abi.Manifest){
		"task chat":        func(m *abi.Manifest) { m.Task, m.Chat = abi.TaskChat, &abi.Chat{} },
		"task embed":       func(m *abi.Manifest) { m.Task = abi.TaskEmbed },
		"chat":             func(m *abi.Manifest) { m.Chat = &abi.Chat{} },
		"model.parts":      func(m *abi.Manifest) { m.Model.Parts = chatManifest().Model.Parts },
		"model.tensors[0]": func(m *abi.Manifest) { m.Model.Tensors[0].Type = abi.Rows8 },
	})
}

func TestTensorsWithASource(t *testing.T) {
	for _, c := range []struct {
		tensor abi.Tensor
		field  string // that the error names, if there is one
	}{
		{abi.Tensor{Type: abi.Rows8, From: names(16), Transpose: true, Centre: true}, ""},
		{abi.Tensor{Type: abi.Int32, From: names(1)}, ""},
		{abi.Tensor{Type: abi.Rows8, From: names(17)}, ".from"},
		{abi.Tensor{Type: abi.Rows8, Transpose: true}, ".from"},
		{abi.Tensor{Type: abi.Rows8, Centre: true}, ".from"},
		{abi.Tensor{Type: abi.Int8, From: names(1)}, ".type"},
	} {
		m := chatManifest()
		c.tensor.Name = "head"
		m.Model.Tensors[1] = c.tensor
		err := m.Check()
		if c.field == "" && err != nil ||
			c.field != "" && (!errors.Is(err, abi.ErrManifest) || !strings.Contains(err.Error(), c.field)) {
			t.Errorf("%+v: %v", c.tensor, err)
		}
	}
}
