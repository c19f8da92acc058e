package enclosure_test

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/nativerun"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/enclosure"
	"github.com/cerberus-host/cerberus/internal/recipe/follow"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// parse reads a decode section that starts from the output y. Semicolons separate its lines.
func parse(t *testing.T, lines string) *recipe.Recipe {
	t.Helper()
	r, err := recipe.Parse("cerberus recipe 1\nencode\ninfer\ndecode\nscores y 1\n" +
		strings.ReplaceAll(lines, "; ", "\n") + "\n")
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestDecode(t *testing.T) {
	for _, c := range []struct {
		lines string
		y, a  []float64
		label string
	}{
		{"apply 0 power -1; numbers a", []float64{0.5}, nil, ""},
		{"apply 0 power -2; apply 0 tanh; numbers a", []float64{0.5}, nil, ""},
		{"apply 0 power -1; numbers a", []float64{3}, []float64{0.25, 0.5}, ""},
		{"apply 0 power 2; numbers a", []float64{0.5}, []float64{0, 2.25}, ""},
		{"apply 0 abs; plus -0.1; form margin; labels a b", []float64{0.5}, nil, ""},
		{"apply 0 abs; plus -0.1; form margin; labels a b", []float64{2}, nil, "b"},
		{"apply 0 log; numbers a", []float64{0.5}, nil, ""},
		{"apply 0 power 0.5; numbers a", []float64{0.5}, nil, ""},
		{"apply 0 interpolate 0 0 0.1 9 0.2 0; numbers a", []float64{0.5}, []float64{0, 9}, ""},
		{"over d 1 0.25; numbers a", []float64{2}, []float64{0, 6}, ""},
		{"over d 1 0.01; form softmax; labels a b c", []float64{7, 9.1, 7}, nil, "b"},
		{"form shares; numbers a b", []float64{2, -1.5}, nil, ""},
		{"ties 3; labels a b c", []float64{0, 6, 6.5}, nil, "b"},
		{"votes 3; labels a b c", []float64{0, -2, -2}, nil, "c"},
		{"apply 7 abs; numbers a", []float64{2}, nil, ""},
	} {
		got := enclosure.Decode(parse(t, c.lines).Decode, map[string][]float64{"y": c.y, "d": {1.1}},
			map[string]float64{"y": 1, "d": 1})
		a, ok := got.Numbers["a"]
		if got.Label != c.label || ok != (c.a != nil) || ok && a != [2]float64(c.a) {
			t.Errorf("%s at %v: got %+v, want %v and the label %q", c.lines, c.y, got, c.a, c.label)
		}
	}
}

// randomSection returns a decode section for three scores.
func randomSection(rng *rand.Rand) (text string) {
	lines := []string{
		"over d 1 0.1", "plus 1 -1 0.5", "times -2 1 0", "form softmax", "form logsoftmax",
		"form sigmoids", "form shares", "form roots", "form minus", "form exp", "form log",
		"form positive", "apply 0 abs", "apply 1 power 2", "apply 2 power 3", "apply 0 power -1",
		"apply 1 power -2", "apply 2 power 0.5", "apply 0 log", "apply 1 tanh", "apply 2 softplus",
		"apply 0 sigmoid", "apply 1 affine -3 1", "apply 2 clip -1 0.5", "apply 0 exp",
		"apply 1 interpolate -1 0 0 2 0 -1 1 1", "scores y -1; form positive; average 3",
		"form positive; average 3", "average 3", "form sigmoids; average 1; scores d 1", "votes 3",
		"ties 0.5",
	}
	for range 1 + rng.IntN(3) {
		text += lines[rng.IntN(len(lines))] + "; "
	}
	return text + "numbers a b c; labels a b c; confidence"
}

// TestDecodeEnclosesGuest compares the intervals with the guest's answers at random points.
func TestDecodeEnclosesGuest(t *testing.T) {
	m := &abi.Manifest{
		Outputs: []abi.Output{{Name: "y", Length: 3, Bound: 8}, {Name: "d", Length: 1, Bound: 8}},
		Answer:  abi.Answer{Labels: []string{"a", "b", "c"}},
	}
	rng, settled, sections := rand.New(rand.NewPCG(1, 2)), 0, slowtest.Or(400, 6000)
	near := func(v map[string][]float64, by float64) map[string][]float64 {
		out := make(map[string][]float64)
		for _, o := range m.Outputs {
			for _, x := range v[o.Name] {
				out[o.Name] = append(out[o.Name], x+by*max(-1, min(1, rng.NormFloat64()/1.5)))
			}
		}
		return out
	}
	for range sections {
		r, bound := parse(t, randomSection(rng)), math.Ldexp(1, -rng.IntN(7))
		centre := near(map[string][]float64{"y": {0, 0.1, 0.3}, "d": {1}}, 2)
		want := enclosure.Decode(r.Decode, centre, map[string]float64{"y": bound, "d": bound})
		if want.Label != "" {
			settled++
		}
		guest := follow.New(r.Text)
		for range 15 {
			run, err := hostcall.NewDecode(abi.Digest{}, m, nil, near(centre, bound))
			if err != nil {
				t.Fatal(err)
			}
			err = nativerun.Run(run, guest, brain.RunDecode)
			got, _ := run.Answer()
			wrong, finite := want.Label != "" && got.Label != want.Label, want.Numbers != nil
			for name, ends := range want.Numbers {
				v, _ := got.Get(name)
				slack := 1e-9 * (1 + math.Abs(v))
				wrong = wrong || v < ends[0]-slack || v > ends[1]+slack
				finite = finite && ends[1]-ends[0] <= math.MaxFloat64
			}
			if err == nil && wrong || err != nil && finite {
				t.Fatalf("%s%v ± %g: got %+v, %v; want %+v", r.Text(), centre, bound, got, err, want)
			}
		}
	}
	if t.Logf("%d of %d labels are settled", settled, sections); settled < sections/2 {
		t.Error("the intervals are too wide")
	}
}

func TestDecodeStrict(t *testing.T) {
	lines := parse(t, "ties 4; labels a b").Decode
	for second, want := range map[float64]string{-3: "a", -1: "", 1: "", 3: "", 7: "b"} {
		values := map[string][]float64{"y": {0, second}}
		if got := enclosure.DecodeStrict(lines, values, map[string]float64{"y": 1}); got.Label != want {
			t.Errorf("scores 0 and %v: got the label %q, want %q", second, got.Label, want)
		}
	}
}
