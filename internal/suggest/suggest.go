package suggest

import (
	"slices"
	"strings"
)

// lengthMax bounds how much of a name is looked at, in bytes.
const lengthMax = 256

// Name returns the name that takes the fewest typing mistakes to become the wrong one; of equal
// ones, the first in the alphabet.
func Name(wrong string, names []string) string {
	best, fewest := "", -1
	for _, name := range slices.Sorted(slices.Values(names)) {
		n := Mistakes(strings.ToLower(wrong), strings.ToLower(name))
		if fewest < 0 || n < fewest {
			best, fewest = name, n
		}
	}
	return best
}

// Mistakes counts the letters to change, add or leave out between two texts (Levenshtein's
// distance).
func Mistakes(a, b string) int {
	a, b = a[:min(len(a), lengthMax)], b[:min(len(b), lengthMax)]
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			change := diagonal
			if a[i] != b[j] {
				change++
			}
			diagonal = row[j+1]
			row[j+1] = min(change, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
