package convert

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// variant matches the words of a model's name that give its size, version or training.
var variant = regexp.MustCompile(`^([\d.x]+[kmb]|[lv]\d[\d.]*|tiny|mini|small|base|medium|large|xl|` +
	`instruct|chat|it|cased|uncased|finetuned|hf)$`)

// DefaultName returns a short Brain name for a hub name or a directory: its last element in lower
// case, up to the first word that describes a variant. "HuggingFaceTB/SmolLM2-135M-Instruct" becomes
// "smollm2".
func DefaultName(source string) string {
	words := strings.FieldsFunc(strings.ToLower(filepath.Base(source)), func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '.'
	})
	if len(words) > 1 {
		if i := slices.IndexFunc(words[1:], variant.MatchString); i >= 0 {
			words = words[:i+1]
		}
	}
	name := strings.Join(words, "-")
	if name = strings.Trim(name[:min(len(name), abi.NameBytesMax)], ".-"); name == "" {
		return "model"
	}
	return name
}
