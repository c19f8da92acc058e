package unroll

import (
	"errors"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

func TestLimits(t *testing.T) {
	const n = 1 << 15
	m, err := onnx.ReadFile(t.Context(), "testdata/gru.onnx")
	if err != nil {
		t.Fatal(err)
	}
	transpose := m.Nodes[0]
	for name, c := range map[string]struct {
		left int // the work that remains
		run  func(u *unroller, x []Form)
	}{
		"shared terms": {workMax, func(u *unroller, _ []Form) {
			u.activate(Grid{}, nil, each(relu), slices.Repeat([]Form{{Terms: make([]Term, n)}}, n))
		}},
		"layers": {workMax, func(u *unroller, x []Form) {
			for range layersMax {
				u.activate(Grid{}, nil, each(relu), x[:1])
			}
		}},
		"sum":   {n * formWork, func(u *unroller, x []Form) { u.plus(x, 1, x) }},
		"move":  {n, func(u *unroller, _ []Form) { u.move(transpose) }},
		"probe": {n - 1, func(u *unroller, _ []Form) { u.probe(transpose, 0) }},
	} {
		u := &unroller{builder: builder{slots: n}}
		x := u.layer(&Layer{}, n)
		u.values = map[string]*value{"x": {Tensor: Tensor{[]int{1, 1, n}, x}}}
		u.work = workMax - c.left
		if c.run(u, x); !errors.Is(u.err, ErrLimit) {
			t.Errorf("%s: got %v, want %v", name, u.err, ErrLimit)
		}
	}
}
