package client

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/compileonce"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/plugins"
)

// importedText returns the module of an imported model that counts character n-grams of long texts,
// the kind whose gas depends most on the request.
func importedText(t *testing.T) []byte {
	t.Helper()
	r, err := recipe.Parse("cerberus recipe 1\nencode\nvector x 4\ntokens text lower \"^ \" 1 1\n" +
		"terms x 0 20 text \"a\" \"the\" \"größe\" \"é\"\ninfer\nx input x\ny output x\ndecode\n")
	if err != nil {
		t.Fatal(err)
	}
	code, _, err := pack.Guest(abi.Digest{})
	if err == nil {
		code, err = pack.Put(code, r)
	}
	if err != nil {
		t.Fatal(err)
	}
	m := hosttest.SquareManifest("imported")
	m.Request[0].MaxBytes = 1 << 14
	module, err := abi.AttachManifest(code, m)
	if err != nil {
		t.Fatal(err)
	}
	return module
}

// costlyRequests returns requests of the greatest length that are unlike those of the calibration.
func costlyRequests(t *testing.T, b *Brain, args abi.Args) (list [][]byte) {
	t.Helper()
	for _, word := range []string{"a ", "A", "not good ", "!?", "Ä ", "É", "\u6700", "𐐀", "255 "} {
		doc, err := longRequest(b.manifest, b.texts, args, func(n int) string {
			return strings.Repeat(word, n/len(word))
		})
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, doc)
	}
	var fields map[string]any
	if err := json.Unmarshal(list[0], &fields); err != nil {
		t.Fatal(err)
	}
	for name, field := range fields {
		if numbers, ok := field.(map[string]any); ok {
			for key := range numbers {
				numbers[key] = 1.2345678901234567e300
			}
		}
		if b.texts.Image(name) != nil {
			fields[name] = "P2 28 28 255 " + strings.Repeat("0 255 17 ", 261) + "9"
		}
	}
	doc, err := json.Marshal(fields)
	if err != nil {
		t.Fatal(err)
	}
	return append(list, doc)
}

// TestHonestBrainsHaveGasToSpare checks that, on costly requests, shipped and imported Brains use
// at most half of the gas that a request adds to a shared budget, so that no table is refused.
func TestHonestBrainsHaveGasToSpare(t *testing.T) {
	slowtest.Heavy(t)
	if testing.Short() {
		t.Skip("compiles the shipped modules")
	}
	brains, err := plugins.Shipped()
	if err != nil {
		t.Fatal(err)
	}
	sandbox, err := runtime.New(t.Context(), runtime.Config{
		RunTimeout: time.Hour, Compiler: compileonce.Command(),
	})
	if err != nil {
		t.Fatal(err)
	}
	c, err := New(Config{Sandbox: sandbox})
	if err != nil {
		t.Fatal(err)
	}
	for _, brain := range append(brains, plugins.Brain{Name: "imported", Module: importedText(t)}) {
		t.Run(brain.Name, func(t *testing.T) {
			b := &Brain{client: c}
			if b.sandbox, err = sandbox.Load(t.Context(), brain.Module); err != nil {
				t.Fatal(err)
			}
			b.manifest = b.sandbox.Manifest()
			b.texts, b.textsErr = about.Read(brain.Module)
			checkSpareGas(t, b, nil)
		})
	}
	if err := sandbox.Close(t.Context()); err != nil {
		t.Error(err)
	}
}

// checkSpareGas checks encode and decode for every value of the public fields that chosen lacks.
func checkSpareGas(t *testing.T, b *Brain, chosen []abi.Arg) {
	t.Helper()
	if public := b.manifest.PublicFields(); len(chosen) < len(public) {
		f := public[len(chosen)]
		for _, v := range f.Values {
			checkSpareGas(t, b, append(chosen, abi.Arg{Name: f.Name, Value: v}))
		}
		return
	}
	args, err := abi.NewArgs(chosen)
	if err != nil {
		t.Fatal(err)
	}
	p := new(pace)
	if err := b.calibrate(t.Context(), args, p); err != nil {
		t.Fatal(err)
	}
	// The module may reject a request; only its gas matters.
	check := func(limit budget, what string, run func(*runtime.Module) error) {
		s := &share{brain: b, module: b.sandbox, ordinary: allowance{most: limit.Gas}, left: limit.Gas}
		err := s.run(run)
		if used := limit.Gas - s.left; used > limit.GasAgain/2 {
			t.Errorf("%s %.40q: %d of %d units (%v)", args, what, used, limit.GasAgain, err)
		}
	}
	for _, doc := range costlyRequests(t, b, args) {
		req, err := hostcall.ParseRequest(b.manifest, doc)
		if err != nil {
			t.Fatal(err)
		}
		check(p.Encode, string(doc), func(m *runtime.Module) error {
			_, err := m.RunEncode(t.Context(), args, req)
			return err
		})
	}
	results := make(map[string][]float64)
	for _, o := range b.manifest.OutputsFor(args) {
		for i := range o.Length {
			results[o.Name] = append(results[o.Name], 1/float64(i+3))
		}
	}
	check(p.Decode, "decode", func(m *runtime.Module) error {
		_, err := m.RunDecode(t.Context(), args, results)
		return err
	})
}

// TestOnlyKnownGuestsShareAnInstance also runs a table of long texts in one instance, whose garbage
// collections must fit the budget.
func TestOnlyKnownGuestsShareAnInstance(t *testing.T) {
	slowtest.Heavy(t)
	if testing.Short() {
		t.Skip("compiles the guest")
	}
	ctx := t.Context()
	c, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	module := importedText(t)
	b := &Brain{client: c, mu: ctxmutex.New(), tables: make(map[string]*pace)}
	if b.sandbox, err = c.sandbox.Load(ctx, module); err != nil {
		t.Fatal(err)
	}
	b.manifest = b.sandbox.Manifest()
	d := new(derived)
	if d.pace, err = b.paceOf(ctx, nil); err != nil {
		t.Fatal(err)
	}
	b.recipe = lazyRecipe(
		bytes.Replace(module, []byte("is missing: the"), []byte("is missing; the"), 1))
	if p, err := b.budgetsFor(ctx, d, nil, 100); err != nil || p.Shared {
		t.Fatalf("a guest with other data shares an instance; %v", err)
	}
	b.recipe = lazyRecipe(module)
	p, err := b.budgetsFor(ctx, d, nil, 100)
	if err != nil || !p.Shared {
		t.Fatalf("a known guest does not share an instance; %v", err)
	}
	requests, want := costlyRequests(t, b, nil), make(map[int][]float64)
	limits := *p
	limits.Encode.Again = 0 // the test need not wait
	b.paced(ctx, &limits, series{phase: abi.PhaseEncode, count: 100, local: true}, func(s *share) {
		for i := range 100 {
			req, _, err := b.parse(requests[i%len(requests)])
			enc := new(encoded)
			if err = cmp.Or(err, b.encodeOne(ctx, s, req, enc), enc.refused); err != nil {
				t.Fatalf("row %d: %v", i, err)
			}
			if i < len(requests) {
				alone, _ := b.sandbox.RunEncode(ctx, nil, req)
				want[i] = alone["x"]
			}
			if !slices.Equal(enc.inputs["x"], want[i%len(requests)]) {
				t.Fatalf("row %d has the vector %v, but alone %v", i, enc.inputs["x"], want[i%len(requests)])
			}
		}
	})
}
