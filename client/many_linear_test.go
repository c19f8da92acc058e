package client_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// linearLength leaves room for 17 rows in the 1,024 coefficients of the tests' parameter set.
const linearLength = 57

// installLinear installs an imported Brain that answers 22 x - 15 for x from 0.5 to 1. That is
// within the bound of 8, but the product alone wraps around the modulus.
func installLinear(t *testing.T, node *hosttest.Node) {
	t.Helper()
	r, err := recipe.Parse(fmt.Sprintf("cerberus recipe 1\nencode\nvector x %d\nnumber x %d 0 x \"\"\n"+
		"infer\nx input x\nd dot w:0 %[1]d x\ns plus w:%[1]d 1 d\ny output s\ndecode\nscores y 1\n"+
		"numbers z\n", linearLength, linearLength-1))
	if err != nil {
		t.Fatal(err)
	}
	model := make([]byte, 2*(linearLength-1))
	model = binary.LittleEndian.AppendUint32(model, 22|(1<<16-15)<<16)
	m := hosttest.SquareManifest("linear")
	m.Task, m.Answer = abi.TaskRegress, abi.Answer{Numbers: []string{"z"}}
	m.Request = []abi.Field{{Name: "x", Type: abi.FieldNumber}}
	m.Inputs = []abi.Input{{Name: "x", Packing: abi.PackCoeffs, Length: linearLength, Bound: 1}}
	params, err := fhe.ParamsByName(m.Params)
	if err != nil {
		t.Fatal(err)
	}
	m.Inputs[0].ScaleBits = int(math.Round(math.Log2(float64(params.Q(0))))) - 5 // scores wrap at 16
	m.Outputs = []abi.Output{{Name: "y", Length: 1, Bound: 8}}
	m.Model = &abi.Model{
		Digest: node.Admin.Upload(cerberusv1.BlobKind_BLOB_KIND_MODEL, model), Bytes: int64(len(model)),
		Tensors: []abi.Tensor{{Name: "w", Type: abi.Int16, Shape: []int{linearLength + 1}}},
	}
	code, _, err := pack.Guest(abi.Digest{})
	if err == nil {
		code, err = pack.Put(code, r)
	}
	if err != nil {
		t.Fatal(err)
	}
	node.Install(1, hosttest.Attach(t, code, m))
}

func linearRequests(xs ...float64) (list [][]byte) {
	for _, x := range xs {
		list = append(list, fmt.Appendf(nil, `{"x": %v}`, x))
	}
	return list
}

func TestLinearRows(t *testing.T) {
	setup := hosttest.Setup(t)
	node := hosttest.Start(t, time.Now, func(o *host.Options) { o.Setup = setup })
	installLinear(t, node)
	u := newTrier(t, node.URL)
	b := u.open(t, "linear")

	t.Run("answers", func(t *testing.T) {
		// The module refuses 7, and the score of 0 is beyond the bound.
		x := func(row int) float64 { return []float64{1, 7, 0.5, 0, 0.75, 0.9, 1}[row%7] }
		table, tasks := blockTable(t, b, 35, x), make(map[string]bool)
		for row := range table.List {
			got, err := b.AskRow(t.Context(), table, row)
			if refused := x(row) == 7 || x(row) == 0; refused != errors.Is(err, client.ErrNoAnswer) {
				t.Fatalf("row %d: %v", row, err)
			} else if refused {
				continue
			}
			if z, _ := got.Answer.Get("z"); math.Abs(z-(22*x(row)-15)) > got.Precision.Scores ||
				got.Attestation.State != client.AttestationVerified || got.Place != row%17 {
				t.Errorf("row %d: %+v", row, got)
			}
			tasks[got.Task] = true
		}
		if foreseen, err := b.Tasks(t.Context(), table); len(tasks) != 3 || foreseen != 3 {
			t.Errorf("%d tasks, of which %d were foreseen; %v", len(tasks), foreseen, err)
		}
		singly, err := b.ReadRows(strings.NewReader("x\n1\n1\n"), client.RowOptions{Alone: true})
		if n, _ := b.Tasks(t.Context(), singly); n != 2 || err != nil {
			t.Errorf("with Alone, 2 rows take %d tasks; %v", n, err)
		}
	})

	t.Run("looks alike", func(t *testing.T) {
		b, err := u.Open(t.Context(), "linear", client.OpenOptions{Attest: client.AttestNone})
		if err != nil {
			t.Fatal(err)
		}
		took := func(xs ...float64) (times []time.Duration) {
			began := u.ticks.reach(0)
			u.wire.before = func(string) { times = append(times, u.ticks.reach(0)-began) }
			defer func() { u.wire.before = nil }()
			if _, err := b.AskMany(t.Context(), linearRequests(xs...)); err != nil {
				t.Fatal(err)
			}
			return append(slices.Compact(times), u.ticks.reach(0)-began)
		}
		took(1, 1, 1)
		if want, got := took(1, 0.5, 1), took(7, 0, 1e300); !slices.Equal(got, want) {
			t.Errorf("the calls are at %v and at %v", want, got)
		}
	})
}
