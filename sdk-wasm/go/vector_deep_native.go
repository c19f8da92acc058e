//go:build !wasip1

package brain

// deepHostOf returns h as a DeepHost, or false if it is not one.
func deepHostOf(h Host) (DeepHost, bool) {
	deep, ok := h.(DeepHost)
	return deep, ok
}
