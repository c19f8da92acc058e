package valgrindtest

// request passes a code and its five arguments to Valgrind. Outside of it, the result is 0.
//
//go:noescape
func request(words *[6]uintptr) uintptr
