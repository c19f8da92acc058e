//go:build !amd64

package valgrindtest

func request(*[6]uintptr) uintptr { return 0 }
