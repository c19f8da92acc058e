package onnx

import (
	"bytes"
	"path/filepath"
	"strings"
)

// Detect reports whether a file has the extension of ONNX, or begins as an ONNX file does: with the
// tag of its version. head has its first bytes.
func Detect(path string, head []byte) bool {
	return strings.ToLower(filepath.Ext(path)) == ".onnx" || bytes.HasPrefix(head, []byte{0x08})
}
