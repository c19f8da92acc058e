package network

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

func TestDeepModelSize(t *testing.T) {
	t.Parallel()
	finish := func(tensors, length int) error {
		var w writer
		w.tensors, w.blob = make([]abi.Tensor, tensors), *bytes.NewBuffer(make([]byte, length))
		return w.deepNetwork(&deepNetwork{layers: []*deepLayer{{}}})
	}

	if err := finish(abi.TensorsMax, abi.ModelBytesMax); err != nil {
		t.Error(err)
	}
	for _, err := range []error{finish(abi.TensorsMax+1, 0), finish(1, abi.ModelBytesMax+1)} {
		if !errors.Is(err, spec.ErrModel) || !strings.Contains(err.Error(), "packed weights exceed") {
			t.Errorf("got %v, want a refusal of the packed weights", err)
		}
	}
}
