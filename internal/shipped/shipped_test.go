package shipped_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/shipped"
	"github.com/cerberus-host/cerberus/plugins"
)

func TestWeightsDecideTheName(t *testing.T) {
	brains, err := plugins.Shipped()
	if err != nil {
		t.Fatal(err)
	}

	for _, b := range brains {
		m, err := abi.ModuleManifest(b.Module)
		if err != nil {
			t.Fatal(err)
		}
		if got := shipped.Name(m); got != b.Name {
			t.Errorf("%s is taken for %q: measure the limits of its new weights, and add their digest",
				b.Name, got)
		}

		m.Model.Digest = abi.SumDigest([]byte("another author's weights"))
		if got := shipped.Name(m); got != "" {
			t.Errorf("other weights with the name %s are taken for %s", b.Name, got)
		}
	}
}
