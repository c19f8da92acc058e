package importer

import (
	"context"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// The kinds of models that reports do not tell from others.
const (
	KindTree    = "one tree"
	KindBoosted = "boosted trees"
	KindForest  = "forest"
	KindVectors = "support vectors with curves"
)

// KindOf says what the classifier in a file is, of which a report said that it has trees or curves.
func KindOf(path, reported string) (string, error) {
	m, err := onnx.ReadFile(context.Background(), path)
	if err != nil {
		return "", err
	}
	count, curved, vectors := 0, false, false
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
