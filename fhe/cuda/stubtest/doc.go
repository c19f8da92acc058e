// Package stubtest provides a stub libcuda for machines without a GPU. [Library] compiles
// testdata/stub.cpp for the host; it contains the driver functions that the CUDA engine calls and
// the engine's own kernels. Tests thus exercise the real bindings, launches and kernels, but not
// the GPU's compiler, its thread scheduling or its speed.
package stubtest
