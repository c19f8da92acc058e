package cores

import (
	"math"
	"sync"
	"sync/atomic"
)

// noTask is greater than the number of any task.
const noTask = math.MaxInt32

// cacheLine is the padding that keeps the data of two cores apart.
const cacheLine = 64

// readyQueue holds the tasks of one seat whose predecessors have ended, in a binary min-heap.
// It does not use container/heap, which allocates for every element.
type readyQueue struct {
	mu   sync.Mutex
	heap []int32
	// lowest and length describe the heap to readers without the lock.
	lowest, length atomic.Int32
	_              [cacheLine]byte
}

// reset empties a queue that is not in use.
func (q *readyQueue) reset() {
	q.heap = q.heap[:0]
	q.publish()
}

func (q *readyQueue) publish() {
	lowest := int32(noTask)
	if len(q.heap) > 0 {
		lowest = q.heap[0]
	}
	q.lowest.Store(lowest)
	q.length.Store(int32(len(q.heap)))
}

func (q *readyQueue) push(task int32) {
	q.mu.Lock()
	defer q.mu.Unlock()
	at := len(q.heap)
	q.heap = append(q.heap, task)
	for at > 0 && q.heap[(at-1)/2] > task {
		q.heap[at] = q.heap[(at-1)/2]
		at = (at - 1) / 2
	}
	q.heap[at] = task
	q.publish()
}

// pop removes the lowest task and returns it, or noTask.
func (q *readyQueue) pop() int32 {
	q.mu.Lock()
	defer q.mu.Unlock()
	n := len(q.heap) - 1
	if n < 0 {
		return noTask
	}
	lowest, last, at := q.heap[0], q.heap[n], 0
	for child := 1; child < n; child = 2*at + 1 {
		if child+1 < n && q.heap[child+1] < q.heap[child] {
			child++
		}
		if last < q.heap[child] {
			break
		}
		q.heap[at], at = q.heap[child], child
	}
	q.heap[at] = last
	q.heap = q.heap[:n]
	q.publish()
	return lowest
}
