package languagetest_test

import (
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/language/languagetest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

func load(t *testing.T, o languagetest.Options) *runtime.Module {
	t.Helper()
	r, err := runtime.New(t.Context(), runtime.Config{GasMax: 1 << 26})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close(t.Context()) })
	file, model := languagetest.Build(t, o)
	m, err := r.Load(t.Context(), file)
	if err != nil {
		t.Fatal(err)
	}
	if size := m.Manifest().Model.Size(); size != int64(len(model)) {
		t.Fatalf("the parts have %d bytes, and the model %d", size, len(model))
	}
	return m
}

func TestVariantsRecordTheirGraphs(t *testing.T) {
	slowtest.Heavy(t)
	for _, c := range []struct {
		options  languagetest.Options
		matrices int
		causal   bool
	}{
		{languagetest.Options{PartBytes: 10000, SharedMatrix: true, Wide: true, Reply: "Hi"}, 10, true},
		{languagetest.Options{Task: abi.TaskClassify}, 9, false},
		{languagetest.Options{Task: abi.TaskEmbed}, 8, false},
	} {
		g, err := load(t, c.options).RunGraph(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if len(g.Matrices) != c.matrices || g.Causal != c.causal {
			t.Errorf("%+v: %d matrices, causal %t", c.options, len(g.Matrices), g.Causal)
		}
	}
}

func TestEncodeFollowsTheMessageProtocol(t *testing.T) {
	const end, user = languagetest.End + 1, languagetest.User + 1
	m := load(t, languagetest.Options{})
	for text, want := range map[string][]float64{
		"":           {end, user, end, 0},
		"\x01\x02a":  {end, user, 4, 'a' + 1, end, 0},
		"aaaaaaaaaa": {end, user, 195, 195, 195, end, end, 0},
		"  inflate":  {end, user, 65, 65, 65, 65, 216, 216},
		"refuse":     nil,
		"burn":       nil,
	} {
		message := hostcall.Message{Role: abi.RoleUser, Text: text, First: true, Slots: 6}
		inputs, err := m.RunEncode(t.Context(), nil, message.Request())
		if (err != nil) != (want == nil) {
			t.Fatalf("%q: %v", text, err)
		}
		if got := inputs[abi.InputTokens][:len(want)]; !slices.Equal(got, want) {
			t.Errorf("%q gave %v, want %v", text, got, want)
		}
	}
}
