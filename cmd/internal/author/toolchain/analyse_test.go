package toolchain_test

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func wantText(t *testing.T, got any, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(fmt.Sprint(got), part) {
			t.Errorf("%q is missing in %v", part, got)
		}
	}
}

// A small Brain in C has the fields a and b, the input x, the tensor w and the output y.
type small struct {
	// encode follows the reading of v. infer and value are expressions.
	encode, infer, value string
	// weights has floats, or the integers of a forest.
	weights      any
	in, out      int
	slots, plain bool
}

func (s small) dir(t *testing.T) string {
	t.Helper()
	needCompiler(t, toolchain.C)
	dir, model := t.TempDir(), must(binary.Append(nil, binary.LittleEndian, s.weights))
	params, packing := `"ckks-13", "tolerance_bits": 8`, `"coeffs", "scale_bits": 20`
	kind, sealed := "f64", `"sealed": {"answer_bits": 16},`
	if _, trees := s.weights.([]int64); trees {
		params, packing, kind = `"ckks-14s30", "check": "rerun"`, `"slots"`, "i64"
		s.encode = `v[0] = (v[0] + 1) * 0x1p-32, v[1] = 0`
		s.infer = `brain_forest(x, w, (int64_t[]){1, 16, 256, 0, 0, 0, 10, 2, 3, 4, 2, 3}, 12, 0)`
	} else if s.slots {
		params, packing = `"ckks-14", "check": "rerun"`, `"slots"`
	}
	if s.plain {
		sealed = ""
	}
	write(t, filepath.Join(dir, "model.bin"), string(model))
	write(t, filepath.Join(dir, "manifest.json"), fmt.Sprintf(`{"manifest": 1, "name": %q,
		"version": "1", "task": "regress", "params": %s, "intended_use": "A test.",
		"request": [{"name": "a", "type": "number"}, {"name": "b", "type": "number"}],
		"inputs": [{"name": "x", "packing": %s, "length": 2, "bound": %d}],
		"outputs": [{"name": "y", "length": 1, "bound": %d}], "answer": {"numbers": ["value"]},
		"model": {%s "file": "model.bin", "tensors": [{"name": "w", "type": %q, "shape": [%d]}]}}`,
		"b"+filepath.Base(dir), params, packing, max(s.in, 1), max(s.out, 1), sealed, kind, len(model)/8))
	write(t, filepath.Join(dir, "main.c"), fmt.Sprintf(`#include "brain.h"
		#include <math.h>
		#define READ double v[2]; brain_request_number("a", v); brain_request_number("b", v + 1)
		void brain_encode(void) { READ; %s; brain_put("x", 0, v, 2); }
		void brain_infer(void) {
			brain_vector x = brain_input("x"), w = brain_model("w", 0, %d);
			brain_output("y", %s);
		}
		void brain_decode(void) { READ; double y; brain_result("y", &y, 1); brain_number("value", %s); }`,
		s.encode, len(model)/8, cmp.Or(s.infer, "brain_dot(x, w)"), cmp.Or(s.value, "y")))
	return dir
}

func (s small) build(t *testing.T) *toolchain.Built {
	t.Helper()
	return build(t, s.dir(t))
}

// publisher starts a node, and returns a function that publishes a Brain there and opens it.
func publisher(t *testing.T) func(*toolchain.Built) *client.Brain {
	t.Helper()
	store := client.NewMemStore()
	open := func(url string) *client.Client {
		c := must(client.New(client.Config{Node: url, Store: store}))
		t.Cleanup(c.Close)
		return c
	}
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Config.SealsOf = []abi.Address{open("http://127.0.0.1:1").Address()}
		o.Config.Admins = append(o.Config.Admins, o.Config.SealsOf...)
		o.Engine, o.Config.MemoryBytes = nil, 4<<30
	})
	c := open(node.URL)
	return func(b *toolchain.Built) *client.Brain {
		module, model := must(os.ReadFile(b.ModulePath)), must(os.ReadFile(b.ModelPath))
		if b.Sealed {
			must(publish.New(c).PublishSealedBrain(t.Context(), module, model, publish.SealTerms{}))
		} else {
			node.Admin.Upload(cerberusv1.BlobKind_BLOB_KIND_MODEL, model)
			node.Install(1, module)
		}
		return must(c.Open(t.Context(), b.Name, client.OpenOptions{}))
	}
}

func row(a, b float64) []byte { return fmt.Appendf(nil, `{"a": %v, "b": %v}`, a, b) }

// wantBlock asks 32 rows together, with values below top. Each must be within its stated error.
func wantBlock(t *testing.T, b *client.Brain, top float64, want func(a, b float64) float64) {
	t.Helper()
	var requests [][]byte
	var wanted []float64
	for i := range 32 {
		x, y := top*float64(i)/32, top*float64(i*7%32)/32
		requests, wanted = append(requests, row(x, y)), append(wanted, want(x, y))
	}
	lines := bytes.NewReader(bytes.Join(requests, []byte("\n")))
	table := must(b.ReadRows(lines, client.RowOptions{Together: true}))
	for i := range requests {
		r := must(b.AskRow(t.Context(), table, i))
		got, _ := r.Answer.Get("value")
		if stated := r.Precision.Numbers["value"]; math.Abs(got-wanted[i]) > stated || !b.HasBlocks() {
			t.Errorf("%s: got %v ± %v, want %v from a block", requests[i], got, stated, wanted[i])
		}
	}
}

func TestOverflows(t *testing.T) {
	const leaf = 3 << 26
	publish := publisher(t)
	for warning, s := range map[string]small{
		"set its bound to 700": {weights: []float64{3, 4}, in: 100, out: 256},
		`"y" can reach 1.5, beyond its bound 1, and would wrap around; divide the leaves by 1.50`: {
			weights: []int64{1024, 5, -1, 0, -1, leaf, 1024, 9, -1, 0, -1, leaf},
		},
		"chebyshev number 1 can be -100 to 100, but is valid only from 1 to 50": {
			weights: []float64{0, 1}, in: 100, out: 2, slots: true,
			infer: "brain_sum(brain_chebyshev(x, w, 1, 50, 0))",
		},
	} {
		built := s.build(t)
		wantText(t, built.Warnings, warning)
		wantText(t, built.Notes, "no blocks")
		report := checkRows(t, built, "a,b,value\n80,90,\n")
		wantText(t, report.Text(), warning, "0 of 1 rows pass", "line 2     overflow")
		b := publish(built)
		r := must(b.Ask(t.Context(), row(1, 2)))
		if p := r.Precision; !p.Overflows || p.Numbers != nil || p.Model != client.ModelApproximate ||
			len(r.Notices) != 1 || b.HasBlocks() {
			t.Errorf("%s: the answer claims %+v, with the notices %q", warning, p, r.Notices)
		}
	}
}

func TestStatedErrorCoversWeightsAndNoise(t *testing.T) {
	publish := publisher(t)
	coarse := small{weights: []float64{0.0008, 5}, in: 1e6, out: 2048, plain: true}
	wantText(t, coarse.build(t).Warnings, `move output "y" by 54.5, more than its tolerance of 8`)
	wantBlock(t, publish(small{weights: []float64{0.0008, 0.0501}, in: 1e6, out: 60000}.build(t)), 1e6,
		func(a, b float64) float64 { return 0.0008*a + 0.0501*b })

	dir := small{weights: []float64{3, 4}, out: 7}.dir(t)
	manifest := filepath.Join(dir, "manifest.json")
	write(t, manifest, strings.NewReplacer(`"scale_bits": 20`, `"scale_bits": 12`,
		`"tolerance_bits": 8`, `"check": "rerun"`).Replace(string(must(os.ReadFile(manifest)))))
	wantBlock(t, publish(build(t, dir)), 1, func(a, b float64) float64 { return 3*a + 4*b })
}

func TestForestByHand(t *testing.T) {
	built := small{weights: []int64{1024, 0, -1, 0, 1024, 101, -1, 1 << 26, -1, 1 << 27}}.build(t)
	wantText(t, built.Warnings, "its noise, is 0; set it to ", "copy the model, is 0; set it to 5")
	wantText(t, built.BlockRows, "[256 16384]")
	b := publisher(t)(built)
	wantBlock(t, b, 160, func(a, _ float64) float64 { return 0.25 + 0.25*math.Floor(a/101) })
	_, err := b.Ask(t.Context(), row(-20, 0))
	wantText(t, err, "negative key -19")
	r := must(b.Ask(t.Context(), row(100.5, 0)))
	if wantText(t, r.Notices, "fraction"); r.Precision.Scores < 1e-4 {
		t.Errorf("the stated error %v lacks the noise", r.Precision.Scores)
	}

	wide := small{weights: []int64{-1, 0, 1025, 5000, -1, 0, -1, 1}}.dir(t)
	_, err = toolchain.Build(t.Context(), toolchain.BuildOptions{Dir: wide, Out: wide})
	wantText(t, err, "tree 1 has a threshold for column 1", "4 bits")
}

func TestRequestInDecode(t *testing.T) {
	publish, s := publisher(t), small{weights: []float64{0.5, 0}, in: 100, out: 64, value: "y * v[1]"}
	wantBlock(t, publish(s.build(t)), 100, func(a, b float64) float64 { return a / 2 * b })
	s.plain = true
	b, ctx := publish(s.build(t)), t.Context()
	for _, a := range []client.Answer{
		must(b.Ask(ctx, row(10, 3))).Answer, must(b.Plain(ctx, row(10, 3))),
		must(b.PlainUnpadded(ctx, row(10, 3))),
	} {
		if got, _ := a.Get("value"); math.Abs(got-15) > 0.001 {
			t.Errorf("got %v, want 15", got)
		}
	}
	if _, err := b.Submit(ctx, row(10, 3)); !errors.Is(err, client.ErrUsage) {
		t.Errorf("a detached question got %v", err)
	}
}

// A block needs no proven precision, of which it has less than a row.
func TestUnprovenBlock(t *testing.T) {
	dir := small{weights: []float64{1, 1}, out: 4}.dir(t)
	manifest := filepath.Join(dir, "manifest.json")
	write(t, manifest, strings.NewReplacer(`"coeffs", "scale_bits": 20`, `"slots"`,
		`"tolerance_bits": 8`, `"tolerance_bits": 10`).Replace(string(must(os.ReadFile(manifest)))))
	b := build(t, dir)
	wantText(t, b.BlockRows, "[128]")
	wantText(t, check(t, toolchain.CheckOptions{Module: b.ModulePath}).Text(), "would pass")
}
