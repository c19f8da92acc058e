// Package stubtest provides a stub libcuda for machines without a GPU. It is compiled from
// testdata/stub.cpp and has the driver functions that the CUDA engine calls, so tests exercise the
// real bindings and launches.
//
// [Library] runs the source of the kernels, compiled for the host. [Interpreter] executes the PTX
// that is shipped, and detects data races and invalid memory accesses. Neither tests NVIDIA's
// assembler, asynchronous streams or speed.
package stubtest
