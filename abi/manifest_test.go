package abi_test

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

// sampleManifest returns a manifest in canonical form that uses nearly every kind of field.
func sampleManifest(t testing.TB) *abi.Manifest {
	t.Helper()
	m := &abi.Manifest{
		Manifest: abi.ManifestVersion, ABI: abi.Version, Name: "triage", Version: "1.2.3",
		Task: "classify", Params: "ckks-13",
		Request: []abi.Field{
			{Name: "exam", Type: abi.FieldEnum, Public: true, Values: []string{"a", "b"}},
			{Name: "note", Type: abi.FieldText, MaxBytes: 100, Optional: true},
			{
				Name: "features", Type: abi.FieldNumbers, KeysBy: "exam",
				Keys: map[string][]string{"a": {"x", "y z"}, "b": {"w"}},
			},
			{Name: "sex", Type: abi.FieldEnum, Values: []string{"f", "m"}},
		},
		Inputs: []abi.Input{
			{
				Name: "v", Packing: abi.PackSlots, Length: 2, Bound: 4,
				When: map[string]string{"exam": "a"},
			},
			{
				Name: "v", Packing: abi.PackSlots, Length: 1, Bound: 4,
				When: map[string]string{"exam": "b"},
			},
		},
		Outputs: []abi.Output{{Name: "logit", Length: 1, Bound: 16}},
		Model: &abi.Model{
			Digest: abi.SumDigest([]byte("weights")), Bytes: 16,
			Tensors: []abi.Tensor{{Name: "w", Type: abi.Int16, Offset: 4, Shape: []int{2, 3}, Frac: 12}},
		},
		Answer: abi.Answer{
			Labels: []string{"ill", "well"}, LabelsBy: "exam",
			LabelSets: map[string][]string{"a": {"ill", "well"}, "b": {"well"}},
		},
		ToleranceBits: 10, IntendedUse: "A sample.",
	}
	if err := m.Check(); err != nil {
		t.Fatal(err)
	}
	return m
}

// names returns n different names.
func names(n int) []string {
	out := make([]string, n)
	for i := range out {
		out[i] = strconv.Itoa(i)
	}
	return out
}

func canonical(t testing.TB, m *abi.Manifest) []byte {
	t.Helper()
	b, err := m.Canonical()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestManifestReadsBackWhatItWrites(t *testing.T) {
	raw := canonical(t, sampleManifest(t))
	m, err := abi.ParseManifest(raw)
	if err != nil {
		t.Fatal(err)
	}
	if again := canonical(t, m); !bytes.Equal(again, raw) {
		t.Errorf("read back as\n%s\nwritten as\n%s", again, raw)
	}
	if got := len(m.Combinations()); got != 2 {
		t.Errorf("%d combinations of public arguments, want 2", got)
	}
	args, err := abi.ParseArgs("exam=b")
	if err != nil {
		t.Fatal(err)
	}
	in := m.InputsFor(args)
	if len(in) != 1 || in[0].Length != 1 {
		t.Errorf("inputs for exam=b: %+v", in)
	}
	if labels := m.LabelsFor(args); !slices.Equal(labels, []string{"well"}) {
		t.Errorf("labels for exam=b: %q", labels)
	}
}

// refuses changes one thing in a good manifest and expects an error that names the field,
// which is the first word of the test's name.
func refuses(t *testing.T, tests map[string]func(m *abi.Manifest)) {
	t.Helper()
	for name, change := range tests {
		t.Run(name, func(t *testing.T) {
			m := sampleManifest(t)
			change(m)
			field, _, _ := strings.Cut(name, " ")
			_, err := abi.ParseManifest(canonical(t, m))
			if !errors.Is(err, abi.ErrManifest) || !strings.Contains(err.Error(), field+" ") {
				t.Errorf("error %v, want one that names %s", err, field)
			}
		})
	}
}

func TestManifestRefusals(t *testing.T) {
	long := strings.Repeat("x", 4097)
	refuses(t, map[string]func(m *abi.Manifest){
		"manifest":            func(m *abi.Manifest) { m.Manifest = 2 },
		"abi":                 func(m *abi.Manifest) { m.ABI = "cerberus/v2" },
		"name":                func(m *abi.Manifest) { m.Name = "a/b" },
		"version":             func(m *abi.Manifest) { m.Version = "" },
		"params":              func(m *abi.Manifest) { m.Params = " ckks-13" },
		"task":                func(m *abi.Manifest) { m.Task = "train" },
		"intended_use":        func(m *abi.Manifest) { m.IntendedUse = "" },
		"intended_use long":   func(m *abi.Manifest) { m.IntendedUse = long },
		"intended_use limits": func(m *abi.Manifest) { m.LimitsOfUse = long },
		"request":             func(m *abi.Manifest) { m.Request = nil },
		"request many": func(m *abi.Manifest) {
			m.Request = make([]abi.Field, abi.FieldsMax+1)
		},
		"request[1].name":      func(m *abi.Manifest) { m.Request[1].Name = "exam" },
		"request[1].name none": func(m *abi.Manifest) { m.Request[1].Name = "" },
		"request[1].public":    func(m *abi.Manifest) { m.Request[1].Public = true },
		"request[0].public":    func(m *abi.Manifest) { m.Request[0].Optional = true },
		"request[1].type": func(m *abi.Manifest) {
			m.Request[1] = abi.Field{Name: "n", Type: "x"}
		},
		"request[2].max_bytes":   func(m *abi.Manifest) { m.Request[2].MaxBytes = 1 },
		"request[1].values":      func(m *abi.Manifest) { m.Request[1].Values = []string{"a"} },
		"request[0].values none": func(m *abi.Manifest) { m.Request[0].Values = nil },
		"request[0].values many": func(m *abi.Manifest) {
			m.Request[0].Values = names(abi.EnumValuesMax + 1)
		},
		"request[0].values name":  func(m *abi.Manifest) { m.Request[0].Values[0] = "a,exam=b" },
		"request[1].keys":         func(m *abi.Manifest) { m.Request[1].KeysBy = "exam" },
		"request[2].keys":         func(m *abi.Manifest) { delete(m.Request[2].Keys, "b") },
		"request[2].keys private": func(m *abi.Manifest) { m.Request[2].KeysBy = "sex" },
		"inputs":                  func(m *abi.Manifest) { m.Inputs = m.Inputs[:1] },
		"inputs none":             func(m *abi.Manifest) { m.Inputs = nil },
		"inputs many": func(m *abi.Manifest) {
			m.Inputs = make([]abi.Input, abi.InputsMax+1)
		},
		"inputs[0].name":         func(m *abi.Manifest) { m.Inputs[0].Name = "" },
		"inputs[0].packing":      func(m *abi.Manifest) { m.Inputs[0].Packing = "bits" },
		"inputs[0].when":         func(m *abi.Manifest) { m.Inputs[0].When["note"] = "a" },
		"inputs[0].when private": func(m *abi.Manifest) { m.Inputs[0].When["sex"] = "f" },
		"inputs[0].when value":   func(m *abi.Manifest) { m.Inputs[0].When["exam"] = "c" },
		"outputs":                func(m *abi.Manifest) { m.Outputs = append(m.Outputs, m.Outputs[0]) },
		"outputs none":           func(m *abi.Manifest) { m.Outputs = nil },
		"outputs many": func(m *abi.Manifest) {
			m.Outputs = make([]abi.Output, abi.OutputsMax+1)
		},
		"outputs[0].name": func(m *abi.Manifest) { m.Outputs[0].Name = "" },
		"outputs[0].when": func(m *abi.Manifest) {
			m.Outputs[0].When = map[string]string{"exam": "c"}
		},
	})
}

func TestManifestRefusesModels(t *testing.T) {
	refuses(t, map[string]func(m *abi.Manifest){
		"model.digest":         func(m *abi.Manifest) { m.Model.Digest = abi.Digest{} },
		"model.digest bytes":   func(m *abi.Manifest) { m.Model.Bytes = 0 },
		"model.file":           func(m *abi.Manifest) { m.Model.File = "model.bin" },
		"model.bytes":          func(m *abi.Manifest) { m.Model.Bytes = abi.ModelBytesMax + 1 },
		"model.bytes negative": func(m *abi.Manifest) { m.Model.Bytes = -1 },
		"model.tensors":        func(m *abi.Manifest) { m.Model.Tensors = nil },
		"model.tensors many": func(m *abi.Manifest) {
			m.Model.Tensors = make([]abi.Tensor, abi.TensorsMax+1)
		},
		"model.tensors[0].name":            func(m *abi.Manifest) { m.Model.Tensors[0].Name = "" },
		"model.tensors[0].type":            func(m *abi.Manifest) { m.Model.Tensors[0].Type = "f64" },
		"model.tensors[0].offset":          func(m *abi.Manifest) { m.Model.Tensors[0].Offset = 5 },
		"model.tensors[0].offset negative": func(m *abi.Manifest) { m.Model.Tensors[0].Offset = -1 },
		"model.tensors[0].offset that wraps": func(m *abi.Manifest) {
			m.Model.Tensors[0].Offset = math.MaxInt64
		},
		"model.tensors[1].offset": func(m *abi.Manifest) {
			twin := m.Model.Tensors[0]
			twin.Name = "twin"
			m.Model.Tensors = append(m.Model.Tensors[:1], twin)
		},
		"model.tensors[1].name": func(m *abi.Manifest) {
			twin := m.Model.Tensors[0]
			twin.Offset, twin.Shape = 0, []int{1}
			m.Model.Tensors = append(m.Model.Tensors[:1], twin)
		},
		"model.tensors[0].shape": func(m *abi.Manifest) {
			m.Model.Tensors[0].Shape = []int{1 << 20, 1 << 20, 1 << 20, 1 << 20}
		},
		"model.tensors[0].shape none": func(m *abi.Manifest) { m.Model.Tensors[0].Shape = nil },
		"model.tensors[0].shape long": func(m *abi.Manifest) {
			m.Model.Tensors[0].Shape = []int{1, 1, 1, 1, 1}
		},
		"model.tensors[0].shape empty": func(m *abi.Manifest) { m.Model.Tensors[0].Shape = []int{0} },
		"answer.labels":                func(m *abi.Manifest) { m.Answer.Labels = []string{"x", "x"} },
		"answer.labels many": func(m *abi.Manifest) {
			m.Answer.Labels = names(abi.LabelsMax + 1)
		},
		"answer.label_sets": func(m *abi.Manifest) {
			m.Answer.LabelSets["b"] = []string{"dead"}
		},
		"answer.labels missing":     func(m *abi.Manifest) { m.Answer = abi.Answer{} },
		"answer.labels hidden":      func(m *abi.Manifest) { m.Answer.Labels = []string{"a\u202eb"} },
		"answer.numbers":            func(m *abi.Manifest) { m.Task, m.Answer = abi.TaskRegress, abi.Answer{} },
		"answer.numbers label":      func(m *abi.Manifest) { m.Answer.Numbers = []string{"label"} },
		"answer.max_bytes":          func(m *abi.Manifest) { m.Task, m.Answer = abi.TaskText, abi.Answer{} },
		"answer.max_bytes both":     func(m *abi.Manifest) { m.Answer.MaxBytes = 1 },
		"answer.label_sets alone":   func(m *abi.Manifest) { m.Answer.LabelsBy = "" },
		"answer.label_sets private": func(m *abi.Manifest) { m.Answer.LabelsBy = "sex" },
	})
}

// TestManifestNumbersHaveBounds: a number may have either bound, and nothing beyond it.
func TestManifestNumbersHaveBounds(t *testing.T) {
	tests := map[string]struct {
		number    func(m *abi.Manifest) *int
		low, high int
	}{
		"tolerance_bits":    {func(m *abi.Manifest) *int { return &m.ToleranceBits }, 0, 50},
		"loss_bits":         {func(m *abi.Manifest) *int { return &m.LossBits }, 0, 16},
		"rotation_keys_max": {func(m *abi.Manifest) *int { return &m.RotationKeysMax }, 0, 1 << 15},
		"request[1].max_bytes": {
			func(m *abi.Manifest) *int { return &m.Request[1].MaxBytes }, 1, 1 << 20,
		},
		"inputs[0].length":      {func(m *abi.Manifest) *int { return &m.Inputs[0].Length }, 1, 1 << 20},
		"inputs[0].bound":       {func(m *abi.Manifest) *int { return &m.Inputs[0].Bound }, 1, 1 << 30},
		"inputs[0].scale_bits":  {func(m *abi.Manifest) *int { return &m.Inputs[0].ScaleBits }, 0, 50},
		"outputs[0].length":     {func(m *abi.Manifest) *int { return &m.Outputs[0].Length }, 1, 1 << 20},
		"outputs[0].bound":      {func(m *abi.Manifest) *int { return &m.Outputs[0].Bound }, 1, 1 << 30},
		"model.tensors[0].frac": {func(m *abi.Manifest) *int { return &m.Model.Tensors[0].Frac }, 0, 60},
	}
	for field, c := range tests {
		for v, ok := range map[int]bool{c.low - 1: false, c.low: true, c.high: true, c.high + 1: false} {
			m := sampleManifest(t)
			*c.number(m) = v
			if err := m.Check(); ok == (err != nil && strings.Contains(err.Error(), field+" is ")) {
				t.Errorf("%s %d: %v", field, v, err)
			}
		}
	}
}

// TestManifestAllowsALoss: examples for every input and loss_bits come together.
func TestManifestAllowsALoss(t *testing.T) {
	tests := map[string]func(m *abi.Manifest){
		"":                      func(*abi.Manifest) {},
		"inputs[0].calibration": func(m *abi.Manifest) { m.LossBits = 0 },
		"inputs[1].calibration": func(m *abi.Manifest) { m.Inputs[1].Calibration = "" },
		"inputs[1].calibration more": func(m *abi.Manifest) {
			m.Model.Tensors[2].Shape = []int{4, 1} // as many numbers, more examples
		},
		"inputs[0].calibration other": func(m *abi.Manifest) { m.Inputs[0].Calibration = "w" },
		"inputs[0].calibration flat":  func(m *abi.Manifest) { m.Model.Tensors[1].Shape = []int{6} },
		"inputs[0].calibration many": func(m *abi.Manifest) {
			m.Model.Bytes, m.Model.Tensors[1].Offset = 200, 26
			m.Model.Tensors[1].Shape = []int{65, 2}
		},
	}
	for name, change := range tests {
		field, _, _ := strings.Cut(name, " ")
		m := sampleManifest(t)
		m.LossBits, m.RotationKeysMax = 8, 10
		m.Model.Bytes = 26
		m.Model.Tensors = append(m.Model.Tensors,
			abi.Tensor{Name: "a", Type: abi.Int8, Offset: 16, Shape: []int{3, 2}},
			abi.Tensor{Name: "b", Type: abi.Int8, Offset: 22, Shape: []int{3, 1}})
		m.Inputs[0].Calibration, m.Inputs[1].Calibration = "a", "b"
		change(m)
		_, err := abi.ParseManifest(canonical(t, m))
		if field == "" && err != nil {
			t.Errorf("a good one: %v", err)
		}
		if field != "" && (!errors.Is(err, abi.ErrManifest) || !strings.Contains(err.Error(), field)) {
			t.Errorf("error %v, want one that names %s", err, field)
		}
	}
}

func TestPublicCombinationsAreBounded(t *testing.T) {
	m := sampleManifest(t)
	for _, name := range []string{"p", "q", "r"} {
		m.Request = append(m.Request, abi.Field{
			Name: name, Type: abi.FieldEnum, Public: true, Values: []string{"1", "2", "3", "4"},
		})
	}
	if err := m.Check(); !errors.Is(err, abi.ErrManifest) {
		t.Errorf("128 combinations: %v", err)
	}
}

// TestModuleManifestIsCanonical refuses other spellings of the same manifest: two digests
// for one meaning would be two modules.
func TestModuleManifestIsCanonical(t *testing.T) {
	raw := canonical(t, sampleManifest(t))
	var indented bytes.Buffer
	if err := json.Indent(&indented, raw, "", " "); err != nil {
		t.Fatal(err)
	}
	name := `{"manifest":1,`
	tests := map[string][]byte{
		"white space":     indented.Bytes(),
		"trailing byte":   append(slices.Clone(raw), ' '),
		"repeated member": []byte(strings.Replace(string(raw), name, name+`"manifest":1,`, 1)),
		"unknown member":  []byte(strings.Replace(string(raw), name, name+`"extra":1,`, 1)),
		"letter case":     []byte(strings.Replace(string(raw), `"name"`, `"Name"`, 1)),
		"truncated":       raw[:len(raw)-1],
		"too long":        append(slices.Clone(raw), make([]byte, abi.ManifestBytesMax)...),
		"empty":           nil,
	}
	for name, bad := range tests {
		t.Run(name, func(t *testing.T) {
			if _, err := abi.ParseManifest(bad); !errors.Is(err, abi.ErrManifest) {
				t.Errorf("error %v, want ErrManifest", err)
			}
		})
	}
}

// TestManifestSourceIsStrict: an author may lay the file out as he likes, and no more.
func TestManifestSourceIsStrict(t *testing.T) {
	raw := string(canonical(t, sampleManifest(t)))
	tests := map[string]struct {
		text string
		ok   bool
	}{
		"white space":    {" " + raw + "\n", true},
		"a second one":   {raw + raw, false},
		"unknown member": {`{"extra":1,` + raw[1:], false},
		"bad digest":     {strings.Replace(raw, `"sha256:`, `"sha512:`, 1), false},
		"negative size":  {strings.Replace(raw, `"bytes":16`, `"bytes":-1`, 1), false},
		"tensor beyond the largest model": {
			strings.NewReplacer(`"bytes":16`, `"bytes":0`, `"offset":4`, `"offset":268435450`).Replace(raw),
			false,
		},
		"too long": {raw + strings.Repeat(" ", abi.ManifestBytesMax), false},
	}
	for name, c := range tests {
		if _, err := abi.ParseManifestSource([]byte(c.text)); (err == nil) != c.ok {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// pad returns the module with a custom section of n zeros.
func pad(module []byte, n int) []byte {
	size := binary.AppendUvarint([]byte{0}, uint64(n))
	return slices.Concat(module, size, make([]byte, n))
}

// wide returns b with the number that it begins with in six bytes, one more than a module may
// have.
func wide(b []byte) []byte {
	v, n := binary.Uvarint(b)
	number := binary.AppendUvarint(nil, v|1<<35)
	number[5] = 0
	return slices.Concat(number, b[n:])
}

// TestManifestSourceErrorsHaveLines: json says "cannot unmarshal" and a number of bytes.
func TestManifestSourceErrorsHaveLines(t *testing.T) {
	for text, want := range map[string]string{
		"{\n\"manifest\": 1,\n}": "line 3: ",
		"{\n\"outputs\": [\n{\"bound\": 1.5}]}": "line 3: outputs.bound must be an integer, got " +
			"number 1.5",
		"{\"answer\":\n[1]}":               "line 2: answer must be an object, got array",
		"{\"inputs\": [{\"packing\": 1}]}": "line 1: inputs.packing must be a string, got number",
	} {
		if _, err := abi.ParseManifestSource([]byte(text)); !errors.Is(err, abi.ErrManifest) ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestAttachManifest(t *testing.T) {
	empty := []byte("\x00asm\x01\x00\x00\x00")
	m := sampleManifest(t)
	module, err := abi.AttachManifest(empty, m)
	if err != nil {
		t.Fatal(err)
	}
	got, err := abi.ModuleManifest(module)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(canonical(t, got), canonical(t, m)) {
		t.Error("another manifest came back")
	}
	if _, err := abi.AttachManifest(module, m); !errors.Is(err, abi.ErrModule) {
		t.Errorf("a second manifest: %v", err)
	}
	large := pad(empty, abi.ModuleBytesMax-100)
	if _, err := abi.AttachManifest(large, m); !errors.Is(err, abi.ErrModule) {
		t.Errorf("a module that its manifest makes too large: %v", err)
	}
	section := module[len(empty)+1:]
	_, n := binary.Uvarint(section)
	wideName := wide(section[n:])
	bad := map[string][]byte{
		"no header":         append([]byte("\x00asm\x02"), module[5:]...),
		"no manifest":       empty,
		"two manifests":     append(slices.Clone(module), module[len(empty):]...),
		"cut":               module[:len(module)-1],
		"large":             pad(module, abi.ModuleBytesMax),
		"long section":      append(slices.Clone(empty), 1, 0xff, 0xff, 0xff, 0xff, 0x0f),
		"endless size":      append(slices.Clone(empty), bytes.Repeat([]byte{0x80}, 12)...),
		"size of six bytes": slices.Concat(empty, []byte{0}, wide(section)),
		"long custom name":  append(slices.Clone(empty), 0, 1, 0x7f),
		"custom name's size of six bytes": slices.Concat(empty,
			binary.AppendUvarint([]byte{0}, uint64(len(wideName))), wideName),
		"custom section without a name": append(slices.Clone(module), 0, 0),
	}
	for name, file := range bad {
		if _, err := abi.ModuleManifest(file); !errors.Is(err, abi.ErrModule) {
			t.Errorf("%s: %v, want ErrModule", name, err)
		}
	}
}

func TestArgs(t *testing.T) {
	for text, want := range map[string]int{"": 0, "a=1": 1, "a=1,b=2": 2} {
		args, err := abi.ParseArgs(text)
		if err != nil || len(args) != want || args.String() != text {
			t.Errorf("%q: %q, %v", text, args, err)
		}
	}
	for _, text := range []string{
		"a", "=1", "a=", "a=1,a=2", "a=b=c", "a=1,", "a= x", "a=x ", "ä=1",
		"a=" + strings.Repeat("x", abi.NameBytesMax+1),
	} {
		if args, err := abi.ParseArgs(text); !errors.Is(err, abi.ErrRequest) {
			t.Errorf("%q: %q, %v", text, args, err)
		}
	}
	unsorted, err := abi.NewArgs([]abi.Arg{{Name: "b", Value: "2"}, {Name: "a", Value: "1"}})
	if err != nil || unsorted.String() != "a=1,b=2" {
		t.Errorf("sorted to %q, %v", unsorted, err)
	}
}

func TestLabelledDigestSeparatesParts(t *testing.T) {
	preimages := map[string]abi.Digest{
		"ab|c":  abi.LabelledDigest("l", []byte("ab"), []byte("c")),
		"a|bc":  abi.LabelledDigest("l", []byte("a"), []byte("bc")),
		"abc":   abi.LabelledDigest("l", []byte("abc")),
		"abc|":  abi.LabelledDigest("l", []byte("abc"), nil),
		"la|bc": abi.LabelledDigest("la", []byte("bc")),
	}
	seen := make(map[abi.Digest]string)
	for _, name := range slices.Sorted(maps.Keys(preimages)) {
		d := preimages[name]
		if other, ok := seen[d]; ok {
			t.Errorf("%s and %s have one digest", name, other)
		}
		seen[d] = name
	}
}

func TestTextFormsAreStrict(t *testing.T) {
	d := abi.SumDigest([]byte("x"))
	if back, err := abi.ParseDigest(d.String()); err != nil || !back.Equal(d) {
		t.Errorf("digest read back as %s, %v", back, err)
	}
	for _, bad := range []string{
		"", "sha256:", d.String()[7:], d.String() + "0", strings.ToUpper(d.String()),
		"sha256:" + strings.Repeat("g", 64), "sha256:" + strings.Repeat("A", 64),
	} {
		if _, err := abi.ParseDigest(bad); !errors.Is(err, abi.ErrDigest) {
			t.Errorf("%q: %v", bad, err)
		}
	}
	for _, bad := range []string{"", "0x", strings.Repeat("0", 40), "0x" + strings.Repeat("0", 41)} {
		if _, err := abi.ParseAddress(bad); !errors.Is(err, abi.ErrID) {
			t.Errorf("%q: %v", bad, err)
		}
	}
	for _, digits := range []int{62, 63, 65, 66} {
		if _, err := abi.ParseTaskID(strings.Repeat("0", digits)); !errors.Is(err, abi.ErrID) {
			t.Errorf("task id of %d digits: %v", digits, err)
		}
	}
	for _, n := range []int{0, 31, 33} {
		if _, err := abi.DigestFromBytes(make([]byte, n)); !errors.Is(err, abi.ErrDigest) {
			t.Errorf("digest of %d bytes: %v", n, err)
		}
	}
}

func FuzzParseManifest(f *testing.F) {
	f.Add(canonical(f, sampleManifest(f)))
	f.Add([]byte(`{"manifest":1}`))
	f.Fuzz(func(t *testing.T, raw []byte) {
		m, err := abi.ParseManifest(raw)
		if err != nil {
			return
		}
		if again := canonical(t, m); !bytes.Equal(again, raw) {
			t.Errorf("accepted %q, writes %q", raw, again)
		}
		if n := len(m.Combinations()); n < 1 || n > abi.PublicCombinationsMax {
			t.Errorf("%d combinations", n)
		}
	})
}

func FuzzModuleManifest(f *testing.F) {
	module, err := abi.AttachManifest([]byte("\x00asm\x01\x00\x00\x00"), sampleManifest(f))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(module)
	f.Fuzz(func(t *testing.T, file []byte) {
		m, err := abi.ModuleManifest(file)
		if err != nil {
			return
		}
		if !bytes.Contains(file, canonical(t, m)) {
			t.Error("the manifest is not in the file")
		}
	})
}

// TestReleasedFieldsNeedNoLevel: every cluster takes what the first release could say.
func TestReleasedFieldsNeedNoLevel(t *testing.T) {
	if level := sampleManifest(t).Level(); level != 0 {
		t.Errorf("level %d", level)
	}
}
