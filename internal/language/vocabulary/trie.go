package vocabulary

import (
	"encoding/binary"
	"maps"
	"slices"
)

// buildTrie serialises a radix tree. No key is empty, and no value has more than 255 bytes.
func buildTrie(entries map[string][]byte) []byte {
	if len(entries) == 0 {
		return nil
	}
	return appendNode(nil, entries, slices.Sorted(maps.Keys(entries)), 0)
}

// appendNode appends the subtree for sorted keys whose first depth bytes lead to it.
func appendNode(out []byte, entries map[string][]byte, keys []string, depth int) []byte {
	first, last := keys[0], keys[len(keys)-1]
	end := depth
	for end < len(first) && first[end] == last[end] {
		end++
	}
	hasValue := end == len(first)
	if hasValue {
		keys = keys[1:]
	}
	head := uint64(end-depth)<<2 | uint64(flag(hasValue, 2)|flag(len(keys) > 0, 1))
	out = append(binary.AppendUvarint(out, head), first[depth:end]...)
	if hasValue {
		out = append(append(out, byte(len(entries[first]))), entries[first]...)
	}
	if len(keys) == 0 {
		return out
	}
	var edges []byte
	var starts []int
	for i, key := range keys {
		if i == 0 || key[end] != keys[i-1][end] {
			edges, starts = append(edges, key[end]), append(starts, i)
		}
	}
	starts = append(starts, len(keys))
	out = append(append(out, byte(len(edges)-1)), edges...)
	offsets := len(out)
	out = append(out, make([]byte, 3*len(edges))...)
	for i := range edges {
		copy(out[offsets+3*i:], appendUint24(nil, len(out)))
		out = appendNode(out, entries, keys[starts[i]:starts[i+1]], end+1)
	}
	return out
}
