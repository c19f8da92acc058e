package kernel

import (
	"flag"
	"os"
	"testing"
)

// TestMain runs the tests with both bodies of the AVX2 kernels, if the processor allows it.
func TestMain(m *testing.M) {
	code := m.Run()
	if code == 0 && wideFloats && flag.Lookup("test.fuzz").Value.String() == "" &&
		flag.Lookup("test.list").Value.String() == "" {
		wideFloats = false
		code = m.Run()
	}
	os.Exit(code)
}
