package registry_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
)

func TestNoLevelAllowsSealedModule(t *testing.T) {
	m := memory{}
	module := m.put(blindtest.New(t).Module)
	_, err := newRegistry(t, m, nil).Level(t.Context(), module)
	if !errors.Is(err, abi.ErrManifest) || !strings.Contains(err.Error(), "is sealed") {
		t.Error(err)
	}
}
