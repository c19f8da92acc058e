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

	used := f.Reach(answers, nil)
	for _, n := range f.Nodes {
		if n.Op == Decrypt && !slices.Contains(used, n) {
			FailAt(n.Site, "the answer does not use this decrypted value; pass it to b.Answer, or "+
				"remove it")
		}
	}
	if !slices.ContainsFunc(used, func(n *Node) bool { return n.Op == Decrypt }) {
		FailAt(f.Site, "the node has nothing to compute; call calc.Encrypt, and Decrypt the result")
	}

	secret := slices.IndexFunc(f.Tables, func(t *Table) bool { return t.Secret })
	for _, field := range f.Fields {
		if field.Public && secret >= 0 {
			FailAt(field.Site, "a Brain with the secret table "+strconv.Quote(f.Tables[secret].File)+
				" cannot have a public field; use b.Category and Pick")
		}
	}
}
