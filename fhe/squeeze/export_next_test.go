//go:build next

package squeeze

import (
	"os"
	"testing"
)

// TestMain lets the golden files be those of the newest released version.
func TestMain(m *testing.M) {
	newest = Version6
	os.Exit(m.Run())
}
