//go:build !amd64 && !arm64

package executor

func fastestKernels() (kernels, error) { return portable{}, nil }
