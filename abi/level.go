package abi

import (
	"slices"

	"github.com/cerberus-host/cerberus/internal/level"
)

// Level returns the level that a cluster must have before a module with this manifest can be
// registered, as its members of a lower level refuse the manifest: 0 if it has no field that came
// after the first release, and no value that was not allowed then. Such a field is left out of the
// JSON where it is not used, so that older modules stay canonical.
func (m *Manifest) Level() int {
	need := max(m.level(), m.vectorsLevel())
	if m.Task != TaskClassify || m.Answer.Numbers != nil || m.Answer.MaxBytes != 0 ||
		!m.plainNames() {
		need = max(need, level.ExtendedManifests)
	}
	typed := func(f Field) bool { return f.Type == FieldArray || f.Type == FieldBoolean }
	if slices.ContainsFunc(m.Request, typed) {
		need = max(need, level.TypedRequests)
	}
	if m.IsLanguage() {
		need = max(need, level.Language)
	}
	if m.NeedsRerun() {
		need = max(need, level.Reruns)
	}
	if m.Bootstraps() {
		need = max(need, level.Bootstrapping)
	}
	if m.Params == ParamsForest {
		need = max(need, level.Forests)
	}
	if m.StatesErrors() {
		need = max(need, level.StatedErrors)
	}
	if m.StatesErrors() && !m.IsSealed() || m.Answer.Errors != "" {
		need = max(need, level.PublicErrors)
	}
	if _, ok := m.DecodedInput(); ok {
		need = max(need, level.DecodedInputs)
	}
	return need
}

// FunctionLevel returns the level that a cluster must have before a module that imports the named
// host function can be registered. Members of a lower level refuse such a module, even if it never
// calls the function.
func FunctionLevel(name string) int {
	switch {
	case name == "curves":
		return level.Curves
	case name == "bound", name == "diagonals":
		return level.Bootstrapping
	case name == "forest":
		return level.Forests
	case name == "request_numbers":
		return level.RequestNumbers
	case slices.ContainsFunc(languageFunctions(), func(f Function) bool { return f.Name == name }):
		return level.Language
	default:
		return 0
	}
}

// plainNames reports whether every name is a [ValidName].
func (m *Manifest) plainNames() bool {
	plain := func(names []string) bool {
		return !slices.ContainsFunc(names, func(n string) bool { return !ValidName(n) })
	}
	for _, f := range m.Request {
		if !ValidName(f.Name) || !plain(f.Values) {
			return false
		}
		for _, keys := range f.Keys {
			if !plain(keys) {
				return false
			}
		}
	}
	return plain(m.Answer.Labels) // those of label_sets are among them
}
