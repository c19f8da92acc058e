package enrol_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/language/enrol"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

const columns = 2048

// model returns a table that is also a matrix, then a gap, a second matrix and a gap, in parts. All
// weights of the second matrix are weight.
func model(weight byte) (enrol.Model, []byte) {
	const size = 2*columns + 2*4
	data := slices.Concat(bytes.Repeat([]byte{1}, size), make([]byte, 7),
		bytes.Repeat([]byte{weight}, size), make([]byte, 7))
	var parts []abi.Part
	for part := range slices.Chunk(data, 1500) {
		parts = append(parts, abi.Part{Digest: abi.SumDigest(part), Bytes: int64(len(part))})
	}
	shape := []int{2, columns}
	return enrol.Model{
		Module: abi.SumDigest([]byte("module")),
		Manifest: &abi.Manifest{Model: &abi.Model{
			Digest: parts[0].Digest, Bytes: parts[0].Bytes, Parts: parts[1:],
			Tensors: []abi.Tensor{
				{Name: "second", Type: abi.Rows8, Shape: shape, Offset: size + 7},
				{Name: "first", Type: abi.Rows8, Shape: shape},
			},
		}},
		Graph: &graph.Graph{
			Nodes:    []graph.Node{{Op: graph.OpEmbed, Tensor: 1}},
			Matrices: []graph.Matrix{{Tensor: 1, Rows: 2, Cols: columns}, {Rows: 2, Cols: columns}},
		},
	}, data
}

func TestEnrolmentMeasuresRows(t *testing.T) {
	m, data := model(3)
	e, err := enrol.New(m, bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	secret, public := e.Files(m)
	if e, err = enrol.Parse(m, secret, public); err != nil {
		t.Fatal(err)
	}
	w := e.Weights
	if !slices.Equal(w.RowSquare, []int64{columns, 9 * columns}) || w.Data[0] != nil ||
		!bytes.HasPrefix(data, w.Data[1]) || w.Scales[0][0] != 1 || w.Scales[1][7] != 3 {
		t.Errorf("row squares %v, scales %v", w.RowSquare, w.Scales)
	}
	other, err := enrol.New(m, bytes.NewReader(data))
	if again, _ := other.Files(m); err != nil || bytes.Equal(again, secret) {
		t.Errorf("two enrolments have the same secret; %v", err)
	}
	m.Module[0]++
	if _, err := enrol.Parse(m, secret, public); !errors.Is(err, enrol.ErrCorrupt) {
		t.Errorf("for another module: %v", err)
	}
}

func TestChangedWeightsAreRefused(t *testing.T) {
	m, data := model(3)
	for _, i := range []int{0, 1499, 1500, 2*columns + 10, 3 * columns, len(data) - 1} {
		changed := slices.Clone(data)
		changed[i] ^= 1
		for _, sent := range [][]byte{changed, data[:i]} {
			if _, err := enrol.New(m, bytes.NewReader(sent)); !errors.Is(err, enrol.ErrDigest) {
				t.Errorf("%d bytes, changed at %d: %v", len(sent), i, err)
			}
		}
	}
}

func TestLongRowIsRefused(t *testing.T) {
	m, long := model(127)
	if _, err := enrol.New(m, bytes.NewReader(long)); !errors.Is(err, mask.ErrLongRow) {
		t.Errorf("the author's long row: %v", err)
	}
	m, _ = model(3)
	if _, err := enrol.New(m, bytes.NewReader(long)); !errors.Is(err, enrol.ErrDigest) {
		t.Errorf("a node's long row: %v", err)
	}
}

func FuzzParse(f *testing.F) {
	m, data := model(3)
	e, err := enrol.New(m, bytes.NewReader(data))
	if err != nil {
		f.Fatal(err)
	}
	secret, public := e.Files(m)
	body := secret[:len(secret)-abi.DigestBytes]
	f.Add(body)
	f.Add(body[:len(body)-1])
	f.Add(body[:120])
	f.Fuzz(func(t *testing.T, body []byte) {
		sum := abi.SumDigest(body)
		file := append(slices.Clip(body), sum[:]...)
		e, err := enrol.Parse(m, file, public)
		if err != nil {
			return
		}
		if again, _ := e.Files(m); !bytes.Equal(again, file) {
			t.Error("the file is not canonical")
		}
	})
}
