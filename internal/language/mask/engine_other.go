//go:build !amd64 && !arm64

package mask

import "github.com/cerberus-host/cerberus/fhe/native/kernel"

// vectorise does nothing: only amd64 and arm64 have vector kernels.
func (*engine) vectorise(kernel.Path) {}
