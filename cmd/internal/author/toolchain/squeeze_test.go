package toolchain

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

// TestLossyPassesHaveATable: a series that is longer than its examples need is shortened, and the
// report says so apart from the lossless passes.
func TestLossyPassesHaveATable(t *testing.T) {
	params, err := fhe.ParamsByName("insecure-10-8")
	if err != nil {
		t.Fatal(err)
	}
	const length = 4
	b := fhe.NewBuilder(params)
	x, err := b.Input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: length, Bound: 1})
	if err != nil {
		t.Fatal(err)
	}
	c, err := b.Constant([]int64{0, 64, 32, 16, 8, 4, 2, 1}, 8)
	if err != nil {
		t.Fatal(err)
	}
	y, err := b.Poly(x, c)
	if err == nil {
		err = b.Output("y", y)
	}
	if err != nil {
		t.Fatal(err)
	}
	program, err := b.Finish()
	if err != nil {
		t.Fatal(err)
	}
	model := fhe.ReadModel([]byte{10, 20, 30, 40, 50, 60, 70, 80})
	options := squeeze.Options{Loss: &squeeze.Allowance{
		Bits: 6, Examples: map[string]fhe.ModelRange{
			"x": {Digest: model.Digest(), Type: abi.Int8, Count: 2 * length, Frac: 7},
		},
	}}
	p, err := squeezed(program, model, options, SqueezeOptions{})
	if err != nil {
		t.Fatal(err)
	}
	all := p.Lossy[len(p.Lossy)-1]
	if all.Ratio >= p.Ratio || all.Losses[0].Measured > all.Losses[0].Allowed ||
		len(all.Changes) != 1 || squeeze.Count(p.Plan) != all.Counters {
		t.Errorf("lossless %v, all %+v", p.Ratio, all)
	}
	text := (&SqueezeReport{Plans: []SqueezedPlan{*p}}).Text(false)
	lossless, lossy, found := strings.Cut(text, "\nlossy passes ")
	if !found || strings.Contains(lossless, "degree") || !strings.Contains(lossy, "\nonly degree ") ||
		!strings.Contains(lossy, "\ndegree ") {
		t.Error(text)
	}
}

// TestProgramThatFitsWithPassesOnly: its savings are those against the set that it would need
// without them.
func TestProgramThatFitsWithPassesOnly(t *testing.T) {
	params, err := fhe.ParamsByName("ckks-13")
	if err != nil {
		t.Fatal(err)
	}
	b := fhe.NewBuilder(params)
	must := func(id fhe.NodeID, err error) fhe.NodeID {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return id
	}
	c := must(b.Constant([]int64{64, 128, 64}, 8))
	x := must(b.Input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: 3, Bound: 1}))
	h := must(b.Poly(must(b.MulPlain(x, c)), c))
	must(0, b.Output("y", must(b.Dot(h, c))))
	program, err := b.Finish()
	if err != nil {
		t.Fatal(err)
	}
	p, err := squeezed(program, fhe.Model{}, squeeze.Options{}, SqueezeOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if p.Ratio >= 1 || p.Plan.Params != params || p.Baseline.HonestBits == 0 {
		t.Errorf("ratio %v in %s, baseline %+v", p.Ratio, p.Plan.Params.Name(), p.Baseline)
	}
	text := (&SqueezeReport{Params: params.Name(), Plans: []SqueezedPlan{*p}}).Text(false)
	if !strings.Contains(text, "\nbaseline, needs ckks-14 ") ||
		!strings.Contains(text, "\nonly fold ") {
		t.Error(text)
	}
}
