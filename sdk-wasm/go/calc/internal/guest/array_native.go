//go:build !wasip1

package guest

// readNumbers needs a host function that only a guest can import.
func readNumbers(string, string, []float64) bool { return false }
