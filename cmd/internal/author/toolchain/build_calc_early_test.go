package toolchain

import (
	"os"
	"path/filepath"
	"testing"
)

func TestServesLast(t *testing.T) {
	for code, want := range map[string]bool{
		"func init() { calc.Serve(f) }":                        true,
		"func init() { k = 2; calc.Serve(f) }":                 true,
		"func init() { calc.Serve(f); k = 2 }":                 false,
		"func init() { calc.Serve(f); other.Serve(f) }":        false,
		"func init() { defer set(); calc.Serve(f) }":           false,
		"func init() { setUp() }":                              false,
		"func init() { calc.Serve(f) }\nfunc init() { k = 2 }": false,
	} {
		dir := t.TempDir()
		err := os.WriteFile(filepath.Join(dir, "main.go"), []byte("package main\n"+code), fileMode)
		if err != nil {
			t.Fatal(err)
		}
		if servesLast(dir) != want {
			t.Errorf("%s: want %t", code, want)
		}
	}
}
