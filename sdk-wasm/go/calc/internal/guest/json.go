package guest

import (
	"slices"
	"strconv"
	"strings"
)

// These functions write JSON, because encoding/json would double the size of every module.

// object takes names and the JSON of their values in turn. It omits a member whose JSON is empty.
func object(members ...string) string {
	var parts []string
	for member := range slices.Chunk(members, 2) {
		if name, value := member[0], member[1]; value != "" {
			parts = append(parts, quote(name)+":"+value)
		}
	}
	return "{" + strings.Join(parts, ",") + "}"
}

func array[T any](items []T, each func(T) string) string {
	parts := make([]string, len(items))
	for i, item := range items {
		parts[i] = each(item)
	}
	return "[" + strings.Join(parts, ",") + "]"
}

func quote(text string) string {
	const hex = "0123456789abcdef"

	quoted := []byte{'"'}
	for _, b := range []byte(text) {
		if b < ' ' || b == '"' || b == '\\' {
			quoted = append(quoted, '\\', 'u', '0', '0', hex[b>>4], hex[b&15])
		} else {
			quoted = append(quoted, b)
		}
	}
	return string(append(quoted, '"'))
}

func verbatim(json string) string { return json }

func float(v float64) string { return strconv.FormatFloat(v, 'g', -1, 64) }
