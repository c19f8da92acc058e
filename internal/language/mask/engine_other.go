//go:build !amd64

package mask

// vectorise does nothing: only amd64 has vector kernels.
func (*engine) vectorise() {}
