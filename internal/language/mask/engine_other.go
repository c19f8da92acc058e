//go:build !amd64

package mask

import "github.com/cerberus-host/cerberus/fhe/native/kernel"

// vectorise does nothing: only amd64 has vector kernels.
func (*engine) vectorise(kernel.Path) {}
