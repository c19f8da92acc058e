package client_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// scalarManifest describes a Brain that computes the score y from the number x, and answers z.
func scalarManifest(name string) *abi.Manifest {
	m := hosttest.SquareManifest(name)
	m.Task, m.Answer = abi.TaskRegress, abi.Answer{Numbers: []string{"z"}}
	m.Request = []abi.Field{{Name: "x", Type: abi.FieldNumber}}
	m.Inputs = []abi.Input{{Name: "x", Packing: abi.PackSlots, Length: 1, Bound: 1}}
	m.Outputs = []abi.Output{{Name: "y", Length: 1, Bound: 4}}
	return m
}

// scalarModule returns an imported model with a released guest.
func scalarModule(t *testing.T, m *abi.Manifest, infer, decode string) []byte {
	t.Helper()
	r, err := recipe.Parse("cerberus recipe 1\nencode\nvector x 1\nnumber x 0 0 x \"\"\ninfer\n" +
		"x input x\n" + infer + "\ndecode\nscores y 1\n" + decode + "\n")
	if err != nil {
		t.Fatal(err)
	}
	code, _, err := pack.Guest(pack.Guests()[1])
	if err == nil {
		code, err = pack.Put(code, r)
	}
	if err != nil {
		t.Fatal(err)
	}
	return hosttest.Attach(t, code, m)
}

func TestPrecisionNearPole(t *testing.T) {
	node := provingNode(t)
	u := newTrier(t, node.URL)
	for i, name := range []string{"imported", "other"} {
		module := scalarModule(t, scalarManifest(name), "y output x", "apply 0 power -1\nnumbers z")
		if name == "other" {
			module = bytes.Replace(module, []byte("is missing: the"), []byte("is missing; the"), 1)
		}
		node.Install(uint32(9+i), module)
		// A smaller score is rounded to the pole itself.
		near := 0.7 * ask(t, u, name, `{"x": 0.5}`).Precision.Scores
		if _, err := u.open(t, name).Ask(t.Context(), fmt.Appendf(nil, `{"x": %g}`, near/4)); err == nil {
			t.Errorf("%s has an answer at the pole", name)
		}

		r := ask(t, u, name, fmt.Sprintf(`{"x": %g}`, near))
		if len(r.Precision.Numbers) != 0 || !strings.Contains(fmt.Sprint(r.Notices), "no known bound") {
			t.Errorf("%s, near the pole: %+v with %+v and %q", name, r.Answer, r.Precision, r.Notices)
		}
		r = ask(t, u, name, `{"x": 0.5}`)
		z, _ := r.Answer.Get("z")
		if p := r.Precision; math.Abs(z-2) > p.Numbers["z"] || p.Numbers["z"] > 4.01*p.Scores ||
			p.Sampled != (name == "other") || len(r.Notices) != 0 {
			t.Errorf("%s, far from the pole: %v with %+v and %q", name, z, p, r.Notices)
		}
	}
}

// The label is "no" only in a narrow range, between the plain score and an end of its bound.
func TestLabelChangesInsideBound(t *testing.T) {
	node, m := provingNode(t), scalarManifest("narrow")
	m.Task, m.Answer = abi.TaskClassify, abi.Answer{Labels: []string{"no", "yes"}}
	node.Install(9, scalarModule(t, m, "y output x",
		"apply 0 abs\nplus -1e-11\nform margin\nlabels no yes"))
	u := newTrier(t, node.URL)
	for x, want := range map[string]string{"1e-10": client.LabelOpen, "0.5": client.LabelSettled} {
		if p := ask(t, u, "narrow", `{"x": `+x+`}`).Precision; p.Label != want {
			t.Errorf("at %s: got %+v, want the label %s", x, p, want)
		}
	}
}

// TestProvenBitsIncludeTheLoss evaluates the Chebyshev series with the coefficients 2^-k at 1.
func TestProvenBitsIncludeTheLoss(t *testing.T) {
	var model []byte
	for k := range 16 {
		model = binary.LittleEndian.AppendUint32(model, 1<<15>>k)
	}
	for k := range 9 {
		model = binary.LittleEndian.AppendUint32(model, uint32((k-4)<<13))
	}
	node, m := provingNode(t), scalarManifest("lossy")
	m.Params, m.LossBits, m.Inputs[0].Calibration = "insecure-10-8", 4, "examples"
	m.Model = &abi.Model{
		Digest: node.Admin.Upload(cerberusv1.BlobKind_BLOB_KIND_MODEL, model), Bytes: int64(len(model)),
		Tensors: []abi.Tensor{
			{Name: "w", Type: abi.Int32, Shape: []int{16}, Frac: 15},
			{Name: "examples", Type: abi.Int32, Shape: []int{9, 1}, Frac: 15, Offset: 64},
		},
	}
	node.Install(9, scalarModule(t, m, "s curve w 16 x\ny output s", "numbers z"))
	u := newTrier(t, node.URL)
	r := ask(t, u, "lossy", `{"x": 1}`)
	z, _ := r.Answer.Get("z")
	if off := math.Abs(z - 2); r.Precision.Scores < 0.25 || off > r.Precision.Numbers["z"] ||
		r.Attestation.ProvenBits != 1 || r.Attestation.HonestBits != 2 {
		t.Errorf("the error is %g, with %+v and %#v", off, r.Precision, r.Attestation)
	}
	v, err := u.Verify(t.Context(), export(t, u, r.Task, true))
	if err != nil {
		t.Fatal(err)
	}
	if v.Attestation.ProvenBits != 1 || !strings.Contains(fmt.Sprint(v.Explain), "within 2^-1 ") {
		t.Errorf("verified with %d bits: %q", v.Attestation.ProvenBits, v.Explain)
	}
}
