package prooftest

import (
	"testing"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// EachPath runs a subtest for every kernel path of this processor. Provers that the subtest creates
// use that path. It sets an environment variable, so the test must not be parallel.
func EachPath(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	for _, path := range kernel.Paths() {
		t.Run(string(path), func(t *testing.T) {
			t.Setenv(kernel.PathVariable, string(path))
			test(t)
		})
	}
}
