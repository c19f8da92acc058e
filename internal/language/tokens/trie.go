package tokens

import "encoding/binary"

// A trie is a serialised radix tree from strings to short values, with its root at offset 0.
type trie []byte

// A search visits the keys that are prefixes of a text, shortest first.
type search struct {
	trie trie
	text string
	node []byte // the next node; empty at the end
	// length and value describe the key that next found.
	length int
	value  []byte
	depth  int // the bytes of text that lead to node
}

func (t trie) search(text string) search {
	return search{trie: t, text: text[:min(len(text), KeyBytesMax)], node: t}
}

// next advances to the next key and reports whether there is one. Each edge consumes a byte of the
// text, so the search ends even if the trie has a cycle.
func (s *search) next() bool {
	for len(s.node) > 0 {
		head, n := binary.Uvarint(s.node)
		if n <= 0 || head>>2 > uint64(min(len(s.node)-n, len(s.text)-s.depth)) {
			return false
		}
		label, rest := s.node[n:n+int(head>>2)], s.node[n+int(head>>2):]
		if string(label) != s.text[s.depth:s.depth+len(label)] {
			return false
		}
		s.depth += len(label)
		found := head&2 != 0 && s.depth > 0
		if found {
			if len(rest) == 0 || int(rest[0]) >= len(rest) {
				return false
			}
			end := 1 + int(rest[0])
			s.length, s.value, rest = s.depth, rest[1:end], rest[end:]
		}
		s.node = nil
		if head&1 != 0 && s.depth < len(s.text) {
			s.node = s.trie.child(rest, s.text[s.depth])
			s.depth++
		}
		if found {
			return true
		}
	}
	return false
}

// child returns the node that a list of edges names for b, or nil.
func (t trie) child(edges []byte, b byte) []byte {
	if len(edges) == 0 || len(edges) < 2+int(edges[0]) {
		return nil
	}
	keys := edges[1 : 2+int(edges[0])]
	for low, high := 0, len(keys); low < high; {
		switch middle := (low + high) / 2; {
		case keys[middle] < b:
			low = middle + 1
		case keys[middle] > b:
			high = middle
		default:
			return t[min(uint24(edges, 1+len(keys)+3*middle), len(t)):]
		}
	}
	return nil
}

// longest returns the length and the value of the longest key that is a prefix of text. The length
// is 0 if there is none.
func (t trie) longest(text string) (length int, value []byte) {
	for s := t.search(text); s.next(); {
		length, value = s.length, s.value
	}
	return length, value
}

// get returns the value of a key that is not empty.
func (t trie) get(key string) (value []byte, ok bool) {
	length, value := t.longest(key)
	return value, length == len(key)
}
