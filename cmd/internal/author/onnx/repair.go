package onnx

import "maps"

// Exporters approximate some steps that ONNX cannot express. The methods in this file let a caller
// who knows the original step restore it. They must not be called while the model runs.

// SetSplit makes a Tokenizer split texts with a function in place of its pattern.
func (n *Node) SetSplit(split func(text string) []string) {
	n.attributes["split"] = split
	n.attributes["pad_value"] = "\xff" // invalid UTF-8, so it is part of no term
}

// SetTerms replaces the vocabulary of a TfIdfVectorizer in the mode TF. Each term is a list of
// tokens, and is counted in the column that has its index.
func (n *Node) SetTerms(terms [][]string) {
	var pool []string
	var starts, columns []int
	for length, longest := 1, 1; length <= longest; length++ {
		starts = append(starts, len(pool))
		for column, term := range terms {
			longest = max(longest, len(term))
			if len(term) == length {
				pool, columns = append(pool, term...), append(columns, column)
			}
		}
	}
	maps.Copy(n.attributes, map[string]any{
		"pool_strings": pool, "ngram_counts": starts, "ngram_indexes": columns,
		"min_gram_length": 1, "max_gram_length": len(starts),
	})
}

// SetCurve makes a node of the kind [Curve] apply f to each element.
func (n *Node) SetCurve(f func(x float64) float64) { n.does.run = each(f) }

// Bypass makes a node pass on its first input unchanged.
func (n *Node) Bypass() { n.does.run = identity }
