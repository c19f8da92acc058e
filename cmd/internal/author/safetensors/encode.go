package safetensors

import (
	"encoding/binary"
	"encoding/json"
	"maps"
	"math"
	"slices"
)

// A Tensor has its values in row-major order.
type Tensor struct {
	Shape  []int
	Values []float32
}

// Encode returns a file that holds the tensors with the type F32.
func Encode(tensors map[string]Tensor) ([]byte, error) {
	var data []byte
	entries := make(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(tensors)) {
		t, start := tensors[name], len(data)
		for _, v := range t.Values {
			data = binary.LittleEndian.AppendUint32(data, math.Float32bits(v))
		}
		entries[name] = map[string]any{
			"dtype": "F32", "shape": t.Shape, "data_offsets": []int{start, len(data)},
		}
	}
	header, err := json.Marshal(entries)
	return slices.Concat(binary.LittleEndian.AppendUint64(nil, uint64(len(header))), header, data), err
}
