//go:build !unix

package language

func allocate(size int) ([]byte, error) { return make([]byte, size), nil }

func free([]byte) {}
