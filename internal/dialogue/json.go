package dialogue

import (
	"encoding/json"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/lazyregexp"
)

// objectStart matches the start of an object, or of an array of them.
var objectStart = lazyregexp.New(`^\s*(?:\[\s*\{|\{\s*")`)

// IsJSON reports whether a text is JSON, perhaps a damaged one. A chat can begin with "[" too.
func IsJSON(text string) bool {
	return objectStart.MatchString(text) || ingest.IsJSON(text) && json.Valid([]byte(text))
}

// WithoutArrays replaces the arrays within the messages of a JSON export by null, and returns their
// keys. Programs keep reactions, files and formatting there, for which a table has no cells. All
// lines keep their numbers. From a syntax error on, the text stays as it is.
func WithoutArrays(text string) (flat string, keys []string) {
	tokens, _ := ingest.NewTokenizer(text)
	seen := make(map[string]bool)
	var out strings.Builder

	// copied is the end of the text in out, and start that of the array. objects counts the open
	// objects, and arrays the open arrays within them. key is the latest key of a message.
	var copied, start, objects, arrays int
	var key string
	for {
		token, err := tokens.Token()
		if err != nil {
			return out.String() + text[copied:], keys
		}
		end := int(tokens.InputOffset())

		switch name, isString := token.(string); {
		case isString && objects == 1 && arrays == 0:
			key = name
		case token == json.Delim('{'):
			objects++
		case token == json.Delim('}'):
			objects--
		case token == json.Delim('[') && objects > 0:
			if arrays == 0 {
				start = end - 1
			}
			arrays++
		case token == json.Delim(']') && arrays > 1:
			arrays--
		case token == json.Delim(']') && arrays == 1:
			out.WriteString(text[copied:start] + "null")
			out.WriteString(strings.Repeat("\n", strings.Count(text[start:end], "\n")))
			copied, arrays = end, 0

			if !seen[key] {
				seen[key] = true
				keys = append(keys, key)
			}
		}
	}
}
