// Package arm64 tests the generated arm64 assembly on any machine. `make test-arm64` also runs the
// kernels under an emulator.
package arm64
