package mask

import (
	"testing"

	"golang.org/x/sys/cpu"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// The other tests cover the AVX-512 kernels only if the fastest path selects them.
func TestAVX512IsSelected(tb *testing.T) {
	if kernel.IFMA.Check() != nil || !cpu.X86.HasAVX512VNNI {
		tb.Skip("this CPU lacks AVX-512 IFMA or VNNI")
	}
	for path, want := range map[kernel.Path]multiplier{kernel.IFMA: avx512{}, kernel.AVX2: avx2{}} {
		if got := must(newEngine(path)).multiplier; got != want {
			tb.Errorf("path %s has the kernels %T, want %T", path, got, want)
		}
	}
}
