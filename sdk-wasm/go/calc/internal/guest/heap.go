package guest

import (
	"runtime"
)

// A run allocates about heapPerStoredByte bytes for each byte of its tables and plan.
const (
	heapBytesMin      = 1 << 20
	heapBytesMax      = 16 << 20
	heapPerStoredByte = 64
)

// ReserveHeap grows a module's memory to what a run needs. It belongs in the initialisation: the
// sandbox reuses an instance only if a run has not grown its memory, and a new one takes several
// times as long as the run.
func ReserveHeap(stored Entries) {
	if runtime.GOOS != "wasip1" {
		return
	}

	bytes := heapBytesMin
	for _, content := range stored {
		bytes += heapPerStoredByte * len(content)
	}

	runtime.KeepAlive(make([]byte, min(bytes, heapBytesMax)))
	runtime.GC()
}
