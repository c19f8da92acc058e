//go:build linux

package driver

import (
	"fmt"
	"os"
	"strconv"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/cuda/driver/internal/kernels"
	"github.com/cerberus-host/cerberus/fhe/cuda/stubtest"
)

// OpenTest opens the stub, or the GPU that gpu-check.sh names in the environment.
func OpenTest(tb testing.TB, a kernels.Arithmetic) *Engine {
	tb.Helper()
	number, _ := strconv.Atoi(os.Getenv("CERBERUS_CUDA_DEVICE")) // 0 if it is not set
	e, err := Open(Options{Library: stubtest.Library(tb), Device: number, Arithmetic: a})
	if err != nil {
		tb.Fatal(err)
	}
	return e
}

// TestListDevices prints a line about each GPU, which gpu-check.sh reads.
func TestListDevices(t *testing.T) {
	// A GPU that is too old cannot be opened, and so does not reveal the number of devices.
	count := 1
	if l, err := openLibrary(stubtest.Library(t)); err == nil {
		count, _ = l.deviceCount()
	}
	for number := range max(count, 1) {
		e, err := Open(Options{Library: stubtest.Library(t), Device: number})
		if err != nil {
			fmt.Fprintf(os.Stdout, "GPU %d: %v\n", number, err)
			t.Fail()
			continue
		}
		fmt.Fprintf(os.Stdout, "GPU %d: %s, kernels with %s\n", number, e.Device(), e.device.arithmetic)
	}
}
