//go:build !wasip1

package brain

// forestHostOf returns h as a ForestHost, or false if it is not one.
func forestHostOf(h Host) (ForestHost, bool) {
	forest, ok := h.(ForestHost)
	return forest, ok
}
