package tariff

import (
	"path/filepath"
	"slices"
	"strings"
)

// Detect reports whether a file has the extension of a table or a workbook. The first bytes of a
// table of bins have no mark of their own.
func Detect(path string, _ []byte) bool {
	extensions := []string{".csv", ".tsv", ".txt", ".xlsx", ".xlsm", ".xls", ".ods"}
	return slices.Contains(extensions, strings.ToLower(filepath.Ext(path)))
}
