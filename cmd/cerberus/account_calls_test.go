package main

import (
	"path/filepath"
	"testing"
)

// TestVoucherScripts runs testdata/vouchers against its own node, whose terms they change.
func TestVoucherScripts(t *testing.T) {
	llama := filepath.Join("..", "internal", "author", "language", "testdata", "llama")
	runScripts(t, "vouchers", startDevWithModels(t, llama))
}
