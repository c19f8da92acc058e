package pack_test

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

const everyManifest = `{
  "manifest": 1, "abi": "cerberus/v1", "name": "every", "version": "1", "task": "classify",
  "params": "ckks-13",
  "request": [
    {"name": "f", "type": "numbers", "keys": {"": ["e", "d", "c", "b", "a", "unused"]}},
    {"name": "n", "type": "number", "optional": true},
    {"name": "colour", "type": "enum", "values": ["red", "green", "blue"], "optional": true},
    {"name": "town", "type": "text", "max_bytes": 20, "optional": true},
    {"name": "plan", "type": "text", "max_bytes": 20, "optional": true},
    {"name": "kind", "type": "text", "max_bytes": 20, "optional": true},
    {"name": "t1", "type": "text", "max_bytes": 200, "optional": true},
    {"name": "t2", "type": "text", "max_bytes": 200, "optional": true},
    {"name": "t3", "type": "text", "max_bytes": 200, "optional": true},
    {"name": "image", "type": "text", "max_bytes": 200, "optional": true}
  ],
  "inputs": [
    {"name": "x", "packing": "coeffs", "length": 64, "bound": 1},
    {"name": "s", "packing": "coeffs", "length": 2, "bound": 1},
    {"name": "t", "packing": "coeffs", "length": 1, "bound": 1}
  ],
  "outputs": [{"name": "y", "length": 3, "bound": 4}, {"name": "t", "length": 1, "bound": 1}],
  "answer": {"labels": ["p", "q", "r"]}, "tolerance_bits": 8, "intended_use": "Tests."
}`

// everyEncode has each kind of line but those for forests. Only f.a and f.e are required.
const everyEncode = `vector x 64
vector s 2
vector t 1
number x 0 4 f a 0.3
number x 1 3 f b
clamp f b -2 5
default f b "1.5"
missing x 2 f b
number x 3 1000 f c
optional f c
number x 4 -1 n ""
clamp n "" -0.5 0.25
missing x 5 n ""
steps x 6 f c >= -1 0.1 2
steps x 9 f b > 0.1 1.5
one x 11 colour blue red
missing x 13 colour ""
other town "?" York Bath
default town "" York
one x 14 town "?" York
known plan small large
optional plan ""
only x 16 kind u v
optional kind ""
optional f d
read rd f d
read rb f b
lookup away town 0.25 "?" 0.125 Bath NaN
table stages 0 0.25 0.5
let stage rd missing 2 0.5 rd < if stages
let curve rb 1.9 + log away *
optional "" curve
number x 18 0 "" stage
number x 19 2 "" curve
missing x 20 "" curve
optional t1 ""
optional t2 ""
default t3 "" "ab ab"
tokens t1 lower a-z 1 0
skip t1 the
terms x 21 3 t1 film "good film" the
terms x 24 3 t1 good
each x 21 3 log
norm x 21 4 l2
words t2 lower-full 2
terms x 25 2 t2 film größe
each x 25 1 once
characters t3 exact
terms x 27 4 t3 ab " " f
norm x 27 3 max
optional image ""
picture x 30 image 2 1
squares x 32 2 x 0
times x 30 2 0.5 -1
question high f d > 0.1 missing
question same f b = 1.5
is warm colour red green
tree x 34 high same . . warm . .
feature number f d
feature category town Bath York
feature element x 0 4
WALK
number s 0 2 f a
number s 1 2 f e
sphere s t 1 0.25 3.7 0 0.5
`

// forestEncode has the lines that only later guests know.
var forestEncode = []string{
	"key x 50 f c 32 32\nkey x 51 f b 64 64\nkey x 53 f d 32 12 100 4 signed\n",
	"cuts x 54 f d 32 -1 0 0.5\ncuts x 55 \"\" curve 64 0.01 0.1\n",
}

// everyDecode has each kind of line, in sections that give different answers.
var everyDecode = []string{
	"scores y 2\nover t 1 0.01\nplus 0 0.5 -1\ntimes 1 -2 3\napply 0 tanh\nform softmax\n" +
		"ties 0.05\nnumbers a b c\nlabels p q r\nconfidence",
	"scores y 1\nform sigmoids\naverage 3\nnumbers a b c\nplus -0.3 -0.3 -0.3\nvotes 3\nlabels p q r",
}

// everyRecipe returns a recipe with all lines that a guest knows.
func everyRecipe(guest abi.Digest, decode string) *recipe.Recipe {
	walk := &recipe.Walk{To: recipe.Place{Vector: "x", Slot: 40}}
	for feature := range 3 {
		walk.AddBranch(feature, []float32{0.2}, feature == 0)
		walk.AddLeaf()
	}
	walk.AddLeaf()

	encode := strings.Replace(everyEncode, "WALK", string(recipe.AppendLine(nil, walk)), 1)
	parse := func(encode string) *recipe.Recipe {
		return must(recipe.Parse("cerberus recipe 1\nencode\n" + encode + "infer\ndecode\n" + decode))
	}
	for _, lines := range forestEncode {
		if pack.CheckLines(guest, parse(encode+lines)) == nil {
			encode += lines
		}
	}
	return parse(encode)
}

func everyModule(guest abi.Digest, r *recipe.Recipe) []byte {
	m := new(abi.Manifest)
	err := json.Unmarshal([]byte(everyManifest), m)
	code, _, _ := pack.Guest(guest)
	return must(abi.AttachManifest(must(pack.Put(code, r)), must(m, err)))
}

func randomRequest(rng *rand.Rand) []byte {
	pick := func(texts ...string) string { return texts[rng.IntN(len(texts))] }
	number := func() float64 {
		odd := []float64{0, math.Copysign(0, -1), 5e-324, 1e-310, 0.1, 1.5, -2, 1e300, -math.MaxFloat64}
		if rng.IntN(8) == 0 {
			return odd[rng.IntN(len(odd))]
		}
		return rng.NormFloat64()
	}
	text := func() (s string) {
		for range rng.IntN(8) {
			s += pick("film ", "Good ", "the ", "GRÖSSE größe,", "ab", "  ")
		}
		return s
	}

	numbers := make(map[string]float64)
	for _, key := range []string{"a", "b", "c", "d", "e"} {
		if rng.IntN(map[bool]int{true: 20, false: 3}[key == "a" || key == "e"]) > 0 {
			numbers[key] = number()
		}
	}

	doc := map[string]any{
		"n": number(), "colour": pick("red", "green", "blue"), "town": pick("York", "Bath", "Hull", ""),
		"plan": pick("small", "large", "small", "large", "small", "large", "huge"),
		"kind": pick("u", "v", "u", "v", "u", "v", "w"), "t1": text(), "t2": text(), "t3": text(),
		"image": pick("P2 2 1 7 3 7", "P2 2 1 9 0 4", "P2 2 1 255 17 1", "P2 2 1 4 4 1", "P2 2 1 7 3"),
	}
	for _, name := range []string{"n", "colour", "town", "plan", "kind", "t1", "t2", "t3", "image"} {
		if rng.IntN(3) == 0 {
			delete(doc, name)
		}
	}
	doc["f"] = numbers
	return must(json.Marshal(doc))
}

// bitsOf shows every bit of a result, or the reason of its error.
func bitsOf(result any, err error) string {
	if err != nil {
		_, reason, _ := strings.Cut(err.Error(), ": ")
		return "error: " + reason
	}
	return fmt.Sprintf("%x", result)
}

func newSandbox(t *testing.T) *runtime.Runtime {
	t.Helper()
	slowtest.Heavy(t)
	sandbox := must(runtime.New(t.Context(), runtime.Config{}))
	t.Cleanup(func() { _ = sandbox.Close(t.Context()) })
	return sandbox
}

func TestTheSampleHasEveryKindOfLine(t *testing.T) {
	r := everyRecipe(abi.Digest{}, strings.Join(everyDecode, "\n"))
	for section, lines := range map[string][]recipe.Line{
		"encode\nunknown": r.Encode, "encode\ninfer\ndecode\nunknown": r.Decode,
	} {
		_, err := recipe.Parse("cerberus recipe 1\n" + section)
		_, kinds, _ := strings.Cut(err.Error(), "is none of ")
		for kind := range strings.SplitSeq(kinds, ", ") {
			has := func(l recipe.Line) bool { return recipe.Keywords(l)[0] == kind }
			if !slices.ContainsFunc(lines, has) {
				t.Errorf("there is no line %q", kind)
			}
		}
	}
}

// TestReplacedGuestsEqualTheNewest runs the newest guest in one instance, so that it also shows
// that no row affects the next.
func TestReplacedGuestsEqualTheNewest(t *testing.T) {
	sandbox, all := newSandbox(t), pack.Guests()
	for _, guest := range slowtest.Or(all[len(all)-2:len(all)-1], all[2:len(all)-1]) {
		for _, decode := range slowtest.Or(everyDecode[:1], everyDecode) {
			module := everyModule(guest, everyRecipe(guest, decode))
			old := must(sandbox.Load(t.Context(), module))
			newest := must(sandbox.Load(t.Context(), must(pack.Take(module).Fastest(module))))
			if old.Digest() == newest.Digest() {
				t.Fatalf("guest %s is not replaced", guest.Short())
			}

			old.Series(t.Context(), func(old *runtime.Module) {
				newest.Series(t.Context(), func(newest *runtime.Module) { compareGuests(t, old, newest) })
			})
		}
	}
}

func compareGuests(t *testing.T, old, newest *runtime.Module) {
	t.Helper()
	ctx, rng := t.Context(), rand.New(rand.NewPCG(1, 2))
	rows, answered, reasons := slowtest.Or(500, 10_000), 0, make(map[string]bool)
	for range rows {
		doc := randomRequest(rng)
		req := must(hostcall.ParseRequest(old.Manifest(), doc))
		want := bitsOf(old.RunEncode(ctx, nil, req))
		if got := bitsOf(newest.RunEncode(ctx, nil, req)); got != want {
			t.Fatalf("%s is encoded as\n%s, want\n%s", doc, got, want)
		}
		if strings.HasPrefix(want, "error: ") {
			reasons[want] = true
		} else {
			answered++
		}

		y := []float64{rng.NormFloat64(), rng.NormFloat64(), rng.NormFloat64()}
		scores := map[string][]float64{"y": y, "t": {rng.Float64() - 0.05}}
		want = bitsOf(old.RunDecode(ctx, nil, scores))
		if got := bitsOf(newest.RunDecode(ctx, nil, scores)); got != want || want[0] == 'e' {
			t.Fatalf("%v is decoded as %s, want %s", scores, got, want)
		}
	}

	if answered < rows/4 || len(reasons) < 7 {
		t.Errorf("only %d rows were encoded, and the others refused for %v", answered, reasons)
	}
}

func TestMissingNumbersCostAsMuchGas(t *testing.T) {
	const lines = 50
	kinds := map[string]string{
		"a": "number x %d 4 f a", "b": "number x %d 4 f b", "c": "key x %d f c 32 12 100 4",
		"d": "cuts x %d f d 32 -1 0 0.5 2 3", "e": "steps x %d f e > 2 3 4 5",
	}
	text := "cerberus recipe 1\nencode\nvector x 64\ndefault f b 1\nclamp f a -5 5\n"
	for key, line := range kinds {
		text += "optional f " + key + "\n"
		for slot := range lines {
			text += fmt.Sprintf(line, slot) + "\n"
		}
	}
	module := everyModule(abi.Digest{}, must(recipe.Parse(text+"infer\ndecode")))

	var gas int
	m := must(newSandbox(t).Load(t.Context(), module)).BeginSeries()
	defer m.EndSeries(t.Context())
	m = m.Observed(func(r runtime.Report) { gas = int(r.Gas) })
	gasWithout := func(missing string) int {
		numbers := map[string]float64{"a": 0.75, "b": 0.75, "c": 0.75, "d": 0.75, "e": 0.75}
		delete(numbers, missing)
		doc := must(json.Marshal(map[string]any{"f": numbers}))
		must(m.RunEncode(t.Context(), nil, must(hostcall.ParseRequest(m.Manifest(), doc))))
		return gas
	}

	// A line takes 400 to 5,000 units. Its branches may differ by a few instructions.
	const differenceMax = 100
	gasWithout("") // It parses the recipe.
	complete := gasWithout("")
	for key, line := range kinds {
		if d := (gasWithout(key) - complete) / lines; d < -differenceMax || d > differenceMax {
			t.Errorf("%s: a missing number changes the gas by %d units", line, d)
		}
	}
}
