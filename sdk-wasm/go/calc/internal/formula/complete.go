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

	isDecrypt := func(n *Node) bool { return n.Op == Decrypt }
	used := slices.DeleteFunc(f.Reach(answers, nil), func(n *Node) bool { return !isDecrypt(n) })
	for _, n := range f.Select(isDecrypt) {
		if !slices.Contains(used, n) {
			FailAt(n.Site, "the answer does not use this decrypted value; pass it to b.Answer, or "+
				"remove it")
		}
	}
	if len(used) == 0 {
		FailAt(f.Site, "the node has nothing to compute; call calc.Encrypt, and Decrypt the result")
	}

	secret := slices.IndexFunc(f.Tables, func(t *Table) bool { return t.Secret })
	for _, field := range f.Fields {
		if field.Public && secret >= 0 {
			FailAt(field.Site, "a Brain with the secret table "+strconv.Quote(f.Tables[secret].File)+
				" cannot have a public field; use b.Category and Pick")
		}
	}

	// A client need not repeat this, because its formula has the same fingerprint.
	if f.Locate && len(f.Lookups) > 0 {
		f.checkLookups()
	}
}
