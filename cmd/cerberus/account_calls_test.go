package main

import (
	"path/filepath"
	"testing"
)

// TestVoucherScripts runs testdata/vouchers against a node of its own, because they change its terms.
func TestVoucherScripts(t *testing.T) {
	llama := filepath.Join("..", "internal", "author", "language", "testdata", "llama")
	runScripts(t, "vouchers", startDevWithModels(t, llama))
}
