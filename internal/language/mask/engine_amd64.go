package mask

import (
	"golang.org/x/sys/cpu"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// vectorise selects the assembly kernels of a path that the CPU has.
func (e *engine) vectorise(path kernel.Path) {
	switch {
	case path == kernel.IFMA && cpu.X86.HasAVX512BW && cpu.X86.HasAVX512VNNI:
		e.converter, e.arithmetic, e.multiplier = avx512{}, avx512{}, avx512{}
	case path != kernel.Portable:
		e.converter, e.arithmetic, e.multiplier = avx2{}, avx2{}, avx2{}
	}
}
