package pmml

import (
	"path/filepath"
	"regexp"
	"strings"
)

// Detect reports whether a file has the extension of PMML or XML, or the root element of PMML. head
// has its first bytes.
func Detect(path string, head []byte) bool {
	extension := strings.ToLower(filepath.Ext(path))
	return extension == ".pmml" || extension == ".xml" ||
		regexp.MustCompile(`(?s)^\x{FEFF}?\s*(<.*)?<(\w+:)?PMML`).Match(head)
}
