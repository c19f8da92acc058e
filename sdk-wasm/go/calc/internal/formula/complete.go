package formula

import (
	"slices"
	"strconv"
)

// CheckComplete fails unless the formula has all that a Brain needs.
func (f *Formula) CheckComplete() {
	if f.Name == "" {
		FailAt(f.Site, "the Brain has no name; call b.Describe in its function")
	}

	answers := f.Answers()
	if len(answers) == 0 {
		FailAt(f.Site, "the Brain has no answer; call b.Answer or b.Label in its function")
	}

	decrypts := f.Select(func(n *Node) bool { return n.Op == Decrypt })
	if len(decrypts) == 0 {
		FailAt(f.Site, "the node has nothing to compute; call calc.Encrypt, and Decrypt the result")
	}

	used := f.Reach(answers, nil)
	for _, n := range decrypts {
		if !slices.Contains(used, n) {
			FailAt(n.Site, "the answer does not use this decrypted value; pass it to b.Answer, or "+
				"remove it")
		}
	}

	secret := slices.IndexFunc(f.Tables, func(t *Table) bool { return t.Secret })
	for _, field := range f.Fields {
		if field.Public && secret >= 0 {
			FailAt(field.Site, "a Brain with the secret table "+strconv.Quote(f.Tables[secret].File)+
				" cannot have a public field; use b.Category and Pick")
		}
	}
}

// CheckVariants fails unless the formulas for all public arguments fit one manifest, and every
// field has an effect in some of them.
func CheckVariants(variants []*Formula) {
	first := variants[0]
	for _, f := range variants[1:] {
		f.checkLike(first)
		first.checkLike(f)
	}

	used := make(map[string]bool)
	for _, f := range variants {
		limits := f.Select(func(n *Node) bool { return n.Op == Between })
		for _, n := range f.Reach(append(f.Answers(), limits...), nil) {
			if n.Field != nil {
				used[n.Field.Name] = true
			}
		}
	}

	for _, field := range first.Fields {
		if !field.Public && !used[field.Name] {
			FailAt(field.Site, "the answer does not depend on "+strconv.Quote(field.Name)+
				"; use the field, or remove it")
		}
	}
}

// checkLike fails if f declares anything that other does not.
func (f *Formula) checkLike(other *Formula) {
	const fix = " differs between the values of a public field; declare it outside the branch"

	if f.Name != other.Name || f.Version != other.Version || f.IntendedUse != other.IntendedUse ||
		f.LimitsOfUse != other.LimitsOfUse {
		FailAt(f.Site, "the description"+fix)
	}

	for i, field := range f.Fields {
		if i >= len(other.Fields) || !field.SameDeclaration(other.Fields[i]) {
			FailAt(field.Site, "the field "+strconv.Quote(field.Name)+fix)
		}
	}

	for _, number := range f.Numbers {
		same := func(n Number) bool { return n.Name == number.Name && n.Unit == number.Unit }
		if !slices.ContainsFunc(other.Numbers, same) {
			FailAt(number.Site, "the answer "+strconv.Quote(number.Name)+fix)
		}
	}

	if f.Label != nil && other.Label == nil {
		FailAt(f.Label.Site, "the label"+fix)
	}
}
