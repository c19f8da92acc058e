package formula

// A Number is a named number of the answer.
type Number struct {
	Name, Unit string
	Node       *Node
	Site       Site
}
