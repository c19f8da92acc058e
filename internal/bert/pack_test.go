package bert

import (
	"bytes"
	"testing"
)

func FuzzUnpack(f *testing.F) {
	whole := (&Classifier{
		Words: []byte{1}, Positions: []float64{0.5}, Labels: []string{"a"},
		Steps: []Step{{Op: OpRotate, Args: []int{-1}}},
	}).Pack()
	for i := range whole {
		if _, err := Unpack(whole[:i]); err == nil {
			f.Errorf("accepted %d of %d bytes", i, len(whole))
		}
		changed := bytes.Clone(whole)
		changed[i] ^= 0x80
		f.Add(changed)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if c, err := Unpack(data); err == nil && !bytes.HasPrefix(data, c.Pack()) {
			t.Error("the classifier does not round-trip")
		}
	})
}
