package importer

import (
	"context"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// The kinds that [KindOf] adds to those of a report.
const (
	KindTree    = "one tree"
	KindBoosted = "boosted trees"
	KindForest  = "forest"
	KindVectors = "support vectors with curves"
)

// KindOf refines the kind that a report gives the model in a file: it tells trees and support
// vector machines apart.
func KindOf(path, reported string) (string, error) {
	m, err := onnx.ReadFile(context.Background(), path)
	if err != nil {
		return "", err
	}

	count := 0
	curved := false
	vectors := false
	for _, n := range m.Nodes {
		vectors = vectors || n.From == "SVMClassifier"
		if n.Forest != nil {
			count += len(n.Forest.Trees)
		}
		curved = curved || slices.Contains([]string{"Sigmoid", "Softmax"}, n.Op)
	}

	switch {
	case vectors:
		return KindVectors, nil
	case count == 0:
		return reported, nil
	case count == 1:
		return KindTree, nil
	case curved:
		return KindBoosted, nil // a forest adds up shares, which need no curve
	}

	return KindForest, nil
}
