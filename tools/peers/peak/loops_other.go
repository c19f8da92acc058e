//go:build !amd64

package peak

// Other architectures have no vector paths, so the checks in peak.go keep these from being called.

func floats(int)              {}
func integers(int)            {}
func read([][blockBytes]byte) {}
