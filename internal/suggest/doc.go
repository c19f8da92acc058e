// Package suggest finds the closest match for a misspelt name, for "did you mean" hints in errors.
//
// [Name] compares an unknown name with the valid ones. It corrects nothing; the caller decides how
// to use the suggestion.
//
// # Caveats
//
// There is no distance threshold: the closest name is returned however different it is.
package suggest
