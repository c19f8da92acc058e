package formula

import "strings"

// A Number is a named number or vector of the answer.
type Number struct {
	Name, Unit string
	Node       *Node
	Site       Site
}

// IsVector reports whether the number has several elements.
func (n Number) IsVector() bool { return n.Node.Length > 1 }

// Collides reports whether two numbers have the same name, or one is named like an element of the
// other. In a table, the elements of x have the columns x[0], x[1] and so on.
func (n Number) Collides(other Number) bool {
	return n.Name == other.Name || n.hasElement(other.Name) || other.hasElement(n.Name)
}

func (n Number) hasElement(name string) bool {
	return n.IsVector() && strings.HasPrefix(name, n.Name+"[")
}
