//go:build !wasip1

package brain

// numbersHostOf returns h as a NumbersHost, or false if it is not one.
func numbersHostOf(h Host) (NumbersHost, bool) {
	numbers, ok := h.(NumbersHost)
	return numbers, ok
}
