package protocol

import (
	"cmp"
	"runtime"
	"sync"
	"sync/atomic"
)

const (
	// batchSize is large enough for batched verification to pay off, and small enough that a false
	// contribution is found quickly.
	batchSize = 128
	// workersMax bounds the memory of batches, and the blobs that are read at once.
	workersMax = 16
)

// inBatches calls f concurrently for consecutive parts of a list, with the position at which each
// begins. It starts no call after an error, and returns the error of the earliest part.
func inBatches(list []Contribution, f func(start int, batch []Contribution) error) error {
	errs := make([]error, (len(list)+batchSize-1)/batchSize)
	var next atomic.Int64
	var workers sync.WaitGroup
	// There are more workers than processors, because reading a blob waits for the network.
	for range min(len(errs), 4*runtime.GOMAXPROCS(0), workersMax) {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < len(errs); i = int(next.Add(1)) - 1 {
				start := i * batchSize
				if errs[i] = f(start, list[start:min(start+batchSize, len(list))]); errs[i] != nil {
					next.Store(int64(len(errs)))
				}
			}
		})
	}
	workers.Wait()
	return cmp.Or(errs...)
}
