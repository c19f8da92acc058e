package rules

import "regexp"

// Detect reports whether a file is a JSON object with rules. head has its first bytes.
func Detect(_ string, head []byte) bool {
	return regexp.MustCompile(`(?s)^\x{FEFF}?\s*\{.*"rules"\s*:`).Match(head)
}
