package guest

import (
	"runtime"
)

// A run allocates about heapPerElement bytes for each number that it computes. If it also runs the
// author's function, it allocates heapPerStoredByte for each byte of the tables and the plan.
const (
	heapBytesMin      = 1 << 20
	heapBytesMax      = 16 << 20
	heapPerElement    = 256
	heapPerStoredByte = 64
)

// reserveHeap grows a module's memory by what a run needs, and collects the garbage so that a run
// need not. The sandbox takes longer to restore a memory that a run has grown.
func reserveHeap(bytes int) {
	if runtime.GOOS != "wasip1" {
		return
	}

	runtime.KeepAlive(make([]byte, min(heapBytesMin+bytes, heapBytesMax)))
	runtime.GC()
	primeAllocator()
}

// primeAllocator allocates objects of every small size, with and without pointers. After a
// collection, the first of each kind costs many times as much as the others.
func primeAllocator() {
	const wordBytes, wordsMax = 8, 128

	var objects []any
	for words := 1; words <= wordsMax; words++ {
		objects = append(objects, make([]byte, words*wordBytes), make([]*byte, words))
	}
	runtime.KeepAlive(objects)
}
