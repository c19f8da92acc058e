package main

import "testing"

// TestVoucherScripts runs testdata/vouchers against its own node, whose terms they change.
func TestVoucherScripts(t *testing.T) {
	llama := tinyModels + "llama"
	runScripts(t, "vouchers", startDevWithModels(t, llama))
}
