package judge

import (
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
)

func TestTargetWithReservedName(t *testing.T) {
	var j Judge
	err := j.nameNumbers(graph.Answer{}, &inputs.Table{Labels: []string{"label", "price"}}, 2)
	if want := []string{"predicted_label", "price"}; err != nil || !slices.Equal(j.Numbers, want) {
		t.Errorf("got the numbers %q and %v, want %q", j.Numbers, err, want)
	}
}
