package fit

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// question notes the name of one that trees can ask.
func (e *encoding) question(l recipe.Line, name string) {
	if e.asked[name] || name == recipe.Leaf {
		e.wrongf(l, "the name is already in use")
	}
	e.asked[name] = true
}

// among checks that a field can have the values.
func (e *encoding) among(l recipe.Line, field string, values []string) {
	f, ok := e.field(l, field, abi.FieldEnum, abi.FieldText)
	for _, v := range values {
		if ok && f.Type == abi.FieldEnum && !slices.Contains(f.Values, v) {
			e.wrongf(l, "the field has no value %q in the manifest", v)
		}
	}
}

func (e *encoding) tree(l *recipe.Tree) {
	leaves, whole := l.Leaves()
	if !whole {
		e.wrongf(l, "its steps do not form one tree: each question needs two children, each a question "+
			"or a leaf")
		return
	}
	for _, step := range l.Steps {
		if step != recipe.Leaf && !e.asked[step] {
			e.wrongf(l, "missing line: question %.64s", step)
			return
		}
	}
	e.fill(l, l.To, leaves)
}

// twice refuses texts that are there twice.
func (e *encoding) twice(l recipe.Line, texts []string) {
	seen := make(map[string]bool, len(texts))
	for _, text := range texts {
		if seen[text] {
			e.wrongf(l, "%.80q is listed twice", text)
			return
		}
		seen[text] = true
	}
}
