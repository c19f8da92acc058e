package ingest

import (
	"slices"
	"strings"
)

// FindJoined returns the indices of the columns in a specification such as "first+last", or nil if
// one is missing. A column with the whole specification as its name takes precedence. The rules and
// the error are those of [FindColumn].
func FindJoined(spec string, columns []string, rules ...func(name, column string) bool,
) (indices []int, _ error) {
	names := []string{spec}
	if !HasColumn(spec, columns, rules...) {
		names = strings.Split(spec, "+")
	}
	for _, name := range names {
		i, err := FindColumn(name, columns, rules...)
		if i < 0 || name == "" {
			return nil, err
		}
		indices = append(indices, i)
	}
	return indices, nil
}

// JoinedName returns the specification for which [FindJoined] returns the indices.
func JoinedName(columns []string, indices []int) string {
	names := make([]string, len(indices))
	for i, at := range indices {
		names[i] = columns[at]
	}
	return strings.Join(names, "+")
}

// These are common names of the columns that hold the parts of a person's name.
const (
	givenNames = "firstname firstnames first fname givenname givennames given forename forenames " +
		"vorname prénom prenom nombre nombres voornaam"
	middleNames = "middlename middlenames middle patronymic"
	surnames    = "lastname last lname surname familyname nachname familienname nom apellido " +
		"apellidos achternaam"
)

// IsGivenName reports whether a column's name says that it holds given names.
func IsGivenName(column string) bool { return HasColumn(column, strings.Fields(givenNames)) }

// WholeName returns the indices of all columns with parts of a person's name, in their natural
// order, if the columns that were found for a name are none or only one part. Otherwise, or if
// another part is among the key columns, it returns found. A column "name" can hold either part.
func WholeName(columns []string, found []int, keys []string) []int {
	var parts []int
	for _, names := range []string{givenNames, middleNames, surnames} {
		parts = append(parts, slices.IndexFunc(columns, func(column string) bool {
			return HasColumn(column, strings.Fields(names))
		}))
	}
	for _, end := range []int{0, 2} {
		if parts[end] < 0 && len(found) == 1 && SameColumn(columns[found[0]], "name") {
			parts[end] = found[0]
		}
	}
	if parts[0] < 0 || parts[2] < 0 || parts[0] == parts[2] || len(found) > 1 ||
		len(found) == 1 && !slices.Contains(parts, found[0]) {
		return found
	}
	parts = slices.DeleteFunc(parts, func(i int) bool { return i < 0 })
	for _, i := range parts {
		if !slices.Contains(found, i) && HasColumn(columns[i], keys) {
			return found
		}
	}
	return parts
}

// JoinTexts joins the parts of a key with spaces. It omits empty parts, and names that another part
// repeats among other words, as a full name repeats the given name.
func JoinTexts(parts []string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(parts), func(part string) bool {
		return part == "" || slices.ContainsFunc(parts, func(other string) bool {
			return other != part && !strings.ContainsAny(part, "0123456789") &&
				strings.Contains(" "+other+" ", " "+part+" ")
		})
	}), " ")
}
