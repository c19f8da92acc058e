package toolchain_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestBlockBuilds makes the module that `cerberus bench squeeze --block` measures.
func TestBlockBuilds(t *testing.T) {
	slowtest.Only(t)
	o := toolchain.BuildOptions{Dir: root + "/plugins/block/module", Out: t.TempDir()}
	built, err := toolchain.Build(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	if len(built.Programs) != 1 || built.Programs[0].Steps == 0 {
		t.Errorf("built %+v", built)
	}
}
