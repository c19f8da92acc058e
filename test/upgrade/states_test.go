package main

import (
	"encoding/binary"
	"testing"
)

func TestCompare(t *testing.T) {
	state := func(index uint64, rest string) []byte {
		head := append([]byte(stateMagic), 0, 3)
		return append(binary.BigEndian.AppendUint64(head, index), rest...)
	}
	same := make(map[[2]int]bool)
	err := compare([][]byte{state(7, "a"), state(8, "b"), state(7, "a")}, same)
	if err != nil || len(same) != 1 || !same[[2]int{0, 2}] {
		t.Errorf("nodes 1 and 3 are equal: %v, %v", same, err)
	}
	if err := compare([][]byte{state(7, "a"), state(8, "b"), state(8, "c")}, same); err == nil {
		t.Error("nodes 2 and 3 differ, but compare returned no error")
	}
}
