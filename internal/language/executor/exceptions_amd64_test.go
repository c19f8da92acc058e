package executor

import (
	"runtime"
	"testing"
)

// raised returns and clears the thread's flags for underflow, overflow, division by zero, a
// subnormal operand and an invalid operation, from the highest bit to the lowest.
func raised() uint32 { return takeExceptions() & 0b11111 }

func TestExceptionsAreObserved(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	for _, k := range allKernels(t) {
		for _, x := range []float32{1e-20, 1e20} {
			a := []float32{x, 7: 0}
			raised()
			k.mul(a, a, a)
			if first, second := raised(), raised(); first == 0 || second != 0 {
				t.Errorf("%T: the square of %g raised %05b, and then %05b", k, x, first, second)
			}
		}
	}
}
